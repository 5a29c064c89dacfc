// Package written tracks the files that terraform writes among the sources.
//
// Roots that call the same module write the same files, if it has an archive_file or a local_file below path.module.
// Applying one root after another with the plain tool gives each its own content. To get that result in steps:
//
//   - Steps that write the same file are serialized.
//   - Archives that planning writes are saved with the plan, which also allows an apply on another machine.
//   - A plan is stale if it leaves a file as it is, and another root has since overwritten that file.
package written

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	tfjson "github.com/hashicorp/terraform-json"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/root/session"
)

// Lock locks these files and errored.tfstate until the session ends. Plans that only read a file share its lock.
func Lock(ctx context.Context, s *session.Session) error {
	files := append(slices.Clip(s.Config.Written), config.Written{File: filepath.Join(s.Dir.Path(), tfcli.ErroredState)})
	exclusive := Locks(files, s.Line.Command == "apply")
	for _, name := range slices.Sorted(maps.Keys(exclusive)) { // every process locks in the same order
		if err := s.Lease.Hold(ctx, s.Target.Store.Shared(name), exclusive[name]); err != nil {
			return err
		}
	}
	return nil
}

// Locks returns, by the name of each lock, whether it is exclusive.
func Locks(files []config.Written, applies bool) map[string]bool {
	exclusive := map[string]bool{}
	for _, w := range files {
		name := digest.Of(fsutil.RealPath(w.File)) + ".written"
		exclusive[name] = exclusive[name] || w.ByPlanning || applies
	}
	return exclusive
}

// InPlan returns the paths in a plan's JSON: of the archives that planning has written, and of the managed files that
// the plan leaves as they are.
func InPlan(text []byte) (archives, kept []string, err error) {
	var plan tfjson.Plan
	if err := plan.UnmarshalJSON(text); err != nil {
		return nil, nil, err
	}
	if plan.PriorState == nil || plan.PriorState.Values == nil {
		return nil, nil, nil
	}
	for _, resource := range plan.ResourceChanges {
		argument := config.OutputArgument("resource", resource.Type)
		if argument == "" || resource.Change == nil || !resource.Change.Actions.NoOp() {
			continue
		}
		values, _ := resource.Change.Before.(map[string]any)
		name, _ := values[argument].(string)
		kept = append(kept, name)
	}
	return archivePaths(plan.PriorState.Values.RootModule), kept, nil
}

func archivePaths(m *tfjson.StateModule) (names []string) {
	if m == nil {
		return nil
	}
	for _, resource := range m.Resources {
		name, _ := resource.AttributeValues[config.OutputArgument("data", resource.Type)].(string)
		if resource.Mode == tfjson.DataResourceMode && name != "" {
			names = append(names, name)
		}
	}
	for _, child := range m.ChildModules {
		names = append(names, archivePaths(child)...)
	}
	return names
}

// locate returns the file that a provider opens for a path.
func locate(dir string, name string) string {
	if !filepath.IsAbs(name) {
		name = dir + string(filepath.Separator) + name
	}
	return fsutil.RealPath(name)
}

// Sums returns the SHA-256 of each file that exists.
func Sums(dir string, names []string) map[string]string {
	sums := map[string]string{}
	for _, name := range names {
		if sum, err := provider.FileSHA256(locate(dir, name)); err == nil {
			sums[name] = sum
		}
	}
	return sums
}

// SumsNow returns Sums for the files whose sums a plan has recorded.
func SumsNow(dir string, planned map[string]string) map[string]string {
	return Sums(dir, slices.Collect(maps.Keys(planned)))
}

// SaveArchives copies archives into a directory, and returns the copies. A copy is named after its SHA-256.
func SaveArchives(dir string, names []string, to string) (map[string]string, error) {
	copies := map[string]string{}
	for _, name := range names {
		file := locate(dir, name)
		sum, err := provider.FileSHA256(file)
		if errors.Is(err, os.ErrNotExist) { // -target has skipped the data source
			continue
		}
		if err == nil {
			copies[name] = filepath.Join(to, sum)
			err = fsutil.CopyFile(file, copies[name], 0o600)
		}
		if err != nil {
			return nil, fmt.Errorf("cannot save the plan's archive: %w", err)
		}
	}
	return copies, nil
}

// RestoreArchives writes what planning has written.
func RestoreArchives(dir string, copies map[string]string) error {
	for name, saved := range copies {
		file := locate(dir, name)
		if sum, _ := provider.FileSHA256(file); sum == filepath.Base(saved) {
			continue
		}
		if err := fsutil.CopyFile(saved, file, 0o644); err != nil {
			return fmt.Errorf("cannot restore the plan's archive %s: %w", name, err)
		}
	}
	return nil
}

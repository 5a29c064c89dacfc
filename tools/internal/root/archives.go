package root

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	tfjson "github.com/hashicorp/terraform-json"

	"rules_tf_mirror/tools/internal/gather"
	"rules_tf_mirror/tools/internal/provider"
	"rules_tf_mirror/tools/internal/tree"
)

// An archive_file data source writes its archive during planning, and applying the plan reads it. By then another root
// that calls the same module may have overwritten it, or the plan may be on another machine. So archives travel with
// their plan, and the steps of roots that write the same one take turns.

// lockArchives holds the root's archives until the lease ends.
func (r *run) lockArchives(ctx context.Context) error {
	var names []string
	for _, file := range r.config.Archives {
		names = append(names, r.shared(digest(realPath(file))+".archive"))
	}
	slices.Sort(names) // every process locks in the same order
	for _, name := range slices.Compact(names) {
		if err := r.lease.hold(ctx, name); err != nil {
			return err
		}
	}
	return nil
}

// realPath resolves the symbolic links in the part of an absolute path that exists. After a link, ".." leads to the
// parent of its target, so the path is not cleaned first.
func realPath(file string) string {
	if real, err := filepath.EvalSymlinks(file); err == nil {
		return real
	}
	if dir, name := filepath.Split(strings.TrimRight(file, `/\`)); dir != "" && name != "" {
		return filepath.Join(realPath(dir), name)
	}
	return file
}

// saveArchives copies the archives that a plan has written into a directory, as step.Response.Archives describes.
func (r *run) saveArchives(planJSON []byte, dir string) (map[string]string, error) {
	var plan tfjson.Plan
	if err := plan.UnmarshalJSON(planJSON); err != nil || plan.PriorState == nil || plan.PriorState.Values == nil {
		return nil, err
	}
	copies := map[string]string{}
	for _, name := range archivePaths(plan.PriorState.Values.RootModule) {
		file := r.archiveFile(name)
		sum, err := provider.FileSHA256(file)
		if errors.Is(err, os.ErrNotExist) { // -target has skipped the data source
			continue
		}
		if copies[name] = filepath.Join(dir, sum); err == nil {
			err = tree.CopyFile(file, copies[name], 0o600)
		}
		if err != nil {
			return nil, fmt.Errorf("cannot save the plan's archive: %w", err)
		}
	}
	return copies, nil
}

func archivePaths(module *tfjson.StateModule) (names []string) {
	if module == nil {
		return nil
	}
	for _, resource := range module.Resources {
		name, _ := resource.AttributeValues[gather.ArchivePath].(string)
		if resource.Mode == tfjson.DataResourceMode && resource.Type == gather.ArchiveType && name != "" {
			names = append(names, name)
		}
	}
	for _, child := range module.ChildModules {
		names = append(names, archivePaths(child)...)
	}
	return names
}

// archiveFile returns the file that the provider opens for an output_path.
func (r *run) archiveFile(name string) string {
	if !filepath.IsAbs(name) {
		name = r.dir + string(filepath.Separator) + name
	}
	return realPath(name)
}

// restoreArchives writes what planning has written.
func (r *run) restoreArchives(copies map[string]string) error {
	for name, saved := range copies {
		file := r.archiveFile(name)
		if sum, _ := provider.FileSHA256(file); sum == filepath.Base(saved) {
			continue
		}
		if err := tree.CopyFile(saved, file, 0o644); err != nil {
			return fmt.Errorf("cannot restore the plan's archive %s: %w", name, err)
		}
	}
	return nil
}

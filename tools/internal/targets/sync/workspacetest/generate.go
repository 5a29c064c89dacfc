package workspacetest

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/moved"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/lock/buildfiles"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
	"rules_tf_mirror/tools/internal/targets/sync/buildgen"
)

const mirrorJSON = "third_party/providers.json"

func Check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Extract creates a Git repository. A file named "link -> target" becomes a symbolic link.
func Extract(t *testing.T, files []txtar.File, newline string) string {
	t.Helper()
	dir, err := filepath.EvalSymlinks(t.TempDir())
	Check(t, err)
	Check(t, exec.Command("git", "init", dir).Run())
	for _, f := range files {
		name, target, isLink := strings.Cut(f.Name, " -> ")
		name = filepath.Join(dir, name)
		Check(t, os.MkdirAll(filepath.Dir(name), 0o755))
		if isLink {
			Check(t, os.Symlink(target, name))
		} else {
			Check(t, os.WriteFile(name, []byte(strings.ReplaceAll(string(f.Data), "\n", newline)), 0o644))
		}
	}
	return dir
}

var position = regexp.MustCompile(`^("[^"]*"|\S+)`)

// Generate syncs against a mirror with two versions of hashicorp/random. It returns the written files and the findings.
func Generate(t *testing.T, dir string) (files, findings string) {
	t.Helper()
	_, files, findings = GenerateWorkspace(t, dir)
	return files, findings
}

func GenerateWorkspace(t *testing.T, dir string, moves ...moved.Move) (w *buildgen.Workspace, files, findings string) {
	t.Helper()
	manifest := &fact.Request{Tool: provider.Terraform}
	for constraint, version := range map[string]string{"~> 3.1": "3.1.3", "": "3.6.0"} {
		entry := fact.NewEntry("hashicorp/random", constraint)
		entry.Selected = version
		manifest.Providers = append(manifest.Providers, entry)
	}
	w, err := Load(t.Context(), buildfiles.Options{Dir: dir, Tool: provider.Terraform, MirrorJSON: mirrorJSON, Moves: moves})
	Check(t, err)
	Check(t, w.Read(t.Context(), nil))
	now := pin.Files{Tool: provider.Terraform, Lists: w.Lists(), Locks: map[string]map[string]string{}}
	for _, d := range w.Tree.Modules {
		now.Locks[d.Path] = d.Read.Locked
	}
	in := pin.Input{
		Consumers: w.Consumers(true, noScope), Now: pin.NewState(now, pin.EntriesOf(manifest, nil)), Manifest: manifest, HandWritten: true,
	}
	plan, err := pin.NewPlan(t.Context(), in, pin.NewCatalog(provider.Terraform, nil))
	Check(t, err)
	w.Adopt(plan)
	missing := plan.Report.Missing(slices.Collect(maps.Keys(w.Retained())))
	changes := w.Generate()
	Check(t, w.Write(changes))
	for _, c := range changes {
		if c.Path != inventory.FileName {
			files += fmt.Sprintf("== %s\n%s", c.Path, strings.ReplaceAll(string(c.New), "\r\n", "\n"))
		}
	}
	for _, problem := range slices.Concat(w.Problems, buildtree.Sorted(w.Errors)) {
		findings += "== problem " + position.FindString(problem) + "\n"
	}
	for _, warning := range w.Warnings {
		findings += "== warning " + position.FindString(warning) + "\n"
	}
	for _, entry := range missing {
		findings += "== missing " + entry + "\n"
	}
	return w, files, findings
}

// noScope is that of every directory in a workspace without a lock target.
func noScope(_, _ string, _ *config.Directory) pin.Scope { return pin.Scope{} }

// Load takes the steps before Read.
func Load(ctx context.Context, o buildfiles.Options) (*buildgen.Workspace, error) {
	files, err := buildfiles.Load(ctx, o)
	if err != nil {
		return nil, err
	}
	return buildgen.Open(ctx, files)
}

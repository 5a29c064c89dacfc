package buildgen

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/txtar"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/model/inventory"
)

var update = flag.Bool("update", false, "rewrite the last file of each archive in testdata")

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// extract creates a Git repository. A file named "link -> target" becomes a symbolic link.
func extract(t *testing.T, files []txtar.File, newline string) string {
	t.Helper()
	dir, err := filepath.EvalSymlinks(t.TempDir())
	check(t, err)
	check(t, exec.Command("git", "init", dir).Run())
	for _, f := range files {
		name, target, isLink := strings.Cut(f.Name, " -> ")
		name = filepath.Join(dir, name)
		check(t, os.MkdirAll(filepath.Dir(name), 0o755))
		if isLink {
			check(t, os.Symlink(target, name))
		} else {
			check(t, os.WriteFile(name, []byte(strings.ReplaceAll(string(f.Data), "\n", newline)), 0o644))
		}
	}
	return dir
}

var position = regexp.MustCompile(`^("[^"]*"|\S+)`)

// generate syncs against a mirror with two versions of hashicorp/random. It returns the written files and the findings.
func generate(t *testing.T, dir string) (files, findings string) {
	t.Helper()
	_, files, findings = generateWorkspace(t, dir)
	return files, findings
}

func generateWorkspace(t *testing.T, dir string, moves ...inventory.Move) (w *Workspace, files, findings string) {
	t.Helper()
	manifest := &fact.Request{Tool: provider.Terraform}
	for constraint, version := range map[string]string{"~> 3.1": "3.1.3", "": "3.6.0"} {
		entry := fact.NewEntry("hashicorp/random", constraint)
		entry.Selected = version
		manifest.Providers = append(manifest.Providers, entry)
	}
	w, err := Load(t.Context(), Options{Dir: dir, Tool: provider.Terraform, MirrorJSON: "third_party/providers.json", Moves: moves})
	check(t, err)
	check(t, w.Read(nil))
	now := pin.Files{Tool: provider.Terraform, Lists: w.Lists(), Locks: map[string]map[string]string{}}
	for _, d := range w.modules {
		now.Locks[d.path] = d.read.Locked
	}
	in := pin.Input{Targets: w.Targets(true), Now: pin.NewState(now, pin.EntriesOf(manifest, nil)), Manifest: manifest, HandWritten: true}
	plan, err := pin.NewPlan(t.Context(), in, pin.NewCatalog(provider.Terraform, nil))
	check(t, err)
	w.Adopt(plan)
	missing := plan.Missing(slices.Collect(maps.Keys(w.Retained())))
	changes := w.Generate()
	check(t, w.Write(changes))
	for _, c := range changes {
		if c.Path != inventory.FileName {
			files += fmt.Sprintf("== %s\n%s", c.Path, strings.ReplaceAll(string(c.New), "\r\n", "\n"))
		}
	}
	for _, problem := range slices.Concat(w.Problems, sorted(w.Errors)) {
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

// Each archive is a workspace, followed by the expected result. Gazelle allows one walk at a time, so none is parallel.
func TestGenerate(t *testing.T) {
	names, _ := filepath.Glob("testdata/*.txtar")
	if len(names) == 0 {
		t.Fatal("no archives in testdata")
	}
	for _, name := range names {
		t.Run(filepath.Base(name), func(t *testing.T) {
			archive, err := txtar.ParseFile(name)
			check(t, err)
			last := len(archive.Files) - 1
			for _, newline := range []string{"\n", "\r\n"} {
				dir := extract(t, archive.Files[:last], newline)
				files, findings := generate(t, dir)
				if *update && newline == "\n" {
					archive.Files[last].Data = []byte(files + findings)
					check(t, os.WriteFile(name, txtar.Format(archive), 0o644))
				}
				if diff := cmp.Diff(string(archive.Files[last].Data), files+findings); diff != "" {
					t.Errorf("newline %q (-want +got):\n%s", newline, diff)
				}
				if again, _ := generate(t, dir); again != "" {
					t.Errorf("the second run wrote:\n%s", again)
				}
			}
		})
	}
}

package workspacetest

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/bazelbuild/buildtools/build"
	"github.com/google/go-cmp/cmp"
	"github.com/rogpeppe/go-internal/txtar"

	"rules_tf_mirror/tools/internal/format/moved"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/lock/buildfiles"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
	"rules_tf_mirror/tools/internal/targets/sync/buildgen"
)

type Files map[string]string

// Checkout is a workspace that is edited and synced repeatedly.
type Checkout struct {
	*testing.T
	Dir  string
	Last *buildgen.Workspace
}

func NewCheckout(t *testing.T, initial Files) *Checkout {
	c := &Checkout{T: t, Dir: Extract(t, []txtar.File{{Name: "MODULE.bazel"}}, "\n")}
	c.Write(initial)
	return c
}

// Deployed returns a committed workspace whose modules have the environment prod.
func Deployed(t *testing.T, value, backend string, modules ...string) *Checkout {
	c := NewCheckout(t, Files{"BUILD.bazel": Directive + value, ".gitignore": "*.tfstate\n"})
	for _, dir := range modules {
		c.Write(Files{dir + "/main.tf": backend + Managing(filepath.Base(dir)), dir + "/prod.tfvars": "size = 3\n"})
	}
	c.Sync()
	c.Commit()
	return c
}

// Warnings returns those of a run with other options, which writes nothing.
func (c *Checkout) Warnings(o buildfiles.Options) string {
	o.Dir = c.Dir
	if o.Tool == "" {
		o.Tool = provider.Terraform
	}
	w, err := Load(c.Context(), o)
	Check(c.T, err)
	w.Read(c.Context(), nil)
	w.Consumers(true, noScope)
	w.Generate()
	return strings.Join(w.Warnings, "\n")
}

func (c *Checkout) Write(all Files) {
	for name, text := range all {
		Check(c.T, fsutil.Write(filepath.Join(c.Dir, name), []byte(text), 0o644))
	}
}

func (c *Checkout) Read(name string) string {
	text, _ := os.ReadFile(filepath.Join(c.Dir, name))
	return string(text)
}

func (c *Checkout) Replace(name, old, now string) {
	c.Helper()
	if !strings.Contains(c.Read(name), old) {
		c.Fatalf("%s lacks %q:\n%s", name, old, c.Read(name))
	}
	c.Write(Files{name: strings.Replace(c.Read(name), old, now, 1)})
}

// Sync takes values of --moved. It returns the warnings and errors, and checks that a second run would write nothing.
func (c *Checkout) Sync(flags ...string) string {
	c.Helper()
	var moves []moved.Move
	for _, text := range flags {
		move, err := moved.Parse(text)
		Check(c.T, err)
		moves = append(moves, move)
	}
	c.Last, _, _ = GenerateWorkspace(c.T, c.Dir, moves...)
	written := c.Read(inventory.FileName)
	if again, _ := Generate(c.T, c.Dir); again != "" {
		c.Errorf("the second run wrote:\n%s", again)
	}
	if diff := cmp.Diff(written, c.Read(inventory.FileName)); diff != "" {
		c.Errorf("the second run changed the inventory:\n%s", diff)
	}
	return strings.Join(slices.Concat(c.Last.Problems, c.Last.Errors, c.Last.Warnings), "\n")
}

// Expect compares the rules of a kind in a package with lines of a name and the values of some attributes.
func (c *Checkout) Expect(kind, pkg, attributes string, want ...string) {
	c.Helper()
	f, err := build.ParseBuild("BUILD.bazel", []byte(c.Read(pkg+"/BUILD.bazel")))
	Check(c.T, err)
	var got []string
	for _, r := range f.Rules(kind) {
		words := []string{r.Name()}
		for attribute := range strings.FieldsSeq(attributes) {
			if r.Attr(attribute) == nil {
				continue
			}
			build.Walk(r.Attr(attribute), func(e build.Expr, _ []build.Expr) {
				if text, ok := e.(*build.StringExpr); ok {
					words = append(words, text.Value)
				}
			})
		}
		got = append(got, strings.Join(words, " "))
	}
	if diff := cmp.Diff(want, got); diff != "" {
		c.Errorf("%s of //%s (-want +got):\n%s", attributes, pkg, diff)
	}
}

func (c *Checkout) Roots(pkg, attributes string, want ...string) {
	c.Helper()
	c.Expect(buildtree.RootKind, pkg, attributes, want...)
}

// Mentions checks that a text has words, and lacks those that begin with "!".
func (c *Checkout) Mentions(text string, words ...string) {
	c.Helper()
	for _, word := range words {
		if word, isAbsent := strings.CutPrefix(word, "!"); strings.Contains(text, word) == isAbsent {
			c.Errorf("%q: absent is not %t in:\n%s", word, isAbsent, text)
		}
	}
}

// OutOfDate returns the BUILD files that a check would report.
func (c *Checkout) OutOfDate() (names []string) {
	w, err := Load(c.Context(), buildfiles.Options{Dir: c.Dir, Tool: provider.Terraform, MirrorJSON: mirrorJSON, IsCheck: true})
	Check(c.T, err)
	w.Read(c.Context(), nil)
	w.Consumers(true, noScope)
	for _, change := range w.Generate() {
		names = append(names, change.Path)
	}
	return names
}

func (c *Checkout) ExpectOutOfDate(want ...string) {
	c.Helper()
	if diff := cmp.Diff(want, c.OutOfDate()); diff != "" {
		c.Errorf("out of date (-want +got):\n%s", diff)
	}
}

// IgnoresCase reports whether the checkout is on a disk like that of a Mac.
func (c *Checkout) IgnoresCase() bool { return fsutil.Exists(filepath.Join(c.Dir, "module.BAZEL")) }

func (c *Checkout) TryGit(args ...string) error {
	runner := git.Runner{Dir: c.Dir}
	_, err := runner.Run(c.Context(), args...)
	return err
}

func (c *Checkout) Git(args ...string) {
	c.Helper()
	Check(c.T, c.TryGit(args...))
}

func (c *Checkout) Commit() {
	c.Helper()
	c.Git("add", "-A")
	c.Git("commit", "--allow-empty", "-m", "a")
}

func (c *Checkout) Move(from, to string) {
	Check(c.T, os.MkdirAll(filepath.Dir(filepath.Join(c.Dir, to)), 0o755))
	Check(c.T, os.Rename(filepath.Join(c.Dir, from), filepath.Join(c.Dir, to)))
}

func (c *Checkout) Copy(from, to string) {
	Check(c.T, os.CopyFS(filepath.Join(c.Dir, to), os.DirFS(filepath.Join(c.Dir, from))))
}

func (c *Checkout) Remove(name string) { Check(c.T, os.RemoveAll(filepath.Join(c.Dir, name))) }

// DeleteRoot removes a generated rule with its comment.
func (c *Checkout) DeleteRoot(pkg, name string) {
	rule := regexp.MustCompile(`(?s)(# Environment [^\n]*\n)?tf_root_module\(\n    name = "` + name + `",.*?\n\)\n`)
	c.Write(Files{pkg + "/BUILD.bazel": rule.ReplaceAllString(c.Read(pkg+"/BUILD.bazel"), "")})
}

func (c *Checkout) Inventory() inventory.Inventory {
	c.Helper()
	v, _, err := inventory.Read(c.Dir)
	Check(c.T, err)
	return v
}

// SyncLeaving syncs without an error, and compares the left states in the inventory, each as "LOCATION to LABEL…".
func (c *Checkout) SyncLeaving(want ...string) {
	c.Helper()
	findings := c.Sync()
	if len(c.Last.Errors) > 0 {
		c.Errorf("errors:\n%s", findings)
	}
	c.HasLeft(want...)
}

func (c *Checkout) HasLeft(want ...string) {
	c.Helper()
	var got []string
	for _, l := range c.Inventory().Left {
		got = append(got, l.State.Location+" to "+strings.Join(l.ContinuedBy, " "))
	}
	if diff := cmp.Diff(want, got); diff != "" {
		c.Errorf("left states (-want +got):\n%s", diff)
	}
}

// Reported compares the locations of the states that the last sync has warned about.
func (c *Checkout) Reported(want ...string) {
	c.Helper()
	var got []string
	for _, orphan := range c.Last.Orphans {
		got = append(got, orphan.State.Location)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		c.Errorf("reported states (-want +got):\n%s", diff)
	}
}

// SyncAsking syncs twice, and expects one error with some words each time.
func (c *Checkout) SyncAsking(words ...string) {
	c.Helper()
	for range 2 {
		if c.Sync(); len(c.Last.Errors) != 1 {
			c.Fatalf("errors: %q", c.Last.Errors)
		}
		c.Mentions(c.Last.Errors[0], words...)
	}
}

// ExpectKeys compares the keys of a package's roots, by name.
func (c *Checkout) ExpectKeys(pkg string, want map[string]string) {
	c.Helper()
	got := map[string]string{}
	for _, e := range c.Inventory().Roots {
		if name, ok := strings.CutPrefix(e.Label, "//"+pkg+":"); ok {
			got[name] = e.Values.BackendConfig["key"]
		}
	}
	if diff := cmp.Diff(want, got); diff != "" {
		c.Errorf("keys (-want +got):\n%s", diff)
	}
}

//go:build unix

package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"rules_tf_mirror/tests/harness/isolate"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
)

// workingCopy is a clone or a worktree in TestHistories. It does for with_mirror what Bazel would.
type workingCopy struct {
	*team
	*releases
	env        process.Env
	outputBase string
	expunges   int
	usesBundle bool

	hasUnlockedEdit bool
	isInitialized   map[string]bool // by directory
}

// newWorkingCopy returns an empty directory with the settings and the registry of a team.
func (h *timeline) newWorkingCopy(w team, r *releases, variables ...string) *workingCopy {
	w.dir = fsutil.RealPath(w.TempDir())
	env := append(isolate.Environ(w.TempDir(), w.reg.Env()...), "PATH="+h.path, "TF_CLI_ARGS=-no-color",
		"TG_NON_INTERACTIVE=true", "TG_NO_COLOR=true", "GOGC=800") // less garbage collection while the tools start
	return &workingCopy{team: &w, releases: r, env: append(env, variables...), outputBase: w.TempDir(), isInitialized: map[string]bool{}}
}

// snapshot returns the Git tree of the files that are not ignored.
func (c *workingCopy) snapshot() string {
	c.git("add", "-A")
	return c.git("write-tree")
}

func (c *workingCopy) tracksLockFile(dir string) bool {
	return c.git("ls-files", dir+"/"+stage.LockFile) != ""
}

func (c *workingCopy) locked() string { return c.read(bazelLock) + c.read("providers.json") }

// fetch writes a file of the output base unless it is there, and returns its path.
func (c *workingCopy) fetch(name, content string) string {
	path := filepath.Join(c.outputBase, name)
	if !fsutil.Exists(path) {
		c.must(os.MkdirAll(filepath.Dir(path), 0o755))
		testtools.WriteScript(c.T, path, content)
	}
	return path
}

// index returns the mirror of with_mirror, which has each package once.
func (c *workingCopy) index() stage.Mirror {
	entries := c.servedMirror()
	index := stage.Mirror{MirrorJSON: entries.MirrorJSON, Selected: entries.Selected, ModuleEntries: entries.ModuleEntries}
	index.Former = entries.Former
	for _, p := range entries.Packages {
		p.SHA256 = c.providers[p.Source+"/"+p.Version].SHA256(hostPlatform)
		p.Signed = []string{p.SHA256}
		if !slices.ContainsFunc(index.Packages, func(other stage.Package) bool { return other.SHA256 == p.SHA256 }) {
			index.Packages = append(index.Packages, p)
		}
	}
	for _, m := range entries.Modules {
		c.must(json.Unmarshal(c.facts()[fact.ModulePackageKey(strings.TrimSuffix(m.Source+"/"+m.Version, "/"))], &m.Package))
		m.Archive = "" // of a Git source; a flag names it
		isSame := func(other stage.RemoteModule) bool { return other.Source == m.Source && other.Package == m.Package }
		if i := slices.IndexFunc(index.Modules, isSame); i >= 0 {
			index.Modules[i].Constraints = append(index.Modules[i].Constraints, m.Constraints...)
		} else {
			index.Modules = append(index.Modules, m)
		}
	}
	return index
}

// withMirror fetches what the working copy locks, and returns the command that `bazel run` starts.
func (c *workingCopy) withMirror(args ...string) []string {
	if c.usesBundle {
		return c.withBundle(args...)
	}
	index := c.index()
	indexFile := filepath.Join(c.outputBase, "index.json")
	command := []string{
		"env", "BUILD_WORKSPACE_DIRECTORY=" + c.dir, testtools.Helper(c.T), "with-mirror",
		"--tool", string(c.tool), "--program", c.fetch("bin/"+string(c.tool), c.toolScript), "--index", indexFile,
	}
	c.must(fsutil.SaveJSON(indexFile, index))
	for _, p := range index.Packages {
		name := p.Source + "/" + p.Version
		c.fetch(filepath.Join(p.SHA256, "mirror", name, hostPlatform, c.providers[name].ExecutableName()), c.contents[name])
		command = append(command, "--package", c.fetch(p.SHA256+"/package.json", fmt.Sprintf(`{"sha256": %q}`, p.SHA256)))
	}
	for _, m := range index.Modules {
		command = append(command, "--archive", c.fetch(m.Package.SHA256+".tar.gz", c.contents[m.Source+"/"+m.Version]))
	}
	return append(command, args...)
}

// observation is what a command has done.
type observation struct {
	passed    bool
	output    string
	providers []string // that have started, such as demo@1.0.0
	modules   string   // the value of the output "modules"
}

func (o observation) versions() string { return fmt.Sprint(o.providers, " ", o.modules) }

var modulesOutput = regexp.MustCompile(`modules = "(.*)"`)

func (c *workingCopy) observe(dir string, command ...string) observation {
	started := filepath.Join(c.env.Get("HOME"), "started")
	c.must(os.RemoveAll(started))
	cmd := exec.CommandContext(c.Context(), command[0], command[1:]...)
	cmd.Dir = c.path(dir)
	cmd.Env = c.env
	output, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		c.Fatal(err)
	}
	o := observation{passed: err == nil, output: string(output)}
	o.providers = slices.Compact(slices.Sorted(strings.FieldsSeq(fsutil.Load(started))))
	if match := modulesOutput.FindStringSubmatch(o.output); match != nil {
		o.modules = match[1]
	}
	return o
}

// openShell has evaluated the output of --env=sh.
type openShell struct {
	exports string // a script that restores its variables

	// The working copy that has set it up, as it was then.
	origin   *workingCopy
	locked   string
	expunges int
}

func (s openShell) command(args ...string) []string {
	return append([]string{"bash", "-c", s.exports + `exec "$@"`, "bash"}, args...)
}

// renewed evaluates the renewing line in a working copy.
func (s openShell) renewed(c *workingCopy) openShell {
	const script = `set -e; line=$("$@" 2>~/log || ! cat ~/log >&2); eval "$line"; unset PWD; export -p`
	o := c.observe(".", append(s.command("bash", "-c", script, "bash"), c.withMirror("--env=sh")...)...)
	if !o.passed {
		c.Fatalf("cannot set a shell up:\n%s", o.output)
	}
	return openShell{exports: o.output, origin: c, locked: c.locked(), expunges: c.expunges}
}

func (s openShell) isStaleIn(c *workingCopy) bool { return s.locked != c.locked() }
func (s openShell) hasLostFiles() bool            { return s.expunges != s.origin.expunges }

//go:build unix

package main

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/serve/copies/modinstall"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

const hostPlatform = runtime.GOOS + "_" + runtime.GOARCH

// historyDirs are root modules, or units of one source.
var historyDirs = []string{"live/dev", "live/prod"}

// releases has what Bazel downloads in TestHistories. The keys are source/version.
type releases struct {
	toolScript string
	numbers    []string
	providers  map[string]*registry.Version
	contents   map[string]string // a provider's executable, or a module's archive
}

// revealing returns a configuration that uses providers and modules, given as for needs. Its output "modules" has a label, followed by
// that output of each module.
func revealing(label string, pairs ...string) string {
	text := needs(pairs...)
	for pair := range slices.Chunk(pairs, 2) {
		if isModuleName(pair[0]) {
			label += fmt.Sprintf(" (${module.%s.modules})", pair[0])
		} else {
			text += fmt.Sprintf("data \"demo_text\" %q {\n  provider = %[1]s\n  input    = \"a\"\n}\n", pair[0])
		}
	}
	return text + fmt.Sprintf("output \"modules\" {\n  value = %q\n}\n", label)
}

// someOf returns the pairs for a random subset of names.
func (h *timeline) someOf(names ...string) (pairs []string) {
	for _, name := range names {
		if h.oneIn(2) {
			pairs = append(pairs, name, "~> 1.0")
		}
	}
	return pairs
}

// releaseProviders publishes the next version of the providers, which record that they start. In a chroot, the program has another path.
func (h *timeline) releaseProviders() string {
	c := h.colleague
	number := fmt.Sprintf("1.%d.0", len(c.numbers))
	c.numbers = append(c.numbers, number)
	for _, name := range []string{"demo", "other"} {
		const format = "#!/bin/sh\necho %s@%s >> \"${HOME:-/tmp}/started\"\nexec \"${TEST_PROVIDER:-%s}\"\n"
		script := fmt.Sprintf(format, name, number, testtools.Provider(h.T))
		v := c.reg.Host(host).Provider("acme/"+name).Version(number, registry.Platforms(hostPlatform)).Protocols("6.0").Key(teamKey())
		v.Zip(hostPlatform).Files(registry.File{Name: v.ExecutableName(), Mode: 0o755, Content: []byte(script)})
		c.providers[sourceNamed(name)+"/"+number] = v
		c.contents[sourceNamed(name)+"/"+number] = script
	}
	return number
}

// release publishes the next version of everything. net gains and loses dependencies.
func (h *timeline) release() {
	c := h.colleague
	number := h.releaseProviders()
	for name, pairs := range map[string][]string{"net": h.someOf("subnet", "other"), "subnet": nil} {
		label := name + "@" + number + " with ${local.files} data file"
		archive := registry.Files{
			"main.tf": revealing(label, pairs...), "data.tf": `locals { files = length(fileset(path.module, "data/*")) }`, "data/" + number: "",
		}.TarGz()
		c.reg.Host(host).Module("acme/"+name+"/aws").Version(number, "").Archive(archive, 0)
		c.contents[sourceNamed(name)+"/"+number] = string(archive)
	}
}

func (h *timeline) configurationOf(dir string) string {
	if h.isTerragrunt {
		return "modules/app/main.tf"
	}
	return dir + "/main.tf"
}

func (h *timeline) configure(dir string, more ...string) {
	pairs := append([]string{"demo", ">= 1.0.0", "net", "~> 1.0"}, more...)
	h.colleague.write(h.configurationOf(dir), revealing("root", pairs...)+localBackend)
}

// initialize makes a repository that has the rules, and locks nothing.
func (c *workingCopy) initialize() {
	c.git("init", "--template=", "-b", "main")
	c.write("MODULE.bazel", "bazel_dep(name = \"rules_tf_mirror\")\n")
	c.write(bazelLock, emptyBazelLock)
	c.write("BUILD.bazel", patternRule)
	c.write(".gitignore", ".terraform*\n.terragrunt-cache\n")
}

// install makes the first commit.
func (h *timeline) install() {
	c := h.colleague
	c.initialize()
	for _, dir := range historyDirs {
		h.configure(dir)
		if h.isTerragrunt {
			c.write(dir+"/terragrunt.hcl", "terraform {\n  source = \"../../modules//app\"\n}\n")
		}
	}
	h.release()
	h.push()
}

// push locks and commits the colleague's change. As without these rules, init adds new providers to the tracked lock files.
func (h *timeline) push(lockFlags ...string) {
	c := h.colleague
	c.lock(0, lockFlags...)
	for _, dir := range historyDirs {
		if c.tracksLockFile(dir) {
			h.addLockFile(dir)
		}
	}
	c.lock(0, "--check")
	c.commit()
	h.commits = append(h.commits, c.git("rev-parse", "HEAD"))
}

func (h *timeline) addLockFile(dir string) {
	c := h.colleague
	if o := c.observe(dir, c.withMirror(h.program, "init")...); !o.passed {
		h.Fatalf("the colleague's init fails in %s:\n%s", dir, o.output)
	}
	c.git("add", "--force", dir+"/"+stage.LockFile)
	c.git("clean", "-dfX")
	c.lock(0)
}

// rounds returns what happens between commands: every kind of event, in a random order, up to three at a time.
func (h *timeline) rounds() (rounds [][]func()) {
	events := []func(){
		h.pullUpgrade, h.pullUpgrade, h.pullEdit, h.pullTracking,
		h.switchBack, h.changeWorktree, h.changeWorktree, h.upgradeHere, h.editHere, h.expunge, h.tryUnlockedModule, h.visitAnotherRepository,
	}
	h.random.Shuffle(len(events), func(i, j int) { events[i], events[j] = events[j], events[i] })
	for len(events) > 0 {
		n := min(anyOf(h, 1, 2, 3), len(events))
		rounds = append(rounds, events[:n])
		events = events[n:]
	}
	return rounds
}

// upgradeFlags publishes new versions, and returns the flags that upgrade all or one source, in all or one directory.
func (h *timeline) upgradeFlags() []string {
	h.release()
	flags := []string{anyOf(h, "--upgrade", "--upgrade", "--upgrade="+sourceNamed("demo"), "--upgrade="+sourceNamed("net"))}
	if h.oneIn(2) {
		flags = append(flags, "--root=//"+anyOf(h, historyDirs...))
	}
	return flags
}

func (h *timeline) pullUpgrade() {
	flags := h.upgradeFlags()
	h.Logf("the colleague locks with %s", flags)
	h.push(flags...)
	h.pull()
}

// pullEdit brings a new provider, a new module call, or both.
func (h *timeline) pullEdit() {
	pairs := []string{"other", "~> 1.0", "subnet", "~> 1.0"}
	more := anyOf(h, pairs, pairs[:2], pairs[2:])
	h.Logf("the colleague adds %q", more)
	for _, dir := range historyDirs {
		h.configure(dir, more...)
	}
	h.push()
	h.pull()
}

func (h *timeline) pullTracking() {
	if dir := anyOf(h, historyDirs...); h.colleague.tracksLockFile(dir) {
		h.Logf("the colleague removes the lock file of %s", dir)
		h.colleague.git("rm", dir+"/"+stage.LockFile)
	} else {
		h.Logf("the colleague commits the lock file of %s", dir)
		h.addLockFile(dir)
	}
	h.push()
	h.pull()
}

func (h *timeline) pull() {
	h.here.git("fetch")
	h.switchTo(len(h.commits) - 1)
}

func (h *timeline) switchBack() { h.switchTo(h.random.IntN(len(h.commits) - 1)) }

// switchTo discards the user's edits. Ignored files stay.
func (h *timeline) switchTo(commit int) {
	h.Logf("switch to commit %d", commit)
	h.here.git("checkout", "--force", "--detach", h.commits[commit])
	h.here.hasUnlockedEdit = false
}

// changeWorktree takes the user and the open shell to the other of two working copies.
func (h *timeline) changeWorktree() {
	h.Log("change to the other worktree")
	if h.there == nil {
		h.there = h.newWorkingCopy(*h.here.team, h.here.releases)
		h.there.env = h.here.env
		h.there.usesBundle = h.usesBundle
		h.here.git("worktree", "add", "--detach", h.there.dir)
	}
	h.here, h.there = h.there, h.here
}

func (h *timeline) upgradeHere() {
	if h.here.hasUnlockedEdit {
		h.Log("lock")
		h.here.lock(0)
		h.here.hasUnlockedEdit = false
	}
	flags := h.upgradeFlags()
	h.Logf("lock with %s", flags)
	h.here.lock(0, flags...)
}

// editHere raises a constraint without locking. It may exclude the directory's version, or all those of the mirror.
func (h *timeline) editHere() {
	file := h.configurationOf(anyOf(h, historyDirs...))
	constraint := ">= " + anyOf(h, h.here.numbers[1:]...)
	h.Logf("require demo %s in %s", constraint, file)
	h.here.replace(file, ">= 1.0.0", constraint)
	h.here.hasUnlockedEdit = true
}

// tryUnlockedModule lets the tool download a new version of net, and then takes the edit back.
func (h *timeline) tryUnlockedModule() {
	h.release()
	c, dir := h.here, anyOf(h, historyDirs...)
	version := c.numbers[len(c.numbers)-1]
	h.Logf("try net %s in %s", version, dir)
	before := c.snapshot()
	c.write(h.configurationOf(dir), revealing("root", "demo", ">= 1.0.0", "net", version)+localBackend)
	strict := c.observe(dir, c.withMirror("--locked", h.program, "init")...)
	if strict.passed || !strings.Contains(strict.output, modinstall.ErrUnverified.Error()) {
		h.Fatalf("--locked has not refused the module:\n%s", strict.output)
	}
	// This init fails after the download if the mirror lacks a provider of the new version.
	if o := c.observe(dir, c.withMirror(h.program, "init")...); !strings.Contains(o.output, "unverified") {
		h.Fatalf("init has not warned:\n%s", o.output)
	}
	c.git("read-tree", "--reset", "-u", before)
	if !c.isInitialized[dir] {
		h.check(dir, "init")
	}
	h.check(dir, "plan")
}

// visitAnotherRepository takes the shell to a repository without these rules, in which the bare tool has installed newer versions.
func (h *timeline) visitAnotherRepository() {
	h.Log("plan in another repository")
	h.release()
	other := h.newWorkingCopy(*h.here.team, h.here.releases)
	other.env = h.here.env.With("TG_TF_PATH", h.binary)
	other.git("init", "--template=")
	other.write("main.tf", revealing("root", "demo", ">= 1.0.0", "net", "~> 1.0")+localBackend)
	bare := []string{"sh", "-c", `"$0" init && "$0" plan`, h.binary}
	if h.isTerragrunt {
		other.write("terragrunt.hcl", "")
		bare = []string{"env", h.program, "plan"}
	}
	want := other.observe(".", bare...)
	got := other.observe(".", openShell{}.renewed(h.here).command(h.program, "plan")...)
	if !got.passed || got.versions() != want.versions() {
		h.Fatalf("the shell runs %s, but the bare tool %s:\n%s\nThe bare tool:\n%s", got.versions(), want.versions(), got.output, want.output)
	}
}

// expunge removes the packages. Those that are fetched again may have another path, as in the next job of a pipeline.
func (h *timeline) expunge() {
	h.Log("expunge")
	h.here.must(os.RemoveAll(h.here.outputBase))
	h.here.must(os.RemoveAll(h.here.cacheDir("store")))
	h.here.expunges++
	if h.oneIn(2) {
		h.Log("use another output base")
		h.here.outputBase = h.TempDir()
	}
}

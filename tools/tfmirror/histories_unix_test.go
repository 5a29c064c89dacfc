//go:build unix

package main

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/fastplan"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

const (
	defaultHistorySeed = 1
	renewingLine       = "with_mirror -- --env=sh"
	exportingLine      = "bundle -- DIR"
)

var (
	historyCount = flag.Int("histories", 1, "number of random histories for each tool in TestHistories")
	historySeed  = flag.Int("history-seed", defaultHistorySeed, "seed of the first history")
)

// TestHistories checks that a command runs with the versions that a new checkout of the same files would get, whatever has happened in
// its directory before. It may depart from that checkout only in these cases:
//
//   - A shell that is stale, or whose files are expunged, stops with the line that renews it. After that line, it must agree.
//   - After an edit that is not locked, it may keep a version with a warning.
//   - The tool needs init in a directory that never had one, and if a tracked lock file lacks a provider.
func TestHistories(t *testing.T) { runHistories(t, false) }

// TestHistoriesOfBundle gives the user bundles. The colleague and the new checkouts keep the target, so the two must agree.
func TestHistoriesOfBundle(t *testing.T) { runHistories(t, true) }

func runHistories(t *testing.T, usesBundle bool) {
	testtools.Long(t)
	t.Parallel()
	for i, name := range []string{"terraform", "tofu", "terragrunt"} {
		if usesBundle && name == "tofu" && *historyCount == 1 { // to save time: a bundle fetches alike for both tools
			continue
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tools := findHistoryTools(t, name)
			var met coverage
			for seed := *historySeed; seed < *historySeed+*historyCount; seed++ {
				t.Run(fmt.Sprint(seed), func(t *testing.T) {
					h := &timeline{T: t, historyTools: tools, met: &met, random: rand.New(rand.NewPCG(uint64(seed), uint64(i)))}
					h.usesBundle = usesBundle
					h.start(seed)
					h.firstUpgrade()
					for _, events := range h.rounds() {
						h.round(events)
					}
				})
			}
			t.Logf("met %+v", met)
			if *historySeed == defaultHistorySeed && min(met.providerRefreshes, met.moduleRefreshes, met.staleShells, met.trackedPlans) == 0 {
				t.Errorf("the histories have missed a case: %+v", met)
			}
		})
	}
}

// coverage counts what the histories of one tool have met.
type coverage struct {
	plans, trackedPlans                int
	providerRefreshes, moduleRefreshes int // by a plan or an apply
	staleShells, expungedShells        int // that have stopped
	warnings, inits, sharedFailures    int // departures that are allowed, and stops that the new checkout has too
}

type historyTools struct {
	program      string // that the user runs
	path         string // the value of PATH
	tool         provider.Tool
	binary       string // of that tool
	isTerragrunt bool
}

func findHistoryTools(t *testing.T, name string) historyTools {
	tools := historyTools{program: name, path: os.Getenv("PATH"), tool: provider.Terraform, binary: testtools.Terraform(t)}
	switch name {
	case "tofu":
		tools.tool = provider.OpenTofu
		tools.binary = testtools.Tofu(t)
	case "terragrunt": // by its name, or a shell would bypass the shim
		dir := t.TempDir()
		if err := os.Symlink(testtools.Optional(t, "TERRAGRUNT"), filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
		tools.path = dir + ":" + tools.path
		tools.isTerragrunt = true
	}
	return tools
}

// timeline is one history: a colleague pushes, and the user pulls and runs commands.
type timeline struct {
	*testing.T
	historyTools
	random     *rand.Rand
	met        *coverage
	usesBundle bool

	colleague   *workingCopy
	commits     []string
	here, there *workingCopy // the user's; there is nil before the first worktree
	shell       openShell
	expected    map[string]observation // by tree and directory
}

func (h *timeline) oneIn(n int) bool { return h.random.IntN(n) == 0 }

func anyOf[T any](h *timeline, values ...T) T { return values[h.random.IntN(len(values))] }

// start gives the user a clone whose directories are initialized. One has a tracked lock file.
// Two consecutive seeds have all settings of Terragrunt.
func (h *timeline) start(seed int) {
	h.expected = map[string]observation{}
	w := team{T: h.T, reg: registry.Start(h.T), tool: h.tool, platform: hostPlatform}
	r := &releases{
		toolScript: fmt.Sprintf("#!/bin/sh\nexec %q \"$@\"\n", h.binary),
		providers:  map[string]*registry.Version{}, contents: map[string]string{},
	}
	h.colleague = h.newWorkingCopy(w, r)
	h.install()

	var variables []string
	if h.isTerragrunt && seed%2 == 1 {
		variables = append(variables, "TG_DOWNLOAD_DIR="+h.TempDir())
	}
	if h.oneIn(2) {
		variables = append(variables, fastplan.ModeVariable+"=always")
	}
	h.Logf("variables: %s", variables)
	h.here = h.newWorkingCopy(w, r, variables...)
	h.here.usesBundle = h.usesBundle
	h.here.git("clone", "--template=", h.colleague.dir, ".")
	h.pullTracking()
	h.shell = openShell{}.renewed(h.here)
	for _, dir := range historyDirs {
		h.check(dir, "init")
	}
}

// firstUpgrade opens every history, because with a single version no event could show a fault.
func (h *timeline) firstUpgrade() {
	h.Log("the colleague upgrades everything")
	h.release()
	h.push("--upgrade")
	h.pull()
	for _, dir := range historyDirs {
		h.check(dir, "plan")
	}
}

// round has some events, perhaps a command that could disturb a directory, and then one that shows its versions.
func (h *timeline) round(events []func()) {
	for _, event := range events {
		event()
	}
	dir := anyOf(h, historyDirs...)
	if !h.isTerragrunt && !h.here.isInitialized[dir] {
		h.check(dir, "init")
	}
	if h.oneIn(3) {
		h.check(dir, strings.Fields(anyOf(h, "init", "init -upgrade", "init -upgrade", "get -update", "validate", "output"))...)
	}
	if h.oneIn(4) { // the state stays empty, so that each plan shows the output
		h.check(dir, "apply", "-auto-approve", "-state-out="+filepath.Join(h.TempDir(), "state"))
	} else {
		h.check(dir, "plan")
	}
}

// run runs a command with `bazel run`, or in the open shell. It renews that if it is told to, and has reason to be.
func (h *timeline) run(dir string, args ...string) observation {
	command := append([]string{h.program}, args...)
	if h.isTerragrunt {
		command = slices.Insert(command, 1, "run", "--")
	}
	if h.oneIn(2) {
		h.Logf("%s: %s with bazel run", dir, args)
		return h.here.observe(dir, h.here.withMirror(command...)...)
	}
	h.Logf("%s: %s in the shell (stale: %t)", dir, args, h.shell.isStaleIn(h.here))
	o := h.here.observe(dir, h.shell.command(command...)...)
	advice := renewingLine
	if h.usesBundle {
		advice = exportingLine
	}
	switch {
	case o.passed, !strings.Contains(o.output, advice):
		return o
	case h.shell.hasLostFiles():
		h.met.expungedShells++
	case h.shell.isStaleIn(h.here):
		h.met.staleShells++
	default:
		h.Fatalf("a current shell has stopped:\n%s", o.output)
	}
	h.Log("renew the shell, and repeat")
	h.shell = h.shell.renewed(h.here)
	return h.here.observe(dir, h.shell.command(command...)...)
}

// oracle returns the plan of a new checkout of a tree, which has its own home and output base, and none of the user's variables.
func (h *timeline) oracle(tree, dir string) observation {
	if o, found := h.expected[tree+dir]; found {
		return o
	}
	c := h.newWorkingCopy(*h.here.team, h.here.releases)
	c.git("clone", "--template=", "--shared", "--no-checkout", h.here.dir, ".")
	c.git("read-tree", "--reset", "-u", tree)
	command := []string{"sh", "-c", `"$0" init && "$0" plan`, h.program}
	if h.isTerragrunt {
		command = []string{h.program, "plan"}
	}
	o := c.observe(dir, c.withMirror(command...)...)
	if showsVersions := o.passed && o.modules != "" && len(o.providers) > 0; !showsVersions && !h.here.hasUnlockedEdit {
		h.Fatalf("a new checkout cannot plan what is locked:\n%s", o.output)
	}
	h.expected[tree+dir] = o
	return o
}

// check runs a command, and compares it with a new checkout of the files that it has found.
func (h *timeline) check(dir string, args ...string) {
	tree := h.here.snapshot()
	got := h.run(dir, args...)
	switch {
	case !got.passed:
		h.checkStop(dir, args, got, h.oracle(tree, dir))
	case args[0] == "init":
		h.here.isInitialized[dir] = true
	case args[0] == "plan", args[0] == "apply":
		h.checkPlan(dir, got, h.oracle(tree, dir))
	case args[0] == "validate": // it need not start every provider
		want := h.oracle(tree, dir)
		if slices.ContainsFunc(got.providers, func(p string) bool { return !slices.Contains(want.providers, p) }) {
			h.checkDeparture(got, want)
		}
	}
}

func (h *timeline) checkStop(dir string, args []string, got, want observation) {
	lockFile := h.here.read(dir + "/" + stage.LockFile)
	lacksEntry := func(started string) bool {
		name, _, _ := strings.Cut(started, "@")
		return !strings.Contains(lockFile, sourceNamed(name))
	}
	switch {
	case !want.passed:
		h.Log("  stops, as a new checkout does")
		h.met.sharedFailures++
	case args[0] != "init" && h.here.tracksLockFile(dir) && slices.ContainsFunc(want.providers, lacksEntry):
		h.met.inits++
		h.check(dir, "init")
	default:
		h.Fatalf("the command stops, but a new checkout runs %s:\n%s", want.versions(), got.output)
	}
}

var (
	providerRefresh = regexp.MustCompile(`tfmirror: \S*/(demo|other)\b.* → `)
	moduleRefresh   = regexp.MustCompile(`tfmirror: module\..* → `)
	warningOfDemo   = regexp.MustCompile(`tfmirror: warning: .*acme/demo`)
)

func (h *timeline) checkPlan(dir string, got, want observation) {
	h.Log("  runs", got.versions())
	if got.versions() != want.versions() {
		h.checkDeparture(got, want)
	}
	h.met.plans++
	if h.here.tracksLockFile(dir) {
		h.met.trackedPlans++
	}
	h.met.providerRefreshes += len(providerRefresh.FindAllString(got.output, -1))
	h.met.moduleRefreshes += len(moduleRefresh.FindAllString(got.output, -1))
}

func (h *timeline) checkDeparture(got, want observation) {
	if !h.here.hasUnlockedEdit || !warningOfDemo.MatchString(got.output) {
		h.Fatalf("the command runs %s, but a new checkout runs %s:\n%s\nThe new checkout:\n%s",
			got.versions(), want.versions(), got.output, want.output)
	}
	h.met.warnings++
}

package main

import (
	"bytes"
	"cmp"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	goversion "github.com/hashicorp/go-version"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

var pinSequences = flag.Int("pin-sequences", 24, "number of random sequences in TestPinsProperty")

var (
	drawnRoots       = []string{"dev", "prod"}
	drawnSources     = []string{"widget", "gadget", "net"} // only the library requires gadget
	drawnUses        = []string{"widget", "gadget", "net", secondCall}
	drawnSetups      = []string{"sync", "sync", withTrackedFiles, "sync and lock files", "lock target", "lock target and lock files"}
	drawnConstraints = []string{"~> 1.0", ">= 1.0", ">= 0.5", ">= 1.1", "< 1.2", "!= 1.2.0", "1.1.0"} // all allow 1.1.0
)

// withTrackedFiles is sync without lock_files, where the team has committed lock files itself.
const withTrackedFiles = "sync and tracked lock files"

// secondCall is another call of net, with its own constraint.
const secondCall = "second"

// rootSource is a provider or a module call of a root.
type rootSource struct{ root, name string }

func (at rootSource) source() string { return strings.Replace(at.name, secondCall, "net", 1) }

type pinned map[rootSource]string

// sequence draws the work of a team on two branches.
type sequence struct {
	*team
	random      *rand.Rand
	tracksFiles bool
	terraform   string              // empty if it is not consulted
	published   map[string][]string // in ascending order
	other       string              // the branch that is not checked out
	now         pinned
	commits     map[string]pinned
}

// A root's version changes only by --upgrade, by a constraint that excludes it, or to the other branch's version. It stays when
// code is moved, copied, renamed or regenerated. The first sequences also compare with terraform. A subtest's name is its seed.
func TestPinsProperty(t *testing.T) {
	testtools.Long(t)
	t.Parallel()
	for seed := range *pinSequences {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			s := &sequence{
				team: newTeam(t), random: rand.New(rand.NewPCG(uint64(seed), 0)),
				published: map[string][]string{}, commits: map[string]pinned{}, other: "topic",
			}
			setup := drawnSetups[seed%len(drawnSetups)]
			s.Log(setup)
			if s.tracksFiles = setup == withTrackedFiles; !s.tracksFiles {
				setups[setup](s.team)
			}
			if seed < 10 && !s.lockFiles && !s.tracksFiles {
				s.terraform = testtools.Terraform(t)
			}
			s.run()
		})
	}
}

func draw[T any](s *sequence, from ...T) T { return from[s.random.IntN(len(from))] }

func (s *sequence) run() {
	for _, name := range slices.Concat(drawnSources, drawnSources) {
		s.release(name)
	}
	for _, dir := range append([]string{"library"}, drawnRoots...) {
		s.configure(dir)
	}
	s.maintain(0)
	s.observe(func(at rootSource, _ string) string { return s.newest(at, s.published[at.source()]...) })
	if s.tracksFiles {
		for _, dir := range drawnRoots {
			s.track(dir, s.now[rootSource{dir, "widget"}])
		}
		s.maintain(0)
		s.observe(s.stays)
	}
	s.save()
	s.git("branch", s.other)
	for range draw(s, 1, 1, 1, 2) {
		s.work()
		s.git("checkout", s.other)
		s.other = map[string]string{"main": "topic", "topic": "main"}[s.other]
		s.now = s.at("HEAD")
		s.work()
		draw(s, s.merge, s.merge, s.rebase, s.cherryPick)()
	}
	s.refactor()
}

func (s *sequence) work() {
	for range draw(s, 1, 2, 3) {
		s.release(draw(s, drawnSources...))
		s.release(draw(s, drawnSources...))
		draw(s, s.edit, s.edit, s.upgradeSome, s.upgradeSome, s.breakFile)()
	}
	s.save()
}

func (s *sequence) save() {
	s.commit()
	s.commits[s.git("rev-parse", "HEAD")] = s.now
}

func (s *sequence) at(revision string) pinned { return s.commits[s.git("rev-parse", revision)] }

func (s *sequence) release(name string) {
	next := fmt.Sprintf("1.%d.0", len(s.published[name]))
	s.published[name] = append(s.published[name], next)
	s.publish(name, next)
}

func (s *sequence) configure(dir string) {
	constraint := func() string { return draw(s, drawnConstraints...) }
	if dir == "library" {
		s.write("library/main.tf", needs("widget", constraint(), "gadget", constraint()))
		return
	}
	s.root(dir, "widget", constraint(), "net", constraint())
	s.write(dir+"/second.tf", moduletest.Call(secondCall, sourceNamed("net"), constraint()))
	s.write(dir+"/call.tf", draw(s, "", callLibrary, callLibrary))
}

// constraints returns those that the files of a root have for a source.
func (s *sequence) constraints(at rootSource) (constraints goversion.Constraints) {
	text := s.read(at.root + "/main.tf")
	if s.read(at.root+"/call.tf") != "" {
		text += s.read("library/main.tf")
	}
	if at.name == secondCall {
		text = s.read(at.root + "/second.tf")
	}
	for _, match := range regexp.MustCompile(sourceNamed(at.source())+`",?\s+version = "(.*)"`).FindAllStringSubmatch(text, -1) {
		constraints = append(constraints, goversion.MustConstraints(goversion.NewConstraint(match[1]))...)
	}
	return constraints
}

// hasSelection reports whether facts select a version for the present constraints of a root.
func (s *sequence) hasSelection(at rootSource, facts fact.Facts) bool {
	required := pin.Requirement{Kind: pin.Provider, Source: sourceNamed(at.source()), Constraint: s.constraints(at).String()}
	if isModuleName(at.source()) {
		required.Kind = pin.Module
	}
	return facts[required.Key()] != nil
}

// newest returns the newest of some versions that the files of a root allow, or "".
func (s *sequence) newest(at rootSource, versions ...string) (newest string) {
	constraints := s.constraints(at)
	for _, v := range s.published[at.source()] {
		if slices.Contains(versions, v) && constraints.Check(goversion.Must(goversion.NewVersion(v))) {
			newest = v
		}
	}
	return newest
}

// observe compares what the roots run with a rule. Where that gives "", any allowed version is right.
func (s *sequence) observe(rule func(at rootSource, old string) string) {
	s.Helper()
	next := pinned{}
	for _, dir := range drawnRoots {
		versions := s.versions(dir)
		for _, name := range drawnUses {
			at, got := rootSource{dir, name}, versions[name]
			if name == "gadget" && s.read(dir+"/call.tf") == "" {
				continue
			}
			if want := rule(at, s.now[at]); want != "" && got != want || s.newest(at, got) == "" {
				s.Fatalf("%v went from %s to %s, want %q\n%s", at, s.now[at], got, want, s.git("diff", "HEAD", "--", ":!"+bazelLock))
			}
			next[at] = got
		}
	}
	s.now = next
}

func (s *sequence) stays(at rootSource, old string) string { return s.newest(at, old) }

// locked returns the versions in the lockfile, by name.
func (s *sequence) locked() map[string][]string {
	facts := s.facts()
	locked := map[string][]string{}
	for name, versions := range s.published {
		for _, v := range versions {
			if facts["verified/"+sourceNamed(name)+"/"+v] != nil || facts[fact.ModulePackageKey(sourceNamed(name)+"/"+v)] != nil {
				locked[name] = append(locked[name], v)
			}
		}
	}
	return locked
}

// expectReported checks that JSON reports name exactly the versions of roots that differ from those before.
func (s *sequence) expectReported(before pinned, cause pin.Cause, reports ...string) {
	s.Helper()
	want, got := map[string]bool{}, map[string]bool{}
	for at, version := range s.now {
		if old := before[at]; old != "" && old != version {
			want[fmt.Sprint(at.root, " ", sourceNamed(at.source()), " ", old, " ", version, " ", cause)] = true
		}
	}
	for _, c := range s.changes(reports...) {
		dir, _, _ := strings.Cut(strings.TrimPrefix(c.Root, "//"), ":")
		name := strings.Split(c.Source, "/")[2]
		if before[rootSource{dir, name}] != "" {
			got[fmt.Sprint(dir, " ", c.Source, " ", c.Old, " ", c.New, " ", c.Cause)] = true
		}
	}
	if !maps.Equal(got, want) {
		s.Fatalf("reported %v, want %v", got, want)
	}
}

func (s *sequence) edit() {
	dir := draw(s, "dev", "prod", "library")
	before := s.now
	locked, facts := s.locked(), s.facts()
	s.Log("edit", dir)
	s.configure(dir)
	var reports []string
	if draw(s, true, false, false) {
		reports = append(reports, s.lock(0, "--json"))
	}
	reports = append(reports, s.maintain(0, "--json"))
	s.observe(func(at rootSource, old string) string {
		if old == "" {
			return "" // it may have been retained for the state
		}
		published := s.published[at.source()]
		reused := s.newest(at, locked[at.source()]...)
		if isOlder := slices.Index(published, reused) < slices.Index(published, old); isOlder && !s.hasSelection(at, facts) {
			reused = "" // it may be the version of a lagging directory
		}
		return cmp.Or(s.newest(at, old), reused, s.newest(at, published...))
	})
	s.expectReported(before, pin.ByConstraint, reports...)
	if at := (rootSource{dir, "widget"}); s.terraform != "" && dir != "library" {
		if keeps := s.initKeeps(dir, before[at]); keeps != (s.now[at] == before[at]) {
			s.Fatalf("%v went from %s to %s; terraform keeps it: %v", at, before[at], s.now[at], keeps)
		}
	}
}

// initKeeps reports whether terraform accepts a lock file with a version of widget.
func (s *sequence) initKeeps(dir, locked string) bool {
	s.write(dir+"/"+stage.LockFile, lockText(locked))
	defer os.Remove(s.path(dir + "/" + stage.LockFile))
	cmd := exec.CommandContext(s.Context(), s.terraform, "init", "-no-color")
	cmd.Dir = s.path(dir)
	cmd.Env = slices.Concat(os.Environ(), s.reg.Env(), []string{
		"TF_DATA_DIR=" + s.TempDir(), "HOME=" + s.TempDir(), "CHECKPOINT_DISABLE=1",
	})
	out, err := cmd.CombinedOutput()
	if err != nil && !bytes.Contains(out, []byte("-upgrade")) {
		s.Fatalf("%v\n%s", err, out)
	}
	return err == nil
}

func (s *sequence) upgradeSome() {
	dir, name := draw(s, "", "dev", "prod"), draw(s, "", "", "widget", "net")
	before := s.now
	args, exact := []string{"--upgrade"}, ""
	if name != "" {
		args[0] += "=" + sourceNamed(name)
	}
	if dir != "" {
		args = append(args, s.rootFlag(dir, "tf"))
	}
	if name != "" && dir != "" {
		exact = s.newest(rootSource{dir, name}, draw(s, s.published[name]...))
		args[0] = strings.TrimSuffix(args[0]+":"+exact, ":")
	}
	s.Log(args)
	report := s.lock(0, append(args, "--json")...)
	s.maintain(0, "--check")
	s.observe(func(at rootSource, old string) string {
		if cmp.Or(dir, at.root) != at.root || cmp.Or(name, at.source()) != at.source() {
			return old
		}
		if exact != "" {
			return cmp.Or(s.newest(at, exact), old)
		}
		return s.newest(at, s.published[at.source()]...)
	})
	s.expectReported(before, pin.ByUpgrade, report)
}

func (s *sequence) breakFile() {
	file := "main.tf"
	if s.usesSync() {
		file = draw(s, file, "BUILD.bazel")
	}
	name := draw(s, "dev/", "prod/", "library/") + file
	if name == "library/main.tf" && !s.usesSync() {
		name = "dev/main.tf" // the lock target reads the library only if a root calls it
	}
	s.Log("break", name)
	good, facts := s.read(name), s.facts()
	s.write(name, good+"oops(\n")
	s.maintain(codeInput)
	if strings.HasSuffix(name, ".bazel") {
		s.lock(0)
	}
	if after := s.facts(); !maps.EqualFunc(facts, after, fact.Same) {
		s.Fatalf("the facts changed:\n%s", s.git("diff", bazelLock))
	}
	s.write(name, good)
	s.maintain(0)
	s.observe(s.stays)
}

func (s *sequence) merge() {
	s.Log("merge")
	base, theirs := s.at(s.git("merge-base", "HEAD", s.other)), s.at(s.other)
	_, _ = s.tryGit("merge", "--no-commit", "--no-ff", s.other) // conflicts are expected
	s.takeSides()
	if draw(s, true, false) {
		s.commit()
	}
	s.repair(base, s.now, theirs)
	s.save()
}

// rebase squashes the branch first, so that it stops at most once.
func (s *sequence) rebase() {
	s.Log("rebase")
	base := s.git("merge-base", "HEAD", s.other)
	s.git("reset", "--soft", base)
	s.commit()
	_, stopped := s.tryGit("rebase", s.other)
	s.takeSides()
	s.repair(s.at(base), s.at(s.other), s.now)
	if stopped != nil {
		s.git("add", "-A")
		s.git("rebase", "--continue")
	}
	s.save()
}

// cherryPick applies the other branch's last commit.
func (s *sequence) cherryPick() {
	s.Log("cherry-pick")
	_, _ = s.tryGit("cherry-pick", "--allow-empty", s.other) // conflicts are expected
	s.takeSides()
	s.repair(s.at(s.other+"^"), s.now, s.at(s.other))
	s.save()
}

func (s *sequence) takeSides() {
	s.take(draw(s, "--ours", "--theirs"), bazelLock)
	if _, err := lockfile.ReadBazel(s.path(bazelLock)); err != nil { // Git has merged two values of one key without a conflict
		s.git("checkout", s.other, bazelLock)
	}
	s.take(draw(s, "--ours", "--theirs"), ".tf", stage.LockFile, draw(s, ".tf", ".tf", ".json", ".bazel"))
}

func (s *sequence) repair(base, ours, theirs pinned) {
	s.release(draw(s, drawnSources...))
	s.maintain(0)
	s.settled()
	s.observe(func(at rootSource, _ string) string {
		changed := slices.DeleteFunc([]string{ours[at], theirs[at]}, func(v string) bool { return v == base[at] })
		return cmp.Or(s.newest(at, changed...), s.newest(at, ours[at], theirs[at]))
	})
}

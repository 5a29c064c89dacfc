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
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

var (
	adoptions    = flag.Uint64("adoptions", 4, "number of repositories in TestAdoption")
	adoptionSeed = flag.Uint64("adoption-seed", 1, "seed of the first of them")
)

const foreignPlatform = "freebsd_arm"

// committedLock says how the lock file of a directory came about.
type committedLock struct {
	dir        string
	version    string // in the file
	platform   string // on which the tool has written it
	lacksZH    bool
	isRaised   bool // it has the checksums of the former version
	hasSurplus bool // an h1: hash of no package
}

// staleExamples are directories that nobody has run for years, and that cannot be locked.
var staleExamples = []struct{ file, text string }{
	{"main.tf", "module {"},
	{"main.tf", moduletest.Call("gone", "../gone", "")},
	{"main.tf", needs("gone", "~> 1.0")},
	{"main.tf", needs("demo", "~> 0.1")},
	{"main.tf", needs("gonenet", "~> 1.0")},
	{"terragrunt.hcl", deploys(registrySource("gonenet", "1.0.0"))},
}

// adoption is a repository with committed lock files, before its first lock. Its commits are from before the installation.
type adoption struct {
	*timeline
	c          *workingCopy
	locks      []committedLock
	replaced   []string // the platforms whose package of 1.0.0 is newer than the lock files
	usesMirror bool     // which has no signatures
	broken     []string // the directories of staleExamples
	written    map[string]string
}

// TestAdoption checks that no package runs which a tracked checksum contradicts, that locking stops for nothing else, and that a
// directory runs the version that plain init installs. If a directory is broken, the advice must lead past it.
func TestAdoption(t *testing.T) {
	testtools.Long(t)
	t.Parallel()
	for seed := *adoptionSeed; seed < *adoptionSeed+*adoptions; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			tools := findHistoryTools(t, []string{"terraform", "tofu"}[seed%2])
			a := newAdoption(&timeline{T: t, historyTools: tools, random: rand.New(rand.NewPCG(seed, 0))})
			t.Logf("%+v, replaced: %s, mirror: %t, lock_files: %t, more platforms: %s, broken: %s",
				a.locks, a.replaced, a.usesMirror, a.c.lockFiles, a.c.morePlatforms, a.broken)
			a.adopt()
		})
	}
}

func newAdoption(h *timeline) *adoption {
	w := team{T: h.T, reg: registry.Start(h.T), tool: h.tool, platform: hostPlatform, lockFiles: h.oneIn(2)}
	w.morePlatforms = anyOf(h, nil, []string{foreignPlatform})
	c := h.newWorkingCopy(w, &releases{
		toolScript: fmt.Sprintf("#!/bin/sh\nexec %q \"$@\"\n", h.binary),
		providers:  map[string]*registry.Version{}, contents: map[string]string{},
	})
	a := &adoption{timeline: h, c: c, usesMirror: h.oneIn(3), written: map[string]string{}}
	c.git("init", "--template=", "-b", "main")
	c.write(".gitignore", ".terraform\n")
	for _, version := range []string{"1.0.0", "1.1.0", "1.2.0"} {
		v := c.reg.Host(host).Provider("acme/demo").Version(version, registry.Platforms(hostPlatform, foreignPlatform))
		c.providers[demoSource+"/"+version] = withManifest(v.Protocols("6.0").Key(teamKey()), "demo", version)
		a.pack(version, hostPlatform, "")
		a.pack(version, foreignPlatform, "")
	}
	for _, dir := range []string{"a", "b", "c"} {
		l := committedLock{dir: dir, version: anyOf(h, "1.0.0", "1.0.0", "1.1.0"), platform: anyOf(h, hostPlatform, foreignPlatform)}
		l.lacksZH = h.oneIn(2)
		l.isRaised = l.version == "1.1.0" && h.oneIn(2)
		l.hasSurplus = h.oneIn(6)
		c.write(dir+"/main.tf", revealing(dir, "demo", "~> 1.0")+localBackend)
		c.write(dir+"/"+stage.LockFile, a.textOf(l))
		a.locks = append(a.locks, l)
		c.commit()
	}
	a.replaced = anyOf(h, nil, nil, []string{hostPlatform}, []string{foreignPlatform}, []string{hostPlatform, foreignPlatform})
	for _, platform := range a.replaced {
		a.pack("1.0.0", platform, "replaced")
	}
	if a.usesMirror {
		url := c.reg.Host("mirror.acme.dev").Mirror("/m/", c.reg.Host(host).Provider("acme/demo")).URL()
		c.sources = []fact.Source{{Kind: "network_mirror", URL: url}}
		a.c.must(os.WriteFile(a.cliConfig(), fmt.Appendf(nil, "provider_installation {\n  network_mirror { url = %q }\n}\n", url), 0o644))
	}
	if !h.oneIn(3) {
		a.addStaleExamples()
	}
	a.install()
	return a
}

func (a *adoption) addStaleExamples() {
	for i, example := range staleExamples {
		if a.oneIn(2) {
			dir := fmt.Sprint("examples/", i)
			a.c.write(dir+"/"+example.file, example.text)
			a.broken = append(a.broken, dir)
		}
	}
	a.c.commit()
}

// install leaves the files that the installer and Bazel write uncommitted. The repository may have used Bazel before.
func (a *adoption) install() {
	a.c.write("MODULE.bazel", "")
	a.c.write(bazelLock, emptyBazelLock)
	if a.oneIn(3) {
		a.c.commit()
	}
	a.c.write("BUILD.bazel", patternRule)
}

// excludeBroken pastes the lines that the first lock prints. They must leave out each broken directory, and no other.
func (a *adoption) excludeBroken() {
	code, stdout, stderr := a.c.tryHelper(a.c.evaluate(), a.c.lockCommand()...)
	var excluded []string
	for _, line := range a.c.follow(stdout + stderr) {
		excluded = append(excluded, strings.TrimPrefix(line, "# tf:exclude "))
	}
	if code == 0 || !slices.Equal(excluded, a.broken) {
		a.Fatalf("exit code %d and exclusions for %s, want a failure and %s\n%s%s", code, excluded, a.broken, stdout, stderr)
	}
}

func (a *adoption) cliConfig() string { return filepath.Join(a.c.env.Get("HOME"), "mirror.tfrc") }

// pack publishes a package that records that it starts.
func (a *adoption) pack(version, platform, comment string) {
	const format = "#!/bin/sh\n# %s %s\necho %s >> \"$HOME/started\"\nexec %q\n"
	script := fmt.Sprintf(format, platform, comment, version, testtools.Provider(a.T))
	v := a.c.providers[demoSource+"/"+version]
	v.Zip(platform).Files(registry.File{Name: v.ExecutableName(), Mode: 0o755, Content: []byte(script)})
	if platform == hostPlatform {
		a.c.contents[demoSource+"/"+version] = script
	}
}

// textOf lets the real tool write a lock file, and edits it.
func (a *adoption) textOf(l committedLock) string {
	version := l.version
	if l.isRaised {
		version = "1.0.0"
	}
	if a.written[version+l.platform] == "" {
		a.c.write("scratch/main.tf", needs("demo", version))
		a.c.passes("scratch", a.binary, "providers", "lock", "-platform="+l.platform)
		a.written[version+l.platform] = a.c.read("scratch/" + stage.LockFile)
		a.c.must(os.RemoveAll(a.c.path("scratch")))
	}
	text := regexp.MustCompile(`constraints = ".*"`).ReplaceAllString(a.written[version+l.platform], `constraints = "~> 1.0"`)
	text = strings.Replace(text, `"`+version+`"`, `"`+l.version+`"`, 1)
	if l.lacksZH {
		text = regexp.MustCompile(`(?m)^ *"zh:.*\n`).ReplaceAllString(text, "")
	}
	if l.hasSurplus {
		text = strings.Replace(text, "hashes = [", fmt.Sprintf("hashes = [\n    %q,", otherH1), 1)
	}
	return text
}

// isStale reports whether a platform's package is another one than the tool saw when it wrote a file.
func (a *adoption) isStale(l committedLock, platform string) bool {
	return l.isRaised || l.version == "1.0.0" && slices.Contains(a.replaced, platform)
}

// contradicts reports whether a file forbids this machine's package. A lone h1: hash that no longer matches may have been its hash.
func (a *adoption) contradicts(l committedLock) bool {
	if l.lacksZH {
		return a.isStale(l, l.platform)
	}
	return a.isStale(l, hostPlatform)
}

// stops reports whether locking must refuse a file.
func (a *adoption) stops(l committedLock) bool {
	configured := append([]string{hostPlatform}, a.c.morePlatforms...)
	isStale := func(platform string) bool { return a.isStale(l, platform) }
	switch {
	case !a.c.lockFiles:
		return !l.lacksZH && slices.ContainsFunc(configured, isStale)
	case !l.lacksZH: // a rewrite would delete a zh: hash; a mirror does not list that of the manifest
		return a.usesMirror || isStale(hostPlatform) || isStale(foreignPlatform)
	}
	coversAll := slices.Equal(configured, []string{l.platform})
	isUnexplained := l.hasSurplus || a.usesMirror && !slices.Contains(configured, l.platform)
	return isStale(l.platform) || isUnexplained && !coversAll
}

// plainInit returns the version that the tool installs in a copy of a directory, or "".
func (a *adoption) plainInit(dir string) string {
	a.c.must(os.CopyFS(a.c.path("scratch"), os.DirFS(a.c.path(dir))))
	defer os.RemoveAll(a.c.path("scratch"))
	command := []string{a.binary, "init"}
	if a.usesMirror {
		command = append([]string{"env", "TF_CLI_CONFIG_FILE=" + a.cliConfig()}, command...)
	}
	if !a.c.observe("scratch", command...).passed {
		return ""
	}
	installed, _ := filepath.Glob(a.c.path("scratch/.terraform/providers/" + demoSource + "/*"))
	return filepath.Base(installed[0])
}

func (a *adoption) run(dir string) observation {
	return a.c.observe(dir, a.c.withMirror("--locked", "sh", "-c", a.program+" init; "+a.program+" plan")...)
}

func (a *adoption) adopt() {
	c, code := a.c, 0
	plain := map[string]string{}
	for _, l := range a.locks {
		if plain[l.dir] = a.plainInit(l.dir); plain[l.dir] != "" && a.contradicts(l) {
			a.Fatalf("%s: plain init accepts a contradicted package", l.dir)
		}
		if a.stops(l) {
			code = codeRefused
		}
	}
	if len(a.broken) > 0 {
		a.excludeBroken()
	}
	out := c.lock(code)
	c.lock(code, "--check", "--base=HEAD")
	for _, l := range a.locks {
		if mayChange := c.lockFiles && !a.stops(l); !mayChange && c.git("status", "--short", l.dir+"/"+stage.LockFile) != "" {
			a.Errorf("%s: locking has changed the file", l.dir)
		}
		switch o := a.run(l.dir); {
		case a.contradicts(l) && len(o.providers) > 0:
			a.Errorf("%s: the contradicted package %s has run\n%s", l.dir, o.providers, o.output)
		case plain[l.dir] == "":
		case o.passed && !slices.Equal(o.providers, []string{plain[l.dir]}):
			a.Errorf("%s runs %s, and plain init installs %s", l.dir, o.providers, plain[l.dir])
		case !o.passed && !a.stops(l):
			a.Errorf("%s works only without the mirror\n%s", l.dir, o.output)
		}
	}
	if code != 0 {
		a.acceptChanges(out)
	}
	base := c.git("rev-parse", "HEAD")
	c.commit() // as CI gets it
	c.lock(0, "--check", "--base="+base)
}

func (a *adoption) acceptChanges(out string) {
	a.c.acceptChanges(out)
	l := a.locks[slices.IndexFunc(a.locks, a.stops)]
	if o := a.run(l.dir); !o.passed || !slices.Equal(o.providers, []string{l.version}) {
		a.Errorf("%s: after the advice, %s has run, want %s\n%s", l.dir, o.providers, l.version, o.output)
	}
}

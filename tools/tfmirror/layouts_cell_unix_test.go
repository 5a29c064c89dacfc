//go:build unix

package main

import (
	"encoding/json"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
	"rules_tf_mirror/tools/internal/mirror/resolution"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// inUse has the versions of one directory, by the short names of their sources.
type inUse map[string]string

var layoutName = regexp.MustCompile(`acme/(\w+)`)

// add ignores local modules and tools, and joins different versions of one source.
func (u inUse) add(source, version string) {
	if strings.Contains(source, "github.com") { // Terraform records no commit
		version = "git"
	}
	if match := layoutName.FindStringSubmatch(source); match != nil && !strings.Contains(u[match[1]], version) {
		u[match[1]] = strings.TrimSpace(u[match[1]] + " " + version)
	}
}

// adoptAndUpgrade is the story of each cell. An author locks a used checkout and upgrades it, and a colleague pulls both commits.
func (c layoutCell) adoptAndUpgrade() {
	first := c.useWithoutRules()
	earlier, colleague := c.elsewhere(), c.elsewhere()
	if *lockHelper != "" {
		c.passes(".", "cp", "-R", c.dir+"/.", earlier.dir)
	}
	earlier.expectEarlierLockToPass()
	c.lockAndCommit(newSigner, "--installed=keep")
	for _, p := range c.index().Packages {
		if p.Source == sourceNamed("demo") && p.Version != first["demo"] {
			c.Errorf("everybody downloads demo %s, which is not deployed", p.Version)
		}
	}
	c.expectRuns(upgradedDir, first, "init")
	colleague.git("clone", "--template=", c.dir, ".")
	colleague.runLock(newSigner, "--check") // without the author's ignored files
	colleague.expectRuns(upgradedDir, first, "init", "plan")

	upgraded := maps.Clone(first)
	maps.Copy(upgraded, c.publishUpgrades())
	flags := []string{"--upgrade"}
	if c.has("two") {
		flags = append(flags, "--root=//"+upgradedDir+"/...")
	}
	if c.has("two") && c.has("stack") && c.lockFile == "committed" { // versions.md: "a template's committed file applies to all its units"
		if o := c.observe(".", c.lockLine(testtools.Helper(c.T), flags...)...); o.passed || c.git("status", "--porcelain") != "" {
			c.Fatalf("an upgrade of one unit has changed the lock file of both:\n%s", o.output)
		}
		flags, first = append(flags, "--root=//"+unchangedDir+"/..."), upgraded
	}
	earlier.expectEarlierLockToPass(flags...)
	c.lockAndCommit(heldModule, flags...)
	colleague.git("pull", "--ff-only")
	colleague.expectRuns(upgradedDir, upgraded, "plan", "init")
	if c.has("two") {
		colleague.expectRuns(unchangedDir, first, "init", "plan")
	}
	c.git("clean", "-dffX")
	c.expectRuns(upgradedDir, upgraded, "init")
	if c.has("tested") {
		c.expectSame("plain init has installed the test's provider", !c.has("older"), first["other"] != "")
		c.expectCallerWithoutTests()
	}
}

// expectCallerWithoutTests adds a directory that calls the source. Only a root module gets the provider of its tests.
func (c layoutCell) expectCallerWithoutTests() {
	const callingDir = "caller"
	c.write(callingDir+"/main.tf", localBackend+moduletest.Call("app", sourceNamed("appnet"), "1.0.0"))
	c.runLock(nil)
	c.passes(callingDir, append(c.mirrored(), string(c.tool), "init")...)
	for name, text := range map[string]string{
		"--tree": c.runLock(nil, "--tree", "--root=//"+callingDir), "init": c.read(callingDir + "/" + stage.LockFile),
	} {
		if !strings.Contains(text, sourceNamed("demo")) || strings.Contains(text, sourceNamed("other")) {
			c.Errorf("%s has other providers than demo in %s:\n%s", name, callingDir, text)
		}
	}
}

// useWithoutRules commits the layout after a plain init, and returns what the next plain init would install.
func (c layoutCell) useWithoutRules() inUse {
	c.publishFirst()
	if c.has("older") {
		c.publishTools()
	}
	c.writeLayout()
	for _, dir := range c.dirs() {
		c.runPlain(dir, c.command("init")...)
	}
	versions := c.installed(upgradedDir)
	newer := c.releaseProviders()
	switch c.lockFile {
	case "committed":
		for _, dir := range c.dirs() {
			c.write(c.filesOf(dir)+"/"+stage.LockFile, c.read(c.deployedBy(dir)+"/"+stage.LockFile))
			c.git("add", "--force", c.filesOf(dir)+"/"+stage.LockFile)
		}
	case "leftover":
		if c.has("local") { // as a commit hook does
			c.runPlain(layoutSource, string(c.tool), "init")
		}
	case "none":
		c.git("clean", "-dffX")
		versions["demo"] = newer
	}
	c.commit()
	return versions
}

// publishUpgrades returns those of the new releases that the layout can take.
func (c layoutCell) publishUpgrades() inUse {
	allowed, excluded := c.releaseProviders(), c.releaseProviders()
	unfit := needs("demo", ">= "+excluded)
	if c.has("older") {
		unfit = needs("demo", ">= 1.0.0") + requiresTool(">= 1.9")
	}
	c.publishModule("ownnet", "1.1.0", unfit)
	c.publishModule("sourcenet", "1.1.0", unfit)
	c.publishModule("freenet", "1.1.0", "")
	return inUse{"demo": allowed, "freenet": "1.1.0"}
}

var (
	anyWarning = regexp.MustCompile(`(?im)^.*\bwarn(ing)?\b.*$`)
	newSigner  = regexp.MustCompile(`trusted on first use`)
	heldModule = regexp.MustCompile(`(own|source)net.* held back`)
	mockOutput = regexp.MustCompile(`mock outputs`) // by Terragrunt
)

// expectWarnings allows only those that match, or none for nil.
func (c layoutCell) expectWarnings(output string, expected *regexp.Regexp) {
	c.Helper()
	for _, line := range anyWarning.FindAllString(output, -1) {
		if expected == nil || !expected.MatchString(line) {
			c.Errorf("unexpected: %s\n%s", line, output)
		}
	}
}

func (c layoutCell) runLock(warnings *regexp.Regexp, flags ...string) string {
	c.Helper()
	output := c.passes(".", c.lockLine(testtools.Helper(c.T), flags...)...).output
	c.expectWarnings(output, warnings)
	return output
}

func (c layoutCell) lockAndCommit(warnings *regexp.Regexp, flags ...string) {
	if output := c.runLock(warnings, flags...); !warnings.MatchString(output) {
		c.Errorf("want a warning that matches %s:\n%s", warnings, output)
	}
	c.commit()
	c.expectSettled(newSigner)
}

func (c layoutCell) expectSettled(warnings *regexp.Regexp) {
	c.runLock(warnings, "--check", "--base="+c.git("rev-parse", "HEAD^"))
	c.runLock(warnings)
	if diff := c.git("diff"); diff != "" {
		c.Fatalf("a second lock changes files:\n%s", diff)
	}
}

// expectEarlierLockToPass locks with -lock-helper. Its result has to pass the check unchanged, unless init fails with it.
func (c layoutCell) expectEarlierLockToPass(flags ...string) {
	if *lockHelper == "" {
		return
	}
	if o := c.observe(".", c.lockLine(*lockHelper, flags...)...); !o.passed {
		missesSubdirectory := c.has("nested") && c.has("local") && (c.has("stack") || c.has("inputs"))
		stopsAtTemplate := c.has("stack") && c.lockFile == "committed" && len(flags) > 0
		if !missesSubdirectory && !stopsAtTemplate {
			c.Errorf("the earlier helper fails with %s:\n%s", flags, o.output)
		}
		return
	}
	c.commit()
	check := c.observe(".", c.lockLine(testtools.Helper(c.T), "--check")...)
	if check.passed {
		c.runLock(anyWarning, "--check", "--base="+c.git("rev-parse", "HEAD^"))
		if gainsRecords := c.shape == "stack-remote-own" && c.has("nested"); !gainsRecords { // see tgunits.NoOwnModules
			c.expectSettled(anyWarning)
		}
		if isLast := len(flags) > 0; isLast && c.has("tested") { // its facts may lack the source's tests
			c.runLock(anyWarning, "--check=full")
			c.runLock(anyWarning, "--refresh")
			c.git("clean", "-dffX")
			c.passes(upgradedDir, append(c.mirrored(), c.command("plan")...)...)
		}
		return
	}
	c.git("clean", "-dffX")
	if c.observe(upgradedDir, append(c.mirrored(), c.command("init")...)...).passed {
		own := c.observe(".", c.lockLine(*lockHelper, "--check")...)
		c.Errorf("an earlier lock %s works, but fails the check:\n%s\nThe earlier check:\n%s", flags, check.output, own.output)
	}
}

var changedVersion = regexp.MustCompile(`(?m)^[-+]\s*(version|provider) `)

// expectRuns compares the views and some commands with the wanted versions.
func (c layoutCell) expectRuns(dir string, want inUse, commands ...string) {
	c.Helper()
	for view, got := range map[string]inUse{"--tree": c.inTree(dir), "--sbom": c.inSBOM(dir)} {
		if !maps.Equal(got, want) {
			c.Errorf("%s has %v for %s, want %v", view, got, dir, want)
		}
	}
	var why whyJSON
	c.must(json.Unmarshal([]byte(c.runLock(nil, "--why="+sourceNamed("freenet"), "--json", "--root=//"+c.deployedBy(dir))), &why))
	if len(why.Versions) != 1 || why.Versions[0].Version != want["freenet"] {
		c.Errorf("--why has %v for %s, want freenet %s", why.Versions, dir, want["freenet"])
	}
	for _, name := range commands {
		command := append(c.mirrored(), c.command(name)...)
		c.reg.Reset()
		o := c.passes(dir, command...)
		c.expectWarnings(o.output, mockOutput)
		if len(c.reg.Requests()) > 0 {
			c.Errorf("%s is not offline: %v\n%s", name, c.reg.Counts(), o.output)
		}
		if got := c.installed(dir); !maps.Equal(got, want) {
			c.Errorf("%s has %v in %s, want %v\n%s", name, got, dir, want, o.output)
		}
		if name == "plan" && !slices.Equal(o.providers, []string{"demo@" + want["demo"]}) {
			c.Errorf("the plan starts %s, want demo %s", o.providers, want["demo"])
		}
		if diff := c.git("diff"); changedVersion.MatchString(diff) {
			c.Errorf("%s changes a tracked version:\n%s", name, diff)
		}
	}
	c.git("checkout", ".") // init may add checksums
}

// installed returns the versions that the tool has recorded where it ran.
func (c layoutCell) installed(dir string) inUse {
	dir = c.path(c.deployedBy(dir))
	if copies, _ := filepath.Glob(dir + "/.terragrunt-cache/*/*/.terraform"); len(copies) > 0 {
		c.expectSame("copies of the unit", 1, len(copies))
		dir = filepath.Dir(copies[0])
	}
	versions := inUse{}
	lock, err := lockfile.ReadDependencyLock(filepath.Join(dir, stage.LockFile), c.tool)
	c.must(err)
	for _, entry := range slices.Concat(lock.Entries, lock.Generated) {
		versions.add(entry.Provider.String(), entry.Version.String())
	}
	var manifest struct{ Modules []config.ModuleEntry }
	c.must(json.Unmarshal([]byte(fsutil.Load(dir+"/.terraform/modules/modules.json")), &manifest))
	for _, m := range manifest.Modules {
		versions.add(m.Source, m.Version)
	}
	if c.has("remote") && c.has("git") { // the source has one release
		versions.add(taggedSource("appnet"), "")
	} else if c.has("remote") {
		versions.add(sourceNamed("appnet"), "1.0.0")
	}
	return versions
}

func (c layoutCell) inTree(dir string) inUse {
	var view treeJSON
	c.must(json.Unmarshal([]byte(c.runLock(nil, "--tree", "--json", "--root=//"+c.deployedBy(dir))), &view))
	c.expectSame("trees", 1, len(view.Roots))
	versions, runsOlder := inUse{}, false
	view.Roots[0].Walk(func(n, _ *resolution.Node) {
		versions.add(n.Source, n.Version)
		runsOlder = runsOlder || n.Version == olderTool
	})
	c.expectSame("the tree has the older Terraform", c.has("older"), runsOlder)
	return versions
}

func (c layoutCell) inSBOM(dir string) inUse {
	var document struct {
		Components []struct{ Name, Version string }
	}
	c.must(json.Unmarshal([]byte(c.runLock(nil, "--sbom", "--root=//"+c.deployedBy(dir))), &document))
	versions := inUse{}
	for _, component := range document.Components {
		versions.add(component.Name, component.Version)
	}
	return versions
}

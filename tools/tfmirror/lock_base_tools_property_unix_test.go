//go:build unix

package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/resolution"
)

var (
	releaseHistories = flag.Uint64("release-histories", 4, "number of histories of TestReportedReleases; Terragrunt repeats one in twenty")
	releaseSeed      = flag.Uint64("release-seed", 1, "seed of the first of them")
)

// Random pull requests edit what selects a release. If the check passes, each change that it reports is what with_mirror has run before
// and after. Each change of what runs is reported, unless docs/reference/terraform-version.md lists the case.
func TestReportedReleases(t *testing.T) {
	t.Parallel()
	for i := range *releaseHistories {
		seed := *releaseSeed + i
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			h := newReleaseHistory(t, seed, "")
			h.review()
			if seed == 1 && h.confirmed == 0 { // as if every check failed
				t.Error("this history changes releases, but no check has reported that")
			}
		})
		if i%20 == 0 {
			t.Run(fmt.Sprint("terragrunt_", seed), func(t *testing.T) {
				newReleaseHistory(t, seed, testtools.Optional(t, "TERRAGRUNT")).review()
			})
		}
	}
}

const (
	opaqueUnit      = "dev/opaque" // its source comes from the environment, so locking cannot read it in full
	generatingUnit  = "prod/unit"  // it includes prod/root.hcl
	dirWithIgnored  = "dev/app"    // Git ignores its version file
	notUnderstood   = "1.11.x"
	ignoredFile     = "ignored version file"
	pullsPerHistory = 4
)

var (
	// From 1.12 on, OpenTofu ignores required_version in *.tf.
	publishedReleases = []string{"1.10.6", "1.10.7", "1.11.4", "1.11.5", "1.12.0"}

	observedDirs = []string{"dev/app", "dev/inline", opaqueUnit, "modules/app", "prod/app", "prod/app/dns", generatingUnit}
	releaseInLog = regexp.MustCompile(`(\S+) runs init`)
)

// releaseHistory is a repository with root modules, shared modules and units. Each release is a script that prints its version.
type releaseHistory struct {
	*timeline
	c          *workingCopy
	terragrunt string // if empty, the test copies the sources of units itself

	versionFile string
	declared    []string // version, and then other_versions
	confirmed   int      // reported changes that with_mirror has run
	generated   string   // the text that prod/root.hcl generates
}

// releaseRun is what with_mirror has done in a directory.
type releaseRun struct {
	version   string // empty after a stop
	hasWarned bool   // of a fallback
	omission  string // the manual's reason to leave the directory out, if any
}

func (r releaseRun) isTroubled() bool { return r.hasWarned || r.version == "" }

func newReleaseHistory(t *testing.T, seed uint64, terragrunt string) *releaseHistory {
	t.Parallel()
	h := &releaseHistory{terragrunt: terragrunt, versionFile: ".terraform-version"}
	h.timeline = &timeline{T: t, path: os.Getenv("PATH"), random: rand.New(rand.NewPCG(seed, 0))}
	w := team{T: t, reg: registry.Start(t), tool: provider.Terraform, platform: hostPlatform}
	if seed%3 == 0 {
		w.tool, h.versionFile = provider.OpenTofu, ".opentofu-version"
	}
	for _, version := range publishedReleases {
		w.reg.Tool(string(w.tool)).Version(version, []string{hostPlatform})
	}
	published := w.reg.Host(host).Provider(widget).Version("1.0.0", []string{hostPlatform})
	h.c = h.newWorkingCopy(w, &releases{providers: map[string]*registry.Version{host + "/" + widget + "/1.0.0": published}},
		"SOURCE=../../modules//app")
	h.c.git("init", "--template=", "-b", "main")
	const callsShared = "module \"shared\" { source = \"../../modules/shared\" }\n"
	for name, text := range map[string]string{
		"BUILD.bazel": patternRule, bazelLock: emptyBazelLock, "key.asc": w.reg.DefaultKey().Armored(),
		".gitignore": path.Join(dirWithIgnored, h.versionFile),

		"modules/shared/main.tf": "",
		"modules/app/main.tf":    `module "shared" { source = "../shared" }`,
		"modules/widget/main.tf": needs("widget", "1.0.0"),
		"dev/app/main.tf":        withBackend + callsShared,
		"prod/app/main.tf":       withBackend + callsShared,
		"prod/app/dns/main.tf":   withBackend,

		"dev/inline/main.tf":               withBackend,
		"dev/inline/terragrunt.hcl":        "",
		opaqueUnit + "/terragrunt.hcl":     deploys(`${get_env("SOURCE")}`),
		generatingUnit + "/terragrunt.hcl": deploys("../../modules//app") + `include { path = find_in_parent_folders("root.hcl") }`,
		"prod/root.hcl":                    "",
	} {
		h.c.write(name, text)
	}
	for _, i := range h.random.Perm(len(publishedReleases))[:anyOf(h.timeline, 1, 2, 3, 4, 5)] {
		h.declared = append(h.declared, publishedReleases[i])
	}
	if h.oneIn(2) {
		h.edit("dev/"+h.versionFile, anyOf(h.timeline, h.declared...))
	}
	return h
}

// review merges some pull requests whose check fails too, so that a base can have a directory that stops.
func (h *releaseHistory) review() {
	h.c.declareTools(strings.Join(h.declared, " "))
	h.lock()
	before, hadSeveral := h.merge(), len(h.lockedReleases()) > 1
	ignored := path.Join(dirWithIgnored, h.versionFile)
	for range pullsPerHistory {
		former, ignoredText := *h, h.c.read(ignored)
		former.declared = slices.Clone(h.declared)
		for range 1 + h.random.IntN(3) {
			anyOf(h.timeline, h.editVersionFile, h.editVersionFile, h.editRequirement, h.editRequirement, h.editDeclared)()
		}
		if !slices.Equal(h.declared, former.declared) { // no other edit needs a lock
			h.lock()
		}
		reported, passes := h.check()
		if !passes && !h.oneIn(4) {
			h.Log("closed")
			h.c.git("reset", "--hard")
			h.c.git("clean", "-df")
			h.edit(ignored, ignoredText)
			*h = former
			continue
		}
		after, hasSeveral := h.merge(), len(h.lockedReleases()) > 1
		if passes && (hadSeveral || hasSeveral) {
			for _, dir := range observedDirs {
				h.judge(dir, reported[dir], before[dir], after[dir])
			}
		} else if len(reported) > 0 {
			h.Errorf("reported with one release, or by a failed check: %v", reported)
		}
		if !passes && !h.topNamesOtherMinor() && !slices.ContainsFunc(slices.Collect(maps.Values(after)), releaseRun.isTroubled) {
			h.Errorf("the check has failed, but with_mirror neither stops nor warns anywhere: %+v", after)
		}
		before, hadSeveral = after, hasSeveral
	}
}

// topNamesOtherMinor reports whether the version file at the top contradicts tf.download. That fails only locking and the check, because
// version replaces that file in a run.
func (h *releaseHistory) topNamesOtherMinor() bool {
	minor := regexp.MustCompile(`\d+\.\d+`)
	named := minor.FindString(h.c.read(h.versionFile))
	return named != "" && named != minor.FindString(h.declared[0])
}

func (h *releaseHistory) judge(dir string, reported resolution.Change, before, after releaseRun) {
	isReported, isOldRight, isNewRight := reported.Root != "", reported.Old == before.version, reported.New == after.version
	// A required_version rules out the only candidate of a partly read unit.
	isOverruled := func(r releaseRun) bool { return dir == opaqueUnit && r.omission == "" && r.isTroubled() }
	hasLostIgnoredFile := before.omission == ignoredFile && after.omission == "" // which no commit shows
	isOldExcused, isNewExcused := isOverruled(before) || hasLostIgnoredFile, isOverruled(after)
	hasWrongOld, hasWrongNew := !isOldRight && !isOldExcused, !isNewRight && !isNewExcused
	switch {
	case isReported && isOldRight && isNewRight:
		h.Logf("%s: reported", dir)
		h.confirmed++
	case isReported && (hasWrongOld || hasWrongNew):
		h.Errorf("%s: false report of %s → %s; with_mirror has run %+v and then %+v", dir, reported.Old, reported.New, before, after)
	case isOldExcused, isNewExcused:
		h.Logf("%s: excused", dir)
	case before.version == after.version:
	case before.version == "":
		h.Logf("%s: omitted: stop in the base", dir)
	case before.omission != "" || after.omission != "":
		h.Logf("%s: omitted: %s", dir, max(before.omission, after.omission))
	default:
		h.Errorf("%s: no report, although with_mirror has run %+v and then %+v", dir, before, after)
	}
}

// omission returns the case of the manual that applies to a directory, or "".
func (h *releaseHistory) omission(dir string) string {
	owner := dir
	for owner != "." && h.c.read(path.Join(owner, h.versionFile)) == "" {
		owner = path.Dir(owner)
	}
	text := "" // which allows every release
	if owner != "." {
		text = strings.TrimPrefix(h.c.read(path.Join(owner, h.versionFile)), "latest")
	}
	named := slices.DeleteFunc(h.lockedReleases(), func(version string) bool { return !strings.HasPrefix(version, text) })
	switch {
	case owner == dirWithIgnored:
		return ignoredFile
	case text == notUnderstood:
		return "version file not understood"
	case dir == opaqueUnit && len(named) != 1:
		return "partly read unit"
	}
	return ""
}

// anyRelease prefers a locked one, so that most checks pass.
func (h *releaseHistory) anyRelease() (exact, minor string) {
	exact = anyOf(h.timeline, h.declared...)
	if h.oneIn(6) || !slices.Contains(publishedReleases, exact) {
		exact = anyOf(h.timeline, publishedReleases...)
	}
	return exact, strings.TrimSuffix(exact, path.Ext(exact))
}

// edit deletes a file if its text is empty.
func (h *releaseHistory) edit(name, text string) {
	h.Logf("%s: %q", name, text)
	if text == "" {
		h.c.must(os.RemoveAll(h.c.path(name)))
	} else {
		h.c.write(name, text)
	}
}

func (h *releaseHistory) editVersionFile() {
	exact, minor := h.anyRelease()
	dir := anyOf(h.timeline, append([]string{".", "dev", "dev", "prod", "prod", "modules"}, observedDirs...)...)
	h.edit(path.Join(dir, h.versionFile), anyOf(h.timeline, exact, exact, exact, minor, minor, "latest", notUnderstood, "", ""))
}

func (h *releaseHistory) editRequirement() {
	exact, minor := h.anyRelease()
	text := requiresTool(anyOf(h.timeline, exact, "~> "+minor+".0", ">= "+exact, "<= "+exact, "!= "+exact))
	if h.oneIn(4) {
		text = ""
	}
	if h.oneIn(8) {
		h.generated = text
		h.edit("prod/root.hcl", generatesFile("generated.tf", "overwrite", text))
		return
	}
	dir := anyOf(h.timeline, append([]string{"modules/shared", "modules/shared"}, observedDirs...)...)
	h.edit(path.Join(dir, anyOf(h.timeline, "versions.tf", "versions.tf", "versions.tofu", "override.tf")), text)
}

func (h *releaseHistory) editDeclared() {
	i, release := h.random.IntN(len(h.declared)), anyOf(h.timeline, append([]string{"~>1.11.0"}, publishedReleases...)...)
	switch kind := h.random.IntN(4); {
	case kind == 0 && i > 0:
		h.declared[0], h.declared[i] = h.declared[i], h.declared[0]
	case kind == 1 && len(h.declared) > 1, slices.Contains(h.declared, release) && len(h.declared) > 3:
		h.declared = slices.Delete(h.declared, i, i+1)
	case slices.Contains(h.declared, release):
		slices.Reverse(h.declared)
	case kind == 2:
		h.declared[i] = release
	default:
		h.declared = append(h.declared, release)
	}
	h.Logf("MODULE.bazel: %s", h.declared)
	h.c.declareTools(strings.Join(h.declared, " "))
}

// lock accepts a stop, after which the lock is written too.
func (h *releaseHistory) lock(args ...string) (stdout string, passes bool) {
	request := h.c.evaluate()
	request.ToolKey = h.c.path("key.asc")
	for _, version := range h.declared {
		request.Tools = append(request.Tools, fact.Tool{Name: string(h.c.tool), Version: version})
	}
	if slices.Contains(publishedReleases, h.declared[0]) {
		request.ToolVersion = h.declared[0]
	}
	code, stdout, stderr := h.c.tryHelper(request, h.c.lockCommand(args...)...)
	if code != 0 && code != codeInput {
		h.Fatalf("%s: exit code %d\n%s%s", args, code, stdout, stderr)
	}
	return stdout, code == 0
}

// check returns the reported changes of the release, by directory.
func (h *releaseHistory) check() (reported map[string]resolution.Change, passes bool) {
	stdout, passes := h.lock("--check", "--base=HEAD", "--json")
	var report struct {
		Diff  []resolution.Change
		Notes []string
	}
	h.c.must(json.Unmarshal([]byte(stdout), &report))
	h.Logf("the check of %s passes: %t %s", h.declared, passes, report.Notes)
	reported = map[string]resolution.Change{}
	for _, c := range report.Diff {
		if c.Source == string(h.c.tool) && c.Root != "" && c.Root != resolution.Workspace {
			reported[c.Root] = c
		}
	}
	maps.DeleteFunc(reported, func(dir string, _ resolution.Change) bool { return dir == "modules/shared" || dir == "modules/widget" })
	for dir := range reported {
		if !slices.Contains(observedDirs, dir) {
			h.Errorf("%s is reported, but has no configuration", dir)
		}
	}
	return reported, passes
}

// lockedReleases begins with the default.
func (h *releaseHistory) lockedReleases() (versions []string) {
	for _, version := range h.declared {
		if !slices.Contains(publishedReleases, version) {
			constraint, err := provider.ParseConstraint(version)
			h.c.must(err)
			selected, _, err := h.c.facts().SelectedTool(string(h.c.tool), constraint)
			h.c.must(err)
			version = selected.String()
		}
		if !slices.Contains(versions, version) {
			versions = append(versions, version)
		}
	}
	return versions
}

// merge commits the edits, and runs init in each directory.
func (h *releaseHistory) merge() map[string]releaseRun {
	h.c.commit()
	runs := map[string]releaseRun{}
	script := ""
	for _, dir := range observedDirs {
		script += fmt.Sprintf("(cd %s && %s); echo '<end>'\n", dir, h.initCommand(dir))
	}
	outputs := strings.Split(h.c.passes(".", h.withReleases("sh", "-c", script)...).output, "<end>")
	for i, dir := range observedDirs {
		run := releaseRun{omission: h.omission(dir), hasWarned: strings.Contains(outputs[i], " excludes ")}
		if match := releaseInLog.FindStringSubmatch(outputs[i]); match != nil {
			run.version = match[1]
		} else if !strings.Contains(outputs[i], "other_versions") && !strings.Contains(outputs[i], " excludes ") {
			h.Fatalf("%s has neither run nor stopped:\n%s", dir, outputs[i])
		}
		runs[dir] = run
	}
	h.c.git("clean", "-df")
	return runs
}

func (h *releaseHistory) initCommand(dir string) string {
	hasSource := dir == opaqueUnit || dir == generatingUnit
	if h.terragrunt != "" && (hasSource || dir == "dev/inline") {
		return fmt.Sprintf("%q init", h.terragrunt)
	}
	if !hasSource {
		return string(h.c.tool) + " init"
	}
	const copied = ".terragrunt-cache/unit/source"
	own, err := os.ReadDir(h.c.path(dir))
	h.c.must(err)
	h.c.must(os.CopyFS(h.c.path(path.Join(dir, copied)), os.DirFS(h.c.path("modules"))))
	for _, file := range own {
		h.c.write(path.Join(dir, copied, "app", file.Name()), h.c.read(path.Join(dir, file.Name())))
	}
	if dir == generatingUnit {
		h.c.write(path.Join(dir, copied, "app/generated.tf"), h.generated)
	}
	return fmt.Sprintf("cd %s/app && %s init", copied, h.c.tool)
}

// withReleases returns the with_mirror that Bazel would start for the locked releases.
func (h *releaseHistory) withReleases(command ...string) []string {
	var flags []string
	for i, version := range h.lockedReleases() {
		program := h.c.fetch(path.Join(version, "bin", string(h.c.tool)),
			fmt.Sprintf("#!/bin/sh\necho Terraform v%[1]s\necho \"%[1]s runs $1\"\n", version))
		if i == 0 {
			flags = append(flags, "--program", program, "--program-version="+version)
			continue
		}
		flags = append(flags, "--further-stamp", h.c.fetch(version+"/package.json", "{}"),
			fmt.Sprintf(`--further-program={"name": %[1]q, "version": %[2]q, "file": %[1]q}`, h.c.tool, version))
	}
	return h.c.withMirror(append(flags, command...)...)
}

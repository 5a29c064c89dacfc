package main

import (
	"os"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/moduletest"
	"rules_tf_mirror/tools/internal/support/textfile"
)

func TestEditChangesOnlyTheLiteral(t *testing.T) {
	w := newTagTeam(t)
	text := func(ref string) string {
		source := strings.Replace(sourceAt(ref), "?", "//first?depth=1&", 1)
		return textfile.BOM + "module \"shared\" { # ?ref=v1.0.0\r\n\tsource    =  \"" + source + "\" // v1.0.0\r\n}"
	}
	w.repository.Tag("v1.2.0-${x}\"", w.repository.Commit(registry.Files{"first/main.tf": ""}))
	w.write("dev/main.tf", strings.Replace(text(`v1.2.0-$${x}\"`), "depth=1&", "", 1))
	w.write("prod/main.tf", text("v1.0.0"))
	w.must(os.Chmod(w.path("prod/main.tf"), 0o750))
	w.lockAndCommit()
	w.expectLeft(w.edit(0, promoteWithEdits, `prod/main.tf:2 v1.0.0 > v1.2.0-${x}"`))
	w.expectSame("the file", text(`v1.2.0-$${x}\"`), w.read("prod/main.tf"))
	info, _ := os.Stat(w.path("prod/main.tf"))
	w.expectSame("the mode", os.FileMode(0o750), info.Mode())
	w.edit(0, []string{"--upgrade=shared:v1.0.0", "--root=//prod", "--edit"}, `prod/main.tf:2 v1.2.0-${x}" > v1.0.0`)
	w.expectSame("the file", text("v1.0.0"), w.read("prod/main.tf"))
}

func TestEditUpgradesTags(t *testing.T) {
	w := newTagTeam(t, "v1.1.0", "v1.2.0-rc1", "v2.0.0", "db/v1.0.0", "db/v1.5.0")
	refs := map[string]string{"dev/a": "v1.0.0", "dev/db": "db/v1.0.0", "dev/commit": w.first, "dev/v1": "v1", "prod": "v1.0.0"}
	for dir, ref := range refs {
		w.callRef(dir, ref)
	}
	w.lockAndCommit()
	report := w.edit(0, []string{"--upgrade=shared", "--root=//dev/...", "--edit"},
		"dev/a/main.tf:2 v1.0.0 > v1.1.0", "dev/db/main.tf:2 db/v1.0.0 > db/v1.5.0")
	w.expectLeft(report, "shared.git?ref=v1.1.0  [dev/commit] [dev/commit/main.tf:2]",
		"shared.git?ref=v2.0.0  [dev/a dev/v1] [dev/a/main.tf:2 dev/v1/main.tf:2]",
		"shared.git?ref=v2.0.0  [dev/commit] [dev/commit/main.tf:2]")
	w.edit(0, []string{"--upgrade=" + sharedRepository + ":v2.0.0", "--root=//dev/a", "--root=//dev/db", "--edit"},
		"dev/a/main.tf:2 v1.1.0 > v2.0.0")
	w.edit(codeNetwork, []string{"--upgrade=shared:v3.0.0", "--root=//dev/a", "--edit"})
	w.lock(codeInput, "--upgrade=shared:v2.0.0", "--root=//dev/db", "--edit")

	w.commit()
	w.repository.Tag("v2.0.0", w.push("moved"))
	w.source = sourceAt("v2.0.0")
	before := w.locked()
	w.tryHelper(w.evaluate(), w.lockCommand("--upgrade="+w.source, "--edit")...)
	w.expectSame("the commit of a moved tag", before.Commit, w.locked().Commit)
}

func TestEditPromotesRefs(t *testing.T) {
	w := newTagTeam(t, "v1.1.0", "v1.1.0-hotfix")
	tip := w.push("tip")
	for dir, refs := range map[string][2]string{
		"tag": {"v1.1.0", "v1.0.0"}, "newer": {"v1.0.0", "v1.1.0"}, "hotfix": {"v1.1.0", "v1.1.0-hotfix"},
		"commit": {tip, "v1.0.0"}, "ahead": {w.first, tip}, "branch": {"main", "v1.0.0"}, "branches": {"main", "refs/heads/main"},
	} {
		w.callRef("dev/"+dir, refs[0])
		w.callRef("prod/"+dir, refs[1])
	}
	w.lockAndCommit()
	preview := w.lock(0, append(promoteWithEdits, "--dry-run")...)
	w.expectMentions(preview, map[string]int{"+++ b/": 2, "for prod/tag": 0, "for prod/newer": 1})
	report := w.edit(0, promoteWithEdits, "prod/commit/main.tf:2 v1.0.0 > "+tip, "prod/tag/main.tf:2 v1.0.0 > v1.1.0")
	var left []string
	for _, h := range report.HeldBack {
		left = append(left, h.Dirs...)
	}
	slices.Sort(left)
	w.expectSame("not taken", []string{"prod/ahead", "prod/branch", "prod/branches", "prod/hotfix", "prod/newer"}, left)
}

func TestEditKeepsHotfix(t *testing.T) {
	w := newTagTeam(t, "v1.2.0-rc1", "v1.2.0", "v1.2.0-hotfix")
	w.callRef("dev/candidate", "v1.2.0-rc1")
	w.callRef("dev/hotfix", "v1.2.0-hotfix")
	w.lockAndCommit()
	w.expectLeft(w.edit(0, upgradeDevEdits, "dev/candidate/main.tf:2 v1.2.0-rc1 > v1.2.0"),
		"shared.git?ref=v1.2.0  [dev/hotfix] [dev/hotfix/main.tf:2]")
}

func TestEditAdviceAsksNoGitServer(t *testing.T) {
	w := newTagTeam(t)
	w.callRef("dev", w.push("tip"))
	w.callRef("prod", "v1.0.0")
	w.lockAndCommit()
	plain := w.gitRequests(func() { w.lock(0, "--upgrade", "--root=//prod") })
	advised := w.gitRequests(func() { w.expectMentions(w.lock(0, promoteWithEdits[:3]...), map[string]int{"//dev/... --edit": 1}) })
	if advised > plain {
		t.Errorf("%d requests, want at most %d", advised, plain)
	}
}

func TestEditNamesOneTag(t *testing.T) {
	w := newTagTeam(t, "v1.1.0", "v1.2.0")
	w.callRef("dev", "v1.1.0")
	w.callRef("prod", "v1.0.0")
	w.lockAndCommit()
	w.lock(codeInput, "--upgrade=shared:v1.1.0", "--upgrade=shared:v1.2.0", "--edit")
	w.edit(0, append([]string{"--upgrade=shared"}, promoteWithEdits[1:]...), "prod/main.tf:2 v1.0.0 > v1.1.0")

	namesake := w.reg.Host("github.com").Repository("other/shared")
	namesake.Tag("v1.0.0", namesake.Commit(registry.Files{"main.tf": ""}))
	w.write("other/main.tf", moduletest.Call("shared", "git::"+namesake.URL()+"?ref=v1.0.0", "")+localBackend)
	w.lockAndCommit()
	w.expectMentions(w.lock(codeInput, "--upgrade=shared:v1.2.0", "--edit"),
		map[string]int{sharedRepository + ":v1.2.0": 1, namesake.URL() + ":v1.2.0": 1, "add --edit": 0})
}

func TestEditTofuFile(t *testing.T) {
	w := newTagTeam(t, "v1.1.0")
	w.tool = provider.OpenTofu
	w.write("dev/main.tofu", moduletest.Call("shared", sourceAt("v1.0.0"), "")+localBackend)
	w.lockAndCommit()
	w.edit(0, upgradeDevEdits, "dev/main.tofu:2 v1.0.0 > v1.1.0")
}

func TestEditOfNamedSubdirectory(t *testing.T) {
	w := newTagTeam(t)
	for _, tag := range []string{"v1.1.0", "v2.0", "v3.0.0"} {
		w.repository.Tag(tag, w.repository.Commit(registry.Files{"net/main.tf": "# " + tag, "db/main.tf": ""}))
	}
	for name, ref := range map[string]string{"net": "v1.1.0", "db": "v3.0.0"} {
		w.write("dev/"+name+"/main.tf", moduletest.Call("m", sharedRepository+"//"+name+"?ref="+ref, "")+localBackend)
	}
	w.lockAndCommit()
	w.edit(0, []string{"--upgrade=" + sharedRepository + "//net:v2.0", "--edit"}, "dev/net/main.tf:2 v1.1.0 > v2.0")
	w.lock(codeInput, "--upgrade="+sharedRepository+"//dns:v2.0", "--edit")
	w.edit(0, []string{"--upgrade=shared//net:v1.1.0", "--edit"}, "dev/net/main.tf:2 v2.0 > v1.1.0")
}

// Without --root, the tag that is advised for the commit would downgrade the other directories.
func TestAdvisedTagMovesNoOtherDirectory(t *testing.T) {
	w := newTagTeam(t, "v1.1.0", "v2.0.0")
	for dir, ref := range map[string]string{"dev/commit": w.first, "dev/tag": "v2.0.0", "prod": "v2.0.0"} {
		w.callRef(dir, ref)
	}
	w.lockAndCommit()
	named := "--upgrade=" + sharedRepository + ":v1.1.0"
	adviceOf := func(root string) []string {
		for _, held := range w.edit(0, []string{"--upgrade", root, "--edit"}).HeldBack {
			if _, roots, isFound := strings.Cut(held.Reason, named); isFound {
				return strings.Fields(named + roots)
			}
		}
		return nil
	}
	w.expectSame("the advice with a narrow --root", []string{named, "--root=//dev/commit/..."}, adviceOf("--root=//dev/commit/..."))
	advice := adviceOf("--root=//dev/...")
	w.expectSame("the advice", []string{named, "--root=//dev/commit"}, advice)
	w.lock(0, append(advice, "--edit")...)
	w.expectSame("the edited files", "dev/commit/main.tf", strings.TrimSpace(w.git("diff", "--name-only", "*.tf")))
	w.lock(0, "--check", "--base=HEAD", "--forbid-downgrade")
}

func TestEditKeepsCommentOfCommitTrue(t *testing.T) {
	w := newTagTeam(t)
	second := w.push("second")
	w.repository.Tag("v1.1.0", second)
	at := func(commit, comment string) string {
		return strings.Replace(moduletest.Call("shared", sourceAt(commit), ""), commit+`"`, commit+`"`+comment, 1) + localBackend
	}
	for dir, comment := range map[string]string{"labeled": " # v1.1.0", "bare": ""} {
		w.write("dev/"+dir+"/main.tf", at(second, comment))
		w.write("prod/"+dir+"/main.tf", at(w.first, " # v1.0.0"))
	}
	w.lockAndCommit()
	report := w.edit(0, promoteWithEdits, "prod/labeled/main.tf:2 "+w.first+" > "+second)
	w.expectLeft(report, "shared.git?ref="+w.first+"  [prod/bare] [prod/bare/main.tf:2]")
	w.edit(0, []string{"--upgrade=shared:v1.1.0", "--root=//prod/...", "--edit"}, "prod/bare/main.tf:2 "+w.first+" > "+second)
	for _, dir := range []string{"prod/labeled", "prod/bare"} {
		w.expectSame(dir, at(second, " # v1.1.0"), w.read(dir+"/main.tf"))
	}
}

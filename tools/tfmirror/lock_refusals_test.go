package main

import (
	"testing"

	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/lock/locktarget"
)

// expectRefusal runs a command that must fail with an error, and write nothing.
func (w *team) expectRefusal(want error, args ...string) {
	w.Helper()
	manifest, before := w.evaluate(), w.stored()
	w.expectMentions(w.helper(codeInput, manifest, args...), map[string]int{want.Error(): 1})
	w.expectSame("files after the refusal", before, w.stored())
}

// Only the code of qa tells which entries of the former format are its own.
func TestFormerFormatIsNotMigratedWithoutEachDirectory(t *testing.T) {
	t.Parallel()
	const pattern, list = `"..."`, `"dev", "prod", "qa", "tools"`
	for name, c := range map[string]struct {
		requirements string
		hide         func(*team)
	}{
		"sparse checkout":      {pattern, func(w *team) { w.git("sparse-checkout", "set", "dev", "prod", "tools") }},
		"broken configuration": {pattern, func(w *team) { w.write("qa/main.tf", w.read("qa/main.tf")+"{") }},
		"broken BUILD file":    {list, func(w *team) { w.write("qa/BUILD.bazel", "(") }},
	} {
		t.Run(name, func(t *testing.T) {
			w := newTeam(t)
			w.publishWidgetAndNet("1.0.0", "1.1.0", "1.2.0")
			w.thaw("f867457c")
			w.replace("BUILD.bazel", pattern, c.requirements)
			w.commit()
			w.lock(0, "--dry-run")
			c.hide(w)
			w.expectRefusal(locktarget.ErrDoubtful, w.lockCommand()...)

			w.git("sparse-checkout", "disable")
			w.git("stash", "--include-untracked")
			w.relock()
			w.expectBoth(map[string]string{"dev": "1.1.0", "qa": "1.1.0", "prod": "1.0.0", "tools": "1.0.0"})
		})
	}
}

func TestLockTargetMustConnectDirectoriesAndExtension(t *testing.T) {
	w := newPatternTeam(t)
	w.root("live/prod", "widget", "~> 1.0")
	w.lockAndCommit()
	gathering := func(file, pattern string) []string {
		return []string{"lock", "--manifest=-", "--gather", w.path(file), "--requirement", w.path(pattern)}
	}
	for _, mode := range [][]string{{"--check"}, nil} {
		w.helper(0, w.evaluate(), append(gathering("providers.json", "live/..."), mode...)...)
		w.expectRefusal(locktarget.ErrReadsNothing, append(gathering("providers.json", "misspelled/..."), mode...)...)
		w.expectRefusal(locktarget.ErrWritesUnreadFile, append(gathering("other.json", "live/..."), mode...)...)
		w.expectRefusal(locktarget.ErrReadsNothing, append([]string{"lock", "--manifest=-"}, mode...)...)
	}
}

// providers.json and the lock file already have the version that prod now needs, so only its record is out of date.
func TestCheckFailsForARecordAlone(t *testing.T) {
	w := newPatternTeam(t)
	w.root("behind", "widget", "1.0.0")
	w.root("prod", "widget", "1.0.0")
	w.root("ahead", "widget", "2.0.0")
	w.lockAndCommit()
	w.lock(0, "--check")

	w.root("prod", "widget", "2.0.0")
	w.lock(codeDifference, "--check")
	w.relock()
	w.expectSame("changed files", "prod/"+tfversions.FileName+"\nprod/main.tf", w.git("diff", "--name-only"))
}

package main

import (
	"encoding/json"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

func TestReportsSayHowTheDefaultReleaseChanges(t *testing.T) {
	t.Parallel()
	const raised = "1.15.9 → 1.16.0 (upgrade"
	ofLockFile := regexp.MustCompile(`(?:MODULE.bazel|the mirror): terraform: ((?:added|removed) \S+|.* \(\w+)`)
	for name, c := range map[string]struct {
		before, after string
		want          []string
	}{
		"edited":                        {"1.15.9", "1.16.0", []string{raised}},
		"edited beside another":         {"1.15.9 1.5.7", "1.16.0 1.5.7", []string{raised}},
		"edited, and another dropped":   {"1.15.9 1.5.7", "1.16.0", []string{raised, "removed 1.5.7"}},
		"promoted":                      {"1.15.9 1.16.0", "1.16.0", []string{raised}},
		"swapped":                       {"1.15.9 1.16.0", "1.16.0 1.15.9", []string{raised}},
		"promoted, and the next tried":  {"1.15.9 1.16.0", "1.16.0 1.17.0", []string{raised, "added 1.17.0"}},
		"the promotion is reverted":     {"1.16.0", "1.15.9 1.16.0", []string{"1.16.0 → 1.15.9 (downgrade"}},
		"tried":                         {"1.15.9", "1.15.9 1.16.0", []string{"added 1.16.0"}},
		"the trial is given up":         {"1.15.9 1.16.0", "1.15.9", []string{"removed 1.16.0"}},
		"an older release is given up":  {"1.16.0 1.15.9", "1.16.0", []string{"removed 1.15.9"}},
		"one of other_versions, edited": {"1.17.0 1.15.9", "1.17.0 1.16.0", []string{raised}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newPatternTeam(t)
			w.root("prod", "widget", "~> 1.0")
			w.declareTools(c.before)
			w.lockTools(c.before)
			w.commit()
			w.declareTools(c.after)
			summary := filepath.Join(t.TempDir(), "summary.md")
			for report, text := range map[string]string{
				"lock":    w.lockTools(c.after),
				"check":   w.lockTools(c.after, "--check", "--base=HEAD", "--forbid-downgrade", "--summary="+summary),
				"summary": fsutil.Load(summary),
			} {
				var got []string
				for _, match := range ofLockFile.FindAllStringSubmatch(text, -1) {
					got = append(got, match[1])
				}
				slices.Sort(got)
				w.expectMentions(text, map[string]int{"constraint": 0})
				w.expectSame(report, c.want, got)
			}
		})
	}
}

func TestEditedVersionKeepsItsCauseInJSON(t *testing.T) {
	w := newPatternTeam(t)
	w.root("prod")
	w.lockTools("1.15.9")
	w.commit()
	var report struct{ Changes []pin.Change }
	w.must(json.Unmarshal([]byte(w.lockTools("1.16.0", "--check", "--base=HEAD", "--json")), &report))
	want := pin.Change{Root: "MODULE.bazel", Kind: pin.Tool, Source: "terraform", Old: "1.15.9", New: "1.16.0", Cause: pin.ByConstraint}
	w.expectSame("changes", []pin.Change{want}, report.Changes)
}

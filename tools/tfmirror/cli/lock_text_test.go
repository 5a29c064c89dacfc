package cli

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/lock/locktarget"
	"rules_tf_mirror/tools/internal/mirror/resolution"
	"rules_tf_mirror/tools/internal/mirror/verifier"
)

func TestSummaryStaysTextAndFits(t *testing.T) {
	t.Parallel()
	_, block, _ := strings.Cut(string(summaryText([]string{"a\n```\r@all <img src=x>"})), "\n\n")
	if want := "    a ``` @all <img src=x>\n"; block != want {
		t.Errorf("got %q, want %q", block, want)
	}
	line := strings.Repeat("x", maxSummary/3)
	if text := string(summaryText([]string{line, line, line, line, line})); strings.Count(text, line) != 2 || !strings.Contains(text, "\n3 ") {
		t.Errorf("got %q, want two lines and a count of three", strings.ReplaceAll(text, line, "LINE"))
	}
}

func TestFailedCheckBeginsWithItsCure(t *testing.T) {
	flags := lockFlags{target: "//x:lock", lockfile: "MODULE.bazel.lock"}
	for name, d := range map[string]verifier.Difference{
		"outdated":     {IsOutdated: true},
		"contradicted": {IsContradicted: true},
		"overruled":    {IsOutdated: true, OffersUpgrade: true},
	} {
		for _, uncommitted := range [][]string{nil, {"acme/demo"}} {
			d.File, d.Name = flags.lockfile, "entry"
			var r locktarget.LockReport
			r.Differences = []verifier.Difference{d}
			r.IsForgotten, r.Uncommitted = true, uncommitted
			if lines := describeDifferences(flags, &r, provider.Terraform); len(lines) > 10 || !strings.Contains(lines[0], "bazel run //x:lock") {
				t.Errorf("%s: %q", name, lines)
			}
		}
	}
}

func TestWhichChangesAreWrapped(t *testing.T) {
	const change = "acme/demo: 1.0.0 → 1.1.0 (upgrade)" // 34 columns
	describe := func(dirs ...string) []string {
		var changes []resolution.Change
		for _, dir := range dirs {
			changes = append(changes, resolution.Change{Action: resolution.Upgraded, Root: dir, Source: "acme/demo", Old: "1.0.0", New: "1.1.0"})
		}
		return describeChanges(changes, nil, provider.Terraform, true)
	}
	fits, long := strings.Repeat("ä", 81), strings.Repeat("x", 82)
	for name, c := range map[string]struct{ got, want []string }{
		"120 columns":   {describe("a", fits), []string{"a, " + fits + ": " + change}},
		"121 columns":   {describe("a", long), []string{change, "  in a, " + long}},
		"one directory": {describe(long+long, long+long), []string{long + long + ": " + change}},
		"many":          {describe("a", "b", long, "y1", "y2", "y3", "y4"), []string{change, "  in a, b, " + long + ", y1,", "    y2, y3, y4"}},
		"odd names": {
			describe("0"+long, "::error::a\n::error::b"), []string{change, "  in 0" + long + ",", "    : :error::a ::error::b"},
		},
	} {
		if !slices.Equal(c.got, c.want) {
			t.Errorf("%s: got %q, want %q", name, c.got, c.want)
		}
	}
}

func TestUpgradeCommandQuotesPatterns(t *testing.T) {
	got := upgradeCommand("//infra:lock", []string{"all"}, []string{"//app:*", "-//old/..."})
	if want := "bazel run //infra:lock -- --upgrade '--root=//app:*' --root=-//old/..."; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestPathsOutsideTheWorkspaceStayWhole(t *testing.T) {
	dir := t.TempDir()
	foreign := "file://" + filepath.Join(dir, "a") + " /copy" + filepath.Join(dir, "a") + " " + dir + "2/a"
	if got := newWorkspacePaths(filepath.Join(dir, "MODULE.bazel.lock")).relative(foreign); got != foreign {
		t.Errorf("%s became %s", foreign, got)
	}
}

func TestComparisonLinks(t *testing.T) {
	old, now := strings.Repeat("a", 40), strings.Repeat("b", 40)
	for source, want := range map[string]string{
		"git::https://github.com/acme/net.git?ref=main":           "github.com/acme/net",
		"git::ssh://git@github.com/acme/net.git?depth=1&ref=main": "github.com/acme/net",
		"git::ssh://git@ssh.github.com:443/acme/net":              "github.com/acme/net",
		"git::https://jo@gitlab.com/acme/infra/net.git?other=1":   "gitlab.com/acme/infra/net/-",
		"git::ssh://git@gitlab.example.com:2222/acme/net.git":     "gitlab.example.com/acme/net/-",
		"git::https://github.example.com:8443/acme/net.git":       "github.example.com:8443/acme/net",
		"git::https://jo:made-up@github.com/acme/net.git":         "github.com/acme/net",
		"git::https://gitlab.com/acme/net.git?private_token=x":    "gitlab.com/acme/net/-",
		"git::https://git.example.com/acme/net.git":               "",
		"git::https://github.com/acme/net)[x](y.git":              "",
		"git::https://github.com/acme/../other/net.git":           "",
		"https://github.com/acme/net/archive/refs/heads/main.zip": "",
		"registry.terraform.io/acme/net/aws":                      "",
	} {
		change := resolution.Change{Action: resolution.Moved, Source: source, Old: old, New: now}
		_, got, _ := strings.Cut(strings.Join(comparisonLinks([]resolution.Change{change, change}, provider.Terraform), ""), "](")
		if want != "" {
			want = "https://" + want + "/compare/" + old + "..." + now + ")"
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", source, got, want)
		}
	}
}

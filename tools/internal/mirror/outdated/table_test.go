package outdated

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/source"
)

func TestTableFitsItsWidth(t *testing.T) {
	const (
		dir  = "terraform/environments/production/eu-west-1/services/payments"
		long = "registry.internal.acme.example/platform-engineering/kubernetes-cluster-addons/azurerm"
	)
	row := Row{Kind: pin.Provider, Source: "registry.terraform.io/hashicorp/aws", Locked: "5.1.0", Allowed: "5.100.0", Newest: "6.2.0"}
	for i := range 20 {
		row.Roots = append(row.Roots, fmt.Sprintf("//%s/%d:tf", dir, i))
		row.HeldBy = append(row.HeldBy, Place{dir + "/versions.tf", i, ">= 5.0, < 6.0"})
	}
	addons := Row{Kind: pin.Module, Source: long, Locked: "1.0.0-rc.12", Allowed: "1.0.0", Newest: "1.0.0", Roots: []string{"//a:tf"}}
	var out strings.Builder
	if err := (&Report{Versions: []Row{addons, row}}).WriteTable(&out, provider.Terraform); err != nil {
		t.Fatal(err)
	}
	t.Log("\n" + out.String())
	for line := range strings.SplitSeq(out.String(), "\n") {
		if len(line) > 100 && !strings.HasPrefix(line, "  held back by") { // its one name is too long
			t.Errorf("%d columns: %s", len(line), line)
		}
	}
	for _, want := range []string{long, "1.0.0-rc.12", "//a:tf", "5.100.0", row.Roots[0], row.HeldBy[0].String(), "19 more"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("%s is missing", want)
		}
	}
}

func TestEachListHasOneLine(t *testing.T) {
	t.Parallel()
	for count, want := range map[int]struct{ shown, hints int }{1: {1, 0}, 8: {8, 0}, 9: {7, 1}, 107: {7, 1}} {
		row := Row{Kind: pin.Provider, Source: "acme/demo", Locked: "1.0.0", Allowed: "1.1.0", Newest: "2.0.0"}
		for i := range count {
			row.Roots = append(row.Roots, fmt.Sprintf("live/%04d", i))
			row.HeldBy = []Place{{"main.tf", 1, "~> 1.0"}}
		}
		outside := SourceRow{Kind: module.Branch, Source: "git::shown", Locked: "a", Current: "b", Roots: row.Roots}
		text, _ := tableOf(t, Report{Versions: []Row{row, row}, Sources: []SourceRow{outside}})
		line := "  used by " + strings.Join(row.Roots[:want.shown], ", ")
		if want.shown < count {
			line += fmt.Sprintf(" and %d more", count-want.shown)
		}
		if strings.Count(text, line+"\n") != 3 || strings.Count(text, "--json") != want.hints || strings.Count(text, "\n") != 13+want.hints {
			t.Errorf("%d directories: want %q three times, and --json %d times:\n%s", count, line, want.hints, text)
		}
	}
}

// tableOf returns the text of a report, and the numbers in its lines of counts.
func tableOf(t *testing.T, r Report) (text, counts string) {
	t.Helper()
	var out strings.Builder
	if err := r.WriteTable(&out, provider.Terraform); err != nil {
		t.Fatal(err)
	}
	var numbers []string
	for _, match := range regexp.MustCompile(`: (\d+)\.\s`).FindAllStringSubmatch(out.String(), -1) {
		numbers = append(numbers, match[1])
	}
	return out.String(), strings.Join(numbers, " ")
}

func TestTableHasOnlyRowsThatNeedAttention(t *testing.T) {
	current := Report{
		Versions: []Row{{Kind: pin.Provider, Source: "acme/current", Locked: "1.0.0", Allowed: "1.0.0", Newest: "1.0.0"}},
		Sources:  []SourceRow{{Kind: module.Branch, Source: "git::current", Locked: "a", Current: "a"}},
	}
	version := func(row Row) Report {
		row.Source, row.Locked = "acme/shown", "1.0.0"
		return Report{Versions: append(slices.Clone(current.Versions), row), Sources: current.Sources}
	}
	outside := func(row SourceRow) Report {
		row.Source, row.Locked = "git::shown", "a"
		return Report{Versions: current.Versions, Sources: append(slices.Clone(current.Sources), row)}
	}
	for name, c := range map[string]struct {
		report Report
		counts string
	}{
		"nothing":       {current, "1 0 0 1 0 0"},
		"upgradable":    {version(Row{Allowed: "1.1.0", Newest: "1.1.0"}), "2 1 0 1 0 0"},
		"held back":     {version(Row{Allowed: "1.0.0", Newest: "2.0.0"}), "2 0 1 1 0 0"},
		"waiting":       {version(Row{Allowed: "1.0.0", Newest: "1.1.0", Waiting: []source.Wait{{}}}), "2 0 0 1 0 0"},
		"withdrawn":     {version(Row{Allowed: "1.0.0", Newest: "0.9.0", Withdrawn: true}), "2 0 0 1 0 0"},
		"notice":        {version(Row{Allowed: "1.0.0", Newest: "1.0.0", Notices: []string{"Abandoned."}}), "2 0 0 1 0 0"},
		"error":         {version(Row{Error: &fact.Error{}}), "2 0 0 1 0 0"},
		"new commit":    {outside(SourceRow{Kind: module.Branch, Current: "b"}), "1 0 0 2 1 0"},
		"moved release": {outside(SourceRow{Kind: module.Release, Current: "b"}), "1 0 0 2 0 0"},
		"newer tag":     {outside(SourceRow{Kind: module.Release, Current: "a", NewerTags: []string{"v2"}}), "1 0 0 2 0 1"},
		"unreachable":   {outside(SourceRow{Error: &fact.Error{}}), "1 0 0 2 0 0"},
	} {
		text, counts := tableOf(t, c.report)
		hasRow, hasVersion := name != "nothing", len(c.report.Versions) > 1
		if counts != c.counts || strings.Contains(text, "current") || strings.Contains(text, "shown") != hasRow {
			t.Errorf("%s: want the counts %s, and only the row that needs attention:\n%s", name, c.counts, text)
		}
		if strings.Contains(text, "up to date") == hasRow || strings.Contains(text, "newest") != hasVersion {
			t.Errorf("%s: wrong heading:\n%s", name, text)
		}
	}
}

func TestPrereleaseIsHeldBackOnlyBelowTheNewestRelease(t *testing.T) {
	const locked = "3.0.2-rc07"
	for _, kind := range []pin.Kind{pin.Provider, pin.Module, pin.Tool} {
		for newest, held := range map[string]int{"2.9.0": 0, "3.0.1": 0, "3.0.2": 1, "4.0.0": 1} {
			row := Row{Kind: kind, Source: "acme/demo", Locked: locked, Allowed: locked, Newest: newest, HeldBy: []Place{{"main.tf", 3, locked}}}
			text, counts := tableOf(t, Report{Versions: []Row{row}})
			if counts != fmt.Sprint("1 0 ", held) || strings.Count(text, row.Source) != held {
				t.Errorf("%s, newest %s: want %d held back:\n%s", kind, newest, held, text)
			}
			row.Notices = []string{"Abandoned."}
			if text, _ := tableOf(t, Report{Versions: []Row{row}}); strings.Count(text, "main.tf") != held {
				t.Errorf("%s, newest %s, with a notice: want %d constraints:\n%s", kind, newest, held, text)
			}
		}
	}
}

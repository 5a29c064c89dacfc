package summary

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
)

// planned returns a root whose plan has some changes of each action.
func planned(label string, each int, actions ...string) Result {
	r := Result{Label: label, Status: Planned, State: stateaddr.Address{Backend: "s3", Location: "acme-states/" + label}}
	for _, action := range actions {
		for i := range each {
			address := fmt.Sprintf("aws.%s%d", action, i)
			r.Changes = append(r.Changes, tfcli.Change{Action: action, Address: address})
			r.Diff += fmt.Sprintf("  # %s will be so\n  ~ resource \"aws\" \"it\" {\n      ~ size = 1 -> 2\n    }\n\n", address)
		}
	}
	r.Counts = tfcli.Count(r.Changes)
	return r
}

func failed(label string) Result {
	return Result{Label: label, Status: Failed, Note: "plan failed: Invalid index; see the log"}
}

func TestHeading(t *testing.T) {
	for want, roots := range map[string][]Result{
		"## 0 to destroy, 1 to replace, 0 to change, 0 to add, 1 to import": {planned("//a", 1, "replace", "import")},
		"## 1 root failed": {failed("//a")},
		"## 1 of 2 roots failed; 2 to destroy, 2 to add": {planned("//a", 2, "add", "destroy"), failed("//b")},
		"## 0 to destroy, 1 to replace, 0 to change, 0 to add; 2 roots can still change": {
			planned("//a", 1, "replace"), {Status: Unchanged, Provisional: true}, {Status: Waiting}, {Status: Unchanged},
		},
	} {
		if got, _, _ := strings.Cut(New(roots, nil).Markdown(), "\n"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestFailuresAndDestructionAreCutLast(t *testing.T) {
	for _, c := range []struct{ failures, destroyedByFirst int }{{10, 1}, {10, 2000}, {490, 1}} {
		roots := []Result{planned("//first:prod", c.destroyedByFirst, "destroy")}
		for i := range 490 {
			label := fmt.Sprintf("//teams/platform/services/number%d:prod", i)
			if i < 490-c.failures {
				roots = append(roots, planned(label, 2, "change", "add"))
			} else {
				roots = append(roots, failed(label))
			}
		}
		text := New(append(roots, planned("//last:prod", 1, "change", "replace")), []string{"//gone:prod"}).Markdown()
		if len(text) > maxMarkdown || !strings.Contains(text, shortened) {
			t.Errorf("%+v: %d bytes", c, len(text))
		}
		for _, want := range []string{"//first:prod</code> | destroy", "//last:prod</code> | replace", "//gone:prod</code> | deleted"} {
			if !strings.Contains(text, want) {
				t.Errorf("%+v: %q was cut", c, want)
			}
		}
		if got := strings.Count(text, "Invalid index"); got != c.failures {
			t.Errorf("%+v: %d failures are left", c, got)
		}
	}
}

func TestLongPlanKeepsItsDestructionAndItsNeighbor(t *testing.T) {
	roots := []Result{planned("//big:tf", 1000, "add"), planned("//mixed:tf", 200, "change", "destroy"), planned("//small:tf", 1, "move")}
	text := New(roots, nil).Markdown()
	for pattern, want := range map[string]int{`# aws\.destroy`: 200, `# aws\.move`: 1, "(?m)^```diff$": 3, "(?m)^```$": 3} {
		if got := len(regexp.MustCompile(pattern).FindAllString(text, -1)); got != want {
			t.Errorf("%s occurs %d times, want %d", pattern, got, want)
		}
	}
	if len(text) > maxMarkdown || strings.Count(text, "<details>") != strings.Count(text, "</details>") {
		t.Errorf("%d bytes, or a section is left open", len(text))
	}
}

func TestTextStaysText(t *testing.T) {
	const odd = "`x` </details><img> @team |\x1b[8m\u202e\"]"
	first, second := planned("//a"+odd, 1, "add"), failed("//b")
	first.Diff = "  + a = <<-EOT\n        - item\n ````\n" + odd + "\n    EOT"
	second.After = []string{first.Label}
	second.Note = odd
	text := New([]Result{first, second}, nil).Markdown()
	before, rest, _ := strings.Cut(text, "\n`````diff\n")
	plan, after, _ := strings.Cut(rest, "\n`````\n")
	if want := "+ + a = <<-EOT\n        - item\n ````\n`x` </details><img> @team | [8m \"]\n    EOT"; plan != want {
		t.Errorf("got the plan %q, want %q", plan, want)
	}
	if found := regexp.MustCompile("`x|<img|@team|\x1b|\u202e|> </details>").FindAllString(before+after, -1); found != nil {
		t.Errorf("%q are in:\n%s", found, text)
	}
}

func TestLongWordsAreBroken(t *testing.T) {
	const label = "//teams/platform/services/checkout/europe:production"
	want := "| <code>//teams/platform/services/checkout/</code><br><code>europe:production</code> | planned |"
	if text := New([]Result{planned(label, 1, "add")}, nil).Markdown(); !strings.Contains(text, want) {
		t.Errorf("%q is not in:\n%s", want, text)
	}
}

func TestGraphs(t *testing.T) {
	roots := []Result{{Label: "//net_a:tf"}, {Label: `//_b_/"<\`, After: []string{"//net_a:tf"}}}
	want := []string{`flowchart LR
  r0["//net_a:tf"]
  r1["//#95;b#95;/#34;#60;#92;"]
  r0 --> r1
`, `digraph roots {
  rankdir = LR
  node [shape = box]
  "//net_a:tf"
  "//_b_/\"<\\"
  "//net_a:tf" -> "//_b_/\"<\\"
}
`}
	if diff := cmp.Diff(want, []string{Mermaid(roots), DOT(roots)}); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
	if text := New(roots[:1], nil).Markdown(); strings.Contains(text, "mermaid") {
		t.Errorf("a graph without an order:\n%s", text)
	}
}

func TestTableFitsAnyWidth(t *testing.T) {
	provisional := planned("//teams/platform/services/checkout:production", 0)
	provisional.Status = Unchanged
	provisional.Provisional = true
	roots := []Result{planned("//db:prod", 12, "add", "import"), provisional, failed("//web:prod")}
	for i := range 200 {
		roots = append(roots, Result{Label: fmt.Sprint("//quiet:", i), Status: Unchanged, Counts: &tfcli.Counts{}})
	}
	s := New(roots, []string{"//gone:prod"})
	for width := 20; width < 260; width += 3 {
		table := s.Table(width, false)
		for line := range strings.SplitSeq(table, "\n") {
			if length(line) > width {
				t.Fatalf("%d columns:\n%s", width, table)
			}
		}
		for _, want := range []string{provisional.Label, "maychange", "1rootcanstillchange", "Invalidindex", "(200roots)", "deleted", "12"} {
			if !strings.Contains(strings.Join(strings.Fields(table), ""), want) {
				t.Fatalf("%d columns: %q is not in\n%s", width, want, table)
			}
		}
	}
	if got := strings.Count(s.Table(0, false), "//quiet:"); got != 200 {
		t.Errorf("a log has %d of the unchanged roots", got)
	}
}

func TestPlanLineKeepsAddresses(t *testing.T) {
	for line, want := range map[string]string{
		"    ::/0": "    ::/0", "    ::ffff:0:0/96\x1b": "    ::ffff:0:0/96 ", "    ::error::x": "    : :error::x", "": "",
	} {
		if got := planLine(line); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

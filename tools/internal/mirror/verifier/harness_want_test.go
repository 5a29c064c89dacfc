package verifier_test

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/fakes/registry"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/verifier"
)

// wantList compares texts that describe a part of a report.
func (w *workspace) wantList(report *verifier.Report, what string, got, want []string) {
	w.t.Helper()
	if !slices.Equal(got, want) {
		w.t.Errorf("%s (-want +got):\n%s%s", what, cmp.Diff(want, got), describe(report))
	}
}

// wantRows compares the rows, written "widget 1.4.0 verified" or "widget 1.4.0 refused: signer".
func (w *workspace) wantRows(report *verifier.Report, want ...string) {
	w.t.Helper()
	var got []string
	for _, row := range report.Rows {
		text := fmt.Sprintf("%s %s %s", path.Base(row.Source), row.Version, row.Status)
		if row.Error != nil {
			text += ": " + string(row.Error.Kind)
		}
		got = append(got, text)
	}
	w.wantList(report, "rows", got, want)
}

// wantWholeRows compares all fields of the rows, but of an error only its kind.
func (w *workspace) wantWholeRows(report *verifier.Report, want ...verifier.Row) {
	w.t.Helper()
	sameKind := cmp.Comparer(func(a, b fact.Error) bool { return a.Kind == b.Kind })
	if diff := cmp.Diff(want, report.Rows, sameKind); diff != "" {
		w.t.Errorf("rows (-want +got):\n%s", diff)
	}
}

// wantFailures compares what the next choice must avoid, written "widget (~> 1.0) 1.4.0: signer".
func (w *workspace) wantFailures(report *verifier.Report, want ...string) {
	w.t.Helper()
	var got []string
	for _, f := range report.Failures {
		got = append(got, fmt.Sprintf("%s (%s) %s: %s", path.Base(f.Source), f.Constraint, f.Version, fact.KindOf(f.Err)))
	}
	w.wantList(report, "failures", got, want)
}

// wantDifferences compares the names of what a check found.
func (w *workspace) wantDifferences(report *verifier.Report, want ...string) {
	w.t.Helper()
	var got []string
	for _, d := range report.Differences {
		got = append(got, d.Name)
	}
	w.wantList(report, "differences", got, want)
}

// wantVerdicts is wantDifferences with the kind of each difference after its name.
func (w *workspace) wantVerdicts(report *verifier.Report, want ...string) {
	w.t.Helper()
	var got []string
	for _, d := range report.Differences {
		switch {
		case d.IsContradicted:
			got = append(got, d.Name+" is contradicted")
		case d.IsOutdated:
			got = append(got, d.Name+" is outdated")
		default:
			got = append(got, d.Name+" differs")
		}
	}
	w.wantList(report, "differences", got, want)
}

// wantLines compares the values that the differences show, which are their lines with a "-" or a "+".
func (w *workspace) wantLines(report *verifier.Report, want ...string) {
	w.t.Helper()
	var got []string
	for _, d := range report.Differences {
		for _, line := range d.Lines {
			if strings.HasPrefix(line, "- ") || strings.HasPrefix(line, "+ ") {
				got = append(got, line)
			}
		}
	}
	w.wantList(report, "lines", got, want)
}

// wantPass fails unless a check would exit with 0.
func (w *workspace) wantPass(report *verifier.Report) {
	w.t.Helper()
	hasError := slices.ContainsFunc(report.Rows, func(row verifier.Row) bool { return row.Error != nil })
	if hasError || len(report.Failures)+len(report.Problems)+len(report.Differences) > 0 {
		w.t.Errorf("the run fails:\n%s", describe(report))
	}
}

// wantWarnings takes a value that each warning must name.
func (w *workspace) wantWarnings(report *verifier.Report, values ...string) {
	w.t.Helper()
	w.wantMessages("warnings", report.Warnings, values)
}

// wantProblems takes a value that each problem must name.
func (w *workspace) wantProblems(report *verifier.Report, values ...string) {
	w.t.Helper()
	w.wantMessages("problems", report.Problems, values)
}

func (w *workspace) wantMessages(what string, got, values []string) {
	w.t.Helper()
	if !slices.EqualFunc(got, values, strings.Contains) {
		w.t.Errorf("%s are %q, want one for each of %q", what, got, values)
	}
}

// wantError takes a value that the error of a whole run must name.
func (w *workspace) wantError(value string, options ...option) {
	w.t.Helper()
	if _, err := w.try(options...); err == nil || !strings.Contains(err.Error(), value) {
		w.t.Errorf("error %v, want one with %q", err, value)
	}
}

func written(report *verifier.Report) (paths []string) {
	for _, edit := range report.Edits {
		paths = append(paths, edit.Path)
	}
	return paths
}

// wantWritten compares the files that a run has changed.
func (w *workspace) wantWritten(report *verifier.Report, paths ...string) {
	w.t.Helper()
	w.wantList(report, "written files", written(report), paths)
}

// wantFacts compares all recorded facts.
func (w *workspace) wantFacts(want fact.Facts) {
	w.t.Helper()
	if got := w.facts(); !maps.EqualFunc(got, want, fact.Same) {
		w.t.Errorf("the facts are\n%s\nwant\n%s", fact.Encode(got), fact.Encode(want))
	}
}

// wantKeys compares the keys of all recorded facts, in any order.
func (w *workspace) wantKeys(lists ...[]string) {
	w.t.Helper()
	got, want := slices.Sorted(maps.Keys(w.facts())), slices.Sorted(slices.Values(slices.Concat(lists...)))
	if diff := cmp.Diff(want, got); diff != "" {
		w.t.Errorf("keys (-want +got):\n%s", diff)
	}
}

// keysOf returns the keys of a release in a workspace for macOS and Linux, and further ones.
func keysOf(source, version string, more ...string) []string {
	release := source + "/" + version
	return append(more, "package/"+release+"/darwin_arm64", "package/"+release+"/linux_amd64", "verified/"+release)
}

// takeRequests returns the numbers of requests by endpoint, and forgets them.
func (w *workspace) takeRequests() map[string]int {
	counts := map[string]int{}
	for _, request := range w.reg.Requests() {
		if request.UserAgent != ownAgent {
			counts[request.Endpoint]++
		}
	}
	w.reg.Reset()
	return counts
}

// wantRequests compares the numbers of requests by endpoint, and forgets them.
func (w *workspace) wantRequests(want map[string]int) {
	w.t.Helper()
	if got := w.takeRequests(); !maps.Equal(got, want) {
		w.t.Errorf("requests %v, want %v", got, want)
	}
}

// wantDownloads compares the number of downloaded packages of providers, and forgets all requests.
func (w *workspace) wantDownloads(want int) {
	w.t.Helper()
	if got := w.takeRequests()[registry.EndpointZip]; got != want {
		w.t.Errorf("%d packages were downloaded, want %d", got, want)
	}
}

// wantAsked compares the number of versions that a run has asked about.
func (w *workspace) wantAsked(report *verifier.Report, want int) {
	w.t.Helper()
	if report.Asked != want {
		w.t.Errorf("%d versions were asked about, want %d\n%s", report.Asked, want, describe(report))
	}
}

// describe returns all texts of a report.
func describe(report *verifier.Report) string {
	var b strings.Builder
	for _, row := range report.Rows {
		if row.Error != nil {
			b.WriteString(row.Error.Message + "\n")
		}
	}
	for _, d := range report.Differences {
		fmt.Fprintf(&b, "%s\n%s\n%s\n", d.File, d.Name, strings.Join(d.Lines, "\n"))
	}
	return b.String() + strings.Join(slices.Concat(report.Problems, report.Warnings), "\n")
}

func wantText(t testing.TB, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing in:\n%s", part, text)
		}
	}
}

func wantNoText(t testing.TB, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if strings.Contains(text, part) {
			t.Errorf("%q must not be in:\n%s", part, text)
		}
	}
}

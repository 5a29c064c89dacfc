package main

import (
	"encoding/xml"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"rules_tf_mirror/tests/harness/testtools"
)

func TestRecordingKeepsItsText(t *testing.T) {
	var clock time.Time
	delays := []time.Duration{0, time.Minute, 0, time.Second}
	now := func() time.Time {
		clock = clock.Add(delays[0])
		delays = delays[1:]
		return clock
	}
	full := strings.Repeat("─", columns)
	rows, err := record(strings.NewReader("  $ a <b> & c\n\n"+full+"end\n"), now)
	if err != nil {
		t.Fatal(err)
	}
	last := longestPause + shortestPause + time.Second
	want := []row{{"  $ a <b> & c", true, longestPause}, {"", false, longestPause + shortestPause}, {full, false, last}, {"end", false, last}}
	if !slices.Equal(rows, want) {
		t.Errorf("got %v, want %v", rows, want)
	}
	var picture struct {
		Rows []string `xml:"svg>g>text"`
	}
	if err := xml.Unmarshal([]byte(drawRecording(rows)), &picture); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"  $ a <b> & c", "", full, "end"}, picture.Rows); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

const benchmarksPage = `Single runs on an idle A & B
without SHA instructions.

` + tableHeader + `
|---|---|---|---|
| With a committed file | 50.0 s | 1.0 s | 50.0 |
| Without that file | 40.0 s | 12.5 s | 3.2 |
| A second root module in the same job | 8.0 s | 2.0 s | 4.0 |
`

func TestBarsHaveOneScale(t *testing.T) {
	chart, err := draw("chart", strings.NewReader(benchmarksPage))
	if err != nil {
		t.Fatal(err)
	}
	var picture struct {
		Shapes []struct {
			Width int `xml:"width,attr"`
		} `xml:"rect"`
	}
	if err := xml.Unmarshal([]byte(chart), &picture); err != nil {
		t.Fatal(err)
	}
	var widths []int
	for _, bar := range picture.Shapes[1:] { // after the background
		widths = append(widths, bar.Width)
	}
	if want := []int{400, 125, 80, 20}; !slices.Equal(widths, want) {
		t.Errorf("got bars of %v, want %v", widths, want)
	}
	for _, want := range []string{">40.0 s<", ">12.5 s<", "A &amp; B without SHA instructions"} {
		if !strings.Contains(chart, want) {
			t.Errorf("the chart lacks %q:\n%s", want, chart)
		}
	}
}

func TestChartNeedsEveryFigure(t *testing.T) {
	for _, part := range []string{"SHA", "Speedup", "Without", "8.0 s", "40.0 s"} {
		if _, err := draw("chart", strings.NewReader(strings.Replace(benchmarksPage, part, "", 1))); err == nil {
			t.Errorf("drew a chart from a page without %q", part)
		}
	}
}

func TestChartFollowsBenchmarks(t *testing.T) {
	testtools.RequireCheckout(t)
	read := func(name string) string {
		text, err := os.ReadFile("../../../docs/" + name)
		if err != nil {
			t.Fatal(err)
		}
		return strings.ReplaceAll(string(text), "\r\n", "\n")
	}
	want, err := draw("chart", strings.NewReader(read("reference/benchmarks.md")))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, read("images/benchmark.svg")); diff != "" {
		t.Errorf("the chart is outdated. Run: tools/pictures chart\n(-want +got):\n%s", diff)
	}
}

package main

import (
	"encoding/xml"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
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

// The output of BenchmarkWithMirror, in two parts.
const (
	units = "cpu: A & B\n" +
		"BenchmarkWithMirror/terragrunt/none-2 \t 1\t 16 bundle-s\t 22 fresh-s\t 10 image-s\t 44 plain-fresh-s\t 40 plain-s\t 8.0 warm-s\n"
	root = "BenchmarkWithMirror/root/none \t 1\t 3 bundle-s\t 11 fresh-s\t 1 image-s\t 6 plain-fresh-s\t 4 plain-s\t 2 warm-s" +
		"\t 20 download-s\t 56 download-requests\n" +
		"BenchmarkWithMirror/root/committed \t 1\t 4 bundle-s\t 12 fresh-s\t 2 image-s\t 10 plain-fresh-s\t 8 plain-s\t 2 warm-s" +
		"\t 24 download-s\t 56 download-requests\nPASS\n"
)

func TestChartNamesMissingSHAInstructions(t *testing.T) {
	for line, want := range map[string]bool{"sha-instructions: false\n": true, "sha-instructions: true\n": false} {
		chart, err := draw("chart", strings.NewReader(line+units+root))
		if got := strings.Contains(chart, shaCaveat); err != nil || got != want {
			t.Errorf("after %q, the chart has the caveat: %t, %v; want %t", line, got, err, want)
		}
	}
}

func TestBarsHaveOneScale(t *testing.T) {
	if _, err := draw("chart", strings.NewReader(units)); err == nil {
		t.Error("drew a chart although a benchmark is missing")
	}
	chart, err := draw("chart", strings.NewReader(units+root))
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
	if got := strings.Count(chart, "56 requests"); got != 2 {
		t.Errorf("%d bars show their requests, want 2", got)
	}
	var widths []int
	for _, bar := range picture.Shapes[6:] { // after the background and the legend
		widths = append(widths, bar.Width)
	}
	if want := []int{180, 75, 90, 30, 60, 15, 15, 150, 45, 82, 22, 30, 15, 7, 330, 165, 120, 300, 60, 75}; !slices.Equal(widths, want) {
		t.Errorf("got bars of %v, want %v", widths, want)
	}
}

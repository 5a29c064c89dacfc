package main

import (
	"bufio"
	"fmt"
	"html"
	"io"
	"regexp"
	"strconv"
	"strings"
)

// setup is a way to run a workload. Its bars have one color.
type setup struct{ legend, color string }

var (
	download  = setup{"plain, downloading", "#db6d68"}
	plainTool = setup{"plain, cached plugins", muted}
	bazel     = setup{"through Bazel", "#4493f8"}
	thin      = setup{"thin bundle", accent}
	unpacked  = setup{"unpacked bundle", "#d29922"}
)

// measure is a bar: a setup, and the prefix of its metrics.
type measure struct {
	setup
	name string
}

// machines have their bars in order. Ours follow plainTool, and are compared with it.
var machines = []struct {
	title    string
	measures []measure
}{
	{"fresh CI job", []measure{{download, "download"}, {plainTool, "plain-fresh"}, {bazel, "fresh"}, {thin, "bundle"}}},
	{"warm machine or new container", []measure{{plainTool, "plain"}, {bazel, "warm"}, {unpacked, "image"}}},
}

// workloads have a group of bars for each machine. The Terragrunt units take long, so a run may leave them out, and they never download.
var workloads = []struct {
	title, benchmark string
	isOptional       bool
}{
	{"One aws root, with a lock file", "WithMirror/root/committed", false},
	{"One aws root, without a lock file", "WithMirror/root/none", false},
	{"12 Terragrunt units, with lock files", "WithMirror/terragrunt/committed", true},
	{"12 Terragrunt units, without lock files", "WithMirror/terragrunt/none", true},
}

// group is the bars of a workload on a machine.
type group struct {
	workload, machine string
	timings           []timing
}

// timing is the result of a measure.
type timing struct {
	setup
	seconds, requests float64
}

func (r results) groups() (groups []group, _ error) {
	for _, w := range workloads {
		if w.isOptional && r.values[metric{w.benchmark, "plain-s"}] == 0 {
			continue
		}
		for _, machine := range machines {
			g := group{workload: w.title, machine: machine.title}
			for _, m := range machine.measures {
				if w.isOptional && m.setup == download {
					continue
				}
				seconds := r.values[metric{w.benchmark, m.name + "-s"}]
				if seconds <= 0 {
					return nil, fmt.Errorf("the input has no %s-s of Benchmark%s", m.name, w.benchmark)
				}
				requests := r.values[metric{w.benchmark, m.name + "-requests"}]
				if m.setup == download && requests <= 0 {
					return nil, fmt.Errorf("the input has no %s-requests of Benchmark%s", m.name, w.benchmark)
				}
				g.timings = append(g.timings, timing{m.setup, seconds, requests})
			}
			groups = append(groups, g)
		}
	}
	return groups, nil
}

// results is the output of `go test -bench`.
type results struct {
	processor string
	lacksSHA  bool // the processor has no SHA instructions
	values    map[metric]float64
}

type metric struct{ benchmark, unit string }

// resultLine has a benchmark's name, GOMAXPROCS unless that is 1, the iterations, and pairs of a value and a unit.
var resultLine = regexp.MustCompile(`^Benchmark(\S+?)(?:-\d+)?\s+\d+\s+(.+)`)

func readResults(input io.Reader) (results, error) {
	r := results{values: map[metric]float64{}}
	scanner := bufio.NewScanner(input)
	for scanner.Scan() {
		if name, found := strings.CutPrefix(scanner.Text(), "cpu: "); found {
			r.processor = strings.TrimSpace(name)
		}
		if scanner.Text() == "sha-instructions: false" {
			r.lacksSHA = true
		}
		match := resultLine.FindStringSubmatch(scanner.Text())
		if match == nil {
			continue
		}
		for fields := strings.Fields(match[2]); len(fields) >= 2; fields = fields[2:] {
			value, err := strconv.ParseFloat(fields[0], 64)
			if err != nil {
				return results{}, fmt.Errorf("the result of %s: %w", match[1], err)
			}
			r.values[metric{match[1], fields[1]}] = value
		}
	}
	return r, scanner.Err()
}

// The layout, in pixels. The labels have room for a wide font, such as DejaVu Sans.
const (
	chartWidth  = 880
	barsLeft    = 330
	longestBar  = 330
	barHeight   = 16
	barPitch    = 18
	groupGap    = 14
	legendGap   = 36
	letterWidth = 8
	barsTop     = 72
)

const shaCaveat = "This processor has no SHA instructions. Most recent processors have them, and gain much less."

// drawChart gives all bars one scale, which starts at zero.
func drawChart(r results) (string, error) {
	groups, err := r.groups()
	if err != nil {
		return "", err
	}
	var longest float64
	for _, g := range groups {
		for _, t := range g.timings {
			longest = max(longest, t.seconds)
		}
	}
	var svg strings.Builder
	text := func(x, y int, color, words string) {
		fmt.Fprintf(&svg, "<text x=\"%d\" y=\"%d\" fill=\"%s\">%s</text>\n", x, y, color, html.EscapeString(words))
	}
	bar := func(x, y, width int, color, label string) {
		fmt.Fprintf(&svg, "<rect x=\"%d\" y=\"%d\" width=\"%d\" height=\"%d\" fill=\"%s\"/>\n", x, y, width, barHeight, color)
		text(x+width+8, y+13, foreground, label)
	}
	svg.WriteString(`<style>text{font:14px -apple-system,"Segoe UI",Helvetica,Arial,sans-serif}</style>` + "\n")
	text(margin, 26, foreground, "Seconds to initialize and plan a new clone, on "+r.processor+". Shorter is better.")
	left := margin
	for _, s := range []setup{download, plainTool, bazel, thin, unpacked} {
		bar(left, 40, barHeight, s.color, s.legend)
		left += legendGap + letterWidth*len(s.legend)
	}
	height := barsTop
	for _, g := range groups {
		text(margin, height+barPitch+4, foreground, g.workload)
		text(margin, height+2*barPitch+4, muted, g.machine)
		var cached float64
		for _, t := range g.timings {
			label := fmt.Sprintf("%.1f s", t.seconds)
			switch t.setup {
			case download:
				label += fmt.Sprintf(", %.0f requests", t.requests)
			case plainTool:
				cached = t.seconds
			default:
				label += ", " + verdict(cached, t.seconds)
			}
			bar(barsLeft, height, int(longestBar*t.seconds/longest), t.color, label)
			height += barPitch
		}
		height += groupGap
	}
	processor := "This processor has SHA instructions."
	if r.lacksSHA {
		processor = shaCaveat
	}
	text(margin, height+10, foreground, "Ratios compare with cached plugins. Downloads use loopback, and the other setups send no request.")
	text(margin, height+10+barPitch, foreground, processor)
	return frame(chartWidth, height+26+barPitch, svg.String()), nil
}

func verdict(plain, ours float64) string {
	if ours > plain {
		return fmt.Sprintf("%.1f times as long", ours/plain)
	}
	return fmt.Sprintf("%.1f times as fast", plain/ours)
}

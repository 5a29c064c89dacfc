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

// setups are in the order of their bars. The others are compared with the first.
var setups = []setup{{"plain, with a cached plugin directory", muted}, {"with_mirror through Bazel", "#4493f8"}, {"from a bundle", accent}}

// The units of the setups' times. A warm machine has Bazel, and needs no bundle.
var (
	freshJob    = []string{"plain-fresh-s", "fresh-s", "bundle-s"}
	warmMachine = []string{"plain-s", "warm-s"}
)

// comparisons are the groups of bars.
var comparisons = []struct {
	title, benchmark string
	units            []string
}{
	{"Terraform, one aws root: fresh CI job", "WithMirror/root/none", freshJob},
	{"Terraform, one aws root: warm machine", "WithMirror/root/none", warmMachine},
	{"Terragrunt, 12 aws units: fresh CI job", "WithMirror/terragrunt/none", freshJob},
	{"Terragrunt, 12 aws units: warm machine", "WithMirror/terragrunt/none", warmMachine},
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
	legendPitch = 316
	barsTop     = 72
)

const shaCaveat = "This processor has no SHA instructions. Most recent processors have them, and gain much less."

// drawChart gives all bars one scale, which starts at zero.
func drawChart(r results) (string, error) {
	var longest float64
	for _, c := range comparisons {
		for _, unit := range c.units {
			seconds := r.values[metric{c.benchmark, unit}]
			if seconds <= 0 {
				return "", fmt.Errorf("the input has no %s of Benchmark%s", unit, c.benchmark)
			}
			longest = max(longest, seconds)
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
	for i, s := range setups {
		bar(margin+i*legendPitch, 40, barHeight, s.color, s.legend)
	}
	height := barsTop
	for _, c := range comparisons {
		text(margin, height+len(c.units)*barPitch/2+4, foreground, c.title)
		plain := r.values[metric{c.benchmark, c.units[0]}]
		for i, unit := range c.units {
			seconds := r.values[metric{c.benchmark, unit}]
			label := fmt.Sprintf("%.1f s", seconds)
			if i > 0 {
				label += ", " + verdict(plain, seconds)
			}
			bar(barsLeft, height, int(longestBar*seconds/longest), setups[i].color, label)
			height += barPitch
		}
		height += groupGap
	}
	if r.lacksSHA {
		text(margin, height+10, foreground, shaCaveat)
		height += 26
	}
	return frame(chartWidth, height, svg.String()), nil
}

func verdict(plain, ours float64) string {
	if ours > plain {
		return fmt.Sprintf("%.1f times as long", ours/plain)
	}
	return fmt.Sprintf("%.1f times as fast", plain/ours)
}

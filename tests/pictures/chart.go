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

// comparisons are the pairs of bars. Each names a benchmark, and the units of the plain tool's time and of ours.
var comparisons = []struct{ title, benchmark, plain, ours string }{
	{"Terragrunt, 12 aws units: warm machine", "WithMirror/terragrunt/none", "plain-s", "warm-s"},
	{"Terragrunt, 12 aws units: fresh CI job", "WithMirror/terragrunt/none", "plain-fresh-s", "fresh-s"},
	{"Terraform, one aws root: warm machine", "WithMirror/root/none", "plain-s", "warm-s"},
	{"Terraform, one aws root: fresh CI job", "WithMirror/root/none", "plain-fresh-s", "fresh-s"},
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
	chartWidth = 880
	barsLeft   = 330
	longestBar = 330
	barHeight  = 16
	pairHeight = 50
	barsTop    = 72
)

const shaCaveat = "This processor has no SHA instructions. Most recent processors have them, and gain much less."

// drawChart gives all bars one scale, which starts at zero.
func drawChart(r results) (string, error) {
	var longest float64
	for _, c := range comparisons {
		for _, unit := range []string{c.plain, c.ours} {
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
	bar(barsLeft, 40, barHeight, muted, "with a cached plugin directory")
	bar(barsLeft+280, 40, barHeight, accent, "through with_mirror")
	for i, c := range comparisons {
		plain := r.values[metric{c.benchmark, c.plain}]
		ours := r.values[metric{c.benchmark, c.ours}]
		top := barsTop + i*pairHeight
		text(margin, top+22, foreground, c.title)
		bar(barsLeft, top, int(longestBar*plain/longest), muted, fmt.Sprintf("%.1f s", plain))
		bar(barsLeft, top+barHeight+2, int(longestBar*ours/longest), accent, fmt.Sprintf("%.1f s, %s", ours, verdict(plain, ours)))
	}
	height := barsTop + len(comparisons)*pairHeight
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

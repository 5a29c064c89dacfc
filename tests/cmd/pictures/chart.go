package main

import (
	"errors"
	"fmt"
	"html"
	"io"
	"regexp"
	"strconv"
	"strings"
)

// figures are the results for one root module without a .terraform.lock.hcl, which is the default.
type figures struct {
	processor string
	groups    []group
}

// group is the bars for one kind of job.
type group struct {
	title string
	bars  []bar
}

type bar struct {
	label, color string
	seconds      float64
}

// tableHeader fixes the order of the columns, by which readFigures labels the bars.
const tableHeader = "| Job | Plain Terraform | rules_tf_mirror | Speedup |"

// readFigures takes the figures from benchmarks.md, so that the chart cannot show another run, or round differently.
func readFigures(input io.Reader) (figures, error) {
	text, err := io.ReadAll(input)
	if err != nil {
		return figures{}, err
	}
	page := strings.Join(strings.Fields(string(text)), " ")
	find := func(what, pattern string) []string {
		match := regexp.MustCompile(pattern).FindStringSubmatch(page)
		if match == nil {
			err = errors.Join(err, fmt.Errorf("benchmarks.md lacks %s: want a match of `%s`", what, pattern))
		}
		return match
	}
	groupOf := func(title, job string) group {
		row := find("the row "+job, regexp.QuoteMeta(tableHeader)+`[^#]*?\| `+job+` \| (\d+\.\d) s \| (\d+\.\d) s \|`)
		if row == nil {
			return group{}
		}
		plain, _ := strconv.ParseFloat(row[1], 64) // the pattern matches only numbers
		ours, _ := strconv.ParseFloat(row[2], 64)
		return group{title, []bar{{"Terraform, cached plugins", muted, plain}, {"rules_tf_mirror", accent, ours}}}
	}
	processor := find("the processor", `on an idle ([^.,]+ SHA instructions)`)
	groups := []group{
		groupOf("Fresh CI job", "Without that file"), groupOf("Second root module in that job", "A second root module in the same job"),
	}
	if err != nil {
		return figures{}, err
	}
	return figures{processor[1], groups}, nil
}

// The layout, in pixels. The labels have room for a wide font, such as DejaVu Sans.
const (
	chartWidth = 840
	barsLeft   = 260
	longestBar = 400
	barHeight  = 16
	barPitch   = 22
	groupGap   = 12
)

// drawChart gives all bars one scale, which starts at zero.
func drawChart(f figures) string {
	var longest float64
	for _, g := range f.groups {
		for _, b := range g.bars {
			longest = max(longest, b.seconds)
		}
	}
	var svg strings.Builder
	y := 26
	text := func(x int, color, words string) {
		fmt.Fprintf(&svg, "<text x=\"%d\" y=\"%d\" fill=\"%s\">%s</text>\n", x, y, color, html.EscapeString(words))
	}
	svg.WriteString(`<style>text{font:14px -apple-system,"Segoe UI",Helvetica,Arial,sans-serif}</style>` + "\n")
	text(margin, foreground, "Seconds to initialize and plan one root module. Shorter is better.")
	y += barPitch
	text(margin, foreground, "It has eleven providers, aws and ten small ones, and no .terraform.lock.hcl.")
	for _, g := range f.groups {
		y += groupGap + barPitch
		text(margin, muted, g.title)
		for _, b := range g.bars {
			y += barPitch
			width := int(longestBar * b.seconds / longest)
			text(2*margin, foreground, b.label)
			fmt.Fprintf(&svg, "<rect x=\"%d\" y=\"%d\" width=\"%d\" height=\"%d\" fill=\"%s\"/>\n", barsLeft, y-13, width, barHeight, b.color)
			text(barsLeft+width+8, foreground, fmt.Sprintf("%.1f s", b.seconds))
		}
	}
	y += groupGap + barPitch
	text(margin, muted, f.processor+". Neither sends a request.")
	return frame(chartWidth, y+margin, svg.String())
}

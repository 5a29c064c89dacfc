package main

import (
	"bufio"
	"errors"
	"fmt"
	"html"
	"io"
	"slices"
	"strings"
	"time"
)

// The terminal, in characters and pixels.
const (
	columns     = 116
	visibleRows = 22 // the quickstart's promotion, which is the still frame
	rowHeight   = 17
	margin      = 14
	screenWidth = 880
)

// The pace of the replay. A viewer needs time to read a burst of lines, and should not wait for a compiler.
const (
	shortestPause = 120 * time.Millisecond
	longestPause  = 1500 * time.Millisecond
	finalPause    = 8 * time.Second
)

// row is a line of the terminal.
type row struct {
	text      string
	isCommand bool
	at        time.Duration // in the replay
}

// record reads lines as they arrive, and wraps them as a terminal does. It changes no text.
func record(input io.Reader, now func() time.Time) (rows []row, err error) {
	var at time.Duration
	last := now()
	scanner := bufio.NewScanner(input)
	for scanner.Scan() {
		arrived := now()
		at += min(max(arrived.Sub(last), shortestPause), longestPause)
		last = arrived
		line := scanner.Text()
		if line == "" {
			rows = append(rows, row{at: at})
		}
		for part := range slices.Chunk([]rune(line), columns) {
			rows = append(rows, row{text: string(part), isCommand: strings.HasPrefix(strings.TrimSpace(line), "$ "), at: at})
		}
	}
	if err := scanner.Err(); err != nil {
		return nil, err
	}
	if len(rows) == 0 {
		return nil, errors.New("the command has printed nothing")
	}
	return rows, nil
}

// drawRecording animates the rows with CSS, since GitHub runs no script in a picture. All rows are on one sheet, which scrolls,
// and a cover hides those that are not printed yet. Without animation, the picture shows the last screen.
func drawRecording(rows []row) string {
	total := rows[len(rows)-1].at + finalPause
	scrolled := func(printed int) int { return -max(printed-visibleRows, 0) * rowHeight }
	var text, scroll, cover strings.Builder
	for i, r := range rows {
		color := foreground
		if r.isCommand {
			color = accent
		}
		fmt.Fprintf(&text, "<text y=\"%d\" fill=\"%s\">%s</text>\n", (i+1)*rowHeight-4, color, html.EscapeString(r.text))
		percent := 100 * r.at.Seconds() / total.Seconds()
		fmt.Fprintf(&scroll, "%.2f%%{transform:translateY(%dpx)}", percent, scrolled(i+1))
		fmt.Fprintf(&cover, "%.2f%%{transform:translateY(%dpx)}", percent, (i+1)*rowHeight)
	}
	const height = visibleRows * rowHeight
	style := fmt.Sprintf(`<style>
text{font:12px ui-monospace,SFMono-Regular,Menlo,Consolas,"Liberation Mono",monospace;white-space:pre}
#sheet{transform:translateY(%[1]dpx);animation:scroll %[2]ss step-end infinite}
#cover{transform:translateY(%[3]dpx);animation:cover %[2]ss step-end infinite}
@keyframes scroll{0%%{transform:none}%[4]s}
@keyframes cover{0%%{transform:none}%[5]s}
@media (prefers-reduced-motion){#sheet,#cover{animation:none}}
</style>
`, scrolled(len(rows)), fmt.Sprintf("%.2f", total.Seconds()), len(rows)*rowHeight, &scroll, &cover)
	screen := fmt.Sprintf(`<svg x="%[1]d" y="%[1]d" width="%[2]d" height="%[3]d"><g id="sheet" xml:space="preserve">
%[4]s<rect id="cover" width="%[2]d" height="%[3]d" fill="%[5]s"/>
</g></svg>
`, margin, screenWidth-2*margin, height, &text, background)
	return frame(screenWidth, height+2*margin, style+screen)
}

// Command pictures draws the README's pictures as SVG. tools/pictures gives it their input.
//
//	pictures recording FILE    replays standard input as a terminal showed it
//	pictures chart FILE        plots the figures of docs/reference/benchmarks.md, which is on standard input
//
// Each picture has its own background, so it is legible in GitHub's light and dark themes.
package main

import (
	"fmt"
	"io"
	"log"
	"os"
	"time"
)

const (
	background = "#161b22"
	foreground = "#e6edf3"
	muted      = "#9198a1"
	accent     = "#3fb950"
)

func main() {
	log.SetFlags(0)
	log.SetPrefix("pictures: ")
	if len(os.Args) != 3 {
		log.Fatal("usage: pictures recording|chart FILE")
	}
	picture, err := draw(os.Args[1], os.Stdin)
	if err != nil {
		log.Fatal(err)
	}
	if err := os.WriteFile(os.Args[2], []byte(picture), 0o644); err != nil {
		log.Fatal(err)
	}
}

func draw(kind string, input io.Reader) (string, error) {
	switch kind {
	case "recording":
		rows, err := record(io.TeeReader(input, os.Stderr), time.Now)
		if err != nil {
			return "", err
		}
		return drawRecording(rows), nil
	case "chart":
		f, err := readFigures(input)
		if err != nil {
			return "", err
		}
		return drawChart(f), nil
	}
	return "", fmt.Errorf("unknown picture %q: want recording or chart", kind)
}

// frame returns a picture with a rounded background.
func frame(width, height int, content string) string {
	return fmt.Sprintf(`<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" viewBox="0 0 %[1]d %[2]d">
<rect width="%[1]d" height="%[2]d" rx="8" fill="%[3]s"/>
%[4]s</svg>
`, width, height, background, content)
}

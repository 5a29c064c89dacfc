// Package terminal writes for people, at a terminal or into a log: colors, a status line, and the output of other programs.
package terminal

import (
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"golang.org/x/term"

	"rules_tf_mirror/tools/internal/support/printable"
)

const (
	redrawInterval = 500 * time.Millisecond
	defaultWidth   = 80 // of a terminal that does not tell its size

	// The cursor rests at the start of the status line. If a resize wraps that line, all its rows are therefore below the cursor.
	eraseStatus = "\r\x1b[J"
	// A wide character may make the line longer than expected, so it is drawn without wrapping.
	drawStatus = "\x1b[?7l%s\x1b[?7h\r"
)

// Screen is an output stream. At a terminal it can keep a status line below what is written. It is safe for concurrent use.
type Screen struct {
	// Color says whether the stream takes colors.
	Color bool

	out      io.Writer
	terminal *os.File // nil for a pipe or a file
	redraws  bool

	mutex   sync.Mutex
	status  func(width int) string
	timer   *time.Timer
	isDrawn bool
	midLine bool // such as after a prompt, which the status must not overwrite
}

// New returns the screen of a stream. It follows TERM=dumb and NO_COLOR.
func New(out io.Writer) *Screen {
	s := &Screen{out: out}
	if file, ok := out.(*os.File); ok && term.IsTerminal(int(file.Fd())) {
		s.terminal = file
		s.redraws = os.Getenv("TERM") != "dumb"
		s.Color = s.redraws && os.Getenv("NO_COLOR") == ""
	}
	return s
}

// Width returns the present number of columns. It is zero if the stream is not a terminal.
func (s *Screen) Width() int {
	if s.terminal == nil {
		return 0
	}
	if width, _, err := term.GetSize(int(s.terminal.Fd())); err == nil && width > 0 {
		return width
	}
	return defaultWidth
}

// HasStatus reports whether the screen can show a status line.
func (s *Screen) HasStatus() bool { return s.redraws }

// Write writes above the status line.
func (s *Screen) Write(text []byte) (int, error) {
	if len(text) == 0 {
		return 0, nil
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.erase()
	defer s.draw()
	s.midLine = text[len(text)-1] != '\n'
	return s.out.Write(text)
}

// SetStatus shows what status returns, and keeps it current. status must not write to the screen. nil removes the line.
func (s *Screen) SetStatus(status func(width int) string) {
	if !s.redraws {
		return
	}
	s.mutex.Lock()
	s.status = status
	s.midLine = false // the user has ended a prompt's line
	s.mutex.Unlock()
	s.redraw()
}

// Busy sets a status that names an activity, and how long it has taken.
func (s *Screen) Busy(activity string) {
	start := time.Now()
	s.SetStatus(func(int) string { return activity + " " + Since(start) })
}

// Since returns the time that has passed, such as 1m40s.
func Since(start time.Time) string { return time.Since(start).Truncate(time.Second).String() }

func (s *Screen) redraw() {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.erase()
	s.draw()
	if s.timer != nil {
		s.timer.Stop()
	}
	if s.status != nil {
		s.timer = time.AfterFunc(redrawInterval, s.redraw)
	}
}

func (s *Screen) erase() {
	if s.isDrawn {
		fmt.Fprint(s.out, eraseStatus)
		s.isDrawn = false
	}
}

func (s *Screen) draw() {
	if s.status == nil || s.midLine {
		return
	}
	width := max(s.Width()-1, 1) // for the mark of a cut
	fmt.Fprintf(s.out, drawStatus, s.Paint(Bold, printable.Short(s.status(width), width)))
	s.isDrawn = true
}

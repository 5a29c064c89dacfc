package schedule

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/terminal"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
)

// heartbeat is how often a log gets the status, which a terminal always shows.
const heartbeat = 15 * time.Second

// manyRoots is the number above which a terminal only counts the unchanged roots, and repeats the errors at the end.
const manyRoots = 20

// display shows the progress of a round: which roots are running, and the result and plan of each in one piece.
type display struct {
	screen  *terminal.Screen
	total   int
	quiet   bool
	stopped chan struct{}

	printing sync.Mutex // keeps the results in the order of their numbers

	mutex   sync.Mutex // guards the fields below. The screen reads them, so it is not held while writing
	running []running  // the oldest first
	done    int
	failed  int
}

type running struct {
	label string
	since time.Time
}

func newDisplay(screen *terminal.Screen, total int, quiet bool) *display {
	d := &display{screen: screen, total: total, quiet: quiet, stopped: make(chan struct{})}
	switch {
	case quiet:
	case screen.HasStatus():
		screen.SetStatus(d.status)
	default:
		go d.beat()
	}
	return d
}

func (d *display) beat() {
	for ticks := time.Tick(heartbeat); ; {
		select {
		case <-d.stopped:
			return
		case <-ticks:
			fmt.Fprintln(d.screen, printable.Line(d.status(0)))
		}
	}
}

func (d *display) stop() {
	close(d.stopped)
	d.screen.SetStatus(nil)
}

// isCrowded reports whether early results scroll far out of view.
func (d *display) isCrowded() bool { return d.total > manyRoots && d.screen.HasStatus() && !d.quiet }

// status names as many running roots as fit a width. Zero is no limit.
func (d *display) status(width int) string {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	text := fmt.Sprintf("[%d/%d] ", d.done, d.total)
	if d.failed > 0 {
		text += fmt.Sprintf("%d failed, ", d.failed)
	}
	if len(d.running) == 0 {
		return strings.TrimRight(text, ", ")
	}
	text += "running:"
	for i, root := range d.running {
		elapsed := " (" + terminal.Since(root.since) + ")"
		room := width - len(text+" "+elapsed+more(len(d.running)-i-1))
		switch {
		case width == 0 || len(root.label) <= room:
			text += " " + root.label + elapsed
		case i == 0: // the end of a label says most
			text += " …" + strings.ToValidUTF8(root.label[len(root.label)-max(room-1, 0):], "") + elapsed
		default:
			return text + more(len(d.running)-i)
		}
	}
	return text
}

func more(roots int) string {
	if roots == 0 {
		return ""
	}
	return fmt.Sprintf(" +%d more", roots)
}

func (d *display) start(label string) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	d.running = append(d.running, running{label, time.Now()})
}

func (d *display) finish(root *Root, log string) {
	d.printing.Lock()
	defer d.printing.Unlock()
	number := d.count(root)
	if d.quiet && !root.Status.IsFailure() {
		return
	}
	if isRoutine := root.Status == summary.Unchanged && !root.Provisional && log == ""; isRoutine && d.isCrowded() {
		return
	}
	if root.Status == summary.Failed && d.isCrowded() {
		root.reminder = cmp.Or(endOf(log), root.reminder)
	}
	if root.isStreamed && !tfcli.Log(log).PrintsState() { // a state is repeated without prefixes
		log = ""
	}
	status := d.screen.Paint(root.Shown().Style(), string(root.Shown()))
	fmt.Fprintf(d.screen, "[%d/%d] %s: %s\n%s", number, d.total, printable.Line(root.Label), status, formatLog(d.screen, log))
}

// count returns how many roots have finished, with this one.
func (d *display) count(root *Root) int {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	d.running = slices.DeleteFunc(d.running, func(r running) bool { return r.label == root.Label })
	if root.Status == summary.Failed {
		d.failed++
	}
	d.done++
	return d.done
}

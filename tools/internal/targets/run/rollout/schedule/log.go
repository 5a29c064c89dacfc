package schedule

import (
	"fmt"
	"strings"

	"rules_tf_mirror/tools/internal/format/planview"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/terminal"
)

// formatLog returns a log as a paragraph.
func formatLog(screen *terminal.Screen, log string) string {
	if log == "" {
		return ""
	}
	if tfcli.Log(log).PrintsState() { // the only copy of a state must not be altered
		return "\n" + log + "\n\n"
	}
	var b strings.Builder
	format := lineFormatter(screen)
	for line := range strings.SplitSeq(log, "\n") {
		b.WriteString(format(line) + "\n")
	}
	return "\n" + b.String() + "\n"
}

// lineFormatter returns a function that makes the consecutive lines of one log fit for a screen.
func lineFormatter(screen *terminal.Screen) func(line string) string {
	if !screen.Color {
		return printable.Lines
	}
	var scanner planview.Scanner
	return func(line string) string { return scanner.Next(printable.Lines(line)).Colored() }
}

// stream returns a writer that prints each line at once, with its root.
func stream(screen *terminal.Screen, label string) *terminal.Follower {
	prefix := screen.Paint(terminal.Cyan, "["+printable.Line(label)+"]")
	format := lineFormatter(screen)
	return terminal.Follow(func(line string) {
		fmt.Fprintln(screen, strings.TrimRight(prefix+" "+format(line), " "))
	})
}

package schedule

import (
	"strings"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/terminal"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
)

const (
	maxReminders  = 5
	reminderLines = 12
)

// Reminders repeats the first errors that other roots have pushed off a terminal. It belongs below the table, which would do the same.
func (r *Rollout) Reminders() string {
	var reminders []string
	for _, root := range r.Roots {
		if root.Status == summary.Failed && root.reminder != "" && len(reminders) < maxReminders {
			heading := r.Log.Paint(terminal.BoldRed, printable.Line(root.Label)+" has failed above")
			reminders = append(reminders, "\n"+heading+". Its log ends:\n"+formatLog(r.Log, root.reminder))
		}
	}
	return strings.Join(reminders, "")
}

// endOf returns the last lines of a log. It returns "" for one with a state, since a part of that must not pass for the whole.
func endOf(log string) string {
	if tfcli.Log(log).PrintsState() {
		return ""
	}
	lines := strings.Split(log, "\n")
	return strings.Join(lines[max(len(lines)-reminderLines, 0):], "\n")
}

package ondemand

import (
	"strings"

	"rules_tf_mirror/tools/internal/serve/printer"
)

// waitingText is what Bazel's client prints while another command has the server or the output base.
const waitingText = "Waiting for it to complete"

// watchedOutput collects the output of Bazel, and tells the user at once if Bazel waits.
type watchedOutput struct {
	out     *printer.Printer
	text    strings.Builder
	hasTold bool
}

// Write collects text, and prints a note the first time that Bazel says it is waiting for another command. It never fails.
func (w *watchedOutput) Write(text []byte) (int, error) {
	from := max(0, w.text.Len()-len(waitingText)) // an earlier write may have had its beginning
	w.text.Write(text)
	if !w.hasTold && strings.Contains(w.text.String()[from:], waitingText) {
		w.hasTold = true
		w.out.Print(printer.Note, "waiting for another Bazel command in this workspace")
	}
	return len(text), nil
}

// reasonMarks precede the cause of a failure, from the most to the least exact. A rule cannot tell why a download has failed, and
// Bazel's first ERROR only names the repository whose rule has failed.
var reasonMarks = []string{"Download from ", "Error in fail: ", "Error in ", "ERROR: ", "FATAL: "}

// reasonIn returns the part of Bazel's output that says best why it has failed: from the most exact of reasonMarks to the end of that line.
// If the output has no mark, as from a launcher, it returns the last line.
func reasonIn(output string) string {
	for _, mark := range reasonMarks {
		if at := strings.Index(output, mark); at >= 0 {
			line, _, _ := strings.Cut(output[at:], "\n")
			return strings.TrimSpace(line)
		}
	}
	output = strings.TrimSpace(output)
	return output[strings.LastIndex(output, "\n")+1:]
}

// partOf returns the "Error in" line of the failed repository r, if Bazel has fetched other repositories too. Bazel's warnings name no
// repository, so they might belong to another one that has recovered. Without others, or without such a line, it returns the whole output.
func partOf(r repository, output string, hasOthers bool) string {
	_, rest, found := strings.Cut(output, "fetch of repository '"+r.name+"'")
	if at := strings.Index(rest, "Error in "); hasOthers && found && at >= 0 {
		line, _, _ := strings.Cut(rest[at:], "\n")
		return line
	}
	return output
}

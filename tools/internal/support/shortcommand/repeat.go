package shortcommand

import "fmt"

// RepeatFlag is the helper's first argument if a script wants Bazel's last run repeated. The fields of a Request follow, in their order.
// Without them, the helper only shows by exit code 0 that it knows the flag. So change the flag's name whenever Request changes.
const RepeatFlag = "--repeat-run"

// refusedFlag is the script's first argument after a refusal.
const refusedFlag = "--last-run-refused"

// Condition says when the last run will do for a command.
type Condition string

// The conditions, from the loosest to the strictest.
const (
	IfSaved     Condition = "saved"     // always
	IfPresent   Condition = "present"   // the program can start without Bazel
	IfUnchanged Condition = "unchanged" // no known input has changed, whichever Bazel is on PATH
	IfCurrent   Condition = "current"   // Bazel would build the same target, or it cannot answer and the command is urgent
)

// Request is what a script passes to the helper that it becomes. If the last run does not meet the condition, the helper becomes the
// script again. So the usual command starts only one shell and one helper, and neither stays as the parent of the locked program.
type Request struct {
	LastRun    string // the file of package lastrun
	Condition  Condition
	Bazel      string // the program that the script would start; empty if there is none
	Unreadable string // a file that Bazel cannot read, because it has a merge conflict or is cut off; may be empty
	Script     string
	Attempt    string   // the script's number for this request
	Command    []string // the name of the short command, and the user's arguments
}

// ParseRequest parses the arguments that follow RepeatFlag.
func ParseRequest(args []string) (Request, error) {
	const fields = 7
	if len(args) < fields {
		return Request{}, fmt.Errorf("%s is only for the scripts in %s, and needs %d arguments or more", RepeatFlag, Dir, fields)
	}
	return Request{
		LastRun: args[0], Condition: Condition(args[1]), Bazel: args[2], Unreadable: args[3],
		Script: args[4], Attempt: args[5], Command: args[6:],
	}, nil
}

// Refusal returns the command line that resumes the script after this attempt. held is the run's fingerprint if only a doubt remains,
// which the next run through Bazel can settle. The first two words are the script's own interpreter, so that it need not be executable.
func (r Request) Refusal(held string) []string {
	return append([]string{"/bin/bash", "-p", r.Script, refusedFlag, r.Attempt, held}, r.Command[1:]...)
}

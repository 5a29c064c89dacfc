package schedule

import (
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/rollout/step"
	"rules_tf_mirror/tools/internal/tfcli"
)

// knownErrors are the summaries of errors that a note may name. Notes reach pull requests, and providers put values into
// their summaries, so a note never copies from the log.
var knownErrors = []string{
	// The state.
	"Error acquiring the state lock",
	"Error loading state",
	"Failed to get existing workspaces",
	"Backend configuration changed",
	"Unable to find remote state",
	"No valid credential sources found",

	// Variables and conditions.
	"No value for required variable",
	"Invalid value for variable",
	"Invalid value for input variable",
	"Resource precondition failed",
	"Resource postcondition failed",
	"Module output value precondition failed",
	"Instance cannot be destroyed",
	"Cannot import non-existent remote object",

	// The configuration.
	"Argument or block definition required",
	"Unclosed configuration block",
	"Invalid expression",
	"Missing required argument",
	"Unsupported argument",
	"Unsupported attribute",
	"Unsupported block type",
	"Incorrect attribute value type",
	"Invalid resource type",
	"Invalid reference",
	"Reference to undeclared input variable",
	"Reference to undeclared local value",
	"Reference to undeclared module",
	"Reference to undeclared resource",
	"Invalid count argument",
	"Invalid for_each argument",
	"Invalid index",
	"Invalid function argument",
	"Error in function call",
	"Output refers to sensitive values",
	"Invalid provider configuration",
	"Cycle",

	// Provisioners.
	"local-exec provisioner error",
	"remote-exec provisioner error",
}

// failureNote says why a step has failed, and how far it has come.
func failureNote(action step.Action, err error, log string) string {
	note := string(action) + " failed"
	if exit, ok := errors.AsType[*exec.ExitError](err); !ok || !exit.Exited() { // the log may not tell
		note += fmt.Sprintf(": %v", err)
	} else if causes := knownErrorsIn(log); len(causes) > 0 {
		note += ": " + strings.Join(causes, ", ")
	}
	return note + progress(action, log) + "; see the log"
}

// knownErrorsIn returns the knownErrors that a log has, in its order. Some summaries go on after a colon.
func knownErrorsIn(log string) (found []string) {
	for line := range strings.Lines(log) {
		text, isError := strings.CutPrefix(line, "Error: ")
		if !isError {
			continue
		}
		summary, _, _ := strings.Cut(strings.TrimSpace(text), ":")
		if slices.Contains(knownErrors, summary) && !slices.Contains(found, summary) {
			found = append(found, summary)
		}
	}
	return found
}

// progress is the part of a note that says whether an unfinished step has changed resources.
func progress(action step.Action, log string) string {
	switch {
	case !action.Applies():
		return ""
	case tfcli.Log(log).BeginsChanges():
		return "; it may be partly applied"
	}
	return "; nothing was applied"
}

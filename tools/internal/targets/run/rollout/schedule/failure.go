package schedule

import (
	"errors"
	"fmt"
	"os/exec"
	"strings"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
)

// failureNote says why a step has failed, and how far it has come. Notes reach pull requests, so it never copies from the log.
func failureNote(action step.Action, err error, log string) string {
	note := string(action) + " failed"
	if exit, ok := errors.AsType[*exec.ExitError](err); !ok || !exit.Exited() { // the log may not tell
		note += fmt.Sprintf(": %v", err)
	} else if causes := tfcli.Log(log).KnownErrors(); len(causes) > 0 {
		note += ": " + strings.Join(causes, ", ")
	}
	return note + progress(action, log) + "; see the log"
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

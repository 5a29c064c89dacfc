package locktarget

import (
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/support/printable"
)

// alternativeJSON is an Alternative in the output of `lock --json`.
type alternativeJSON struct {
	Reason      string   `json:"reason"`
	Source      string   `json:"source"`
	Version     string   `json:"version"`
	Other       string   `json:"other,omitempty"`
	Directories []string `json:"directories"`
}

var reasonNames = map[Reason]string{
	FromUntrackedFile: "untracked_lock_file", OtherIsInstalled: "installed_version", OtherCommitIsInstalled: "installed_commit",
	OthersAreLocked: "several_locked", WasLockedBefore: "earlier_version", FromInit: "last_init",
}

func alternativesJSON(all []Alternative) (shown []alternativeJSON) {
	for _, a := range all {
		shown = append(shown, alternativeJSON{
			Reason: reasonNames[a.Reason], Source: module.Shown(a.Source), Version: a.Version, Other: printable.Line(a.Other), Directories: a.Dirs,
		})
	}
	return shown
}

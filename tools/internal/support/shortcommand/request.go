package shortcommand

import (
	"fmt"
	"os"
	"slices"
)

// This file has what the helper shares with tools/installer/short_command.sh.

// The variables.
const (
	// PathVariable lists the directories of the locked programs. PATH cannot tell them from those of another with_mirror.
	PathVariable = "TFMIRROR_PATH"

	// WorkspaceVariable names the workspace whose scripts only hand over to the programs of PathVariable. It may be empty.
	WorkspaceVariable = "TFMIRROR_WORKSPACE"

	// LockedVariable is not empty under with_mirror --locked, whose flag a nested with_mirror inherits.
	LockedVariable = "TFMIRROR_LOCKED"

	// ExecutableVariable names the file in which a script wants the path of the executable that Bazel has built.
	ExecutableVariable = "TFMIRROR_SAVE_EXECUTABLE"

	// NameVariable holds the name of the script that has set the variables, such as terragrunt.
	NameVariable = "TFMIRROR_SCRIPT"

	// CacheVariable names the repository cache of the GitHub actions, which no rc file need name.
	CacheVariable = "TFMIRROR_REPOSITORY_CACHE"

	// ActionVariable is set by the GitHub actions. A script then exits with code 75 instead of starting Bazel.
	ActionVariable = "TFMIRROR_WITHOUT_BAZEL"
)

// The short commands that start no locked program of their own name.
const (
	Lock       = "tflock"
	WithMirror = "with_mirror"
	Deploy     = "tfdeploy"
)

// Flag is the helper's first argument if a script has become it. The fields of a Request follow, in their order. A script may find the
// helper of another release, so if they change, the script must look for the helper under another name.
const Flag = "--short-command"

// refusedFlag is the script's first argument after a refusal.
const refusedFlag = "--refused-by-helper"

// Origin says where a script has found the helper.
type Origin string

// The origins.
const (
	Kept     Origin = "kept"     // the script has copied it from the repository cache, or from Bazel's outputs
	Outdated Origin = "outdated" // likewise, but the installer has recorded other checksums since
	Built    Origin = "built"    // it is the executable of :with_mirror_on_demand, which Bazel has just built
)

// Request is what a script passes to the helper that it becomes. If only Bazel can answer, the helper becomes the script again. So the
// usual command starts one shell and one helper, and neither stays as the parent of the locked program.
type Request struct {
	Origin     Origin
	Workspace  string
	Helper     string // the path of the kept helper, which need not exist
	Bazel      string // the program that the script would start; empty if there is none
	LockTarget string
	Script     string
	Command    []string // the name of the short command, and the user's arguments
}

// ParseRequest parses the arguments that follow Flag.
func ParseRequest(args []string) (Request, error) {
	const fields = 7
	if len(args) < fields {
		return Request{}, fmt.Errorf("%s is only for the scripts in %s, and needs %d arguments or more", Flag, Dir, fields)
	}
	return Request{
		Origin: Origin(args[0]), Workspace: args[1], Helper: args[2], Bazel: args[3], LockTarget: args[4], Script: args[5], Command: args[6:],
	}, nil
}

// Refusal returns the command line that resumes the script, which then asks Bazel. The first two words are the script's own interpreter,
// so that it need not be executable.
func (r Request) Refusal() []string {
	return append([]string{"/bin/bash", "-p", r.Script, refusedFlag}, r.Command[1:]...)
}

// ChecksCache reports whether an action only asks if its cache is complete. If not, the answer is a refusal.
func (r Request) ChecksCache() bool {
	return os.Getenv(ActionVariable) != "" && slices.Equal(r.Command, []string{WithMirror, "--check-archives"})
}

// ShowsReason reports whether a refusal is explained. At a terminal, that would add a line to each command of some setups.
func (r Request) ShowsReason() bool {
	return os.Getenv("CI") != "" || os.Getenv(ActionVariable) != "" || r.Bazel == ""
}

// SaveShellOptions is Bash that hands the caller's SHELLOPTS and BASHOPTS to RestoreShellOptions. If they are exported, Bash replaces
// their values with its own, and only Linux still has the caller's.
const SaveShellOptions = `if compgen -e SHELLOPTS &>/dev/null || compgen -e BASHOPTS &>/dev/null; then
  while IFS= read -r -d '' _variable; do
    [[ $_variable != SHELLOPTS=* && $_variable != BASHOPTS=* ]] || export "TFMIRROR_CALLER_$_variable"
  done 2>/dev/null </proc/$$/environ
fi
`

// RestoreShellOptions changes the variables of this process, which then has those that the script's caller had.
func RestoreShellOptions() {
	for _, name := range []string{"SHELLOPTS", "BASHOPTS"} {
		if value, isSaved := os.LookupEnv("TFMIRROR_CALLER_" + name); isSaved {
			_, _ = os.Setenv(name, value), os.Unsetenv("TFMIRROR_CALLER_"+name) // both names are valid
		}
	}
}

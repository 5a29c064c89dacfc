package tfcli

import (
	"bytes"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// Names that terraform fixes.
const (
	DefaultWorkspace = "default"
	DefaultState     = "terraform.tfstate"
	// ErroredState is where terraform leaves a state that the backend did not store, in its working directory.
	ErroredState = "errored.tfstate"
	// RecordFile has the initialized backend, in the data directory.
	RecordFile = "terraform.tfstate"
	// SelectionFile has the selected workspace, in the data directory.
	SelectionFile = "environment"
)

// stateHeader is how both tools begin a state file, encrypted or not. tofu 1.12 indents an encrypted one.
var stateHeader = lazyregexp.New(`^\{\s*("version": ?4,\s*"terraform_version"|"serial": ?\d+,\s*"lineage")`)

var encryptedPlanHeader = lazyregexp.New(`^\{\s*"meta": ?\{\s*"key_provider`)

// IsState reports whether a file is a state, under whatever name.
func IsState(file string) bool { return stateHeader.Match(readHead(file)) }

// IsStateOrPlan reports whether a file is a state or a plan, under whatever name.
func IsStateOrPlan(file string) bool {
	head := readHead(file)
	const nameOffset = 30 // in the first header of a zip file
	if bytes.HasPrefix(head, []byte("PK")) && len(head) > nameOffset {
		return bytes.HasPrefix(head[nameOffset:], []byte("tfplan"))
	}
	return encryptedPlanHeader.Match(head) || stateHeader.Match(head)
}

func readHead(file string) []byte { return fsutil.LoadHead(file, 64) }

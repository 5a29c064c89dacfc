// Package survey is what tflock tells tfdeploy about a repository. The format is private, because both are the same helper.
package survey

import "rules_tf_mirror/tools/internal/format/stateaddr"

// Flag is the hidden flag with which `tflock --changed --json` prints a Survey instead of its list.
const Flag = "survey"

// UnknownBackend is Directory.Backend if only a run can tell the type.
const UnknownBackend = "unknown"

// Survey describes every deployed directory, whether or not it has changed, and whether or not --root selects it.
type Survey struct {
	Directories []Directory // each after its Upstream and Likely directories
	Deleted     []string    // of those that --root selects
}

// Directory is a root module with a backend, or a Terragrunt unit. All names are relative to the workspace, with slashes.
type Directory struct {
	Name    string
	Program string   // terraform, tofu or terragrunt
	Backend string   // its type, or UnknownBackend
	Stack   string   `json:",omitempty"` // the directory of the stack file that generates it
	Targets []string `json:",omitempty"` // the root targets that deploy it

	// State is the address of its default workspace. It is zero unless the code alone gives it.
	State stateaddr.Address `json:",omitzero"`

	IsInRoot     bool   `json:",omitempty"` // --root selects it
	Reason       string `json:",omitempty"` // why its plan may differ from that at the base; empty if it cannot
	IsProduction bool   `json:",omitempty"`
	IsOwn        bool   `json:",omitempty"` // its own files have changed

	Upstream  []string `json:",omitempty"` // those that it is known to depend on directly, without a cycle
	Unordered []string `json:",omitempty"` // the others that it may read: in a cycle, or through an unresolved reference
	Likely    []string `json:",omitempty"` // those of Unordered that such a reference most likely means, without a cycle
	Reads     []string `json:",omitempty"` // those of Upstream and Unordered whose state or outputs it is known to read

	// VariableFiles are its own, and take effect only with -var-file: nothing loads or reads them, and --ignore does not match them.
	VariableFiles []string `json:",omitempty"`
	// IsTemplate says that a stack copies the unit. It needs no values, so the team may deploy it too.
	IsTemplate bool `json:",omitempty"`
	// MayBeExcluded says that a unit may have an exclude block, in its own file or in one that it includes.
	MayBeExcluded bool `json:",omitempty"`
}

// Package savedplan records what a plan was made from, and decides whether it may still be applied.
package savedplan

import (
	"cmp"

	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
)

// Outcome is how planning has ended.
type Outcome string

// The outcomes.
const (
	Changes     Outcome = "changes"
	Empty       Outcome = "empty"
	Failed      Outcome = "failed"      // or has not ended; also the plan of an apply, until that succeeds
	Elsewhere   Outcome = "elsewhere"   // the user has named the file for the plan or the state
	Speculative Outcome = "speculative" // a hosted backend has saved no plan
)

// Description describes a plan, of a single root or of //tf:roots. It has digests instead of values, which may be secret.
// Check also takes the present circumstances in this form.
type Description struct {
	Outcome      Outcome           `json:",omitempty"`
	State        stateaddr.Address `json:",omitzero"`
	StateVersion string            `json:",omitempty"` // //tf:roots leaves that of a plan with changes to terraform
	Prior        tfcli.Prior       `json:",omitzero"`
	Losses       int               `json:",omitempty"` // the objects that it destroys, replaces or forgets, if known
	Flags        Flags             `json:",omitempty"`
	Variables    []string          `json:",omitempty"` // the TF_VAR_* variables that gave it values, and the Given ephemeral ones
	Ephemeral    Ephemeral         `json:",omitempty"` // what Flags and the digests leave out
	Env          string            `json:",omitempty"` // the env attribute
	Built        string            `json:",omitempty"` // the providers that Bazel builds
	Accounts     Accounts          `json:",omitempty"`
	Artifacts    Artifacts         `json:",omitzero"`
	BeforeApply  []string          `json:",omitempty"` // the labels that run before it is applied
	StartsFrom   string            `json:",omitempty"` // the version of the state, which those must not find changed
	Encrypts     bool              `json:",omitempty"` // applying it writes the state with the present key, even if it is empty
	Mocks        string            `json:",omitempty"` // names the outputs that Terragrunt has replaced with mocks, if any
	Executables  []string          `json:",omitempty"` // those of the files that planning has written which can be run

	Local
	Upstream
}

// Extent tells whether the plan starts from an empty state, or loses all resources.
func (r Description) Extent() tfcli.Extent { return r.Prior.Extent(r.Losses) }

// KnownVersion returns the version that the state has unless someone else has changed it. It is empty if it is not recorded.
func (r Description) KnownVersion() string { return cmp.Or(r.Written, r.StateVersion) }

// OnlyEncrypts reports whether a plan has no changes, and has to be applied all the same.
func (r Description) OnlyEncrypts() bool { return r.Outcome == Empty && r.Encrypts }

// IsOld reports whether format generation 3 or an earlier one has written the record, which then lacks all but the inputs.
func (r Description) IsOld() bool { return r.Outcome == "" }

// Local has the inputs of a plan that stays in its checkout. One that travels has none: it includes its configuration and
// its variables, and the machine that applies it need not have them.
type Local struct {
	Plan          string              `json:",omitempty"`
	Configuration string              `json:",omitempty"` // taken before planning, so that an edit during it counts
	Included      Artifacts           `json:",omitempty"` // generated values and configuration; Configuration and Files then omit them
	Environment   string              `json:",omitempty"`
	OnlyDeclared  bool                `json:",omitempty"` // Environment omits the TF_VAR_* of other modules; older records have them
	NoPluginDirs  bool                `json:",omitempty"` // and the -plugin-dir flags of TF_CLI_ARGS_init; likewise
	Tool          string              `json:",omitempty"`
	HasOverrides  bool                `json:",omitempty"` // Tool includes providers with a development override
	Files         string              `json:",omitempty"` // taken afterwards, since planning writes archives
	Arguments     []string            `json:",omitempty"` // paths of the files that flags of `plan` named
	Paths         map[string][]string `json:",omitempty"` // patterns by path below the workspace, of the files that expressions name
	Written       string              `json:"-"`          // the version of the state that the root's own commands have written since
	Tree          string              `json:"-"`          // all that format generation 2 recorded
}

// Upstream has what other roots can change. A single root records only Outputs and Kept, with its archives in Kept.
type Upstream struct {
	Outputs string            `json:",omitempty"` // of the roots in after and tfvars_from
	Earlier map[string]string `json:",omitempty"` // the states of all earlier roots, by label; a data source can depend on any
	Kept    map[string]string `json:",omitempty"` // by path, the SHA-256 of each managed file that the plan leaves as it is

	// Earlier releases recorded these instead of Earlier.

	Watched  map[string]string `json:",omitempty"` // the outputs of earlier roots
	Outdated bool              `json:",omitempty"` // they were about to change
}

// Change is what makes a plan stale. It can begin a sentence that goes on with "has changed".
type Change string

// The results of Check.
const (
	None          Change = ""
	OtherState    Change = "The backend or workspace"
	NewerState    Change = "The state"
	OwnWrite      Change = "The state, which a command of this target has written,"
	EnvAttribute  Change = "The env attribute"
	Rebuilt       Change = "A tf_provider"
	OtherArtifact Change = "A file that Bazel builds"
	EarlierRoot   Change = "An upstream root"
	SharedFile    Change = "A shared file"
	Configuration Change = "The configuration"
	Variable      Change = "A TF_VAR_* or TF_CLI_ARGS* variable"
	Binary        Change = "The binary"
	ModuleFile    Change = "A file of the module"
)

// Check reports whether a plan is current, and why not.
func Check(planned, now Description) Change {
	switch {
	case planned.State.Differs(now.State):
		return OtherState
	case differsIfRecorded(planned.KnownVersion(), now.StateVersion):
		return NewerState
	case planned.Written != "":
		return OwnWrite
	}
	if change := CheckTarget(planned, now); change != None {
		return change
	}
	switch {
	case planned.Outdated, planned.Outputs != now.Outputs:
		return EarlierRoot
	case anyDiffers(planned.Earlier, now.Earlier), anyDiffers(planned.Watched, now.Watched):
		return EarlierRoot
	case anyDiffers(now.Kept, planned.Kept): // a file that is missing now was not overwritten
		return SharedFile
	case planned.Tree != "" && planned.Tree == now.Tree:
		return None
	case planned.Configuration != now.Configuration, planned.Plan != now.Plan:
		return Configuration
	case planned.Environment != now.Environment:
		return Variable
	case planned.Tool != now.Tool:
		return Binary
	case planned.Files != now.Files:
		return ModuleFile
	}
	return None
}

// CheckTarget is the part of Check that concerns the target's env and what Bazel builds. No plan shows these, so the approval of one
// plan does not cover an equal one if they have changed.
func CheckTarget(planned, now Description) Change {
	switch {
	case differsIfRecorded(planned.Env, now.Env):
		return EnvAttribute
	case differsIfRecorded(planned.Built, now.Built):
		return Rebuilt
	case len(planned.RebuiltIn(now)) > 0:
		return OtherArtifact
	}
	return None
}

// differsIfRecorded compares a field that older records lack.
func differsIfRecorded(planned, now string) bool { return planned != "" && planned != now }

// anyDiffers reports whether all lacks an entry of some.
func anyDiffers(some, all map[string]string) bool {
	for key, value := range some {
		if all[key] != value {
			return true
		}
	}
	return false
}

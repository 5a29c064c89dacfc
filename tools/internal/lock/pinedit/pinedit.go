// Package pinedit decides the edits of --edit: the Git refs and version constraints that keep a directory from an upgrade. It selects and
// locks nothing. The caller upgrades the edited texts as if the user had written them, and writes them last.
//
// Decide takes these steps:
//
//  1. pins.go lists the requirements of each directory. literal.go finds the bytes that each comes from, and comments.go what a file says
//     about them.
//  2. wishes.go says what an upgrade or a promotion wants a requirement to be.
//  3. edits.go keeps the wishes on which all readers of a literal agree. units.go finds the indirect readers.
//  4. trial.go has the caller try the edits in memory, and drops those that blame.go holds responsible for a failure.
package pinedit

import (
	"context"

	"rules_tf_mirror/tools/internal/format/hclfile"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/source"
)

// Request is an upgrade, with the configuration before any edit.
type Request struct {
	Plan   *pin.Plan             // has the patterns of --root and --like, but upgrades nothing
	Units  *terragrunt.Evaluator // that has read the plan's units; nil if there are none
	Source *source.Set

	Deployed map[string]bool // the directories of the units, also of those without a consumer

	All     bool              // as in pin.Upgrade
	Sources map[string]string // likewise
	Named   map[Name]string   // the wanted version or tag of each name; empty: the newest

	// Try chooses and verifies the versions of a proposal. It must write nothing.
	Try func(Proposal) Trial
	// IsAdvice says that the caller only asks whether --edit would help. No edit is tried, and no Git server is asked about a promotion.
	IsAdvice bool
}

// Name is what --upgrade names for an edit.
type Name struct {
	Source string // a provider, a registry module, a Git repository, or one package of that
	Subdir string // of a module; empty: all
}

// Proposal is the input of an ordinary upgrade that locks some edits.
type Proposal struct {
	Staged hclfile.Staged // the edited files

	// Sources replaces those of the request. It also has the branches of a named repository, and lacks a named version that has failed.
	Sources map[string]string
}

// Trial is the verified plan of a Proposal.
type Trial struct {
	Plan       *pin.Plan
	Objections func(*pin.Consumer) []pin.Objection
	Failures   []pin.Failure
	Err        error // if there is no plan
}

// Result has the edits that have passed their trial, and is the Proposal that locks them.
type Result struct {
	Proposal
	Edits    []Edit    // in the order of their files
	Refusals []Refusal // what the selected directories do not get
	Files    []File
}

// Edit replaces a ref or a constraint.
type Edit struct {
	File   string   `json:"file"` // relative to the workspace
	Line   int      `json:"line"`
	Source string   `json:"source"`
	Old    string   `json:"old"`
	New    string   `json:"new"`
	Dirs   []string `json:"directories"` // that read it
}

// Refusal says why a directory keeps a ref or a constraint.
type Refusal struct {
	Source, Version string // as "Not taken" has them
	Dir, Place      string
	Reason          string
	Err             error // in place of a Reason, if something has failed
	IsBeyond        bool  // the request leaves this release out on purpose
	IsProblem       bool  // it fails the run, because --upgrade names what is refused

	// IsProvisional marks a provider's constraint in a remote module, which the promotion itself may replace. The refusal holds only if
	// the promotion leaves that provider behind.
	IsProvisional bool
}

// Decide returns the edits of a request that can be locked. It writes nothing. It fails if no selected directory calls what the request
// names, if nothing can be locked even without edits, or if an edited file could not be written.
func Decide(ctx context.Context, request Request) (*Result, error) {
	e := newEditor(ctx, request)
	var err error
	if e.branches, err = e.namedBranches(); err != nil {
		return nil, err
	}
	e.find(ctx)
	if request.IsAdvice {
		return e.result(), context.Cause(ctx)
	}
	if err := e.settle(ctx); err != nil {
		return nil, err
	}
	result := e.result()
	return result, checkWritable(result.Files)
}

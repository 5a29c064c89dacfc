// Package step is the protocol by which one process has a root module's launcher plan, apply or read outputs.
//
// The request is on standard input, the response on standard output and terraform's output on standard error. Plans and
// outputs hold secrets, so they travel only through these pipes.
package step

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"

	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
	"rules_tf_mirror/tools/internal/targets/run/savedplan"
	"rules_tf_mirror/tools/internal/targets/run/usercheck"
)

// Command is the launcher's only argument.
const Command = "tfmirror-step"

// Action is what a request asks for.
type Action string

// The actions.
const (
	Locate  Action = "locate"  // finds the state's address, and changes nothing
	Outputs Action = "outputs" // reads the state for another root, and changes nothing
	Plan    Action = "plan"
	Check   Action = "check" // tells whether an empty plan is current
	Apply   Action = "apply"
	// PlanAndApply applies without a review, for a backend that saves no plans.
	PlanAndApply Action = "plan-and-apply"
)

// Applies reports whether the action changes resources.
func (a Action) Applies() bool { return a == Apply || a == PlanAndApply }

// Request is one step for a root.
type Request struct {
	Action       Action
	AsUpstream   bool               // Locate: the address from which Outputs reads
	Verb         string             // apply or destroy, if that command makes its own plans
	Destroy      bool               // Plan and PlanAndApply
	Overrides    []string           // the plan checks whose failure does not block
	AllowRebuilt bool               // Apply and PlanAndApply: the artifacts may differ from those in Record
	Known        map[string]Reading // of upstream roots, by label; the launcher reads those that are missing

	Flags   []tfcli.Flag // for terraform, from the command line; none of them affects the content of a plan
	Diff    bool         // Plan: the text of the plan will be published
	Listing Listing      // Outputs: also return what `terraform output` prints

	Shared string // a private directory for all steps of the run
	Lease  string // a file that the step keeps a shared lock on, so that a CI job can wait for it if the caller is killed

	Left []inventory.Left // Plan: the states that the root may continue, by the base of --changed or by CI's record

	// The present values of these fields of savedplan.Upstream.

	Earlier, Watched map[string]string

	JSON       bool                       // Plan: also return the JSON of a plan without changes
	ArchiveDir string                     // Plan: where to copy the archives that planning writes; empty if the plan will not be applied
	Variables  map[string]json.RawMessage // Plan: of the plan that it replaces, for variables that have no value otherwise

	// As planning returned them.

	Record   savedplan.Description // Check, Apply and PlanAndApply; for Plan, that of the plan that it replaces
	Plan     []byte                // Apply
	Shown    []byte                // Apply: the JSON of Plan
	Archives map[string]string     // Apply
}

// Listing is a format of `terraform output`.
type Listing string

// The formats.
const (
	AsText Listing = "text"
	AsJSON Listing = "json"
)

// TypedOutput is an output as `terraform output -json` prints it.
type TypedOutput struct {
	Sensitive bool            `json:"sensitive"`
	Type      json.RawMessage `json:"type,omitempty"`
	Value     json.RawMessage `json:"value,omitempty"`
}

// WillApply reports whether the plan may be applied, by this run or a later one.
func (r Request) WillApply() bool { return r.ArchiveDir != "" }

// Reading is what other roots know of a root's state.
type Reading struct {
	State        stateaddr.Address
	Version      string // empty if the backend does not tell
	HasResources bool   // or may have
	Outputs      tfcli.Outputs
	Declared     []string // the outputs in the configuration
}

// Response is the result of a step. A step that fails has none, unless it sets Unsaved, Printed, NotStarted or Refusal.
type Response struct {
	Waiting    string           // names an input that does not exist yet; nothing was done
	Stale      savedplan.Change // nothing was done
	Excluded   bool             // the team has excluded the root from deployments; nothing was done
	Unsaved    string           // the file with a state that the backend did not store, relative to the workspace
	Printed    bool             // such a state is only in the log
	NotStarted bool             // an apply has failed or was interrupted before terraform started
	Refusal    string           // why, if the summary should tell

	Failed    bool     // the step ends with an error, which Call returns, and responds only to pass on Explained
	Explained []string // the left states for which the log of a Plan names the ways on, each as deployment.Former.Location

	Checks  usercheck.Results // Plan and Apply; a plan that they block is still returned
	Reading *Reading          // Plan returns it too if that needs no command

	OutputText   string                 // for AsText
	TypedOutputs map[string]TypedOutput // for AsJSON

	// Record describes the plan. Locate returns State, Flags and Accounts, and a stale plan the present State.
	Record savedplan.Description
	Plan   []byte // empty if the backend saves no plans
	JSON   []byte
	// Archives has copies of the archives that planning has written, by output_path. A copy is named after its SHA-256.
	Archives map[string]string
	Changes  bool
}

// Extent tells whether a plan with these changes starts from an empty state, or loses all resources. Neither holds if the state
// could not be read, or if an earlier release has saved the plan.
func (r Response) Extent(changes []tfcli.Change) tfcli.Extent {
	return r.Record.Prior.Extent(tfcli.Losses(changes))
}

// Call runs a step and returns what it printed. Canceling the context interrupts terraform once and waits for it, so
// that it saves and unlocks the state.
func Call(ctx context.Context, launcher string, environ []string, request Request) (response Response, log string, err error) {
	return Stream(ctx, launcher, environ, request, io.Discard)
}

// Stream is Call, and also writes to live what the step prints. live must neither block nor fail.
func Stream(ctx context.Context, launcher string, environ []string, request Request, live io.Writer) (Response, string, error) {
	var response Response
	input, err := json.Marshal(request)
	if err != nil {
		return response, "", err
	}
	// The log stays in memory: when the disk is full, it has the only copy of the state.
	var stdout, stderr bytes.Buffer
	cmd := exec.Command(launcher, Command)
	cmd.Env = environ
	cmd.Stdin = bytes.NewReader(input)
	cmd.Stdout = &stdout
	cmd.Stderr = io.MultiWriter(&stderr, live)
	err = Run(ctx, cmd)
	log := strings.Trim(stderr.String(), "\r\n")
	if invalid := json.Unmarshal(stdout.Bytes(), &response); invalid != nil {
		return Response{}, log, cmp.Or(err, fmt.Errorf("invalid response from %s: %w", launcher, invalid))
	}
	if response.Failed {
		return response, log, cmp.Or(err, errors.New("the step has failed"))
	}
	return response, log, nil // the step is complete, even if an interrupt came too late to stop it
}

// Run runs a launcher, or a program of one. It interrupts that once, when the context is canceled or this process dies.
func Run(ctx context.Context, cmd *exec.Cmd) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	detach(cmd)
	if err := cmd.Start(); err != nil {
		return err
	}
	disarm := process.InterruptIfOrphaned(cmd.Process)
	defer disarm()
	stop := context.AfterFunc(ctx, func() {
		disarm()
		_ = cmd.Process.Signal(os.Interrupt) // unsupported on Windows, where Ctrl-C has reached every process of the console
	})
	defer stop()
	return cmd.Wait()
}

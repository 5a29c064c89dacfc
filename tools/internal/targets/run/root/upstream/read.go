// Package upstream passes the outputs of other root modules to the variables of tfvars_from.
package upstream

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/parallel"
	"rules_tf_mirror/tools/internal/targets/run/rollout/step"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// Errors about an upstream root.
var (
	ErrWaiting     = errors.New("waiting for an input") // it has yet to create an output
	ErrNoOutput    = errors.New("unknown output")
	ErrSharedState = errors.New("two root modules have the same state")
)

// Received is what a run has read from upstream roots.
type Received struct {
	values  tfcli.Outputs                // by variable
	States  map[string]stateaddr.Address // by label
	digest  string                       // empty if no root was read
	Missing error                        // about an output that tfvars_from names, and the state lacks
}

// After says what Read does with the roots that are only in after.
type After int

// The choices.
const (
	SkipAfter After = iota
	TryAfter        // passes over those whose state it cannot read
	RequireAfter
)

// Read reads the values of tfvars_from, and writes those that are not sensitive to the target's UpstreamFile. The digest
// also covers every output of the roots in after, which the configuration may read through terraform_remote_state. The
// states of known roots are not read again.
//
// It must precede the session, since an upstream root may need the lease of the same directory.
func Read(ctx context.Context, t *target.Root, after After, known map[string]step.Reading) (Received, error) {
	r := Received{values: tfcli.Outputs{}, States: map[string]stateaddr.Address{}}
	roots := slices.DeleteFunc(slices.Clone(t.Upstream), func(u target.Upstream) bool { return u.After && after == SkipAfter })
	readings, errs := parallel.Try(parallel.All, roots, func(u target.Upstream) (step.Reading, error) { return read(ctx, t, u, known) })
	watched := tfcli.Outputs{}
	for i, u := range roots {
		if errs[i] != nil && u.After && after == TryAfter {
			t.Say("Warning: cannot read the state of %s, so a change of its outputs goes unnoticed.", u.Label)
			continue
		}
		if errs[i] != nil {
			return r, errs[i]
		}
		reading := readings[i]
		r.States[u.Label] = reading.State
		for _, variable := range slices.Sorted(maps.Keys(u.Variables)) {
			output, found := reading.Outputs[u.Variables[variable]]
			if found {
				r.values[variable] = output
			} else if !errors.Is(r.Missing, ErrNoOutput) {
				r.Missing = missing(u.Label, u.Variables[variable], reading)
			}
		}
		for name, output := range reading.Outputs {
			if u.After {
				watched[u.Label+"#"+name] = output
			}
		}
		r.digest = digest.Of(r.values, watched)
	}
	return r, r.writeFile(t)
}

func missing(label, output string, reading step.Reading) error {
	if slices.Contains(reading.Declared, output) {
		return fmt.Errorf("%w: the state of %s has no output %q. Apply that root first, with a value other than null",
			ErrWaiting, label, output)
	}
	return fmt.Errorf("%w: tfvars_from names %q, and the module of %s declares %q. Correct the name",
		ErrNoOutput, output, label, reading.Declared)
}

func read(ctx context.Context, t *target.Root, u target.Upstream, known map[string]step.Reading) (step.Reading, error) {
	if reading, found := known[u.Label]; found {
		return reading, nil
	}
	launcher, err := t.Launcher.Runfile(u.Launcher)
	if err != nil {
		return step.Reading{}, err
	}
	response, log, err := step.Call(ctx, launcher, t.Shell, step.Request{Action: step.Outputs})
	if err != nil {
		return step.Reading{}, fmt.Errorf("cannot read the outputs of %s: %w\n%s%s", u.Label, err, log, variableHint(u.Label, tfcli.Log(log)))
	}
	return *response.Reading, nil
}

// variableHint explains a failure for lack of a variable. The caller's flags are not passed on: the same variable may select
// another state there.
func variableHint(label string, log tfcli.Log) string {
	name := log.UnsetVariable()
	if name == "" && !log.FailsToDecrypt() {
		return ""
	}
	return fmt.Sprintf("\n-var and -var-file do not reach an upstream root. Set TF_VAR_%s, or add the file to var_files of %s",
		cmp.Or(name, "<name>"), label)
}

// CheckDistinct stops a root that would take its own state for that of an upstream root.
func (r Received) CheckDistinct(t *target.Root, own stateaddr.Address) error {
	for _, label := range slices.Sorted(maps.Keys(r.States)) {
		if own.Same(r.States[label]) {
			return fmt.Errorf("%w: %s and its upstream root %s both use %s.\n%s", ErrSharedState, t.Label, label, own, stateaddr.SharedAdvice)
		}
	}
	return nil
}

// Announce names the states that were read.
func (r Received) Announce(t *target.Root) {
	for _, label := range slices.Sorted(maps.Keys(r.States)) {
		t.Say("State of %s: %s", label, r.States[label])
	}
}

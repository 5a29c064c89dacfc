package root

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"time"

	"rules_tf_mirror/tools/internal/provider"
)

// Suffixes of the files in plans/, after the name of the workspace.
const (
	planSuffix        = ".tfplan"
	destroySuffix     = ".destroy.tfplan"
	fingerprintSuffix = ".planned"
)

// planningFlags ask apply for a plan of its own.
var planningFlags = []string{
	"destroy", "exclude", "exclude-file", "invoke", "refresh", "refresh-only", "replace", "target", "target-file", "var", "var-file",
}

func (r *run) planFile(suffix string) string { return r.path("plans", r.workspace()+suffix) }

func (r *run) removePlans() (err error) {
	for _, suffix := range []string{fingerprintSuffix, planSuffix, destroySuffix} {
		err = errors.Join(err, os.RemoveAll(r.planFile(suffix)))
	}
	return err
}

// plan saves the plan for apply, unless the user saves it elsewhere. A hosted backend makes a speculative plan: it
// would queue a saved one, and refuses it for a workspace that is connected to version control.
func (r *run) plan() (int, error) {
	if err := r.removePlans(); err != nil {
		return 0, err
	}
	if r.line.has("out", "state") || r.currentBackend().isHosted() {
		return r.terraform(r.line)
	}
	suffix := planSuffix
	if r.line.enabled("destroy") {
		suffix = destroySuffix
	}
	f := r.beforePlanning()
	code, err := r.terraform(r.line.with(flag{name: "detailed-exitcode"}, valueFlag("out", r.planFile(suffix))))
	const hasChanges = 2
	if code != hasChanges || err != nil {
		return code, errors.Join(err, r.removePlans())
	}
	if f.Files, err = r.filesDigest(f.Paths); err != nil {
		return 0, err
	}
	f.Plan = contentOf(r.planFile(suffix))
	r.say("\nTo apply this plan: bazel run %s -- apply", r.Label)
	if !r.line.enabled("detailed-exitcode") {
		code = 0
	}
	return code, save(r.planFile(fingerprintSuffix), encode(f))
}

// savedPlan returns the saved plan that the command line asks to apply, if there is one.
func (r *run) savedPlan() (file string, made time.Time) {
	if r.line.command == "apply" && r.line.file() == "" && !r.line.has(planningFlags...) {
		for _, suffix := range []string{planSuffix, destroySuffix} {
			if info, err := os.Stat(r.planFile(suffix)); err == nil {
				return r.planFile(suffix), info.ModTime()
			}
		}
	}
	return "", time.Time{}
}

// apply applies the saved plan if it is current, and removes it. A plan that fails stays, so that a retry does not
// apply another one unseen.
func (r *run) apply() (int, error) {
	saved, when := r.savedPlan()
	if saved == "" {
		return r.applyLine(r.line)
	}
	made := when.Format(time.DateTime)
	if change, err := r.changeSincePlan(saved); err != nil {
		return 0, err
	} else if change != "" {
		r.say("%s has changed since the plan was saved at %s. Planning again.", change, made)
		return r.applyLine(r.line)
	}
	r.say("Applying the plan saved at %s.", made)
	if saved == r.planFile(destroySuffix) || readPlan(saved).destroys {
		// People make such a plan to have a look, and forget it.
		fmt.Fprint(r.Stderr, "It is a destroy plan. Enter yes to continue: ")
		var answer string
		if _, err := fmt.Fscanln(r.Stdin, &answer); err != nil || answer != "yes" {
			return 0, fmt.Errorf("%w: nothing was applied. To make another plan: bazel run %s -- plan", errDeclined, r.Label)
		}
	}
	line := r.line
	line.words = []string{saved}
	code, err := r.applyLine(line)
	if code != 0 || err != nil {
		r.say("The plan is still saved. To make another one: bazel run %s -- plan", r.Label)
	}
	return code, err
}

// applyLine runs apply. A plan file embeds its backend, whose local paths are relative to the directory of planning.
func (r *run) applyLine(line commandLine) (int, error) {
	if file := line.file(); file != "" {
		plan := readPlan(file)
		if plan.readable && !plan.staged && r.hasOverride() {
			return 0, fmt.Errorf("%w, so applying it would write the state to the wrong place.\n"+
				"Apply it where it was made, or plan again: bazel run %s -- plan", errForeignPlan, r.Label)
		}
		if state := r.localState(); !plan.readable && state != "" && r.Tool == provider.OpenTofu { // encrypted
			line = line.withDefaults(valueFlag("state", state))
		}
	}
	code, err := r.terraform(line)
	if code == 0 && err == nil {
		err = r.removePlans() // the state is another one now
	}
	return code, err
}

// usesStagedPlan reports whether the command applies a plan that was made in a staged tree.
func (r *run) usesStagedPlan() bool {
	if saved, _ := r.savedPlan(); saved != "" {
		return r.hasCurrentLegacyPlan()
	}
	return r.line.command == "apply" && readPlan(r.line.file()).staged
}

// usesUnmarkedPlan reports whether the command applies a plan whose lock lacks stagedMark, as those of earlier releases do.
func (r *run) usesUnmarkedPlan() bool {
	saved, _ := r.savedPlan()
	if plan := readPlan(cmp.Or(saved, r.line.file())); plan.readable {
		return !plan.marked
	}
	return saved != "" && r.hasCurrentLegacyPlan()
}

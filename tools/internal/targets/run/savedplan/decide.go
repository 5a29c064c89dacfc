package savedplan

import "slices"

// Situation is what an `apply` without a plan file finds.
type Situation struct {
	Planned Description // the last plan of the root
	Change  Change      // the result of Check; with AllowsRebuilt, apart from Rebuilt
	Rebuilt []string    // the labels of the generated inputs that have changed

	// Of the apply.

	Flags       Flags // without those that set only ephemeral variables
	Typed       Flags // those of Flags that are not in TF_CLI_ARGS*
	Renewing    Flags // the typed flags that set only ephemeral variables
	Variables   []string
	AutoApprove bool

	AllowsRebuilt bool
	IsAttended    bool // someone at a terminal would be asked about a new plan
}

// Decision is what that apply does.
type Decision int

// The decisions.
const (
	PlanAnew      Decision = iota // as terraform does, with the flags of the apply
	ApplySaved                    // without planning
	PlanAsBefore                  // with the flags of the speculative plan
	ApplyNothing                  // the plan is empty
	Stop                          // planning anew would lose flags or variables
	StopForReview                 // planning anew could undo someone else's change
	StopRebuilt                   // other bytes would be deployed than those that were reviewed
	StopOutdated                  // other bytes are allowed, but the plan is stale for another reason too
	StopMissing                   // the plan is current, but one of its ephemeral variables has no value
)

// Lost names the plan's flags and variables that planning anew would lack.
func (s Situation) Lost() []string {
	isSet := func(name string) bool { return slices.Contains(s.Variables, name) }
	return slices.Concat(s.Planned.Flags.Except(s.Flags).Names(), slices.DeleteFunc(slices.Clone(s.Planned.Variables), isSet))
}

// Decide never replaces a plan with one that lacks its flags or variables, unless the user asks for that. Nor does it let a new
// plan undo someone else's change unseen.
func Decide(s Situation) Decision {
	// `apply -var=token=…` means the plan of `plan -var=token=…`, but not that of `plan -destroy -var=token=…`. Nor does it say that
	// a new plan can do without the values of `plan -var-file=prod.tfvars -var=token=…`.
	if lacksFlags := len(s.Planned.Flags.Except(s.Flags)) > 0; lacksFlags && len(s.Renewing) > 0 {
		if s.dropsValues() {
			return Stop
		}
		s.Typed = slices.Concat(s.Typed, s.Renewing)
	}
	decision := decide(s)
	switch followsPlan := decision == ApplySaved || decision == PlanAsBefore; {
	case followsPlan && s.Flags.Narrows(s.Planned.Flags): // TF_CLI_ARGS_apply has -target, after `plan -var=size=3`
		return Stop
	case followsPlan && len(s.Planned.Missing(s.Variables)) > 0:
		return StopMissing
	}
	return decision
}

func decide(s Situation) Decision {
	switch {
	case s.isRebuilt() && s.AllowsRebuilt && s.Change == None:
		return ApplySaved
	case s.isRebuilt() && !s.canReviewAnother():
		if s.AllowsRebuilt {
			return StopOutdated
		}
		return StopRebuilt
	case len(s.Typed) > 0 && s.dropsValues():
		return Stop
	case len(s.Typed) > 0:
		return PlanAnew
	case len(s.Lost()) > 0:
		return s.follow(Stop)
	case s.needsReview():
		return StopForReview
	case s.addsFlags(), !s.hasPlanFile(): // planning anew loses nothing
		return PlanAnew
	}
	return s.follow(PlanAnew)
}

// follow returns the decision that carries the last plan out, if it is current and has succeeded.
func (s Situation) follow(otherwise Decision) Decision {
	switch {
	case s.Change != None:
		return otherwise
	case s.hasPlanFile():
		return ApplySaved
	case s.Planned.OnlyEncrypts() && s.Planned.Plan != "":
		return ApplySaved
	case s.Planned.Outcome == Speculative:
		return PlanAsBefore
	case s.Planned.Outcome == Empty:
		return ApplyNothing
	}
	return otherwise
}

func (s Situation) hasPlanFile() bool { return s.Planned.Outcome == Changes || s.Planned.IsOld() }

// isRebuilt reports whether the apply asks for the last plan, whose artifacts Bazel has replaced. Repeating its flags asks for no other.
func (s Situation) isRebuilt() bool {
	wantsAnother := s.Change == OtherState || s.addsFlags() || len(s.Typed) > 0 && len(s.Lost()) > 0
	return len(s.Rebuilt) > 0 && s.hasPlanFile() && !wantsAnother
}

// canReviewAnother reports whether a new plan would have all flags of the last one, and be seen before it is applied.
func (s Situation) canReviewAnother() bool { return s.IsAttended && len(s.Lost()) == 0 }

// addsFlags reports whether TF_CLI_ARGS_apply asks for another plan.
func (s Situation) addsFlags() bool { return len(s.Flags.Except(s.Planned.Flags)) > 0 }

// dropsValues reports whether the typed flags say nothing about the values that the plan had, as -target alone does.
func (s Situation) dropsValues() bool {
	return s.Planned.Flags.Except(s.Flags).has(valueFlags...) && !s.Typed.has(valueFlags...) && !s.Typed.has("destroy")
}

// needsReview reports whether someone else's change of the state calls for a new plan that the user sees first.
func (s Situation) needsReview() bool {
	if s.Change != NewerState {
		return false
	}
	isUnseen := s.AutoApprove && s.Planned.Outcome != Empty
	return isUnseen || len(s.Planned.Flags) > 0
}

// IsWorthKeeping reports whether a successful plan matters to a later apply.
func (r Description) IsWorthKeeping() bool {
	switch {
	case r.Outcome == Changes, len(r.Variables) > 0:
		return true
	case r.Outcome == Speculative:
		return len(r.Flags) > 0
	}
	return r.Flags.Restrain()
}

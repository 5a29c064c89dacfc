package savedplan

import "slices"

// Situation is what an `apply` without a plan file finds.
type Situation struct {
	Planned Record // the last plan of the root
	Change  Change // the result of Check

	// Of the apply.

	Flags     Flags
	Typed     Flags // those of Flags that are not in TF_CLI_ARGS*
	Variables []string
}

// Decision is what that apply does.
type Decision int

// The decisions.
const (
	PlanAnew     Decision = iota // as terraform does, with the flags of the apply
	ApplySaved                   // without planning
	PlanAsBefore                 // with the flags of the speculative plan
	ApplyNothing                 // the plan is empty
	Stop                         // planning anew would lose flags or variables
)

// Lost names the plan's flags and variables that planning anew would lack.
func (s Situation) Lost() []string {
	isSet := func(name string) bool { return slices.Contains(s.Variables, name) }
	return slices.Concat(s.Planned.Flags.Except(s.Flags).Names(), slices.DeleteFunc(slices.Clone(s.Planned.Variables), isSet))
}

// Decide never replaces a plan with one that lacks its flags or variables, unless the user asks for that.
func Decide(s Situation) Decision {
	if len(s.Typed) > 0 {
		// -target or -refresh=false alone says nothing about the values.
		dropsValues := s.Planned.Flags.Except(s.Flags).has(valueFlags...) && !s.Typed.has(valueFlags...)
		if dropsValues && !s.Typed.has("destroy") {
			return Stop
		}
		return PlanAnew
	}
	losesSome := len(s.Lost()) > 0
	addsFlags := len(s.Flags.Except(s.Planned.Flags)) > 0
	switch isCurrent := s.Change == None; {
	case addsFlags && !losesSome: // TF_CLI_ARGS_apply asks for another plan
		return PlanAnew
	case isCurrent && (s.Planned.Outcome == Changes || s.Planned.IsOld()):
		return ApplySaved
	case !losesSome:
		return PlanAnew
	case isCurrent && s.Planned.Outcome == Speculative:
		return PlanAsBefore
	case isCurrent && s.Planned.Outcome == Empty:
		return ApplyNothing
	}
	return Stop
}

// IsWorthKeeping reports whether a successful plan matters to a later apply.
func (r Record) IsWorthKeeping() bool {
	switch {
	case r.Outcome == Changes, len(r.Variables) > 0:
		return true
	case r.Outcome == Speculative:
		return len(r.Flags) > 0
	}
	return r.Flags.Restrain()
}

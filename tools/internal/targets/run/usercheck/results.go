package usercheck

import (
	"slices"
	"strings"
)

// Status is the verdict of a check on a plan.
type Status string

// The statuses.
const (
	Passed     Status = "passed"
	Failed     Status = "failed"
	Overridden Status = "overridden" // it has failed, and the user has named it
)

// Result is the verdict of one check. It has none of its output, which may quote secrets.
type Result struct {
	Name   string `json:"name"`
	Status Status `json:"status"`
}

// Results are those of all checks on one plan.
type Results []Result

// Override returns the results for a command that overrides these checks, and no others.
func (r Results) Override(names []string) Results {
	r = slices.Clone(r)
	for i, result := range r {
		switch {
		case result.Status == Passed:
		case slices.Contains(names, result.Name):
			r[i].Status = Overridden
		default:
			r[i].Status = Failed
		}
	}
	return r
}

// Names returns the checks that have a status.
func (r Results) Names(status Status) (names []string) {
	for _, result := range r {
		if result.Status == status {
			names = append(names, result.Name)
		}
	}
	return names
}

// Block reports whether the plan must not be applied.
func (r Results) Block() bool { return len(r.Names(Failed)) > 0 }

// String names the checks that have not passed, as in "check policy failed, check cost overridden".
func (r Results) String() string {
	var texts []string
	for _, result := range r {
		if result.Status != Passed {
			texts = append(texts, "check "+result.Name+" "+string(result.Status))
		}
	}
	return strings.Join(texts, ", ")
}

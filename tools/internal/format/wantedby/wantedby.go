// Package wantedby has the elements of wanted_by, which say why an entry is needed. They are text for people:
//
//	live/main.tf: ~> 3.1             a file requires a provider
//	live/main.tf: module.net         a file calls a remote module
package wantedby

import (
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/once"
	"rules_tf_mirror/tools/internal/support/xslices"
)

const separator = ": "

// Reason is one element of wanted_by.
type Reason struct {
	// Place is a file, relative to mirror_json.
	Place string
	// Detail is a constraint, a module call, or the calls that lead to a constraint.
	Detail string
}

// Parse reverses String. Every text is a Reason.
func Parse(text string) (r Reason) {
	r.Place = text
	if place, detail, _ := strings.Cut(r.Place, separator); detail != "" {
		r.Place = place
		r.Detail = detail
	}
	return r
}

// String returns the text that is stored and printed.
func (r Reason) String() string {
	if r.Detail == "" {
		return r.Place
	}
	return r.Place + separator + r.Detail
}

// MarshalText implements encoding.TextMarshaler.
func (r Reason) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (r *Reason) UnmarshalText(text []byte) error {
	*r = Parse(string(text))
	return nil
}

// Then returns the reason with one more step, such as a call after its file. The first step is the Place.
func (r Reason) Then(step string) Reason {
	switch {
	case r.Place == "":
		r.Place = step
	case r.Detail == "":
		r.Detail = step
	default:
		r.Detail += separator + step
	}
	return r
}

// Directory returns that of the file which the reason names. base is the directory of its mirror_json.
func (r Reason) Directory(base string) string { return path.Join(base, path.Dir(r.Place)) }

// IsBelow reports whether the reason lies in an installed module, or in one that it calls. call ends with that module's address.
func (r Reason) IsBelow(call Reason) bool {
	steps, address := r.Place, call.Place // a root module at the top has no step of its own
	if call.Detail != "" {
		if r.Place != call.Place {
			return false
		}
		steps, address = r.Detail, call.Detail
	}
	return strings.HasPrefix(steps+separator, address+separator) || strings.HasPrefix(steps, address+".")
}

// sourceName matches the name of a configuration or test file at the end of a path.
var sourceName = lazyregexp.New(`[^/]+\.((tf|tofu)(\.json)?|(tf|tofu)test\.(hcl|json))$`)

// withoutName replaces that name with "*". Each file is asked about many times.
var withoutName = once.Memoize(func(file string) string { return sourceName.ReplaceAllString(file, "*") })

// ByDirectory returns the reason with "*" for the name of its configuration file. The tools read a directory as a whole, so reasons are
// compared in this form: renaming a file, or moving a block into another, changes no requirement.
func (r Reason) ByDirectory() Reason {
	if place := withoutName(r.Place); place != r.Place {
		r.Place = place
	} else if file, rest, hasRest := strings.Cut(r.Detail, separator); hasRest { // the file of a Terragrunt unit comes first
		r.Detail = withoutName(file) + separator + rest
	}
	return r
}

// callAddress matches a step that is the address of a module call.
var callAddress = lazyregexp.New(`(^|: )module\.[^\s:/]+(: |$)`)

// WithoutCalls is ByDirectory, also with "module.*" for the address of a call.
func (r Reason) WithoutCalls() Reason {
	r = r.ByDirectory()
	r.Detail = callAddress.ReplaceAllString(r.Detail, "${1}module.*${2}")
	return r
}

// Compare orders reasons by their text.
func Compare(a, b Reason) int {
	if a.Place == b.Place { // one file may have thousands of calls
		return strings.Compare(a.Detail, b.Detail)
	}
	return strings.Compare(a.String(), b.String())
}

// Distinct returns a sorted copy that has each reason once.
func Distinct(reasons []Reason) []Reason {
	return slices.Compact(slices.SortedFunc(slices.Values(reasons), Compare))
}

// Strings returns the texts of reasons, for messages.
func Strings(reasons []Reason) (texts []string) {
	return xslices.Map(reasons, Reason.String)
}

package pinedit

import (
	"errors"
	"fmt"
	"strings"

	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// movableTerm matches an exact version or a ~> term. Its groups are what precedes the number, the number, and what follows it.
var movableTerm = lazyregexp.New(`^(\s*(?:=|~>)?\s*v?)(\d[\w.+-]*)(\s*)$`)

// moved returns a constraint whose numbers are moved so that it allows a version. It keeps each operator and its precision: for 6.2.0,
// "~> 5.0" becomes "~> 6.2". Any other term that excludes the version is the team's policy, and the error names it.
func moved(r pin.Requirement, version string) (string, error) {
	release, _, isPrerelease := strings.Cut(strings.Split(version, "+")[0], "-")
	terms := strings.Split(r.Constraint, ",")
	for i, term := range terms {
		match := movableTerm.FindStringSubmatch(term)
		switch {
		case match != nil && !strings.Contains(term, "~>"):
			terms[i] = match[1] + version + match[3]
		case (pin.Requirement{Kind: r.Kind, Constraint: strings.TrimSpace(term)}).Allows(release):
		case match != nil:
			numbers, precision := strings.Split(release, "."), strings.Count(strings.Split(match[2], "-")[0], ".")+1
			terms[i] = match[1] + strings.Join(numbers[:min(precision, len(numbers))], ".") + match[3]
		default:
			return "", fmt.Errorf("%q excludes this release, and --edit changes only exact versions and ~> terms", strings.TrimSpace(term))
		}
	}
	switch r.Constraint = strings.Join(terms, ","); {
	case r.Allows(version):
		return r.Constraint, nil
	case isPrerelease:
		return "", errors.New("only an exact version can select a prerelease, and --edit keeps a range")
	}
	return "", errors.New("moving the constraint's numbers would not allow this release")
}

// numberIn returns the number of a constraint's first exact version or ~> term, or "".
func numberIn(constraint string) string {
	for term := range strings.SplitSeq(constraint, ",") {
		if match := movableTerm.FindStringSubmatch(term); match != nil {
			return match[2]
		}
	}
	return ""
}

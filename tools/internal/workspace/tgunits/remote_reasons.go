package tgunits

import (
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// The reason why a value is unknown quotes its expression, as in run_cmd("vault read x") or dependency.db. Reasons reach the
// JSON output and job summaries, so those of a remote template keep only their kind. The file and line tell the rest.

// hideWords shortens the reasons of a stack's remote templates. They still name a missing file of the checkout.
func (s *remoteStack) hideWords(checkout string) {
	isOfCheckout := func(name string) bool {
		isInTemplate := func(u terragrunt.StackUnit) bool {
			return u.Remote != nil && fsutil.IsWithin(u.Dir, filepath.Join(checkout, name))
		}
		return filepath.IsLocal(name) && !slices.ContainsFunc(s.Units, isInTemplate)
	}
	for dir, u := range s.units {
		reasons := []*terragrunt.Reason{&u.Source.Unknown, &u.Version.Unknown, &u.Unread}
		for i := range u.Generated {
			g := &u.Generated[i]
			reasons = append(reasons, &g.Path.Unknown, &g.IfExists.Unknown, &g.Contents.Unknown)
		}
		for _, reason := range reasons {
			reason.Text = kindOfReason(*reason, isOfCheckout)
		}
		s.units[dir] = u
	}
	for i, block := range s.Unread {
		hasBlock := func(u terragrunt.StackUnit) bool { return u.Remote != nil && u.Remote.Dir == filepath.Dir(block.File) }
		if !slices.ContainsFunc(s.Units, hasBlock) {
			continue
		}
		sentence := blockLabel.ReplaceAllString(block.Unknown.Text, `$1 "..."`)
		if start, reason, hasReason := strings.Cut(sentence, dependsOn); hasReason {
			sentence = start + dependsOn + kindOfReason(terragrunt.Reason{Kind: block.Unknown.Kind, Text: reason}, isOfCheckout)
		}
		s.Unread[i].Unknown.Text = sentence
	}
}

const dependsOn = "depends on "

var (
	blockLabel  = lazyregexp.New(`^(\w+) "(?:[^"\\]|\\.)*"`)
	missingFile = lazyregexp.New(`^(?:find_in_parent_folders\((".*")\)|(.*)): file does not exist`)
	unknownCall = lazyregexp.New(`^\w+\(`) // the evaluator spells only the functions that it knows in this way
	// reasonKind matches words of the evaluator's own.
	reasonKind = lazyregexp.New(`^(dependency|feature|unit|stack|each|count)\b|^an error \((unknown function|unknown variable|[a-z ]+\)$)|` +
		`^(a file outside the checkout|the location of the checkout|a value that is too large|the merged inputs)`)
)

// kindOfReason returns the text of a reason without the words of the template.
func kindOfReason(whole terragrunt.Reason, isOfCheckout func(name string) bool) string {
	reason := whole.Text
	missing, kind := missingFile.FindStringSubmatch(reason), reasonKind.FindString(reason)
	switch {
	case reason == "", whole.Kind == terragrunt.NoValues:
		return reason
	case missing != nil:
		if isOfParents := missing[1] != ""; isOfParents || isOfCheckout(missing[2]) {
			return reason
		}
		return "a file of the template: file does not exist"
	case unknownCall.MatchString(reason):
		return unknownCall.FindString(reason) + "...)"
	case strings.HasPrefix(kind, "an error"):
		return strings.TrimSuffix(kind, ")") + ")"
	case kind != "":
		return kind
	case whole.IsMistake():
		return "an error (in the template or a file that it reads)"
	}
	return "an expression that cannot be evaluated"
}

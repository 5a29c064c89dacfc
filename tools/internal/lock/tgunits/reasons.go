package tgunits

import (
	"slices"

	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/xslices"
)

func mistake(text string) terragrunt.Reason {
	return terragrunt.Reason{Kind: terragrunt.Mistake, Text: text}
}

func unsupported(text string) terragrunt.Reason {
	return terragrunt.Reason{Kind: terragrunt.Unsupported, Text: text}
}

// withPlace puts the file and line of a value before a reason.
func withPlace(t *buildtree.Tree, at terragrunt.Value, reason terragrunt.Reason) terragrunt.Reason {
	reason.Text = describe(t, at, reason.Text)
	return reason
}

func hasKind(reasons []terragrunt.Reason, kind terragrunt.Kind) bool {
	return slices.ContainsFunc(reasons, func(reason terragrunt.Reason) bool { return reason.Kind == kind })
}

func textsOf(reasons []terragrunt.Reason) (texts []string) {
	return xslices.Map(reasons, func(reason terragrunt.Reason) string { return reason.Text })
}

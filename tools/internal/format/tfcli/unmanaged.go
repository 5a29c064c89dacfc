package tfcli

import (
	"strings"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

const unmanagedSummary = "Unmanaged providers are in effect"

var unmanagedWarning = lazyregexp.New(strings.Join([]string{
	`(?:\x1b\[\d+m)*╷.*\n.*Warning: .*` + unmanagedSummary + `.*\n(?:.*│.*\n)+.*╵.*\n`,
	`\nWarning: ` + unmanagedSummary + `\n\n(?:.+\n)+\n(?:.+\n)*?.*\bset\.\n`, // -no-color
}, "|"))

// WithoutUnmanagedWarning removes from the standard output of init what Terraform 1.16 and later say about the providers of
// WithPlaceholders. That warning advises unsetting ReattachVariable, which the user has not set.
func WithoutUnmanagedWarning(output string) string {
	if !strings.Contains(output, unmanagedSummary) {
		return output
	}
	return unmanagedWarning.ReplaceAllString(output, "")
}

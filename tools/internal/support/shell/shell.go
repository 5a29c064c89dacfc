// Package shell writes words for a POSIX shell: in generated scripts, and in the commands that messages offer for pasting.
//
// Go's %q is no substitute, because a shell expands $, ` and ! between double quotes.
package shell

import (
	"strings"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// plainWord matches what no shell expands or splits. zsh replaces a leading "=" and the rest of its word with a program's path.
var plainWord = lazyregexp.New(`^[\w@%+:,./-][\w@%+:,./=-]*$`)

// Word returns text as one word, with quotes only if it needs them.
func Word(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return Quote(text)
}

// Words returns a Word for each text, separated by spaces.
func Words(texts ...string) string {
	return strings.Join(xslices.Map(texts, Word), " ")
}

// Quote returns text between single quotes, even if it needs none.
func Quote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }

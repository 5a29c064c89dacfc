package environment

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// word matches the parts of one word of a directive: quoted texts, and all but white space and quotes between them.
var (
	word   = lazyregexp.New(`(?:"[^"]*"|'[^']*'|[^\s\v\pZ\x{85}"'])+`)
	quoted = lazyregexp.New(`"[^"]*"|'[^']*'`)

	singleQuoted = lazyregexp.New(`'[^']*'`)
	// shellVariable matches what is left of a pipeline's command line, rather than any dollar sign in a value.
	shellVariable = lazyregexp.New(`(?i)\$[{(]+\w*[})]*|\$\w*(env|stage|workspace)\w*`)
)

// splitWords splits the value of a directive at white space outside quotes. Unlike in a shell, a backslash is an
// ordinary character, as values need it to be.
func splitWords(text string) (words []string, err error) {
	if strings.TrimSpace(word.ReplaceAllString(text, "")) != "" {
		return nil, errors.New("a quote is not closed. Enclose a value that contains one kind of quote in the other kind")
	}
	return word.FindAllString(text, -1), nil
}

func unquote(word string) string {
	return quoted.ReplaceAllStringFunc(word, func(part string) string { return part[1 : len(part)-1] })
}

// checkSyntax rejects the blanks, lists and unknown placeholders of a word. Quotes make text of them, except of what looks just like a
// blank or a placeholder of ours: taken as text, that would name another state.
func checkSyntax(word string) error {
	bare := quoted.ReplaceAllString(word, "…")
	if found := cmp.Or(ownBlank.FindString(word), blank.FindString(bare)); found != "" {
		return fmt.Errorf("%s is not a value. Replace it with what your deployments use", found)
	}
	if found := shellVariable.FindString(singleQuoted.ReplaceAllString(word, "…")); found != "" {
		return fmt.Errorf("%s is not expanded, since no shell reads a directive. Write %s for the environment, or put a literal $ in "+
			"single quotes", found, envName)
	}
	if strings.Contains(bare, "=[") {
		return errors.New("values are strings. Put other values into a variable or backend file")
	}
	return checkPlaceholders(slices.Concat(anyPlaceholder.FindAllString(bare, -1), namedPlaceholder.FindAllString(unquote(word), -1)))
}

// Quote returns a value as a directive has to spell it.
func Quote(value string) string {
	if !strings.ContainsAny(value, `"'<[`) && !strings.ContainsFunc(value, unicode.IsSpace) {
		return value
	}
	return `"` + strings.ReplaceAll(value, `"`, `"'"'"`) + `"`
}

package environment

import (
	"errors"
	"regexp"
	"strings"
	"unicode"
)

// word matches the parts of one word of a directive: quoted texts, and all but white space and quotes between them.
var (
	word   = regexp.MustCompile(`(?:"[^"]*"|'[^']*'|[^\s\v\pZ\x{85}"'])+`)
	quoted = regexp.MustCompile(`"[^"]*"|'[^']*'`)
)

// splitWords splits the value of a directive at white space outside quotes, and removes the quotes. Unlike in a shell, a backslash is
// an ordinary character, as values need it to be.
func splitWords(text string) (words []string, err error) {
	if strings.TrimSpace(word.ReplaceAllString(text, "")) != "" {
		return nil, errors.New("a quote is not closed. Enclose a value that contains one kind of quote in the other kind")
	}
	for _, found := range word.FindAllString(text, -1) {
		words = append(words, quoted.ReplaceAllStringFunc(found, func(part string) string { return part[1 : len(part)-1] }))
	}
	return words, nil
}

// Quote returns a value as a directive has to spell it.
func Quote(value string) string {
	if !strings.ContainsAny(value, `"'`) && !strings.ContainsFunc(value, unicode.IsSpace) {
		return value
	}
	return `"` + strings.ReplaceAll(value, `"`, `"'"'"`) + `"`
}

package planview

import (
	"encoding/base64"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// addReplaced adds the values that a plan replaces by a secret. After an apply that failed or had -target, terraform_remote_state already
// has the new secret, so these changes are all that tells the old one.
func (s *Secrets) addReplaced(lines []Line) {
	inside := s.replacer()
	places := placesOf(lines)
	gained := map[place][]*regexp.Regexp{}
	var replaced []string
	for i, line := range lines {
		before, after := sides(line)
		switch pattern := s.patternOf(after, inside); {
		case pattern == nil:
		case line.Marker == "+":
			gained[places[i]] = append(gained[places[i]], pattern)
		default:
			replaced = append(replaced, secretsIn(before, pattern)...)
		}
	}
	for i, line := range lines {
		if patterns := gained[places[i]]; line.Marker == "-" && patterns != nil {
			before, _ := sides(line)
			replaced = append(replaced, secretsIn(before, patterns...)...)
		}
	}
	for _, secret := range replaced {
		for _, form := range decodings(secret) {
			s.addString(form)
		}
	}
}

var scalarSides = lazyregexp.New(`^(?:(?:` + token.String() + `) += )?(` + scalar + `)(?: -> (` + scalar + `))?`)

// sides returns the string or number that a line removes, and the one that it adds. Either may be empty.
func sides(line Line) (before, after string) {
	first, second := strings.TrimSpace(line.Text[line.start:]), ""
	if !line.isString {
		parts := scalarSides.FindStringSubmatch(first)
		if parts == nil || opensValue(line) {
			return "", ""
		}
		first, second = unquoted(parts[1]), unquoted(parts[2])
	}
	if line.Marker == "+" {
		return "", first
	}
	return first, second
}

func unquoted(word string) string {
	if text, err := strconv.Unquote(word); err == nil {
		return text
	}
	return word
}

// patternOf matches a value with anything in place of its secrets. It is nil if the value has none.
func (s *Secrets) patternOf(value string, inside *strings.Replacer) *regexp.Regexp {
	hidden := inside.Replace(value)
	if isShortNumber := strings.Trim(value, "-0123456789.") == "" && len(value) < minNumber; s.values[value] && !isShortNumber {
		hidden = masked
	}
	if hidden == value {
		return nil
	}
	pattern := strings.ReplaceAll(regexp.QuoteMeta(strings.ToValidUTF8(hidden, "")), regexp.QuoteMeta(masked), "(.+)")
	compiled, _ := regexp.Compile("^" + pattern + "$") // nil for a value that is too large
	return compiled
}

// secretsIn returns the parts of an old value that stand where a new one has secrets, or else all of it.
func secretsIn(value string, patterns ...*regexp.Regexp) (secrets []string) {
	for _, pattern := range patterns {
		if parts := pattern.FindStringSubmatch(value); parts != nil {
			secrets = append(secrets, parts[1:]...)
		}
	}
	if secrets == nil {
		return []string{value}
	}
	return secrets
}

// decodings is the inverse of encodings.
func decodings(text string) []string {
	forms := []string{text}
	if plain, err := strconv.Unquote(`"` + text + `"`); err == nil {
		forms = append(forms, plain)
	}
	if plain, err := url.QueryUnescape(text); err == nil {
		forms = append(forms, plain)
	}
	if plain, err := base64.StdEncoding.DecodeString(text); err == nil {
		forms = append(forms, string(plain))
	}
	return forms
}

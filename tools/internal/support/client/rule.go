package client

import (
	"errors"
	"regexp"
	"strconv"
	"strings"

	"github.com/dlclark/regexp2/v2"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// rule is a rewrite directive with the semantics of java.util.regex, which Go's regexp cannot express.
type rule struct {
	line         int
	whole, first *regexp2.Regexp // Bazel calls Matcher.matches, then Matcher.replaceFirst
	names        map[string]int  // numbers of named groups
	replacement  string
}

var (
	patternToken = lazyregexp.New(
		`\\Q.*?(?:\\E|$)|\\[pP]\{\w+\}|\\k<\w+>|\\.|\[\^?\]?(?:\\.|[^\]\\])*\]|\(\?<\w+>|\(\??|(?:[*+?]|\{[\d,]+\})\+|.`)
	nestedClass      = lazyregexp.New(`^\[(?:\\.|[^\\])*?(?:\[|&&)`)
	replacementToken = lazyregexp.New(`\\.?|\$(?:\d+|\{\w+\})?`)
	posixClasses     = strings.NewReplacer(`\p{Alnum}`, "a-zA-Z0-9", `\p{Alpha}`, "a-zA-Z", `\p{Digit}`, "0-9", `\p{Lower}`, "a-z",
		`\p{Upper}`, "A-Z", `\p{XDigit}`, "0-9a-fA-F", `\p{Graph}`, "!-~", `\p{Print}`, " -~", `\p{ASCII}`, `\x00-\x7f`,
		`\p{Punct}`, "!-/:-@\\[-`{-~", `\p{Space}`, `\s`, `\p{Blank}`, ` \t`)
)

func newRule(line int, pattern, replacement string) (rule, error) {
	pattern, names, err := translate(pattern)
	if err != nil {
		return rule{}, err
	}
	r := rule{line: line, names: names, replacement: replacement}
	if r.first, err = regexp2.Compile(pattern, regexp2.RE2); err != nil {
		return rule{}, err
	}
	if r.whole, err = regexp2.Compile(`\A(?:`+pattern+`)\z`, regexp2.RE2); err != nil {
		return rule{}, err
	}
	return r, nil
}

// translate rewrites the Java syntax that regexp2 lacks. It strips group names because regexp2 numbers named groups last.
func translate(java string) (pattern string, names map[string]int, err error) {
	names = map[string]int{}
	var open []int // offsets of unclosed groups
	groups, atom := 0, 0
	for _, token := range patternToken.FindAllString(java, -1) {
		start := len(pattern)
		switch {
		case strings.HasPrefix(token, `\Q`):
			token = regexp.QuoteMeta(strings.TrimSuffix(token[2:], `\E`))
		case strings.HasPrefix(token, `\k<`):
			token = `\k<` + strconv.Itoa(names[token[3:len(token)-1]]) + ">"
		case nestedClass.MatchString(token):
			return "", nil, errors.New("nested character classes and && are not supported; list the characters in one class")
		case token[0] == '[':
			token = posixClasses.Replace(token)
		case posixClasses.Replace(token) != token:
			token = "[" + posixClasses.Replace(token) + "]"
		case token[0] == '(':
			open = append(open, start)
			if token != "(?" {
				groups++
				names[strings.Trim(token, "(?<>")], token = groups, "("
			}
		case token == ")" && len(open) > 0:
			start, open = open[len(open)-1], open[:len(open)-1]
		case len(token) > 1 && token[0] != '\\' && strings.HasSuffix(token, "+"): // possessive quantifier
			pattern, token = pattern[:atom], "(?>"+pattern[atom:]+token[:len(token)-1]+")"
		}
		pattern, atom = pattern+token, start
	}
	return pattern, names, nil
}

// rewrite applies the rule to a URL without its scheme. As in Bazel, a bad replacement fails only the URLs that match.
func (r rule) rewrite(text string) (result string, matched bool, err error) {
	if matched, err = r.whole.MatchString(text); !matched {
		return "", false, err
	}
	var invalid error
	result, err = r.first.ReplaceFunc(text, func(m regexp2.Match) string {
		return replacementToken.ReplaceAllStringFunc(r.replacement, func(token string) string {
			value, ok := r.expand(token, &m)
			if !ok {
				invalid = errors.New(`invalid group reference or escape in the replacement; write \$ for a literal $`)
			}
			return value
		})
	}, -1, 1)
	return result, true, errors.Join(err, invalid)
}

// expand evaluates \c, ${name} or $n. Java takes as many digits as form the number of an existing group.
func (r rule) expand(token string, m *regexp2.Match) (string, bool) {
	if token[0] == '\\' {
		return token[1:], len(token) > 1
	}
	if strings.HasPrefix(token, "${") {
		n, ok := r.names[token[2:len(token)-1]]
		if !ok || n >= m.GroupCount() {
			return "", false
		}
		return m.GroupByNumber(n).String(), true
	}
	for end := len(token); end > 1; end-- {
		if n, err := strconv.Atoi(token[1:end]); err == nil && n < m.GroupCount() {
			return m.GroupByNumber(n).String() + token[end:], true
		}
	}
	return "", false
}

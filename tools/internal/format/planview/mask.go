package planview

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

const masked = "(sensitive value)"

// Shorter secrets occur by chance, and masking those places would disclose them.
const (
	minInsideString = 6 // characters, to be masked as a part of another string
	minNumber       = 4 // digits
)

var (
	stringLiteral = lazyregexp.New(`"(?:[^"\\]|\\.)*"`)
	token         = lazyregexp.New(stringLiteral.String() + `|[\w.-]+`)
	assignment    = lazyregexp.New(`^(` + token.String() + `)( +=.*)`)
	blockHeader   = lazyregexp.New(`^.{4}(resource|data|action|ephemeral) "`)
	echoedOutput  = lazyregexp.New(`^.{8}output += `)
)

// The columns in which the names of outputs, and of a resource's own attributes, begin.
const (
	outputColumn    = 4
	attributeColumn = 8
)

// Mask hides the copies of secrets in a plan that Extract has returned. The values that it replaces by a secret become secrets too.
func (s *Secrets) Mask(plan string) string {
	lines := Lines(plan)
	s.addReplaced(lines)
	lines = s.withoutEchoes(lines)
	m := masker{Secrets: s, inside: s.replacer(), nameColumn: attributeColumn}
	var texts []string
	for _, line := range lines {
		if headings[outputs].MatchString(line.Text) {
			m.nameColumn = outputColumn
		}
		texts = append(texts, m.mask(line))
	}
	var kept []string
	for i, text := range withoutPredecessors(lines, texts) {
		kept = append(kept, lines[i].Text[:lines[i].start]+text)
	}
	return strings.Join(kept, "\n")
}

// withoutEchoes hides the whole output of a terraform_data with a sensitive input, including keys, Booleans and short values.
func (s *Secrets) withoutEchoes(lines []Line) (kept []Line) {
	echoes := false
	isInOutput := false
	for _, line := range lines {
		if address := line.Address(); address != "" || line.IsHeading() {
			echoes = s.echoes[address]
		}
		if isInOutput { // up to its closing bracket, which is in the attribute's column
			isInOutput = line.start > attributeColumn || line.isString || opensValue(line)
			continue
		}
		if name := echoedOutput.FindString(line.Text); echoes && name != "" {
			isInOutput = opensValue(line)
			if value := line.Text[len(name):]; value != unknown {
				line.Text = name + masked
			}
		}
		kept = append(kept, line)
	}
	return kept
}

const unknown = "(known after apply)"

var opening = lazyregexp.New(`([{\[(]|<<-EOT)( # .*)?$`)

// opensValue reports whether a value goes on in the next line.
func opensValue(line Line) bool {
	return opening.MatchString(stringLiteral.ReplaceAllString(line.Text, `""`))
}

// replacer masks secrets inside a text, the longest first.
func (s *Secrets) replacer() *strings.Replacer {
	var pairs []string
	for _, secret := range slices.SortedFunc(maps.Keys(s.values), func(a, b string) int { return cmp.Compare(len(b), len(a)) }) {
		if len(secret) >= minInsideString {
			for _, form := range encodings(secret) {
				pairs = append(pairs, form, masked)
			}
		}
	}
	return strings.NewReplacer(pairs...)
}

// encodings returns a secret as it is, quoted for a script, and as jsonencode, urlencode and base64encode return it.
func encodings(secret string) []string {
	quoted := strconv.Quote(secret)
	inJSON, _ := json.Marshal(secret) // every string has one
	return []string{
		secret, quoted[1 : len(quoted)-1], string(inJSON[1 : len(inJSON)-1]), url.QueryEscape(secret),
		base64.StdEncoding.EncodeToString([]byte(secret)),
	}
}

type masker struct {
	*Secrets
	inside     *strings.Replacer
	nameColumn int
}

// mask returns what follows the marker of a line.
func (m masker) mask(line Line) string {
	text := line.Text[line.start:]
	switch {
	case line.isString && m.values[strings.TrimSpace(text)]:
		return masked
	case line.isString:
		return m.inside.Replace(text)
	case line.IsHeading(), line.Address() != "", blockHeader.MatchString(line.Text):
		return text
	}
	parts := assignment.FindStringSubmatch(text)
	if parts == nil {
		return m.maskChange(text)
	}
	key, value := parts[1], m.maskChange(parts[2])
	name := strings.Trim(key, `"`)
	isSecretEntry := m.keys[name] && value != parts[2]
	switch {
	case line.start <= m.nameColumn: // the schema or the configuration has that name
	case isSecretEntry, m.values[name] && len(name) >= minInsideString:
		key = masked
	default:
		key = m.maskValues(key)
	}
	return key + value
}

func (m masker) maskValues(text string) string {
	return token.ReplaceAllStringFunc(text, func(word string) string {
		value, err := strconv.Unquote(word)
		switch {
		case err == nil && m.values[value]:
			return masked
		case err == nil:
			if hidden := m.inside.Replace(value); hidden != value {
				return strconv.Quote(hidden)
			}
		case strings.HasPrefix(word, `"`): // an escape that Go does not have
			return m.inside.Replace(word)
		case m.values[word] && isLongNumber(word):
			return masked
		}
		return word
	})
}

func isLongNumber(word string) bool {
	_, err := strconv.ParseFloat(word, 64)
	return err == nil && len(word) >= minNumber
}

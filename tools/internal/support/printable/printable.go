// Package printable makes text from outside fit for a terminal, a log or a message in JSON.
//
// Registries, certificates, archives and lockfiles hold text that others wrote. Whatever of it gets into a message
// passes through here. So nobody can steer a terminal, forge a line of a log, fill a screen, or give a command to the
// CI system that reads the log.
package printable

import (
	"strconv"
	"strings"
	"unicode"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// The longest message, and its end, which says what to do, in characters.
const (
	maxMessage = 2000
	messageEnd = 600
)

// Line returns text as one line. Characters that are not printable (unicode.IsPrint) become spaces: control
// characters, directional marks, bytes that are not UTF-8. What CI systems read as a command is broken up: "##[" and
// its kind anywhere, "::" at the start.
func Line(text string) string {
	text = strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return ' '
	}, strings.ToValidUTF8(text, " "))
	text = inlineCommand.ReplaceAllString(text, "# #$1")
	if rest, ok := strings.CutPrefix(strings.TrimLeft(text, " "), "::"); ok && !startsWithDigit(rest) {
		text = ": :" + rest
	}
	return text
}

// inlineCommand matches the commands of GitHub Actions, Azure Pipelines and TeamCity, and not a shell's ${path##*/}.
var inlineCommand = lazyregexp.New(`(?i)##(\[|vso\[|teamcity\[)`)

// startsWithDigit tells the address ::1 from a command.
func startsWithDigit(text string) bool { return text != "" && unicode.IsDigit(rune(text[0])) }

// Lines is Line for each line of a text. Indentation stays.
func Lines(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		indent := line[:len(line)-len(strings.TrimLeft(line, " "))]
		lines[i] = indent + Line(line[len(indent):])
	}
	return strings.Join(lines, "\n")
}

// Short is Line of at most limit characters. "…" marks what was cut off.
func Short(text string, limit int) string {
	text, cut := cut(Line(text), limit)
	return text + cut
}

// Quote returns text between quotation marks, with Go's escapes for what is not printable. It is for places where it
// matters what exactly was written. "…" marks that more than limit characters were there.
func Quote(text string, limit int) string {
	text, cut := cut(text, limit)
	return strconv.Quote(text) + cut
}

// cut returns the first characters of a text, and "…" if there are more.
func cut(text string, limit int) (beginning, mark string) {
	for i := range text {
		if limit == 0 {
			return text[:i], "…"
		}
		limit--
	}
	return text, ""
}

// IsWhole reports whether Message leaves nothing out of a text.
func IsWhole(text string) bool { return len([]rune(Lines(text))) <= maxMessage }

// Message is Lines of at most 2000 characters. Of a longer text the middle is left out, because the end says what to
// do.
func Message(text string) string {
	runes := []rune(Lines(text))
	if len(runes) <= maxMessage {
		return string(runes)
	}
	return string(runes[:maxMessage-messageEnd]) + " … " + string(runes[len(runes)-messageEnd:])
}

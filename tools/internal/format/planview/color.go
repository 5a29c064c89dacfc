package planview

import (
	"strings"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/terminal"
)

var markerStyles = map[rune]terminal.Style{
	'+': terminal.Green, '-': terminal.Red, '.': terminal.Red, '~': terminal.Yellow, '<': terminal.Cyan, '=': terminal.Cyan,
}

// highlights has terraform's styles. Each is for the first group of its pattern.
var highlights = []struct {
	pattern *lazyregexp.Regexp
	style   terminal.Style
}{
	{lazyregexp.New(`^ {1,2}# .* (destroyed|replaced)\b[^"]*$`), terminal.BoldRed},
	{lazyregexp.New(`^ {1,2}(# (?:[^\s"(]|"(?:[^"\\]|\\.)*")+) `), terminal.Bold},
	{lazyregexp.New(`^ *(# \(\d+ unchanged .* hidden\))$`), terminal.Gray},
	{lazyregexp.New(` (# forces replacement)$`), terminal.Red},
	{lazyregexp.New(`^(?:[^"]|"(?:[^"\\]|\\.)*")* (->) `), terminal.Yellow},
	{lazyregexp.New(`^(Error:) `), terminal.BoldRed},
	{lazyregexp.New(`^(Warning:) `), terminal.Yellow},
	{lazyregexp.New(`^(Plan:) `), terminal.Bold},
	{lazyregexp.New(`^(No changes\.|(?:Apply|Destroy) complete!.*|Outputs:$)`), terminal.Green},
}

var colorCode = lazyregexp.New("\x1b\\[[0-9;]*m")

// WithoutColors returns a log of a hosted backend as -no-color would have printed it.
func WithoutColors(log string) string { return colorCode.ReplaceAllString(log, "") }

// Colored returns the line with colors. Its text must be printable.
func (l Line) Colored() string {
	text := l.Text
	if l.Marker != "" {
		text = text[l.start:]
	}
	for _, h := range highlights {
		if at := h.pattern.FindStringSubmatchIndex(text); at != nil && !l.isString {
			text = text[:at[2]] + h.style.Paint(text[at[2]:at[3]]) + text[at[3]:]
		}
	}
	if l.Marker == "" {
		return text
	}
	var b strings.Builder
	b.WriteString(l.Text[:l.markerAt])
	for _, symbol := range l.Marker {
		b.WriteString(markerStyles[symbol].Paint(string(symbol)))
	}
	return b.String() + " " + text
}

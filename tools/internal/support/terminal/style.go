package terminal

// Style is a color or an emphasis, as the parameters of an SGR sequence.
type Style string

// The styles.
const (
	Plain   Style = ""
	Bold    Style = "1"
	Red     Style = "31"
	Green   Style = "32"
	Yellow  Style = "33"
	Cyan    Style = "36"
	Gray    Style = "90"
	BoldRed Style = "1;31"
)

// Paint returns text in the style.
func (s Style) Paint(text string) string {
	if s == Plain || text == "" {
		return text
	}
	return "\x1b[" + string(s) + "m" + text + "\x1b[0m"
}

// Paint returns text in a style, if the screen takes colors.
func (s *Screen) Paint(style Style, text string) string {
	if !s.Color {
		return text
	}
	return style.Paint(text)
}

package printable

import (
	"fmt"
	"strings"
	"text/tabwriter"
)

// Examples returns the first few items of a long list, and the number of the others. It returns a short list whole.
func Examples[T any](items []T) (examples []T, more int) {
	const longest, few = 6, 3
	if len(items) <= longest {
		return items, 0
	}
	return items[:few], len(items) - few
}

// Abridge returns a line for each item, and those of one kind together. Of a kind with many, it returns a few and a line with the count of
// the others.
func Abridge[T any](items []T, describe func(T) (kind, line string)) (lines []string) {
	var kinds []string
	groups := map[string][]string{}
	for _, item := range items {
		kind, line := describe(item)
		if groups[kind] == nil {
			kinds = append(kinds, kind)
		}
		groups[kind] = append(groups[kind], line)
	}
	for _, kind := range kinds {
		examples, more := Examples(groups[kind])
		lines = append(lines, examples...)
		if more > 0 {
			lines = append(lines, fmt.Sprintf("and %d more like these (--json lists all)", more))
		}
	}
	return lines
}

// Few joins a few of some names, and counts the others.
func Few(names []string) string {
	examples, more := Examples(names)
	if more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(examples, ", "), more)
	}
	return strings.Join(examples, ", ")
}

// Detail returns indented lines with a title and some names.
func Detail(title string, names []string) string {
	var words []string
	for i, name := range names {
		if i < len(names)-1 {
			name += ","
		}
		words = append(words, Line(name))
	}
	return Wrap("  "+title, words)
}

const wrapWidth = 100 // only a single word that is longer exceeds it

// Wrap continues a line with words, and indents further lines.
func Wrap(line string, words []string) (text string) {
	for _, word := range words {
		if len(line)+1+len(word) > wrapWidth {
			text += line + "\n"
			line = "   "
		}
		line += " " + word
	}
	return Lines(text + line + "\n") // any word may begin a line now
}

// Align returns the lines of a table, with two spaces between its columns. A cell must have no tab or line break, which Line ensures.
func Align(rows [][]string) []string {
	var text strings.Builder
	w := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	for _, cells := range rows {
		fmt.Fprintln(w, strings.Join(cells, "\t"))
	}
	_ = w.Flush() // a Builder never fails
	return strings.Split(strings.TrimSuffix(text.String(), "\n"), "\n")
}

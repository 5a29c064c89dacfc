package summary

import (
	"fmt"
	"strings"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/printable"
)

// maxCell limits the characters of a cell, so that no single row can fill the summary.
const maxCell = 2000

// The longest words, in characters, with which a table still fits 900 pixels. A browser does not break a label at its slashes.
const (
	rowRoom   = 80 // for all columns of code together
	labelRoom = 36
	noteRoom  = 28
	nameRoom  = 20 // for attributes
)

func cells(texts ...string) string { return "| " + strings.Join(texts, " | ") + " |\n" }

func tableHead(names ...string) string {
	return cells(names...) + strings.Repeat("| --- ", len(names)) + "|\n"
}

// code returns text as code in a table cell, where GitHub links and mentions nothing. Character references keep it from ending the
// cell or becoming markup. Words that are longer than room are broken.
func code(text string, room int) string {
	if text == "" {
		return ""
	}
	var words []string
	for word := range strings.SplitSeq(printable.Short(text, maxCell), " ") {
		pieces := breakWord(word, room)
		for i, piece := range pieces {
			pieces[i] = escape(piece)
		}
		words = append(words, strings.Join(pieces, "</code><br><code>")) // GitHub hides a <br> within code
	}
	return "<code>" + strings.Join(words, " ") + "</code>"
}

func escape(text string) string {
	var b strings.Builder
	for _, r := range text {
		if strings.ContainsRune("&<>|`\\*_[]~$@", r) {
			fmt.Fprintf(&b, "&#%d;", r)
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

// breakWord prefers to break after a separator.
func breakWord(word string, room int) (pieces []string) {
	rest := []rune(word)
	for len(rest) > room {
		end := room
		for i := room / 3; i < room; i++ {
			if strings.ContainsRune("/:.[", rest[i]) {
				end = i + 1
			}
		}
		pieces = append(pieces, string(rest[:end]))
		rest = rest[end:]
	}
	return append(pieces, string(rest))
}

var plainWord = lazyregexp.New(`^\(?[A-Za-z]{1,24}\)?[,;:.]?$`)

// prose returns a note. Every word that is more than letters becomes code, since it may come from the user.
func prose(text string) string {
	words := strings.Fields(printable.Short(text, maxCell))
	for i, word := range words {
		if !plainWord.MatchString(word) {
			bare := strings.TrimRight(word, ",;")
			words[i] = code(bare, noteRoom) + word[len(bare):]
		}
	}
	return strings.Join(words, " ")
}

var backticks = lazyregexp.New("`{3,}")

// fenceFor returns a code fence that no line of a text can close.
func fenceFor(text string) string {
	longest := 2
	for _, run := range backticks.FindAllString(text, -1) {
		longest = max(longest, len(run))
	}
	return strings.Repeat("`", longest+1)
}

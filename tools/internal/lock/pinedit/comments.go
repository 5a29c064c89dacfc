package pinedit

import (
	"errors"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// Two kinds of comments matter to an edit. A header may say that a generator writes the file, which would undo the edit. And a commit often
// has a *label*, a comment at the end of its line that names its release, which must stay true.

// comments are those of one file.
type comments struct {
	isGenerated bool
	labels      map[int]label // by line
}

// label is a comment at the end of a line that names a version. The zero value stands for no such comment.
type label struct {
	span               // without the comment's markers
	text        string // of the span
	isAmbiguous bool   // the line has several strings, or the comment several lines
}

var (
	generatedHeader = lazyregexp.New(`(?im)do(n't| not) (edit|modify)|@generated|` +
		`(^\W*|\b(code|file)( is| was| has been)? )(auto-?|automatically )?generated` +
		`( (by|from|with|using|automatically|file|code)\b|\W*$|[.:,])`)
	versionInComment = lazyregexp.New(`[\w/@-]*\d+(\.\d+)+([-+][\w.-]*\w)?|\bv\d+\b`)
)

var errLabel = errors.New("the comment on its line names a version, and would become false. Edit both by hand")

// commentsOf reads the comments of a valid file in native syntax.
func commentsOf(file string, text []byte) comments {
	tokens, _ := hclsyntax.LexConfig(text, file, hcl.InitialPos)
	found, stringsIn, isHeader := comments{labels: map[int]label{}}, map[int]int{}, true
	for _, token := range tokens {
		switch line := token.Range.Start.Line; token.Type {
		case hclsyntax.TokenNewline:
		case hclsyntax.TokenComment:
			found.isGenerated = found.isGenerated || isHeader && generatedHeader.Match(token.Bytes)
			if stringsIn[line] > 0 && versionInComment.Match(token.Bytes) {
				l := labelOf(token)
				l.isAmbiguous = stringsIn[line] > 1 || strings.Contains(l.text, "\n") || found.labels[line].text != ""
				found.labels[line] = l
			}
		case hclsyntax.TokenOQuote:
			stringsIn[line]++
			fallthrough
		default:
			isHeader = false
		}
	}
	return found
}

func labelOf(comment hclsyntax.Token) label {
	whole := string(comment.Bytes)
	if strings.HasPrefix(whole, "/*") {
		whole = strings.TrimSuffix(whole, "*/")
	}
	rest := strings.TrimLeft(whole, "#/* \t")
	start, text := comment.Range.Start.Byte+len(whole)-len(rest), strings.TrimSpace(rest)
	return label{span: span{comment.Range.Filename, start, start + len(text)}, text: text}
}

// rewritten returns the label's text for a new ref: the label that the ref has in another directory, or else its own text with the ref's
// tag. Either may be unknown.
func (l label) rewritten(copied label, tag string) (string, error) {
	switch own := versionInComment.FindAllString(l.text, -1); {
	case l.isAmbiguous:
		return "", errLabel
	case copied.text != "" && !copied.isAmbiguous && !strings.Contains(copied.text, "*/"): // which would end a block comment
		return copied.text, nil
	case tag != "" && len(own) == 1:
		return strings.Replace(l.text, own[0], withTag(own[0], tag), 1), nil
	}
	return "", errLabel
}

// withTag returns a word that ends in a version with a tag in its place. It keeps what precedes the tag, such as the URL of a release.
func withTag(word, tag string) string {
	old, _ := module.ParseTag(word)
	next, _ := module.ParseTag(tag)
	if lead, isSameSeries := strings.CutSuffix(old.Prefix, next.Prefix); isSameSeries {
		return lead + next.Name
	}
	return tag
}

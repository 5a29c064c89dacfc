package textfile

import (
	"bytes"
	"fmt"
	"regexp"
)

// MaxDepth limits nesting. The HCL parsers recurse without a bound, and Go cannot recover from a stack overflow.
const MaxDepth = 1000

// CheckHCL checks the encoding and nesting depth of a file in HCL native syntax.
func CheckHCL(text []byte) error {
	if err := CheckEncoding(text); err != nil {
		return err
	}
	return (&scanner{text: text}).check()
}

// CheckHCLJSON checks the encoding and nesting depth of a file in HCL's JSON syntax.
func CheckHCLJSON(text []byte) error {
	if err := CheckEncodingNoBOM(text); err != nil {
		return err
	}
	return (&scanner{text: text, json: true}).check()
}

// scanner measures nesting and leaves syntax errors to the parser. HCL's own lexer would double the cost of parsing.
type scanner struct {
	text []byte
	at   int
	json bool // strings have no interpolations
	err  error
}

var (
	heredoc   = regexp.MustCompile(`^<-?([\pL_][\pL\pN_-]*)\r?\n`)
	directive = regexp.MustCompile(`^~?\s*(end)?(?:if|for)\b`)
)

func (s *scanner) check() error {
	for s.more(0) {
		s.code('{', 0)
	}
	return s.err
}

func (s *scanner) more(depth int) bool {
	if depth > MaxDepth && s.err == nil {
		s.err = fmt.Errorf("line %d exceeds the nesting limit of %d levels", Line(s.text, s.at), MaxDepth)
	}
	return s.err == nil && s.at < len(s.text)
}

func (s *scanner) accept(prefix string) bool {
	found := bytes.HasPrefix(s.text[s.at:], []byte(prefix))
	if found {
		s.at += len(prefix)
	}
	return found
}

// until returns the text before the next delimiter, without consuming it.
func (s *scanner) until(delimiter string) []byte {
	before, _, _ := bytes.Cut(s.text[s.at:], []byte(delimiter))
	return before
}

// code scans to the closing bracket. The parser also recurses for each unary or conditional operator of an expression.
func (s *scanner) code(bracket byte, depth int) {
	for operators := 0; s.more(depth + operators); {
		c := s.text[s.at]
		s.at++
		switch {
		case c == '(', c == '[', c == '{':
			s.code(c, depth+operators+1)
		case c == ')', c == ']', c == '}':
			return
		case c == '!', c == '-', c == '?':
			operators++
		case c == ',', c == '\n' && bracket == '{':
			operators = 0
		case c == '"':
			s.template("", depth+operators)
		case c == '#', c == '/' && s.accept("/"):
			s.at += len(s.until("\n"))
		case c == '/' && s.accept("*"):
			s.at += len(s.until("*/"))
			s.accept("*/")
		case c == '<':
			if match := heredoc.FindSubmatch(s.text[s.at:]); match != nil {
				s.template(string(match[1]), depth+operators)
			}
		}
	}
}

// template scans to the end marker of a heredoc, or to the closing quote if marker is empty.
func (s *scanner) template(marker string, depth int) {
	for directives := 0; s.more(depth + directives); {
		c := s.text[s.at]
		s.at++
		switch {
		case marker == "" && (c == '"' || c == '\n'), c == '\n' && string(bytes.TrimSpace(s.until("\n"))) == marker:
			return
		case marker == "" && c == '\\':
			s.at++
		case s.json, c == '$' && s.accept("${"), c == '%' && s.accept("%{"): // literal text
		case c == '$' && s.accept("{"):
			s.code('(', depth+directives+1)
		case c == '%' && s.accept("{"):
			if match := directive.FindSubmatch(s.text[s.at:]); match != nil && match[1] == nil {
				directives++
			} else if match != nil && directives > 0 {
				directives--
			}
			s.code('(', depth+directives+1)
		}
	}
}

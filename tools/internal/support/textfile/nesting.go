package textfile

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// HCL recurses and allocates without a bound, and Go cannot recover from a stack overflow or a failed allocation.
const (
	MaxDepth     = 1000      // levels of nesting
	MaxOperators = 10_000    // chained operators, indexes and splats, each a level of the syntax tree
	MaxTokens    = 2_000_000 // per file; each takes a few hundred bytes to parse
)

// CheckHCL checks the encoding and limits of a file in HCL native syntax.
func CheckHCL(text []byte) error {
	if err := CheckEncoding(text); err != nil {
		return err
	}
	return (&scanner{text: text}).check()
}

// CheckHCLJSON checks the encoding and limits of a file in HCL's JSON syntax.
func CheckHCLJSON(text []byte) error {
	if err := CheckEncodingNoBOM(text); err != nil {
		return err
	}
	return (&scanner{text: text, json: true}).check()
}

// CheckTemplate checks the limits of an HCL template.
func CheckTemplate(text []byte) error {
	s := &scanner{text: text}
	s.template("\n", 0) // no line equals this marker
	return s.err()
}

// scanner measures a file and leaves syntax errors to the parser. HCL's own lexer would double the cost of parsing.
type scanner struct {
	text     []byte
	at       int
	json     bool
	tokens   int    // approximate
	exceeded string // the limit that ended the scan
}

var (
	heredoc    = lazyregexp.New(`^<-?([\pL_][\pL\pN_-]*)\r?\n`)
	assignment = lazyregexp.New(`^\s*=`)
	directive  = lazyregexp.New(`^~?\s*(end)?(?:if|for)\b`)
)

func (s *scanner) check() error {
	for s.more(0) {
		s.code('{', 0)
	}
	return s.err()
}

func (s *scanner) err() error {
	if s.exceeded != "" {
		return LimitError(fmt.Sprintf("line %d exceeds the %s", Line(s.text, s.at), s.exceeded))
	}
	return nil
}

func (s *scanner) exceeds(format string, limit int) {
	if s.exceeded == "" {
		s.exceeded = fmt.Sprintf(format, limit)
	}
}

func (s *scanner) more(depth int) bool {
	if depth > MaxDepth {
		s.exceeds("nesting limit of %d levels", MaxDepth)
	} else if s.tokens > MaxTokens {
		s.exceeds("limit of %d tokens per file; split the file", MaxTokens)
	}
	return s.exceeded == "" && s.at < len(s.text)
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

// code scans to the closing bracket, and returns the longest chain of operators. The parser recurses for each unary or
// conditional operator as for a bracket.
func (s *scanner) code(bracket byte, depth int) (longest int) {
	first, multiline := true, bracket != '{'
	for nested, chain := 0, 0; s.more(depth + nested); {
		c := s.text[s.at]
		s.at++
		if c == '\r' && s.accept("\n") {
			c = '\n'
		}
		if c == ' ' || c == '\t' || s.json && c == '\n' {
			continue
		}
		s.tokens++
		switch {
		case isWord(c):
			start := s.at - 1
			for s.at < len(s.text) && isWord(s.text[s.at]) {
				s.at++
			}
			if first && string(s.text[start:s.at]) == "for" && !assignment.Match(s.text[s.at:]) {
				multiline = true
			}
			first = false
		case c == '(', c == '[', c == '{':
			chain += 1 + s.code(c, depth+nested+1)
		case c == ')', c == ']', c == '}':
			return longest
		case c == '!' && !s.accept("="), c == '-', c == '?':
			nested++
			chain++
		case c == ',', c == '\n' && !multiline:
			nested, chain = 0, 0
		case c == '"' && s.json:
			s.jsonString()
		case c == '"':
			s.tokens += 2 // the text and the closing quote
			chain += s.template("", depth+nested)
		case c == '#', c == '/' && s.accept("/"):
			s.at += len(s.until("\n"))
		case c == '/' && s.accept("*"):
			s.at += len(s.until("*/"))
			s.accept("*/")
		case c == '<' && heredoc.Match(s.text[s.at:]):
			chain += s.template(string(heredoc.FindSubmatch(s.text[s.at:])[1]), depth+nested)
		case strings.IndexByte("+*/%<>!.", c) >= 0, strings.IndexByte("=&|", c) >= 0 && s.accept(string(c)):
			chain++
		}
		if longest = max(longest, chain); longest > MaxOperators {
			s.exceeds("limit of %d operators in one expression", MaxOperators)
		}
	}
	return longest
}

func isWord(c byte) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || c == '_'
}

// template scans to the end marker of a heredoc, or to the closing quote if marker is empty. Its result is that of code.
func (s *scanner) template(marker string, depth int) (longest int) {
	for directives := 0; s.more(depth + directives); {
		c := s.text[s.at]
		s.at++
		if c == '\n' || c == '$' || c == '%' {
			s.tokens++
		}
		switch {
		case marker == "" && (c == '"' || c == '\n'), c == '\n' && string(bytes.TrimSpace(s.until("\n"))) == marker:
			return longest
		case marker == "" && c == '\\':
			s.at++
		case c == '$' && s.accept("${"), c == '%' && s.accept("%{"): // literal text
		case c == '$' && s.accept("{"):
			longest = max(longest, s.code('(', depth+directives+1))
		case c == '%' && s.accept("{"):
			if match := directive.FindSubmatch(s.text[s.at:]); match != nil && match[1] == nil {
				directives++
			} else if match != nil && directives > 0 {
				directives--
			}
			longest = max(longest, s.code('(', depth+directives+1))
		}
	}
	return longest
}

// jsonString scans to the closing quote. The decoded string is a template, and is checked if it is long enough to matter.
func (s *scanner) jsonString() {
	start := s.at - 1
	for ; s.at < len(s.text) && s.text[s.at] != '"' && s.text[s.at] != '\n'; s.at++ {
		if s.text[s.at] == '\\' {
			s.at++
		}
	}
	s.at = min(s.at+1, len(s.text))
	if s.at-start <= MaxDepth {
		return
	}
	var decoded string
	_ = json.Unmarshal(s.text[start:s.at], &decoded) // the parser reports errors
	inner := scanner{text: []byte(decoded), tokens: s.tokens}
	inner.template("\n", 0) // no line equals this marker
	s.tokens, s.exceeded = inner.tokens, inner.exceeded
}

//go:build unix

package forges

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// scope has the strings and Booleans that the expressions of a workflow can read, by a name such as inputs.all or failure(). Any other
// name is empty, as on both services.
type scope map[string]any

var (
	placeholder    = regexp.MustCompile(`\$\{\{(.*?)\}\}`)
	statusFunction = regexp.MustCompile(`\b(success|failure|cancelled|always)\(\)`)
	quotedOrName   = regexp.MustCompile(`'[^']*'|"[^"]*"|\$?[A-Za-z_][\w.-]*(\([^()]*\))?`)
)

// evaluate returns the value of an expression of GitHub, or of a rule of GitLab. Their operators are Go's.
func (s scope) evaluate(t testing.TB, expression string) any {
	tree, err := parser.ParseExpr(quotedOrName.ReplaceAllStringFunc(expression, func(word string) string {
		switch value := s[strings.TrimPrefix(word, "$")]; {
		case word == "true", word == "false":
			return word
		case word[0] == '\'', word[0] == '"':
			return strconv.Quote(word[1 : len(word)-1])
		case value == nil:
			return `""`
		default:
			return fmt.Sprintf("%#v", value)
		}
	}))
	if err != nil {
		t.Fatalf("%s: %v", expression, err)
	}
	return valueOf(t, tree)
}

func valueOf(t testing.TB, tree ast.Expr) any {
	switch e := tree.(type) {
	case *ast.Ident:
		return e.Name == "true"
	case *ast.BasicLit:
		if text, err := strconv.Unquote(e.Value); err == nil {
			return text
		}
	case *ast.ParenExpr:
		return valueOf(t, e.X)
	case *ast.UnaryExpr:
		if e.Op == token.NOT {
			return !isTrue(valueOf(t, e.X))
		}
	case *ast.BinaryExpr:
		left, right := valueOf(t, e.X), valueOf(t, e.Y)
		switch e.Op {
		case token.EQL, token.NEQ:
			return (left == right) == (e.Op == token.EQL)
		case token.LAND, token.LOR:
			if isTrue(left) == (e.Op == token.LOR) {
				return left
			}
			return right
		}
	}
	t.Fatalf("cannot evaluate %s", types.ExprString(tree))
	return nil
}

func isTrue(value any) bool { return value != "" && value != false }

// holds evaluates GitHub's `if`, given the conclusion of what precedes the job or the step.
func (s scope) holds(t testing.TB, condition string, before Conclusion) bool {
	condition = placeholder.ReplaceAllString(condition, "$1")
	if !statusFunction.MatchString(condition) && before != Succeeded {
		return false
	}
	s = maps.Clone(s)
	maps.Copy(s, scope{"success()": before == Succeeded, "failure()": before == Failed, "cancelled()": before == Cancelled, "always()": true})
	return condition == "" || isTrue(s.evaluate(t, condition))
}

// expand replaces each ${{ }} of a text.
func (s scope) expand(t testing.TB, text string) string {
	return placeholder.ReplaceAllStringFunc(text, func(match string) string { return fmt.Sprint(s.evaluate(t, match[3:len(match)-2])) })
}

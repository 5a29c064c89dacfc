package partial

import (
	"strings"
	"testing"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/hclfile"
)

// locals is a Scope that evaluates only constants.
type locals map[string]string

func parse(text string) hcl.Expression {
	expr, _ := hclsyntax.ParseExpression([]byte(text), "", hcl.InitialPos)
	return expr
}

func (l locals) Evaluate(expr hcl.Expression) cty.Value {
	if value, diags := expr.Value(nil); !diags.HasErrors() {
		return value
	}
	return cty.DynamicVal
}

func (l locals) DefinitionOf(symbol hclfile.Symbol) (hcl.Expression, locals) {
	if symbol.Kind != "local" {
		return nil, nil
	}
	return parse(l[symbol.Name]), l
}

func TestOf(t *testing.T) {
	t.Parallel()
	scope := locals{"keys": `{ net = { key = "${var.a}/net" }, db = { key = "db" } }`, "loop": `"a${local.loop}"`}
	for expression, want := range map[string]string{
		`"a/${var.a}/b"`:                           "a/*/b",
		`"${var.a ? "x" : "y/${var.b}"}.json"`:     "x.json y/*.json",
		`true ? "x${var.a}" : "y"`:                 "x*",
		`var.a ? "x" : null`:                       "x",
		`local.keys.net.key`:                       "*/net",
		`local.keys[var.a].key`:                    "*/net db",
		`lookup(local.keys["net"], var.a, "else")`: "*/net else",
		`merge(local.keys, var.a).db.key`:          "* db",
		`["a", "b${var.a}"][var.b]`:                "a b*",
		`format("%s/%v.json", var.a, "b")`:         "*/b.json",
		`format("%[2]s/%[1]s", var.a, "b")`:        "*",
		`upper("a${var.a}")`:                       "*",
		`local.loop`:                               "*",
	} {
		var got []string
		for _, text := range Of(scope, parse(expression)) {
			got = append(got, strings.Join(text, "*"))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %q, want %q", expression, got, want)
		}
	}
}

func TestMayEqual(t *testing.T) {
	t.Parallel()
	for pair, want := range map[string]bool{
		"a a": true, "a ab": false, "*/net prod/net": true, "*/net prod/mail": false, "a*a a": false, "*/net/* a/net/b": true,
		"*/net/* a/db/b": false, "a/* */b": true, "a/* b/*": false, "*/a */b": false,
	} {
		a, b, _ := strings.Cut(pair, " ")
		if one, other := Text(strings.Split(a, "*")), Text(strings.Split(b, "*")); one.MayEqual(other) != want || other.MayEqual(one) != want {
			t.Errorf("%s: want %v", pair, want)
		}
	}
}

func TestGlob(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"../a/b*.json": "../a/ **/*.json", "*/../a.json": " **/a.json", "../*//app/": "../ **/app", "a/*[1]": "a/ **/*", "a/*/..": "a/ **/*",
	} {
		if dir, pattern := Text(strings.Split(text, "*")).Glob(); dir+" "+pattern != want {
			t.Errorf("%s: got %q and %q, want %q", text, dir, pattern, want)
		}
	}
}

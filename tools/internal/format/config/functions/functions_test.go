package functions

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	"github.com/zclconf/go-cty/cty/function"

	"rules_tf_mirror/tests/harness/testtools"
)

// notStatic are terraform's functions that depend on the machine, the time, the version of Go or sensitivity.
var notStatic = strings.Fields(`abspath base64gzip bcrypt ephemeralasnull filebase64 filebase64sha256 filebase64sha512 fileexists
	filemd5 fileset filesha1 filesha256 filesha512 issensitive pathexpand plantimestamp rsadecrypt sensitive timestamp uuid`)

func evaluate(t *testing.T, table Table, text string) cty.Value {
	t.Helper()
	expr, diags := hclsyntax.ParseExpression([]byte(text), "", hcl.InitialPos)
	if diags.HasErrors() {
		t.Fatal(diags)
	}
	context := &hcl.EvalContext{Functions: map[string]function.Function{}, Variables: map[string]cty.Value{
		"unknown": cty.DynamicVal,
		"local":   cty.ObjectVal(map[string]cty.Value{"template": cty.StringVal("Hello, ${title(name)}")}),
	}}
	hclsyntax.VisitAll(expr, func(node hclsyntax.Node) hcl.Diagnostics {
		if call, ok := node.(*hclsyntax.FunctionCallExpr); ok {
			context.Functions[call.Name] = table.Lookup(call.Name)
		}
		return nil
	})
	value, diags := Evaluate(expr, context)
	if diags.HasErrors() {
		t.Fatalf("%s: %v", text, diags)
	}
	return value
}

func runTerraform(t *testing.T, input string, args ...string) []byte {
	t.Helper()
	cmd := exec.Command(testtools.Terraform(t), args...)
	cmd.Dir = t.TempDir()
	if err := os.CopyFS(cmd.Dir, os.DirFS("testdata")); err != nil {
		t.Fatal(err)
	}
	var stderr strings.Builder
	cmd.Env = append(os.Environ(), "TF_CLI_CONFIG_FILE="+os.DevNull)
	cmd.Stdin = strings.NewReader(input)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v\n%s", err, &stderr)
	}
	return out
}

// The console prints values as expressions, with conversions that give their types. It does not escape strings of several
// lines, so no call returns one.
func TestAgainstTerraform(t *testing.T) {
	t.Parallel()
	testtools.SkipBefore(t, testtools.Terraform(t), "1.15.0", "convert")
	text, err := os.ReadFile("testdata/calls.txt")
	if err != nil {
		t.Fatal(err)
	}
	calls := strings.Split(strings.TrimSpace(string(text)), "\n")
	printed := runTerraform(t, fmt.Sprintf("[%s]\n", strings.Join(calls, ", ")), "console")
	results := evaluate(t, Table{}, string(printed)).AsValueSlice()
	for i, call := range calls {
		got := evaluate(t, Table{Dir: "testdata"}, call).AsValueSlice()
		for j, want := range results[i].AsValueSlice() {
			if !isPrintedAs(got[j], want) {
				t.Errorf("element %d of %s\ngot  %#v\nwant %#v", j, call, got[j], want)
			}
		}
	}

	var metadata struct {
		Signatures map[string]any `json:"function_signatures"`
	}
	if err := json.Unmarshal(runTerraform(t, "", "metadata", "functions", "-json"), &metadata); err != nil {
		t.Fatal(err)
	}
	for name := range metadata.Signatures {
		name = strings.TrimPrefix(name, "core::")
		isKnown := Table{}.Lookup(name) != unknown
		if isKnown == slices.Contains(notStatic, name) {
			t.Errorf("%s: in the table: %t", name, isKnown)
		}
		if isKnown && !strings.Contains(string(text), name+"(") {
			t.Errorf("%s has no call in calls.txt", name)
		}
	}
	for name := range pure {
		if metadata.Signatures[name] == nil {
			t.Errorf("terraform has no function %s", name)
		}
	}
}

// isPrintedAs compares values and their types, except the element type of an empty collection, which is not printed.
func isPrintedAs(value, printed cty.Value) bool {
	if value.IsKnown() && value.Type().IsCollectionType() && value.LengthInt() == 0 {
		return printed.Type().IsCollectionType() && printed.LengthInt() == 0
	}
	return value.RawEquals(printed)
}

// try must not hide that a result is unknown.
func TestUnknownResults(t *testing.T) {
	t.Parallel()
	for _, call := range []string{
		`sensitive("a")`, `timestamp()`, `uuid()`, `pathexpand("~")`, `provider::aws::arn_parse("a")`, `urldecode("a")`,
		`file("missing")`, `file("/dev/null")`, `templatefile("missing", {})`, `templatestring("$${a}", {a = unknown})`,
		`templatestring("$${templatestring(t, {t = t})}", {t = "$${templatestring(t, {t = t})}"})`,
		`cidrhost("010.0.0.0/8", 1)`, `cidrsubnet("fd00::/16", 48, 1)`,
		`alltrue([true, unknown])`, `anytrue([false, unknown])`, `coalesce(unknown, "a")`, `index([unknown, "a"], "a")`,
		`length(unknown)`, `length(toset([unknown, "a"]))`, `lookup(unknown, "a", 1)`, `lookup({}, "a", unknown)`,
		`lookup({a = 1}, unknown, 2)`, `matchkeys(["a"], [unknown], ["b"])`, `one(toset([unknown, "a"]))`, `sum([1, unknown])`,
		`transpose({a = [unknown]})`, `nonsensitive(sensitive("a"))`,
	} {
		if got := evaluate(t, Table{Dir: "testdata"}, `try(`+call+`, "fallback")`); got.IsKnown() {
			t.Errorf("%s = %#v", call, got)
		}
	}
	if got := evaluate(t, Table{}, `file("testdata/main.tf")`); got.IsKnown() {
		t.Errorf("a table without a directory has read %#v", got)
	}
}

// Each call is small, and the loops are short enough. Only the sum of the results is too large.
func TestLoopBudget(t *testing.T) {
	testtools.Long(t)
	t.Parallel()
	if got := evaluate(t, Table{}, `length([for a in range(1000) : [for b in range(100) : range(1000)]])`); got.IsKnown() {
		t.Errorf("got %#v", got)
	}
}

func TestSizeLimit(t *testing.T) {
	t.Parallel()
	const long = `format("%100000s", "")`
	for call, isKnown := range map[string]bool{
		`setproduct(range(1000), range(1000), range(1000))`:                       false,
		`[for a in range(1000) : [for b in range(1000) : [for c in [1, 2] : 1]]]`: false,
		`format("%999999999999s", "a")`:                                           false,
		`formatlist("%1000000s", range(1000))`:                                    false,
		`indent(99999999999, "a\nb")`:                                             false,
		`replace(` + long + `, " ", ` + long + `)`:                                false,
		`join(` + long + `, range(1000))`:                                         false,
		`yamldecode("a: &a {b: 1}\nc: {<<: *a}")`:                                 true,
		`[for a in [range(100)] : [for b in a : [for c in a : c]]]`:               true,
		`setproduct(range(100), range(100))`:                                      true,
		`[for a in range(100) : [for b in range(100) : "${a}-${b}"]]`:             true,
	} {
		if got := evaluate(t, Table{}, "length("+call+")"); got.IsKnown() != isKnown {
			t.Errorf("length(%s) = %#v", call, got)
		}
	}
}

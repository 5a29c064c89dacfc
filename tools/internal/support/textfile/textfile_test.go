package textfile

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

func TestEncoding(t *testing.T) {
	for text, want := range map[string]string{
		"": "", "a": "", "é = 1": "", BOM + "a": "BOM",
		"\xff\xfea\x00": "UTF-16LE", "a\x00b\x00": "UTF-16LE", "\xfe\xff\x00a": "UTF-16BE", "\x00a\x00b": "UTF-16BE",
		"\xff\xfe\x00\x00": "UTF-32LE", "a\x00\x00\x00": "UTF-32LE", "\x00\x00\xfe\xff": "UTF-32BE",
	} {
		if err := CheckEncodingNoBOM([]byte(text)); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

func TestSize(t *testing.T) {
	for name, limit := range map[string]int64{"a.tf": MaxBytes, "a.tf.json": MaxJSONBytes} {
		path := filepath.Join(t.TempDir(), name)
		for _, size := range []int64{limit, limit + 1} {
			if err := errors.Join(os.WriteFile(path, nil, 0o644), os.Truncate(path, size)); err != nil {
				t.Fatal(err)
			}
			if text, err := Read(path); (err != nil) != (size > limit) || err == nil && int64(len(text)) != size {
				t.Errorf("%s of %d bytes: read %d, %v", name, size, len(text), err)
			}
		}
	}
}

// Each flat expression is valid HCL, passes, and does not hide a deep one that follows it.
func TestNesting(t *testing.T) {
	many := func(text string) string { return strings.Repeat(text, MaxDepth+1) }
	for _, flat := range []string{
		strings.Repeat("[", MaxDepth) + strings.Repeat("]", MaxDepth),
		`"` + many(`[\"$${%%{`) + `\\"`, `"` + many(`${f("(")}%{if a}(%{else}[%{~ endif}`) + `"`,
		"1 # " + many("("), "1 // " + many("-"), "1 /*\n" + many("{") + "*// 2",
		"<<-EOT\r\n" + many("\"[ EOT\r\n(\\\r\n") + "  EOT\r", "<<A\nA",
		"[" + many("-1,") + "]", "{\n" + many("a-b = !c ? 1 : 2 # d\n") + "}",
	} {
		text := "a = " + flat + "\n"
		_, diags := hclsyntax.ParseConfig([]byte(text), "", hcl.InitialPos)
		if err := CheckHCL([]byte(text)); err != nil || diags.HasErrors() {
			t.Errorf("%.30q: %v, %v", flat, err, diags)
		}
		for _, deep := range []string{
			many("["), many("f("), many("{a="), many(`"${`), many("!"), "(" + many("-\n"),
			many("a?b:"), many(`["]",`), `"` + many("%{if a}"),
		} {
			if CheckHCL([]byte(text+"b = "+deep)) == nil {
				t.Errorf("%.30q passes after %.30q", deep, flat)
			}
		}
	}
	if CheckHCLJSON([]byte(many(`{"a":`))) == nil || CheckHCLJSON([]byte(`["`+many("{[")+`"]`)) != nil {
		t.Error("JSON nesting must count brackets outside literal text only")
	}
}

func TestChainsAndTokens(t *testing.T) {
	chain := func(link string) string { return "a" + strings.Repeat(link, MaxOperators+1) }
	half := strings.Repeat("+1", MaxOperators/2)
	for _, long := range []string{
		chain("[*]"), chain(".*.a"), chain("[a]"), chain("+1"), chain("/1"), chain("<1"), chain("||a"), chain("==a"), chain("!=a"),
		`("${1` + half + `}")+1` + half, "{ # c\nfor a in b : a => " + chain("\n+1") + "}", "{for a in b : a => " + chain("\n?a:a") + "}",
	} {
		inJSON := `["\u0024{` + strings.NewReplacer(`"`, `\"`, "\n", `\n`).Replace(long) + `}"]`
		if CheckHCL([]byte("a = "+long)) == nil || CheckHCLJSON([]byte(inJSON)) == nil {
			t.Errorf("%.30q passes", long)
		}
	}
	for _, wide := range []string{"[" + chain(",a[*].b+1") + "]", "{for = " + chain("\r\na = b.c") + "}", `"` + chain("${a.b}") + `"`} {
		if err := CheckHCL([]byte("a = " + wide)); err != nil {
			t.Errorf("%.30q: %v", wide, err)
		}
	}
	for _, n := range []int{MaxTokens/2 - 2, MaxTokens / 2} {
		list, over := []byte("["+strings.Repeat("10, ", n)+"1]"), n == MaxTokens/2
		if (CheckHCL(list) != nil) != over || (CheckHCLJSON(list) != nil) != over {
			t.Errorf("%d elements: want refusal %t", n, over)
		}
	}
}

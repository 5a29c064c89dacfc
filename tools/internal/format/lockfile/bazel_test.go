package lockfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"rules_tf_mirror/tools/internal/format/fact"
)

const (
	extension = "//tf:extensions.bzl%tf_repositories"
	ourID     = "@@rules_tf_mirror+" + extension // as rules pass it
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func mustID(t testing.TB, text string) ID {
	t.Helper()
	id, err := ParseID(text)
	must(t, err)
	return id
}

func writeFile(t testing.TB, path, text string) string {
	t.Helper()
	must(t, os.MkdirAll(filepath.Dir(path), 0o755))
	must(t, os.WriteFile(path, []byte(text), 0o644))
	return path
}

func readFile(t testing.TB, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	must(t, err)
	return string(text)
}

// readText reads a lockfile with this text.
func readText(t testing.TB, text string) (*Bazel, error) {
	t.Helper()
	return ReadBazel(writeFile(t, filepath.Join(t.TempDir(), "MODULE.bazel.lock"), text))
}

func TestParseID(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		ourID:                                   ourID,
		"@@" + extension:                        "@@" + extension,
		extension:                               "@@" + extension,
		"@@m~1.0//:sub/e.bzl%e":                 "@@m~1.0//:sub/e.bzl%e",
		"@@m+//a/b:e.bzl%e%other@1.0+name":      "@@m+//a/b:e.bzl%e%other@1.0+name",
		"rules_tf_mirror~//tf:extensions.bzl%x": "@@rules_tf_mirror~//tf:extensions.bzl%x",
	} {
		if got := mustID(t, text); got.String() != want || mustID(t, want) != got {
			t.Errorf("%q is read as %q, want %q", text, got, want)
		}
	}
	for _, text := range []string{
		"", "tf_repositories", "//tf:extensions.bzl", "//tf:extensions.bzl%", "@rules_tf_mirror" + extension,
		"@" + extension, ":extensions.bzl%e", "//tf%e", "@@a/b//:e.bzl%e",
	} {
		if id, err := ParseID(text); err == nil {
			t.Errorf("%q is read as %q, want an error", text, id)
		}
	}
}

// Every name that a Bazel gives the extension is its own. What merely ends alike is not: rules_tf has an extension of
// the same file and name.
func TestSpellings(t *testing.T) {
	t.Parallel()
	const root = "@@" + extension
	for _, test := range []struct {
		id, inFile string
		want       bool
	}{
		{ourID, ourID, true},
		{ourID, "rules_tf_mirror+" + extension, true},
		{ourID, "@@rules_tf_mirror~" + extension, true},
		{ourID, "@@rules_tf_mirror~0.1.0" + extension, true},
		{ourID, "@@rules_tf_mirror~override" + extension, true},
		{ourID, "@@rules_tf_mirror+0.1.0" + extension, true},
		{ourID, ourID + "%<root>+tf", true},
		{"@@rules_tf_mirror~" + extension, ourID, true},
		{root, extension, true},
		{extension, root, true},
		// Bazel reads these too, so a forged entry may have them.
		{ourID, "@rules_tf_mirror+" + extension, true},
		{ourID, "@@rules_tf_mirror+//tf:extensions.bzl/.%tf_repositories", true},
		{ourID, ourID + "%<root>+tf%more\n", true},

		{ourID, "@@rules_tf+" + extension, false},
		{ourID, extension, false},
		{root, ourID, false},
		{ourID, "@@rules_tf_mirror++ext+repo" + extension, false},
		{ourID, "@@rules_tf_mirror+//other/tf:extensions.bzl%tf_repositories", false},
		{ourID, ourID + "_2", false},
		{ourID, "something else", false},
		// facts_of_extension in tf/private/facts.bzl must not take these either.
		{ourID, "@" + ourID, false},
		{ourID, "@@rules_tf_mirror+a/b" + extension, false},
		{ourID, "@@rules_tf_mirror+:x" + extension, false},
		{ourID, "@@rules_tf_mirror+%x" + extension, false},
	} {
		member := fmt.Sprintf("{%q: {\"a\": 1}}", test.inFile)
		b, err := readText(t, `{"moduleExtensions": `+member+`, "facts": `+member+`}`)
		must(t, err)
		facts, err := b.Facts(mustID(t, test.id))
		must(t, err)
		found, repositories := string(facts["a"]) == "1", b.HasRepositories(mustID(t, test.id))
		// Repositories count whichever extension of the module they are of.
		wantRepositories := test.want || test.id == ourID && strings.HasPrefix(test.inFile, "@@rules_tf_mirror+//")
		if found != test.want || repositories != wantRepositories {
			t.Errorf("%s in a file with %s: %v, %v, want %v", test.id, test.inFile, found, repositories, test.want)
		}
	}
}

func TestFacts(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		facts string // "facts", with only the suffix of the repository as the name of an extension
		want  map[string]string
	}{
		"none":      {`{}`, nil},
		"of others": {`{"@@rules_go+//go:extensions.bzl%go_sdk": {"a": 1}}`, nil},
		"its own spelling wins": {
			`{"+0.1": {"a": 1, "b": 1}, "+": {"a": 2}, "~": {"a": 3, "c": 3}}`,
			map[string]string{"a": "2", "b": "1", "c": "3"},
		},
		"null as a fact does not count, and in a fact it shows": {
			`{"+": {"a": null, "b": {"c": null, "d": [{"e": null}]}, "f": {"g": "<&>"}}}`,
			map[string]string{"b": `{"c":null,"d":[{"e":null}]}`, "f": `{"g":"<&>"}`},
		},
		"null hides no other value": {`{"+": {"a": null}, "~": {"a": 3}}`, map[string]string{"a": "3"}},
		"numbers keep their digits": {`{"+": {"a": 12345678901234567}}`, map[string]string{"a": "12345678901234567"}},
	} {
		for _, suffix := range []string{"+", "+0.1", "~"} {
			test.facts = strings.ReplaceAll(test.facts, `"`+suffix+`"`, `"@@rules_tf_mirror`+suffix+extension+`"`)
		}
		b, err := readText(t, `{"facts": `+test.facts+`}`)
		must(t, err)
		got, err := b.Facts(mustID(t, ourID))
		must(t, err)
		want := fact.Facts{}
		for key, value := range test.want {
			want[key] = []byte(value)
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}
	// Facts of ours that cannot be read are an error and not "none": else the next signer would be trusted.
	for _, value := range []string{"null", "[1]", `"x"`} {
		b, err := readText(t, "{\"facts\": {\n\"@@a+//:e.bzl%e\": 1,\n\""+ourID+"\": "+value+"}}")
		must(t, err)
		if _, err := b.Facts(mustID(t, ourID)); err == nil || !strings.Contains(err.Error(), "MODULE.bazel.lock:3: ") {
			t.Errorf("facts %s: %v", value, err)
		}
	}
}

// Forms of the lockfile by release of Bazel. Numbers of the format and unknown members do not matter.
func TestReadBazelAccepts(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		text  string
		facts bool
	}{
		"8.4":                    {`{"lockFileVersion": 18, "registryFileHashes": {}, "moduleExtensions": {}}`, false},
		"8.5 and 9.0":            {`{"lockFileVersion": 24, "moduleExtensions": {}, "facts": {}}`, true},
		"8.8 and 9.2":            {`{"lockFileVersion": 28, "facts": {}, "factsVersions": {"//:e.bzl%e": 3}}`, true},
		"a later Bazel":          {`{"lockFileVersion": "x", "new": [{"a": [1e999, null]}], "facts": {"x": 1}}`, true},
		"byte order mark":        {"\ufeff{\"lockFileVersion\": 26}", false},
		"CRLF, no final newline": {"{\r\n  \"lockFileVersion\": 26,\r\n  \"facts\": {}\r\n}", true},
		"white space around":     {"\n\t {\"facts\" : { } }\n\n", true},
		"a marker inside a text": {"{\"a\": \"=======\"}", false},
	} {
		if b, err := readText(t, test.text); err != nil || b.HasFacts() != test.facts {
			t.Errorf("%s: %+v, %v", name, b, err)
		}
	}
}

func TestReadBazelRefuses(t *testing.T) {
	t.Parallel()
	const good = "{\n  \"lockFileVersion\": 26,\n"
	for name, test := range map[string]struct {
		text string
		line int
		want string
	}{
		"empty":                   {"", 1, "the file is empty"},
		"white space":             {"\ufeff \n\n", 1, "the file is empty"},
		"cut off":                 {good + "  \"facts\": {", 3, "not valid JSON: unexpected end"},
		"missing comma":           {good + "  \"a\": 1\n  \"b\": 2\n}", 4, "not valid JSON: invalid character"},
		"text behind":             {"{\"lockFileVersion\": 26}\n\n}", 3, "not valid JSON: invalid character"},
		"after a byte order mark": {"\ufeff" + good + "}", 3, "not valid JSON"},
		"comment":                 {good + "  // no\n}", 3, "not valid JSON"},
		"not UTF-8":               {good + "  \"a\": \"\ufffd\",\n  \"b\": \"\xff\"}", 4, "not UTF-8"},
		"array":                   {"\n[]", 2, "expected a JSON object"},
		"facts null":              {good + "  \"facts\": null\n}", 3, "facts is not an object"},
		"facts array":             {good + "  \"facts\": []\n}", 3, "facts is not an object"},
		"extensions null":         {good + "  \"moduleExtensions\": null\n}", 3, "moduleExtensions is not an object"},
		"name twice at the top":   {good + "  \"facts\": {},\n  \"facts\": {}\n}", 4, `"facts" is given twice`},
		"name twice below":        {good + "  \"x\": [{\n \"k\": 1,\n \"k\": 2}]}", 5, `"k" is given twice`},
		"twice by an escape":      {good + "  \"x\": {\"k\": 1,\n \"\\u006b\": 2}}", 4, `"k" is given twice`},
		"conflict":                {good + "<<<<<<< HEAD\n  \"a\": 1\n=======\n}", 3, "merge conflict (<<<<<<<)"},
		"half of a conflict":      {good + "}\n>>>>>>> branch\n", 4, "\ngit checkout --ours MODULE.bazel.lock"},
		"conflict with CRLF":      {"{\r\n||||||| base\r\n", 2, "unresolved merge conflict"},
		"very deep":               {good + "  \"a\": " + strings.Repeat("[", 20000), 3, "exceeded max depth"},
	} {
		_, err := readText(t, test.text)
		place := fmt.Sprintf("MODULE.bazel.lock:%d: ", test.line)
		if err == nil || !strings.Contains(err.Error(), place) || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: %v; want line %d and %q", name, err, test.line, test.want)
		}
	}
	if _, err := ReadBazel(filepath.Join(t.TempDir(), "MODULE.bazel.lock")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a missing file: %v", err)
	}
}

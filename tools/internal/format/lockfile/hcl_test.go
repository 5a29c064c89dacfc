package lockfile

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"rules_tf_mirror/tests/harness/testtools"
	"rules_tf_mirror/tools/internal/format/provider"
)

const dependencyLockName = ".terraform.lock.hcl"

// block is an entry of registry.acme.dev/acme/widget with the lines given as its body.
func block(lines ...string) string {
	return "provider \"registry.acme.dev/acme/widget\" {\n  " + strings.Join(lines, "\n  ") + "\n}\n"
}

// labeled is an entry of another provider.
func labeled(address string) string {
	return strings.Replace(block(v100), "registry.acme.dev/acme/widget", address, 1)
}

const v100 = `version = "1.0.0"`

// refusedLocks are files that the tools refuse, with a part of the error and its line.
var refusedLocks = []struct {
	name, text, want string
	line             int
}{
	{"syntax: no closing brace", strings.TrimSuffix(block(v100), "}\n"), "Unclosed configuration block", 1},
	{"syntax: string over two lines", block("version = \"1.0\n.0\""), "Invalid multi-line string", 2},
	{"syntax: JSON", "{\"provider\": {}}\n", "Argument or block definition required", 1},
	{"merge conflict", strings.ReplaceAll(block("<<<<<<< HEAD", v100, "=======", `version = "1.1.0"`, ">>>>>>> main"),
		"\n  ", "\n"), "merge conflict", 2},
	{"label: not an address", labeled("a/b/c/d"), "Invalid provider source address", 1},
	{"label: terraform- prefix", labeled("registry.acme.dev/acme/terraform-provider-widget"),
		"Invalid provider source address", 1},
	{"label: legacy", labeled("registry.terraform.io/-/widget"), "legacy", 1},
	{"label: built-in", labeled("terraform.io/builtin/terraform"), "built into terraform", 1},
	{"label: two parts", "\n" + labeled("acme/widget"),
		`must be written in full, as "registry.terraform.io/acme/widget"`, 2},
	{"label: bare word", "provider widget {\n  version = \"1.0.0\"\n}\n",
		`in full, as "registry.terraform.io/hashicorp/widget"`, 1},
	{"label: upper case", labeled("Registry.acme.dev/Acme/widget"), `in full, as "registry.acme.dev/acme/widget"`, 1},
	{"label: punycode", labeled("xn--bcher-kva.example/acme/widget"), "Invalid provider source address", 1},
	{"label: :443", labeled("registry.acme.dev:443/acme/widget"), `in full, as "registry.acme.dev/acme/widget"`, 1},
	{"label: missing", "provider {\n  version = \"1.0.0\"\n}\n", "Missing source address for provider", 1},
	{"label: two", strings.Replace(block(v100), "widget\" {", "widget\" \"more\" {", 1),
		"Extraneous label for provider", 1},
	{"two blocks for one provider", block(v100) + "\n" + block(v100), "locked twice, first in line 1", 5},
	{"unknown block", "\n\nresource \"a\" \"b\" {\n}\n", "Unsupported block type", 3},
	{"unknown top-level attribute", block(v100) + "x = 1\n", "Unsupported argument", 4},
	{"unknown attribute", block(v100, `h1 = "x"`), "Unsupported argument", 3},
	{"attribute twice", block(v100, v100), "Attribute redefined", 3},
	{"version: missing", block(`hashes = ["h1:a"]`), "Missing required argument", 1},
	{"version: null", block("version = null"), "null value is not allowed", 2},
	{"version: number", block("version = 1"), `version "1" must be written as "1.0.0"`, 2},
	{"version: list", block(`version = ["1.0.0"]`), "Unsuitable value type", 2},
	{"version: text", block(`version = "newest"`), `version "newest"`, 2},
	{"version: two numbers", block(`version = "1.0"`), `must be written as "1.0.0"`, 2},
	{"version: v", block(`version = "v1.0.0"`), `version "v1.0.0"`, 2},
	{"version: leading zero", block(`version = "1.02.0"`), `version "1.02.0"`, 2},
	{"version: variable", block("version = var.version"), "Variables not allowed", 2},
	{"version: function", block(`version = upper("1.0.0")`), "Function calls not allowed", 2},
	{"constraints: null", block(v100, "constraints = null"), "null value is not allowed", 3},
	{"constraints: unparsable", block(v100, `constraints = "newest"`), `"newest" is not a version`, 3},
	{"constraints: spacing", block(v100, `constraints = ">=1.0.0"`), `must be written as ">= 1.0.0"`, 3},
	{"constraints: order", block(v100, `constraints = "< 2.0.0, >= 1.0.0"`),
		`must be written as ">= 1.0.0, < 2.0.0"`, 3},
	{"constraints: partial version", block(v100, `constraints = "< 4.21"`), `must be written as "< 4.21.0"`, 3},
	{"constraints: blank", block(v100, `constraints = " "`), "constraint", 3},
	{"hashes: null", block(v100, "hashes = null"), "A static list expression is required", 3},
	{"hashes: string", block(v100, `hashes = "h1:a"`), "A static list expression is required", 3},
	{"hashes: empty list", block(v100, "hashes = []"), "the list of hashes is empty", 3},
	{"hashes: no scheme", block(v100, "hashes = [", `"h1:a",`, `"abcdef",`, "]"),
		`package hash "abcdef" has no scheme`, 5},
	{"hashes: empty scheme", block(v100, `hashes = [":a"]`), `package hash ":a" has no scheme`, 3},
	{"hashes: null in the list", block(v100, "hashes = [null]"), "null value is not allowed", 3},
}

// acceptedLocks are files that the tools read, with version, constraints and hashes.
var acceptedLocks = []struct{ name, text, want string }{
	{"empty file", "", ""},
	{"only comments", "# a\n// b\n/* c */\n", ""},
	{"marks of a conflict in a comment", "/*\n=======\n*/\n", ""},
	{"only the version", block(v100), "1.0.0 |  | []"},
	{"everything", block(v100, `constraints = ">= 1.0.0, < 2.0.0"`, `hashes = ["h1:a", "zh:b"]`),
		"1.0.0 | >= 1.0.0, < 2.0.0 | [h1:a zh:b]"},
	{"empty constraints", block(v100, `constraints = ""`), "1.0.0 |  | []"},
	{"prerelease", block(`version = "1.0.0-rc.1+b.5"`, `constraints = "1.0.0-rc.1+b.5"`),
		"1.0.0-rc.1+b.5 | 1.0.0-rc.1+b.5 | []"},
	{"unsorted and repeated hashes", block(v100, `hashes = ["zh:b", "h1:a", "zh:b", "h1:A"]`),
		"1.0.0 |  | [h1:A h1:a zh:b]"},
	{"unknown schemes", block(v100, `hashes = ["blake3:x", "h9:", "a:b:c"]`), "1.0.0 |  | [a:b:c blake3:x h9:]"},
	{"CRLF", strings.ReplaceAll(block(v100, `hashes = [`, `"h1:a",`, `]`), "\n", "\r\n"), "1.0.0 |  | [h1:a]"},
	{"byte order mark", "\ufeff" + block(v100), "1.0.0 |  | []"},
	{"comments and odd spacing", "# head\nprovider\t\"registry.acme.dev/acme/widget\"{ // block\n" +
		"hashes=[ # list\n\"h1:a\",\n\n# \"h1:b\",\n]\nversion=/* v */\"1.0.0\"\n}", "1.0.0 |  | [h1:a]"},
	{"templates of constants", block(`version = "${1}.0.${0}"`, `hashes = ["h${1}:a"]`), "1.0.0 |  | [h1:a]"},
	{"conditional", block(`version = true ? "1.0.0" : "2.0.0"`), "1.0.0 |  | []"},
	{"escapes", strings.Replace(block(`version = "\u0031.0.0"`), "widget", `widge\u0074`, 1), "1.0.0 |  | []"},
	{"module blocks", "module \"a\" {\n  anything = 1\n}\nmodule \"b\" {\n}\n" + block(v100), "1.0.0 |  | []"},
	{"host with a port", labeled("registry.acme.dev:8443/acme/widget"), "1.0.0 |  | []"},
	{"Unicode host", labeled("bücher.example/acme/widget"), "1.0.0 |  | []"},
}

func TestParseDependencyLock(t *testing.T) {
	t.Parallel()
	for _, row := range refusedLocks {
		_, err := parseDependencyLock("dir/"+dependencyLockName, []byte(row.text), provider.Terraform)
		place := fmt.Sprintf("dir/%s:%d: ", dependencyLockName, row.line)
		found := false
		for line := range strings.Lines(fmt.Sprint(err)) {
			found = found || strings.HasPrefix(line, place) && strings.Contains(line, row.want)
		}
		if !found {
			t.Errorf("%s: got\n%v\nwant %q at %s", row.name, err, row.want, place)
		}
	}
	for _, row := range acceptedLocks {
		d, err := parseDependencyLock(dependencyLockName, []byte(row.text), provider.Terraform)
		if err != nil {
			t.Errorf("%s: %v", row.name, err)
			continue
		}
		got := ""
		for _, e := range d.Entries {
			got += fmt.Sprintf("%s | %s | %s", e.Version, e.Constraints, e.Hashes)
		}
		if got != row.want {
			t.Errorf("%s: got %q, want %q", row.name, got, row.want)
		}
	}
}

// All defects come at once, in the order of the file.
func TestAllDefects(t *testing.T) {
	t.Parallel()
	text := block(`version = "1"`, `constraints = "<2"`, `hashes = ["x", "y"]`) + "unknown {\n}\n"
	_, err := parseDependencyLock("f", []byte(text), provider.Terraform)
	var places []string
	for line := range strings.Lines(fmt.Sprint(err)) {
		places = append(places, line[:3])
	}
	if got := strings.Join(places, " "); got != "f:2 f:3 f:4 f:4 f:6" {
		t.Errorf("defects at %s:\n%v", got, err)
	}
}

func TestDependencyLockWarnings(t *testing.T) {
	t.Parallel()
	const terraforms, tofus = "registry.terraform.io/hashicorp/random", "registry.opentofu.org/hashicorp/random"
	for _, test := range []struct {
		text string
		tool provider.Tool
		want string // part of the only warning
	}{
		{block(v100) + "module \"a\" {\n}\nmodule \"b\" {\n}\n", provider.Terraform, "f:4: module blocks are reserved"},
		{labeled(terraforms), provider.OpenTofu, ""},
		{labeled(terraforms), provider.Terraform, ""},
		{block(v100), provider.OpenTofu, ""},
		{labeled(terraforms) + labeled(tofus), provider.OpenTofu, ""},
	} {
		d, err := parseDependencyLock("f", []byte(test.text), test.tool)
		must(t, err)
		if (len(d.Warnings) == 1) != (test.want != "") || !strings.Contains(strings.Join(d.Warnings, "\n"), test.want) {
			t.Errorf("%s of\n%s: %q, want %q", test.tool, test.text, d.Warnings, test.want)
		}
	}
}

// The real terraform must refuse what is refused here, and nothing else.
func TestAgainstTerraform(t *testing.T) {
	t.Parallel()
	terraform := testtools.Terraform(t)
	refuses := func(text string) bool {
		dir := t.TempDir()
		// The configuration requires no provider, so that nothing else can fail.
		writeFile(t, filepath.Join(dir, "main.tf"), "terraform {}\n")
		writeFile(t, filepath.Join(dir, dependencyLockName), text)
		output, err := runTerraform(terraform, dir, "init")
		aboutLock := strings.Contains(output, "dependency lock file") || strings.Contains(output, dependencyLockName)
		if err != nil && !aboutLock {
			t.Fatalf("terraform fails for another reason:\n%s", output)
		}
		return err != nil
	}
	for _, row := range refusedLocks {
		if !refuses(row.text) {
			t.Errorf("terraform accepts: %s", row.name)
		}
	}
	for _, row := range acceptedLocks {
		if refuses(row.text) {
			t.Errorf("terraform refuses: %s", row.name)
		}
	}
}

// runTerraform runs terraform without anything of the user's configuration.
func runTerraform(terraform, dir string, args ...string) (string, error) {
	cmd := exec.Command(terraform, args...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "HOME="+dir, "CHECKPOINT_DISABLE=1", "TF_CLI_CONFIG_FILE="+os.DevNull,
		"TF_IN_AUTOMATION=1", "TF_CLI_ARGS_init=-input=false -no-color")
	output, err := cmd.CombinedOutput()
	return string(output), err
}

// FuzzDependencyLock: what is read and written is read again as the same, and written again as the same bytes.
func FuzzDependencyLock(f *testing.F) {
	for _, test := range refusedLocks {
		f.Add([]byte(test.text), false)
	}
	f.Add([]byte(block(v100, `constraints = "~> 1.0"`, `hashes = ["zh:b", "x:$${a}\u0000", "h1:a", "h1:a"]`)), true)
	f.Fuzz(func(t *testing.T, text []byte, tofu bool) {
		tool := map[bool]provider.Tool{false: provider.Terraform, true: provider.OpenTofu}[tofu]
		first, err := parseDependencyLock("f", text, tool)
		if err != nil {
			return
		}
		written := Format(first.Entries, tool)
		again, err := parseDependencyLock("f", written, tool)
		if err != nil {
			t.Fatalf("%v in\n%s", err, written)
		}
		for i := range first.Entries {
			first.Entries[i].Position, again.Entries[i].Position = "", ""
		}
		if !reflect.DeepEqual(first.Entries, again.Entries) || !bytes.Equal(Format(again.Entries, tool), written) {
			t.Errorf("read %+v, written as\n%s\nand read again %+v", first.Entries, written, again.Entries)
		}
	})
}

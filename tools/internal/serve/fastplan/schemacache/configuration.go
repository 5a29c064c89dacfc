package schemacache

import (
	"bytes"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclparse"
	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/textfile"
)

var (
	terraformFile = lazyregexp.New(`\.(?:tf|tofu)([a-z]*)(?:\.hcl|\.json)?$`) // the group is "", "test", "mock", "state", …
	escape        = lazyregexp.New(`\\(?:u[[:xdigit:]]{4}|U[[:xdigit:]]{8}|.)`)
)

// configuration is a superset of the files that terraform loads.
type configuration struct {
	files []sourceFile
	words map[string]bool
}

type sourceFile struct {
	path, kind string
	text       []byte
}

// readConfiguration reads all Terraform and OpenTofu files below root, including tests and mocks, and collects their words. It decodes
// escapes first, so that they cannot hide a name. It also reads the files in hidden directories and those with endings such as .tfvars and
// .tfstate. It fails if one cannot be read.
func readConfiguration(root string) (*configuration, error) {
	c := &configuration{words: map[string]bool{}}
	return c, fsutil.Walk(root, func(name string, info fs.FileInfo) error {
		match := terraformFile.FindStringSubmatch(name)
		if match == nil || info.IsDir() {
			return nil
		}
		path := filepath.Join(root, name)
		text, err := textfile.Read(path)
		c.files = append(c.files, sourceFile{path, match[1], text})
		for word := range strings.FieldsFuncSeq(escape.ReplaceAllStringFunc(string(text), unescape), isSeparator) {
			c.words[word] = true
		}
		return err
	})
}

// unescape returns the character that an escape sequence such as \u0061 stands for, or the sequence itself if it is invalid.
func unescape(sequence string) string {
	if r, _, _, err := strconv.UnquoteChar(sequence, '"'); err == nil {
		return string(r)
	}
	return sequence
}

func isSeparator(r rune) bool { return r != '_' && (r < 'a' || r > 'z') && (r < '0' || r > '9') }

// mentions reports whether each word of name occurs somewhere in the files, not necessarily together. An underscore does not separate
// words. Type names cannot be computed, so this finds a type in every kind of block.
func (c *configuration) mentions(name string) bool {
	return !slices.ContainsFunc(strings.FieldsFunc(name, isSeparator), func(word string) bool { return !c.words[word] })
}

// mocks reports whether the module in dir has test files, and each of them mocks every configuration of the provider name. It is false if a
// test file or a child module configures that provider itself, or if a relevant file cannot be parsed. It ignores the modules below
// .terraform, and finds test files only in dir and dir/tests.
//
// Results do not depend on this, but memory does: Terraform never disconnects from an attached provider, so each configured process would
// stay until the end.
func (c *configuration) mocks(dir, name string) bool {
	needed, mocked := []string{""}, [][]string{}
	for _, file := range c.files {
		parent := filepath.Dir(file.path)
		isTest := file.kind == "test" && (parent == dir || parent == filepath.Join(dir, "tests"))
		isRemote := strings.HasPrefix(parent, filepath.Join(dir, ".terraform")) // its provider blocks are in unused examples
		if !isTest && (file.kind != "" || isRemote || !bytes.Contains(file.text, []byte("provider"))) {
			continue
		}
		aliases, ok := file.aliases(name)
		if !ok || len(aliases["provider"]) > 0 && (isTest || parent != dir) {
			return false
		}
		needed = append(needed, aliases["provider"]...)
		if isTest {
			mocked = append(mocked, aliases["mock_provider"])
		}
	}
	for _, aliases := range mocked {
		if slices.ContainsFunc(needed, func(alias string) bool { return !slices.Contains(aliases, alias) }) {
			return false
		}
	}
	return len(mocked) > 0
}

// aliases returns the aliases of the file's blocks for the provider name, under the keys "provider" and "mock_provider". The default
// configuration has the alias "". ok is false if the file cannot be parsed, or an alias is not a constant string.
func (f sourceFile) aliases(name string) (aliases map[string][]string, ok bool) {
	check, parse := textfile.CheckHCL, hclparse.NewParser().ParseHCL
	if strings.HasSuffix(f.path, ".json") {
		check, parse = textfile.CheckHCLJSON, hclparse.NewParser().ParseJSON
	}
	if check(f.text) != nil {
		return nil, false
	}
	file, diags := parse(f.text, f.path)
	if diags.HasErrors() {
		return nil, false
	}
	content, _, diags := file.Body.PartialContent(&hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{
		{Type: "provider", LabelNames: []string{"name"}}, {Type: "mock_provider", LabelNames: []string{"name"}},
	}})
	aliases = map[string][]string{}
	for _, block := range content.Blocks {
		if block.Labels[0] != name {
			continue
		}
		alias := cty.StringVal("")
		body, _, _ := block.Body.PartialContent(&hcl.BodySchema{Attributes: []hcl.AttributeSchema{{Name: "alias"}}})
		if attribute := body.Attributes["alias"]; attribute != nil {
			alias, _ = attribute.Expr.Value(nil)
		}
		if alias.Type() != cty.String || !alias.IsKnown() || alias.IsNull() {
			return nil, false
		}
		aliases[block.Type] = append(aliases[block.Type], alias.AsString())
	}
	return aliases, !diags.HasErrors()
}

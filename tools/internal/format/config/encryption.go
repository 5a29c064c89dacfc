package config

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// blockFilter names the types of blocks to keep. A nil value keeps the whole block.
type blockFilter map[string]blockFilter

var encryptionFilter = blockFilter{"variable": nil, "locals": nil, "terraform": {"encryption": nil}}

// EncryptionOnly reduces a configuration file to what tofu needs to decrypt a state: the encryption block, and the variables and
// local values that it can refer to.
func EncryptionOnly(name string, text []byte) ([]byte, error) {
	text = bytes.TrimPrefix(text, []byte("\ufeff"))
	if strings.HasSuffix(name, ".json") {
		var value any
		decoder := json.NewDecoder(bytes.NewReader(text))
		decoder.UseNumber()
		if err := decoder.Decode(&value); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		encryptionFilter.prune(value)
		return json.Marshal(value)
	}
	file, diags := hclsyntax.ParseConfig(text, name, hcl.InitialPos)
	if diags.HasErrors() {
		return nil, diags
	}
	return encryptionFilter.extract(file.Body.(*hclsyntax.Body), text), nil
}

func (f blockFilter) extract(body *hclsyntax.Body, text []byte) (kept []byte) {
	for _, block := range body.Blocks {
		switch inner, isKept := f[block.Type]; {
		case !isKept:
		case inner == nil:
			kept = fmt.Appendf(kept, "%s\n", block.Range().SliceBytes(text))
		default:
			kept = fmt.Appendf(kept, "%s {\n%s}\n", block.Type, inner.extract(block.Body, text))
		}
	}
	return kept
}

// prune is extract for JSON, where a body is an object or an array of objects.
func (f blockFilter) prune(body any) {
	switch body := body.(type) {
	case []any:
		for _, part := range body {
			f.prune(part)
		}
	case map[string]any:
		maps.DeleteFunc(body, func(name string, _ any) bool {
			_, isKept := f[name]
			return !isKept
		})
		for name, inner := range f {
			if inner != nil {
				inner.prune(body[name])
			}
		}
	}
}

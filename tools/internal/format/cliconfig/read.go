package cliconfig

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/hashicorp/hcl"
	"github.com/hashicorp/hcl/hcl/ast"
	hclparser "github.com/hashicorp/hcl/hcl/parser"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/textfile"
)

// Load reads the CLI configuration of a tool. It always returns a Config, with what could be read.
func Load(tool provider.Tool, system System) *Config {
	c := &Config{
		Hosts: map[string]Host{}, ImpliedMirrors: system.impliedMirrors(tool),
		tool: tool, system: system, tokens: map[string]Token{},
	}
	if path := cmp.Or(system.env("TF_CLI_CONFIG_FILE"), system.env("TERRAFORM_CONFIG")); path == "" {
		c.readFile(system.mainFile(tool)) // it need not exist
		c.readDirectory(system.configDir(tool))
	} else if !c.readFile(path) { // with the variable, the directory does not count either
		c.warn("the variable TF_CLI_CONFIG_FILE names %s, which does not exist", path)
	}
	c.PluginCacheDir = cmp.Or(system.env("TF_PLUGIN_CACHE_DIR"), os.Expand(c.PluginCacheDir, system.env))
	c.readTokenVariables() // after the files, because variables win
	c.findHelper()
	return c
}

// readDirectory reads the *.tfrc and *.tfrc.json files of the configuration directory, which need not exist.
func (c *Config) readDirectory(dir string) {
	entries, err := c.system.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) && dir != "" {
		c.fail(dir, "the directory cannot be read (%v)", reason(err))
	}
	for _, entry := range entries {
		if name := entry.Name(); strings.HasSuffix(name, ".tfrc") || strings.HasSuffix(name, ".tfrc.json") {
			c.readFile(c.system.join(dir, name))
		}
	}
}

// readFile reads one file and reports whether it exists.
func (c *Config) readFile(path string) bool {
	text, err := c.system.ReadFile(path)
	switch {
	case path == "", errors.Is(err, fs.ErrNotExist):
		return false
	case err != nil:
		c.fail(path, "the file cannot be read (%v); make it readable or remove it", reason(err))
	default:
		c.parse(path, text)
	}
	return true
}

// reason returns the cause of a file error without the path, which the message names already.
func reason(err error) error {
	if pathError, ok := errors.AsType[*fs.PathError](err); ok {
		return pathError.Err
	}
	return err
}

// blocks are the labelled blocks of one file. The library decodes them as it does for the tools: blocks with one label
// add up.
type blocks struct {
	Credentials map[string]map[string]any `hcl:"credentials"`
	Hosts       map[string]struct {
		Services map[string]any `hcl:"services"`
	} `hcl:"host"`
	Helpers map[string]struct {
		Args []string `hcl:"args"`
	} `hcl:"credentials_helper"`
	Protocols struct {
		RetryCount     *int `hcl:"retry_count"`
		TimeoutSeconds *int `hcl:"request_timeout_seconds"`
	} `hcl:"registry_protocols"`
	PluginCacheDir string `hcl:"plugin_cache_dir"`
}

// parse reads the text of one file, which is HCL 1 or JSON, whatever the file's name is. Errors of the library may
// quote the file, so they are not shown.
func (c *Config) parse(path string, text []byte) {
	if err := cmp.Or(textfile.CheckEncodingNoBOM(text), textfile.CheckHCL(text)); err != nil {
		c.fail(path, "%v", err)
		return
	}
	parsed, err := hcl.ParseBytes(text)
	if err != nil {
		line := 0
		if at := (*hclparser.PosError)(nil); errors.As(err, &at) {
			line = at.Pos.Line
		}
		c.fail(position(path, line), "syntax error; the file cannot be used")
		return
	}
	isJSON := bytes.HasPrefix(bytes.TrimSpace(text), []byte("{"))
	var out blocks
	for _, item := range parsed.Node.(*ast.ObjectList).Items {
		at, name := position(path, item.Pos().Line), keyText(item.Keys[0])
		// Case matters for provider_installation, and for nothing else.
		switch lower := strings.ToLower(name); {
		case lower == "registry_protocols" && c.tool != provider.OpenTofu: // terraform does not know it
		case name == "provider_installation":
			c.readInstallation(item, path, isJSON)
		case decode(&out, item) != nil:
			c.fail(at, "this %s block cannot be read; compare it with "+
				"https://developer.hashicorp.com/terraform/cli/config/config-file", lower)
		}
	}
	c.merge(path, &out)
}

// merge adds the blocks of a file to what earlier files said. A later file wins for each label.
func (c *Config) merge(path string, b *blocks) {
	for _, name := range slices.Sorted(maps.Keys(b.Credentials)) {
		if host, ok := c.parseHost(path, name); ok {
			token, _ := b.Credentials[name]["token"].(string) // the tools ignore a number
			c.tokens[host] = newToken(token, fmt.Sprintf("credentials %q in %s", name, path))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(b.Hosts)) {
		if host, ok := c.parseHost(path, name); ok {
			c.Hosts[host] = Host{b.Hosts[name].Services, path}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(b.Helpers)) {
		if c.helper != nil && c.helper.name != name {
			c.fail(path, "there are two credentials_helper blocks, %q and %q; remove one", c.helper.name, name)
			continue
		}
		c.helper = &helper{name: name, args: b.Helpers[name].Args}
	}
	c.PluginCacheDir = cmp.Or(c.PluginCacheDir, b.PluginCacheDir) // the first file wins
	c.RetryCount = cmp.Or(b.Protocols.RetryCount, c.RetryCount)
	c.TimeoutSeconds = cmp.Or(b.Protocols.TimeoutSeconds, c.TimeoutSeconds)
}

// parseHost reads the label of a block. An invalid one is an error: the registry that it was meant for would be asked
// without it.
func (c *Config) parseHost(path, label string) (string, bool) {
	host, err := provider.ParseHost(label)
	if err != nil {
		c.fail(path, "%q is not a valid host name (%v); write it as in a source, without https://", label, err)
	}
	return host, err == nil
}

// position returns file:line. In JSON the library knows no lines.
func position(path string, line int) string {
	if line == 0 {
		return path
	}
	return fmt.Sprintf("%s:%d", path, line)
}

// keyText returns a key without quotes.
func keyText(key *ast.ObjectKey) string {
	text, _ := key.Token.Value().(string)
	return text
}

func decode(out any, items ...*ast.ObjectItem) error {
	return hcl.DecodeObject(out, &ast.ObjectList{Items: items})
}

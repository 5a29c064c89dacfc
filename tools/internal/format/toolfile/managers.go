package toolfile

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

var toolsByName = map[string]provider.Tool{
	"terraform": provider.Terraform, "opentofu": provider.OpenTofu, "tofu": provider.OpenTofu, "terragrunt": terragrunt,
}

// toolNamed recognizes a name, also after a directory or one of mise's backends, as in "aqua:hashicorp/terraform".
func toolNamed(name string) (provider.Tool, bool) {
	name, _, _ = strings.Cut(name, "[") // options, as in "ubi:opentofu/opentofu[exe=tofu]"
	tool, ok := toolsByName[strings.TrimSuffix(name[strings.LastIndexAny(name, `:/\`)+1:], ".exe")]
	return tool, ok
}

// settings returns the words of each line that has more than a comment.
func settings(text string) (lines [][]string) {
	for line := range strings.Lines(strings.ReplaceAll(text, "\r", "\n")) {
		setting, _, _ := strings.Cut(line, "#")
		if words := strings.Fields(setting); len(words) > 0 {
			lines = append(lines, words)
		}
	}
	return lines
}

// parseSingle returns the parser of a file that has only the version of one tool.
func parseSingle(tool provider.Tool) func(string) ([]Choice, error) {
	return func(text string) ([]Choice, error) {
		if lines := settings(text); len(lines) > 0 {
			return []Choice{{Tool: tool, Version: strings.Join(lines[0], " ")}}, nil
		}
		return nil, nil
	}
}

// parseASDF takes the first version of a line. Further ones are fallbacks.
func parseASDF(text string) (choices []Choice, _ error) {
	for _, words := range settings(text) {
		if tool, ok := toolNamed(words[0]); ok && len(words) > 1 {
			choices = append(choices, Choice{Tool: tool, Version: words[1]})
		}
	}
	if git.FindConflict([]byte(text)) != nil {
		for i, c := range choices {
			if slices.ContainsFunc(choices, func(other Choice) bool { return other.Tool == c.Tool && other.Version != c.Version }) {
				choices[i].Version = "a merge conflict" // which Check rejects
			}
		}
	}
	return choices, nil
}

// maxMiseNesting bounds the brackets and dots of a file, and so its depth. The TOML parser has no limit, and needs quadratic memory.
const maxMiseNesting = 5000

func parseMise(text string) (choices []Choice, _ error) {
	if strings.Count(text, "[")+strings.Count(text, "{")+strings.Count(text, ".") > maxMiseNesting {
		return nil, fmt.Errorf("more than %d brackets and dots", maxMiseNesting)
	}
	var file map[string]any
	if _, err := toml.Decode(text, &file); err != nil {
		syntax, _ := errors.AsType[toml.ParseError](err) // its message quotes the file, whose [env] may have credentials
		return nil, fmt.Errorf("invalid TOML in line %d", syntax.Position.Line)
	}
	tools, _ := file["tools"].(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(tools)) {
		tool, ok := toolNamed(name)
		if !ok {
			continue
		}
		choices = append(choices, Choice{Tool: tool, Version: miseVersion(tools[name])})
		if tables, ok := tools[name].([]map[string]any); ok { // a lock has one for each version, in any order
			for _, table := range tables[1:] {
				choices = append(choices, Choice{Tool: tool, Version: miseVersion(table)})
			}
		}
	}
	return choices, nil
}

const miseLock = "mise.lock"

var quotedURL = lazyregexp.New(`"https?://[^"\n]*"`)

// parseMiseLock drops the URLs, whose dots would take a lock of many tools past maxMiseNesting.
func parseMiseLock(text string) ([]Choice, error) {
	return parseMise(quotedURL.ReplaceAllString(text, `""`))
}

// applyMiseLock replaces what mise's settings ask for with the locked version. An entry that they no longer ask for is stale.
func applyMiseLock(choices, locked []Choice) {
	for i, c := range choices {
		match := slices.IndexFunc(locked, func(entry Choice) bool { return entry.Tool == c.Tool && !c.Excludes(entry.Version) })
		if match >= 0 && strings.HasSuffix(c.File, ".toml") {
			choices[i] = locked[match]
		}
	}
}

// miseVersion reads a string, a table with options, or a list of either, whose first element is the one on PATH.
func miseVersion(value any) string {
	switch value := value.(type) {
	case string:
		return strings.TrimSpace(value)
	case map[string]any:
		if prefix, ok := value["prefix"]; ok {
			return miseVersion(prefix)
		}
		return miseVersion(value["version"])
	case []map[string]any: // [[tools.terraform]]
		return miseVersion(value[0])
	case []any:
		if len(value) > 0 {
			return miseVersion(value[0])
		}
	}
	return ""
}

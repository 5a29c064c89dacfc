package savedplan

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/zclconf/go-cty/cty"
	ctyjson "github.com/zclconf/go-cty/cty/json"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/hclfile"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/process"
)

// Ephemeral has the names of a root's ephemeral variables. Their values are no input of a plan: a plan file does not keep them, and
// an apply supplies them anew, as with a token that has been renewed since. A record has the list that its digests were made with.
type Ephemeral []string

// Given returns the entry of Description.Variables which says that an ephemeral variable had a value, from whatever source.
func Given(name string) string { return "var." + name }

// Missing returns the variables that had a value for a plan, and have none among the present ones.
func (r Description) Missing(present []string) []string {
	return slices.DeleteFunc(slices.Clone(r.Ephemeral), func(name string) bool {
		return !slices.Contains(r.Variables, Given(name)) || slices.Contains(present, Given(name))
	})
}

// Split separates the flags that set nothing but ephemeral variables from a command line.
func (e Ephemeral) Split(line tfcli.CommandLine) (rest tfcli.CommandLine, ephemeral []tfcli.Flag) {
	rest = line
	rest.Flags = nil
	for _, f := range line.Flags {
		if e.isSetBy(f) {
			ephemeral = append(ephemeral, f)
		} else {
			rest.Flags = append(rest.Flags, f)
		}
	}
	return rest, ephemeral
}

// Strip returns a command line without those flags.
func (e Ephemeral) Strip(line tfcli.CommandLine) tfcli.CommandLine {
	rest, _ := e.Split(line)
	return rest
}

func (e Ephemeral) isSetBy(f tfcli.Flag) bool {
	switch {
	case len(e) == 0:
	case f.Name == "var":
		name, _, isPair := strings.Cut(f.Value, "=")
		return isPair && slices.Contains(e, name)
	case f.Name == "var-file":
		values := hclfile.ReadValues(f.Value)
		return len(values) > 0 && len(e.others(values)) == 0
	}
	return false
}

func (e Ephemeral) others(values map[string]cty.Value) map[string]cty.Value {
	others := maps.Clone(values)
	maps.DeleteFunc(others, func(name string, _ cty.Value) bool { return slices.Contains(e, name) })
	return others
}

// Environment returns the environment variables that are inputs of a plan. resolve makes the paths of flags absolute.
func (e Ephemeral) Environment(environ process.Env, resolve func(tfcli.CommandLine) tfcli.CommandLine) (inputs process.Env) {
	for _, variable := range environ.Only("TF_VAR_", "TF_CLI_ARGS") {
		name, value, _ := strings.Cut(variable, "=")
		if short, isValue := strings.CutPrefix(name, "TF_VAR_"); isValue || len(e) == 0 {
			if !slices.Contains(e, short) {
				inputs = append(inputs, variable)
			}
			continue
		}
		line, err := tfcli.ParseFlags("plan", value)
		if err != nil { // it is for another command
			inputs = append(inputs, variable)
		} else if rest := e.Strip(resolve(line)).Args(); len(rest) > 0 {
			inputs = append(inputs, fmt.Sprintf("%s=%q", name, rest))
		}
	}
	return inputs
}

// VariableFile returns a digest of a variable file without the ephemeral values. It is empty if the file has no others.
func (e Ephemeral) VariableFile(file string) string {
	if len(e) == 0 {
		return digest.File(file)
	}
	values := hclfile.ReadValues(file)
	others := e.others(values)
	text, err := ctyjson.SimpleJSONValue{Value: cty.ObjectVal(others)}.MarshalJSON()
	switch {
	case values == nil, err != nil:
		return digest.File(file)
	case len(others) == 0:
		return ""
	}
	return digest.Of(string(text))
}

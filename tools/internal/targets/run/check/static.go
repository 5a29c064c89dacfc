package check

import (
	"fmt"
	"maps"
	"path/filepath"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
)

// prepareLoading lets the tool load the private copy of a module, for which it may need variables. It returns the flags for init.
func (s *session) prepareLoading(dir string, environ process.Env, args []string) (flags []string, err error) {
	line, err := tfcli.Parse(args, environ.Get)
	if err != nil {
		return nil, err
	}
	flags = tfcli.CommandLine{Flags: line.Only("test-directory")}.Args()
	tool := provider.Tool(s.Tool)
	if tool != provider.OpenTofu && !line.Has("var", "var-file") {
		return flags, nil
	}
	inputs := config.Inputs{Environ: environ, Arguments: line.Resolve(dir, dir).VariableArguments()}
	c, err := config.Read(dir, config.Options{Tool: tool, Base: dir, Tests: true, Records: true, Inputs: inputs})
	if err != nil { // init has the better message
		return flags, nil
	}
	if line.Command == "validate" { // the values belong to the module's roots, and validate treats all others as unknown too
		for _, r := range c.ProviderRepetitions {
			if r.Unset != "" {
				fmt.Fprintf(s.Stderr, "Note: the block of provider %s is not validated, because its for_each needs var.%s. "+
					"To include it, set TF_VAR_%[2]s in env of %s.\n", r.Provider, r.Unset, s.Label)
			}
		}
		if err := config.EmptyInstances(c.ProviderRepetitions); err != nil {
			return nil, err
		}
	}
	values := c.Instances
	maps.Copy(values, c.Static)
	if len(values) == 0 { // older versions reject the flag
		return flags, nil
	}
	file := filepath.Join(s.home, "static.tfvars")
	return append(flags, "-var-file="+file), fsutil.Save(file, tfcli.FormatVariables(values))
}

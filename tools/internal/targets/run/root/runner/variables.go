package runner

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/hclfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/xslices"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
	"rules_tf_mirror/tools/internal/targets/run/root/workdir"
)

// Variables has the variable files that commands get as flags. Commands that do not plan get none unless the
// configuration uses a feature that needs them: older versions reject the flag there, and a saved plan must keep its
// own values.
type Variables struct {
	Planning  []string
	Static    []string // what every command needs
	Ephemeral []string // what applying a saved plan needs besides
	Instances []string // what the other commands need besides
}

// Inputs returns the values of a run for static evaluation, in the order of their precedence.
func Inputs(t *target.Root, dir workdir.Dir, line tfcli.CommandLine) config.Inputs {
	in := config.Inputs{Environ: t.Environ}
	for _, file := range variableFiles(t, dir) {
		in.Arguments = append(in.Arguments, config.Argument{File: file})
	}
	in.Arguments = append(in.Arguments, line.VariableArguments()...)
	return in
}

func depsFile(t *target.Root) string { return filepath.Join(t.Scratch, "deps.tfvars") }

// variableFiles returns the target's variable files. The last one wins.
func variableFiles(t *target.Root, dir workdir.Dir) []string {
	if len(dir.DepValues()) == 0 {
		return t.VarPaths
	}
	return append(slices.Clip(t.VarPaths), depsFile(t))
}

// WriteDeps writes the values of tfvars_deps, unless the target's own variable file has the right ones. It precedes Inputs.
func WriteDeps(t *target.Root, dir workdir.Dir) error {
	_, err := writeValues(depsFile(t), dir.DepValues())
	return err
}

// WriteVariables writes the variable files of a run.
func WriteVariables(t *target.Root, dir workdir.Dir, lease *workdir.Lease, c *config.Configuration, backendType string) (Variables, error) {
	var v Variables
	var err error
	if v.Static, err = writeValues(filepath.Join(t.Scratch, "static.tfvars"), c.Static); err != nil {
		return v, err
	}
	if v.Ephemeral, err = writeValues(filepath.Join(t.Scratch, "apply.tfvars"), c.Ephemeral); err != nil {
		return v, err
	}
	if v.Instances, err = writeValues(filepath.Join(t.Scratch, "instances.tfvars"), c.Instances); err != nil {
		return v, err
	}
	autoLoaded := map[string]string{}
	if backendType == tfcli.Remote { // which takes no variable flags
		for name, file := range t.AutoLoadedFiles() {
			autoLoaded[name] = fsutil.Load(file)
		}
	} else {
		v.Planning = variableFiles(t, dir)
	}
	return v, dir.Generate(lease, ".auto.tfvars", autoLoaded)
}

// writeValues returns the file, or none if there are no values.
func writeValues(file string, values map[string]cty.Value) ([]string, error) {
	if len(values) == 0 {
		return nil, nil
	}
	return []string{file}, fsutil.Save(file, tfcli.FormatVariables(values))
}

func (v Variables) flags(line tfcli.CommandLine, tool provider.Tool) (flags []tfcli.Flag) {
	return xslices.Map(v.files(line, tool), func(file string) tfcli.Flag { return tfcli.Option("var-file", file) })
}

func (v Variables) files(line tfcli.CommandLine, tool provider.Tool) (files []string) {
	if line.Plans() {
		return v.Planning
	}
	if line.TakesStaticVariables(tool) {
		files = append(files, v.Static...)
	}
	if line.Command == "apply" {
		files = append(files, v.Ephemeral...)
	} else if line.TakesStaticVariables(tool) {
		files = append(files, v.Instances...)
	}
	return files
}

// ErrVariables says that a variable file or a -var flag is invalid.
var ErrVariables = errors.New("invalid variables")

// CheckVariables stops a command whose variables cannot be read. terraform 1.15 reports that, plans with the defaults
// instead, and exits with 0.
func CheckVariables(t *target.Root, dir workdir.Dir, line tfcli.CommandLine) error {
	return CheckValues(dir.Path(), t.VarPaths, line)
}

// CheckValues is CheckVariables for a working directory and some further variable files.
func CheckValues(dir string, files []string, line tfcli.CommandLine) error {
	files = slices.Clone(files)
	for _, name := range fsutil.Names(dir) {
		if filekind.IsAutoLoaded(name) {
			files = append(files, filepath.Join(dir, name))
		}
	}
	for _, f := range line.Only("var-file") {
		files = append(files, f.Value)
	}
	for _, file := range files {
		if err := hclfile.CheckVariableFile(file); err != nil {
			return fmt.Errorf("%w: %w.\nCorrect the variable file or its path. That of -var-file is relative to your working directory", ErrVariables, err)
		}
	}
	for _, f := range line.Only("var") {
		if name, _, isPair := strings.Cut(f.Value, "="); !isPair || strings.HasSuffix(name, " ") {
			return fmt.Errorf("%w: -var takes NAME=VALUE, without a space before the equals sign", ErrVariables)
		}
	}
	return nil
}

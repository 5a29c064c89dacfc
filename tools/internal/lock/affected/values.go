package affected

import (
	"context"
	"errors"
	"os/exec"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/hclfile"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/lock/affected/changeset"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// optionalValues is what some variable files say that Terraform does not load by itself. A script may pass any of them with -var-file.
type optionalValues struct {
	isSet  map[string]bool // by the name of a variable
	files  []string        // the variable files, without those for backends
	upward []string        // the paths in them, which start from the root module

	backends []map[string]cty.Value // the settings in each file for -backend-config, such as prod.tfbackend or backend.hcl
}

// readOptionalValues returns them by the nearest directory with a configuration above the files, or else by "".
func (w *workspace) readOptionalValues() map[string]optionalValues {
	all := map[string]optionalValues{}
	for _, d := range w.Tree.All {
		for _, name := range d.Files {
			isLoaded := definesDirectory(name) || filekind.IsAutoLoaded(name) && w.owners.isConfigured[w.path(d.Path)]
			isBackend := isBackendFile(path.Join(d.Path, name))
			if isLoaded || !isBackend && !holdsValues(name) {
				continue
			}
			file := w.path(path.Join(d.Path, name))
			owner := w.owners.nearest(file)
			v := all[owner]
			if v.isSet == nil {
				v.isSet = map[string]bool{}
			}
			values := hclfile.ReadValues(file)
			if isBackend {
				v.backends = append(v.backends, values)
			} else if path.Ext(name) != ".tfbackend" {
				v.files = append(v.files, file)
			}
			if strings.Contains(name, ".tfvars") {
				for variable := range values {
					v.isSet[variable] = true
				}
				v.upward = xslices.AppendNew(v.upward, config.UpwardPaths(changeset.ReadText(file))...)
			}
			all[owner] = v
		}
	}
	return all
}

// isBackendFile reports whether a path has the name of a file for -backend-config, such as prod.tfbackend or backends/prod.hcl.
func isBackendFile(file string) bool {
	hasExtension := slices.Contains([]string{".tfbackend", ".hcl", ".conf", ".config", ".tfvars"}, path.Ext(file))
	return hasExtension && strings.Contains(path.Base(path.Dir(file))+path.Base(file), "backend")
}

// holdsValues reports whether a file has the name of one for -var-file or -backend-config.
func holdsValues(name string) bool {
	return slices.Contains([]string{".tfvars", ".tfbackend"}, path.Ext(strings.TrimSuffix(name, ".json")))
}

// optionalFor returns those in and above a directory, and those that belong to none.
func (w *workspace) optionalFor(name string) []optionalValues {
	dirs := append(withParents(w.path(name)), "")
	return xslices.Map(dirs, func(dir string) optionalValues { return w.optional[dir] })
}

// inputsOfModule returns the values of a root module's variables. One that a script may set is unknown, so its default hides no file.
func (w *workspace) inputsOfModule(name string) config.Inputs {
	inputs, optional := w.inputsOfShell(name), w.optionalFor(name)
	inputs.IsUncertain = func(variable string) bool {
		return slices.ContainsFunc(optional, func(v optionalValues) bool { return v.isSet[variable] }) || w.isSetByScript(variable)
	}
	return inputs
}

// inputsOfUnit is inputsOfModule for a unit. Its configuration names the files of other directories that it uses.
func (w *workspace) inputsOfUnit(name string) config.Inputs {
	inputs := w.inputsOfShell(name)
	inputs.IsUncertain = func(variable string) bool {
		return w.optional[w.path(name)].isSet[variable] || w.isSetByScript(variable)
	}
	return inputs
}

// scriptVariable matches where a script gives a value to one of Terraform's variables.
var scriptVariable = lazyregexp.New(`(?:\bTF_VAR_|(?:^|[^\w-])--?var[\s=,"'\\]+)([\w-]+)`)

// variablesOfScripts returns workspace.isSetByScript. It searches the tracked files on first use, since most configurations need no value.
func (w *workspace) variablesOfScripts(ctx context.Context) func(name string) bool {
	search := sync.OnceValues(func() (map[string]bool, error) {
		out, err := git.Runner{Dir: w.Tree.Top}.Run(ctx, "grep", "--no-color", "--no-line-number", "--no-column", "-I", "-h", "--fixed-strings",
			"-e", "TF_VAR_", "-e", "-var", "--", ":/", ":/!*.md", ":/!*.rst", ":/!*.adoc", ":/!*.tf", ":/!*.hcl")
		if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == 1 || w.changes == nil { // no match, or maybe no repository
			err = nil
		}
		isSet := map[string]bool{}
		for _, line := range codeOf(out) {
			for _, match := range scriptVariable.FindAllStringSubmatch(line, -1) {
				isSet[match[1]] = true
			}
		}
		return isSet, err
	})
	return func(name string) bool {
		if w.IsDeploying || w.Environ.Get("TF_VAR_"+name) != "" { // that script runs this command
			return false
		}
		isSet, err := search()
		return isSet[name] || err != nil
	}
}

// inputsOfShell returns what TF_VAR_* and TF_CLI_ARGS* give to the variables of a directory.
func (w *workspace) inputsOfShell(name string) config.Inputs {
	inputs := config.Inputs{Environ: w.Environ}
	line, _ := tfcli.Parse([]string{"plan"}, w.Environ.Get) // the plan reports the error
	for _, flag := range line.Only("var", "var-file") {
		if flag.Name == "var" {
			inputs.Arguments = append(inputs.Arguments, config.Argument{Assignment: flag.Value})
		} else {
			inputs.Arguments = append(inputs.Arguments, config.Argument{File: fsutil.Absolute(w.Tree.Abs(name), flag.Value)})
		}
	}
	return inputs
}

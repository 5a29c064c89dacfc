// Package environment knows the tf:environments directive: its syntax, the environments that it gives to a root
// module, the comment that marks their rules, and the names of the files that hold values.
//
// Paths are relative to the workspace, with slashes.
package environment

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// Keyword is the name of the directive.
const Keyword = "tf_environments"

// Directive is one tf_environments directive. Its values have placeholders.
type Directive struct {
	Dir string // of its BUILD file

	Names         []string // of envs
	Target        string
	VarFiles      []Pattern
	BackendFiles  []Pattern
	Workspace     string
	Variables     map[string]string
	BackendConfig map[string]string
}

// Pattern names files, relative to the root module or, after //, to the workspace. It may contain *.
type Pattern struct {
	Path     string
	Optional bool
}

var validName = lazyregexp.New(`^\w[\w.+@-]*$`)

// Parse reads the value of a directive in the BUILD file of a directory.
func Parse(dir, text string) (*Directive, error) {
	d := &Directive{Dir: dir, Variables: map[string]string{}, BackendConfig: map[string]string{}}
	words, err := splitWords(text)
	if err != nil {
		return nil, err
	}
	for _, word := range words {
		if err := checkSyntax(word); err != nil {
			return nil, err
		}
		key, value, _ := strings.Cut(unquote(word), "=")
		if err := d.set(key, value); err != nil {
			return nil, fmt.Errorf("%s: %w", key, err)
		}
	}
	if len(d.Names) == 0 && !slices.ContainsFunc(d.patterns(), Pattern.varies) {
		return nil, fmt.Errorf("it names no environments. Put %s into var_files or backend_files, or add envs=dev,prod", envName)
	}
	return d, nil
}

func (d *Directive) set(key, value string) (err error) {
	switch key {
	case "envs":
		err = d.addNames(value)
	case "name":
		err = setOnce(&d.Target, value)
	case "workspace":
		err = setOnce(&d.Workspace, value)
	case "var_files":
		d.VarFiles, err = addPattern(d.VarFiles, value)
		if name := strings.TrimSuffix(strings.TrimSuffix(value, "?"), ".json"); err == nil && path.Ext(name) != ".tfvars" {
			err = fmt.Errorf("%q does not end with .tfvars or .tfvars.json", value)
		}
	case "backend_files":
		d.BackendFiles, err = addPattern(d.BackendFiles, value)
	case "tfvars":
		err = assign(d.Variables, value)
	case "backend_config":
		err = assign(d.BackendConfig, value)
	default:
		return errors.New("unknown key. The keys are backend_config, backend_files, envs, name, tfvars, var_files and workspace")
	}
	if value == "" {
		return fmt.Errorf("no value. Write %s=VALUE and quote a value with spaces", key)
	}
	return err
}

func (d *Directive) addNames(list string) error {
	for name := range strings.SplitSeq(list, ",") {
		if !validName.MatchString(name) {
			return fmt.Errorf("invalid environment name %q", name)
		}
		d.Names = append(d.Names, name)
	}
	return nil
}

func setOnce(field *string, value string) error {
	if *field != "" {
		return errors.New("it is set twice")
	}
	*field = value
	return nil
}

func assign(values map[string]string, assignment string) error {
	name, value, ok := strings.Cut(assignment, "=")
	if !ok || name == "" {
		return errors.New("expected NAME=VALUE")
	}
	values[name] = value
	return nil
}

func addPattern(patterns []Pattern, text string) ([]Pattern, error) {
	var p Pattern
	p.Path, p.Optional = strings.CutSuffix(text, "?")
	switch {
	case strings.Contains(p.Path, ","):
		return nil, fmt.Errorf("%q is a list. Repeat the key for each file", text)
	case strings.ContainsAny(p.Path, `:\`), strings.Contains(p.Path, "**"), path.IsAbs(strings.TrimPrefix(p.Path, "//")):
		return nil, fmt.Errorf("invalid path %q. Expected one with slashes, relative to the root module or, after //, to the workspace", text)
	}
	return append(patterns, p), nil
}

func (d *Directive) patterns() []Pattern { return slices.Concat(d.VarFiles, d.BackendFiles) }

func (p Pattern) varies() bool { return strings.Contains(p.Path, envName) }

package root

import (
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/params"
	"rules_tf_mirror/tools/internal/provider"
	"rules_tf_mirror/tools/internal/stage"
)

// mainRepository is the name of the workspace in runfiles paths.
const mainRepository = "_main"

// Target is a tf_root_module as its parameter file describes it. Files and directories are named by runfiles paths.
type Target struct {
	Label       string   `json:"label"`
	ModuleLabel string   `json:"module_label"`
	Module      string   `json:"module"`      // directory of the root module
	Directories []string `json:"directories"` // of the root module and its transitive deps
	Files       []string `json:"files"`       // their srcs and data
	Generated   []string `json:"generated"`   // those of Files that the checkout does not have

	Mirror      string            `json:"mirror"`       // index of the mirror
	MirrorFiles map[string]string `json:"mirror_files"` // by the paths in the index

	Backend string `json:"backend"` // JSON, as {"s3": {"bucket": "acme"}}; empty: that of the configuration
	InPlace *bool  `json:"in_place"`

	VarFiles    []string          `json:"var_files"`
	Values      string            `json:"values"`       // a file with tfvars and the staged paths of Deps; empty if there are none
	Deps        map[string]string `json:"deps"`         // tfvars_deps, by variable
	Executables []string          `json:"executables"`  // those of Deps that have runfiles
	DepRunfiles []string          `json:"dep_runfiles"` // their runfiles

	Env      map[string]string `json:"env"`
	Upstream []Upstream        `json:"upstream"`
}

// inputs are a target's files on this machine.
type inputs struct {
	module      stage.Module // with tfvars_deps among its files
	varFiles    []string     // the last one wins
	depRunfiles []string
	attribute   *backend // nil without a backend attribute
}

func (t *Target) locate(launcher *params.Target, tool provider.Tool, checkout string) (in inputs, err error) {
	find := func(name string) string {
		found, problem := launcher.Runfile(name)
		err = errors.Join(err, problem)
		return found
	}
	in.module = stage.Module{Tool: tool, Label: t.ModuleLabel, Dir: t.Module, Files: map[string]string{}}
	index := find(t.Mirror)
	if err != nil {
		return in, err
	}
	in.module.Mirror, err = stage.ReadMirror(index)
	for i, pkg := range in.module.Mirror.Packages {
		in.module.Mirror.Packages[i].Stamp = find(t.MirrorFiles[pkg.Stamp])
	}
	for i, pkg := range in.module.Mirror.Modules {
		in.module.Mirror.Modules[i].Archive = find(t.MirrorFiles[pkg.Archive])
	}
	for _, name := range t.Files {
		in.module.Files[name] = sourcePath(checkout, name)
	}
	for _, name := range t.Generated {
		in.module.Files[name] = find(name)
	}
	for _, name := range t.Deps {
		in.module.Files[name] = find(name)
	}
	for _, name := range append(slices.Clip(t.VarFiles), t.Values) {
		if name != "" {
			in.varFiles = append(in.varFiles, find(name))
		}
	}
	for _, name := range t.DepRunfiles {
		in.depRunfiles = append(in.depRunfiles, find(name))
	}
	if err == nil && t.Backend != "" {
		in.attribute, err = parseAttribute(t.Backend)
	}
	return in, err
}

// sourcePath returns where a runfiles path is in the checkout. It is empty for another repository.
func sourcePath(checkout, name string) string {
	if repository, rest, _ := strings.Cut(name, "/"); repository == mainRepository {
		return filepath.Join(checkout, rest)
	}
	return ""
}

// packageName returns the target's package as a path relative to the workspace.
func (t *Target) packageName() string {
	pkg, _, _ := strings.Cut(strings.TrimPrefix(t.Label, "//"), ":")
	return path.Clean(pkg)
}

func parseAttribute(text string) (*backend, error) {
	var types map[string]settings
	if err := json.Unmarshal([]byte(text), &types); err == nil && len(types) == 1 {
		for name, config := range types {
			return &backend{name, config.with(nil)}, nil
		}
	}
	return nil, fmt.Errorf("invalid backend attribute: expected one type with its settings, such as %s", `{"s3": {"bucket": "acme"}}`)
}

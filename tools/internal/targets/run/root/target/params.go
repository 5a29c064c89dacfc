// Package target describes a tf_root_module for one run: its attributes, its files on this machine and its directory in
// .bazel-tf.
package target

import (
	"encoding/json"
	"fmt"
	"path"
	"strings"

	"github.com/bazelbuild/buildtools/labels"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/targets/run/staging"
	"rules_tf_mirror/tools/internal/targets/run/usercheck"
)

// MainRepository is the name of the workspace in runfiles paths.
const MainRepository = "_main"

// Params is a tf_root_module as its parameter file describes it. Files and directories are named by runfiles paths.
type Params struct {
	Label       string   `json:"label"`
	ModuleLabel string   `json:"module_label"`
	Module      string   `json:"module"`      // directory of the root module
	Directories []string `json:"directories"` // of the root module and its transitive deps
	Files       []string `json:"files"`       // their srcs and data
	Generated   []string `json:"generated"`   // those of Files that the checkout does not have
	Globs       []Glob   `json:"globs"`       // more data, which a staged tree takes from the checkout

	ModuleProviders []string `json:"module_providers"` // that attribute of the module

	Mirror      string            `json:"mirror"`       // index of the mirror
	MirrorFiles map[string]string `json:"mirror_files"` // by the paths in the index

	ExcludeVersions []string `json:"exclude_versions"` // of tf.download

	Backend string `json:"backend"` // JSON, as {"s3": {"bucket": "acme"}}; empty: that of the configuration
	InPlace *bool  `json:"in_place"`

	BackendFiles  []string       `json:"backend_files"`
	BackendConfig tfcli.Settings `json:"backend_config"`
	Workspace     string         `json:"workspace"`

	VarFiles    []string          `json:"var_files"`
	Values      string            `json:"values"`      // a file with tfvars and the staged paths of Deps; empty if there are none
	Deps        map[string]any    `json:"deps"`        // tfvars_deps, by variable: a path, or a list or map of paths
	Executables []Executable      `json:"executables"` // those of Deps that have runfiles
	Texts       map[string]string `json:"texts"`       // tfvars_contents, by variable

	BeforeApply []Executable        `json:"before_apply"`
	Artifacts   map[string][]string `json:"artifacts"` // by label, the files that must be the same for a plan and its apply
	Included    map[string][]string `json:"included"`  // by label, the generated files whose content is a part of a plan
	Deployed    []string            `json:"deployed"`  // those of Files and Deps that reading the state does not need
	Relocated   map[string]string   `json:"relocated"` // where the runfiles have those of Generated that are not at their own path
	Twins       []Twin              `json:"twins"`

	// IsReader says that this is not the root's own executable, but one that reads its state for other roots. It lacks the plan
	// checks and some variables.
	IsReader bool `json:"is_reader"`
	// OnlyReadsState says that the run does without Deployed and Texts, which Bazel may not have built.
	OnlyReadsState bool `json:"-"`

	PlanChecks []usercheck.Check       `json:"plan_checks"`
	Built      []staging.BuiltProvider `json:"built"`
	BuiltData  []string                `json:"built_data"` // their runfiles

	FastPlans    bool `json:"fast_plans"`
	HasLocalTool bool `json:"has_local_tool"` // the tool was not downloaded for the platform of the mirror

	Env      map[string]string   `json:"env"`
	EnvFiles map[string][]string `json:"env_files"` // by the text in Env that stands for them, such as $(rootpath //app:config)
	Upstream []Upstream          `json:"upstream"`
}

// Glob is a pattern of a tf_glob.
type Glob struct {
	Package string `json:"package"`
	Pattern string `json:"pattern"`
}

// Upstream is a root in after or tfvars_from.
type Upstream struct {
	Label     string            `json:"label"`
	Launcher  string            `json:"launcher"`
	After     bool              `json:"after"`
	Variables map[string]string `json:"variables"` // names of its outputs, by the variables that receive them
}

// IsDeclared reports whether the target declares its state.
func (p *Params) IsDeclared() bool {
	return p.Workspace != "" || len(p.BackendFiles) > 0 || len(p.BackendConfig) > 0
}

// Repository returns the first element of the module's runfiles path.
func (p *Params) Repository() string {
	name, _, _ := strings.Cut(p.Module, "/")
	return name
}

// packageName returns the target's package as a path relative to the workspace.
func (p *Params) packageName() string {
	return path.Clean(labels.Parse(p.Label).Package)
}

// AddEnv returns the caller's environment with the variables of the env attribute. terraform does not run in the runfiles, so
// the paths of files are absolute.
func (in *Invocation) AddEnv(environ process.Env) (process.Env, error) {
	var expansions []string
	for call, names := range in.EnvFiles {
		files, err := in.locate(names)
		if err != nil {
			return nil, err
		}
		expansions = append(expansions, call, strings.Join(files, " "))
	}
	for name, value := range in.Env {
		if name == "" || strings.Contains(name, "=") {
			return nil, fmt.Errorf("env of %s: invalid variable name %q", in.Label, name)
		}
		environ = environ.With(name, strings.NewReplacer(expansions...).Replace(value))
	}
	return environ, nil
}

func (p *Params) parseBackend() (*tfcli.Backend, error) {
	if p.Backend == "" {
		return nil, nil
	}
	var types map[string]tfcli.Settings
	if err := json.Unmarshal([]byte(p.Backend), &types); err == nil && len(types) == 1 {
		for name, settings := range types {
			return &tfcli.Backend{Type: name, Config: settings.With(nil)}, nil
		}
	}
	return nil, fmt.Errorf("invalid backend attribute: expected one type with its settings, such as %s", `{"s3": {"bucket": "acme"}}`)
}

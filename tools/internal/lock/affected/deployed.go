package affected

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/config/fileref"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/statelink"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/lock/affected/changeset"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/lock/tgunits"
	"rules_tf_mirror/tools/internal/support/debuglog"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/process"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// deployed is a root module or a unit, with all that its plan may read.
type deployed struct {
	name    string // relative to the workspace
	program string
	stack   string
	targets []string
	statelink.Root
	likely []config.Reference // as in config.Reach

	modules []string // the directories whose files it loads or copies, with its own
	copied  []string // those of them that Terragrunt copies with all their subdirectories
	sources []string // those of them that Terragrunt may add these to
	paths   []fileref.Path
	written []config.Written
	unknown []string // the extension or "" of each file whose directory cannot be computed
	reads   terragrunt.Reads

	flagFiles     []string // those of reads.Files that a flag names, in TF_CLI_ARGS* or extra_arguments
	runsProgram   bool     // with data "external"
	mayBeExcluded bool     // by an exclude block
	isTemplate    bool     // a stack copies it

	providers, calls []string // the sources of its providers and of its remote modules, as far as they are known
	dependencies     []terragrunt.Dependency

	isOpaque bool  // it may load any configuration, as with a computed source or a syntax error
	err      error // why it is broken
}

// readDeployed sets w.deployed, w.stateless and w.owners.
func (w *workspace) readDeployed(ctx context.Context) error {
	w.owners = newOwners(w)
	w.optional = w.readOptionalValues()
	units, isTemplate, err := tgunits.Deployments(ctx, w.Tree, w.Units, w.inputsOfUnit)
	if err != nil {
		return err
	}
	isSource := map[string]bool{}
	for _, u := range units {
		w.deployed, isSource[filepath.ToSlash(u.Source)] = append(w.deployed, w.ofUnit(u)), true
		w.deployed[len(w.deployed)-1].isTemplate = isTemplate[u.Dir]
		for _, source := range u.Possible {
			isSource[filepath.ToSlash(source.Dir)] = isSource[filepath.ToSlash(source.Dir)] || source.IsNamed
		}
	}
	dirs := xslices.Filter(w.Tree.Configured, func(d *buildtree.Directory) bool {
		return !d.HasTerragruntFile() && !isTemplate[d.Path]
	})
	jobs := xslices.Map(dirs, func(d *buildtree.Directory) config.Job {
		return config.Job{Dir: w.Tree.Abs(d.Path), Options: config.Options{
			Tool: w.Tree.Tool, Base: w.Tree.Top, Install: config.InstallNothing, SkipsOverride: w.Tree.SkipsOverride,
			Inputs: w.inputsOfModule(d.Path), Paths: true, Reach: true,
		}}
	})
	isLinked := w.Tree.LinkedConfiguration()
	var others []*deployed
	isUsed := map[string]bool{}
	for i, read := range config.ReadAll(jobs) {
		dir, d := dirs[i], w.ofModule(ctx, dirs[i], read)
		isFragment := w.isFragment(dir.Path, read.Reach, isLinked)
		isDeclared := len(d.targets) > 0 || dir.IsDeployed(&config.Directory{})
		if hasBackend := read.HasBackend || d.State.Type != tfcli.Local; isDeclared || hasBackend && !isFragment && !isSource[w.path(d.name)] {
			w.deployed = append(w.deployed, d)
		} else if !hasBackend && looksLikeRoot(dir.Path, read) {
			others = append(others, d)
		}
		maps.Copy(isUsed, xslices.Set(d.modules[1:]))
	}
	for _, d := range w.deployed {
		maps.Copy(isUsed, xslices.Set(d.modules))
		debuglog.Print("deployed directory", "directory", d.name, "program", d.program, "backend", d.State.Type, "evaluated", !d.isOpaque)
	}
	w.stateless = xslices.Filter(others, func(d *deployed) bool { return !isUsed[w.path(d.name)] })
	slices.SortFunc(w.deployed, func(a, b *deployed) int { return strings.Compare(a.name, b.name) })
	w.owners.noteDeployed(w, isLinked)
	return nil
}

// looksLikeRoot reports whether a directory that nothing calls can be applied as it is. A published module configures no provider and needs
// arguments, and its examples are not meant to last.
func looksLikeRoot(dir string, read *config.Directory) bool {
	isSample := func(name string) bool { return slices.Contains([]string{"example", "examples", "test", "tests"}, name) }
	canRun := read.Reach.HasResources && (read.HasProviderBlock || !read.HasUnsetVariable())
	return canRun && !slices.ContainsFunc(strings.Split(dir, "/"), isSample)
}

// isFragment reports whether a directory only lends its backend to others, which link to that file. One that has just lost its last
// resource still keeps that provider for its state.
func (w *workspace) isFragment(dir string, reach *config.Reach, isLinked map[string]bool) bool {
	isKept := func(b tfversions.Block) bool { return b.State == tfversions.Kept }
	hasState := reach.HasResources || slices.ContainsFunc(w.Records[dir].Parts(), isKept)
	return !hasState && reach.Backend != nil && isLinked[w.relative(reach.Backend.File)]
}

// targetsOf returns the root targets of a module. For those in a macro, it has the label of the module.
func (w *workspace) targetsOf(dir string) []string {
	if t := w.Targets[dir]; t.HasUnseenRoots {
		return slices.Concat(t.Roots, t.Modules)
	}
	return w.Targets[dir].Roots
}

func (w *workspace) newDeployed(name, program string) *deployed {
	d := &deployed{name: name, program: program, targets: w.targetsOf(name), modules: []string{w.path(name)}}
	environ := process.Env{"TF_CLOUD_ORGANIZATION=" + stateaddr.ShellOrganization}
	d.Root = statelink.Root{Label: name, Context: stateaddr.Context{Dir: w.Tree.Abs(name), Checkout: w.Tree.Top, Environ: environ}}
	for _, file := range tfcli.FlagFiles(w.Environ.Get) {
		d.flagFiles = append(d.flagFiles, fsutil.RealPath(fsutil.Absolute(w.Tree.Abs(name), file)), fsutil.Absolute(w.Tree.Abs(name), file))
	}
	d.reads.Files = slices.Clone(d.flagFiles)
	return d
}

func (w *workspace) ofModule(ctx context.Context, dir *buildtree.Directory, read *config.Directory) *deployed {
	d := w.newDeployed(dir.Path, string(w.Tree.Tool))
	d.addConfiguration(read)
	for _, values := range w.optionalFor(dir.Path) {
		for _, name := range values.upward {
			d.reads.Mentioned = append(d.reads.Mentioned, w.path(path.Join(dir.Path, name)))
		}
	}
	backend := cmp.Or(read.Reach.Backend, &config.Backend{Type: tfcli.Local})
	d.State, d.Partial = stateaddr.Locate(backend.Type, backend.Settings, d.Context), backend.Partial
	for _, values := range w.optional[w.path(dir.Path)].backends {
		settings := map[string]cty.Value{}
		maps.Copy(settings, backend.Settings)
		maps.Copy(settings, values)
		d.OtherStates = append(d.OtherStates, stateaddr.Locate(backend.Type, settings, d.Context))
	}
	if len(read.Errors) == 0 {
		return d
	}
	d.err, d.isOpaque = errors.New(read.Errors[0]), true
	for _, name := range dir.Configuration { // the error may hide its backend
		file := w.path(path.Join(dir.Path, name))
		kind := config.BackendInText(file, changeset.ReadText(file))
		if kind == "" && w.changes != nil {
			kind = config.BackendInText(file, w.changes.OldText(ctx, file))
		}
		if kind != "" && !read.HasBackend {
			d.State = stateaddr.State{Type: kind}
		}
	}
	return d
}

func (w *workspace) ofUnit(u *tgunits.Deployment) *deployed {
	d := w.newDeployed(u.Dir, fact.Terragrunt)
	d.stack, d.dependencies, d.err, d.isOpaque = u.Stack, u.Dependencies, u.Err, u.Err != nil || u.HasUnknownConfiguration
	d.flagFiles, d.mayBeExcluded = append(d.flagFiles, u.VarFiles...), u.MayBeExcluded || d.isOpaque
	d.copied = xslices.Map(u.Copied, filepath.ToSlash)
	d.modules = append(d.modules, d.copied...)
	d.reads.Add(u.Reads)
	if u.Source != "" {
		d.sources = []string{filepath.ToSlash(u.Source)}
	}
	for _, source := range u.Possible {
		d.sources = append(d.sources, filepath.ToSlash(source.Dir))
	}
	d.modules, d.Context.Dir = append(d.modules, d.sources...), filepath.FromSlash(cmp.Or(cmp.Or(d.sources...), d.Context.Dir))
	if u.Remote != "" || u.MayHaveRemoteSource {
		d.calls = append(d.calls, u.Remote)
	}
	for _, name := range u.Relative {
		for _, dir := range append([]string{w.path(u.Dir)}, d.sources...) {
			d.reads.Mentioned = append(d.reads.Mentioned, path.Join(dir, name))
		}
	}
	for _, dependency := range u.Dependencies { // the plan fails once that unit is deleted
		d.reads.Files = append(d.reads.Files, dependency.Text)
	}
	backend := u.Backend
	if u.Read != nil && u.Read.Reach != nil {
		d.addConfiguration(u.Read)
		backend = cmp.Or(backend, u.Read.Reach.Backend)
	}
	for _, source := range u.Possible {
		if source.Read.Reach != nil {
			d.addConfiguration(source.Read)
		}
		d.isOpaque = d.isOpaque || source.Read.Reach == nil || len(source.Read.Errors) > 0
	}
	if u.Read != nil && len(u.Read.Errors) > 0 && !u.IsPartial { // beside a remote source, a call may lead into the package
		d.err, d.isOpaque = cmp.Or(d.err, errors.New(u.Read.Errors[0])), true
	}
	d.localize(backend, u.Checkout)
	if backend == nil && !u.IsPartial && !d.isOpaque {
		d.State = stateaddr.Locate(tfcli.Local, nil, stateaddr.Context{Dir: w.Tree.Abs(u.Dir), Checkout: w.Tree.Top})
	}
	return d
}

// addConfiguration adds what the Terraform files of a directory and of its local modules say.
func (d *deployed) addConfiguration(read *config.Directory) {
	reach := read.Reach
	d.modules = append(d.modules, xslices.Map(reach.Modules, filepath.ToSlash)...)
	d.paths, d.unknown = slices.Concat(d.paths, reach.Paths), slices.Concat(d.unknown, reach.Unknown)
	d.References, d.likely = slices.Concat(d.References, reach.References), slices.Concat(d.likely, reach.Likely)
	d.written, d.runsProgram = slices.Concat(d.written, reach.Written), d.runsProgram || reach.RunsProgram
	d.reads.Mentioned = append(d.reads.Mentioned, reach.Mentioned...)
	for _, a := range slices.SortedFunc(maps.Keys(read.Constraints), provider.Address.Compare) {
		d.providers = append(d.providers, a.String())
	}
	for _, call := range read.Unknown { // which are all remote calls, because no package was read
		d.calls = append(d.calls, call.Source)
		d.isOpaque = d.isOpaque || call.Source == ""
	}
}

// localize sets the state of a unit, and replaces Terragrunt's placeholders in its references. backend may be nil.
func (d *deployed) localize(backend *config.Backend, checkout string) {
	localized := func(values map[string]cty.Value) map[string]cty.Value {
		return terragrunt.Localize(cty.ObjectVal(values), checkout).AsValueMap()
	}
	for _, r := range slices.Concat(d.References, d.likely) {
		maps.Copy(r.Partial, terragrunt.KnownParts(r.Partial, "config.", r.Arguments["config"]))
		maps.Copy(r.Arguments, localized(r.Arguments))
	}
	if backend != nil && backend.Settings != nil {
		d.State = stateaddr.Locate(backend.Type, localized(backend.Settings), d.Context)
		d.Partial = terragrunt.KnownParts(backend.Partial, "", cty.ObjectVal(backend.Settings))
	} else if backend != nil {
		d.State.Type = backend.Type
	}
}

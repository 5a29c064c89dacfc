package tgunits

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Deployment is a unit that runs, with all that its plan depends on. It may also be a stack whose units cannot all be told.
type Deployment struct {
	Dir   string // relative to the workspace
	Stack string // the directory of the outermost stack file that generates it, or ""

	terragrunt.Trace
	Copied   []string // the absolute directories whose files it gets: its own, and those of its templates
	Source   string   // the absolute directory of a local source
	Checkout string   // its top, for terragrunt.Localize

	// Read has its source and the files that it adds. It has only the latter if the source is remote or unknown, and is nil for a stack.
	Read      *config.Directory
	Remote    string // its source, if that is remote
	IsPartial bool   // Read lacks a part of its configuration
	Err       error  // why it cannot be evaluated

	// Possible has the local modules that an unknown source may be.
	Possible []PossibleSource
}

// PossibleSource is a local module that a unit gets in some runs.
type PossibleSource struct {
	Dir     string // absolute
	IsNamed bool   // a branch of the source spells it out
	Read    *config.Directory
}

// Deployments returns the units under the patterns, without templates and files that are only included. It also returns the directories
// of the templates. inputs are those of the shell.
func Deployments(
	ctx context.Context, t *buildtree.Tree, o Options, inputs func(dir string) config.Inputs,
) (all []*Deployment, isTemplate map[string]bool, err error) {
	o.recorded, o.traces = recordedUnits(t, o.Book), true
	c, err := collect(ctx, t, o, &buildtree.Findings{}) // locking prints those
	if err != nil {
		return nil, nil, err
	}
	runs, isIncluded := map[string]bool{}, map[string]bool{}
	for _, u := range c.units {
		for _, file := range c.evaluated[u.Path].Includes {
			isIncluded[file] = true
		}
		if u.generated != nil && u.generated.templateRuns {
			runs[u.generated.template.Path] = true
		}
	}
	var jobs []config.Job
	var results []**config.Directory // where that of each job goes
	for _, u := range c.units {
		isStack := u.generated != nil && u.generated.Remote != nil && u.generated.Remote.File == filekind.StackFile
		isParent := isIncluded[t.Abs(u.UnitFile())] && hasUnitsBelow(u.Directory) // even with a stray .terraform.lock.hcl
		isTemplate := c.isOnlyTemplate(u) && !runs[u.Path] || slices.Contains(strings.Split(u.Path, "/"), scaffoldDir)
		if isStack || isParent || isTemplate || !c.canPlan(u) {
			continue
		}
		d := c.deployment(t, u)
		needsValues := func(other terragrunt.Dependency) bool { return other.Unknown.Kind == terragrunt.NoValues }
		if c.stacks.isTemplate[u.Path] && slices.ContainsFunc(d.Dependencies, needsValues) { // only its copies can run
			continue
		}
		all, jobs, results = append(all, d), append(jobs, u.reachJob(t, d, u.source.Dir, inputs(u.Path))), append(results, &d.Read)
		for i, source := range d.Possible {
			jobs, results = append(jobs, u.reachJob(t, d, source.Dir, inputs(u.Path))), append(results, &d.Possible[i].Read)
		}
	}
	for i, read := range config.ReadAll(jobs) {
		*results[i] = read
	}
	return append(all, c.incompleteStacks(t)...), c.stacks.isTemplate, c.ignored.err
}

// scaffoldDir has the templates of `terragrunt scaffold`.
const scaffoldDir = ".boilerplate"

// canPlan is false for a unit that is known to be excluded, to lack its values, or to have no configuration for Terraform.
func (c collected) canPlan(u *unit) bool {
	e, isEvaluated := c.evaluated[u.Path]
	if !isEvaluated {
		return isDeployed(u.Directory, u.file)
	}
	generatesCode := slices.ContainsFunc(e.Generated, func(g terragrunt.Generated) bool { return g.Contents.File != "" })
	hasCode := e.Source != (terragrunt.Value{}) || e.Unread.IsSet() || len(u.Configuration) > 0 || generatesCode
	return hasCode && !e.Trace.IsExcluded && (u.generated != nil || !e.Trace.NeedsValues)
}

// isOnlyTemplate is runsOnlyAsCopy, except that a unit whose remote template is not locked yet runs all the same.
func (c collected) isOnlyTemplate(u *unit) bool {
	return !u.onlyCallsTemplates() && c.stacks.runsOnlyAsCopy(u)
}

func (c collected) deployment(t *buildtree.Tree, u *unit) *Deployment {
	d := &Deployment{Dir: u.Path, Copied: []string{t.Abs(u.Path)}, Source: u.localSource, Remote: u.source.Source, Err: u.file.Err}
	if trace := c.evaluated[u.Path].Trace; trace != nil {
		d.Trace = *trace
	} else {
		d.Err = cmp.Or(d.Err, errors.New("its configuration cannot be evaluated"))
		d.MaySetOthers = true
	}
	d.Checkout = u.source.Checkout
	d.IsPartial = u.source.Dir == "" || !u.evaluation.isKnown()
	if u.sourceAt.Unknown.IsSet() {
		d.addPossibleSources(t)
	}
	if g := u.generated; g != nil {
		d.Stack = path.Dir(g.stack)
		stack := c.stacks.evaluated[d.Stack]
		d.Reads.Add(stack.Reads)
		d.Copied = slices.Concat(d.Copied, stack.Nested, []string{t.Abs(g.template.Path)})
	}
	return d
}

// maxPossibleSources bounds the modules that are read for one unit.
const maxPossibleSources = 50

// addPossibleSources sets Possible. If they cannot be told, the unit's configuration is unknown.
func (d *Deployment) addPossibleSources(t *buildtree.Tree) {
	for _, guess := range d.Sources {
		if guess.Glob == "" {
			d.Possible = append(d.Possible, PossibleSource{Dir: guess.Dir, IsNamed: true})
			continue
		}
		d.Guesses = append(d.Guesses, terragrunt.Guess{Dir: guess.Dir, Glob: guess.Glob + "/*.tf"}) // of a module that was deleted
		for _, module := range t.Configured {
			if guess.Matches(t.Abs(module.Path)) {
				d.Possible = append(d.Possible, PossibleSource{Dir: t.Abs(module.Path)})
			}
		}
	}
	if len(d.Possible) > maxPossibleSources || len(d.Possible) == 0 && !d.MayHaveRemoteSource {
		d.Possible, d.HasUnknownConfiguration = nil, true
	}
}

// reachJob returns the job that reads a unit's copy. dir is a local source; without one, the unit's own files stand for that copy.
func (u *unit) reachJob(t *buildtree.Tree, d *Deployment, dir string, inputs config.Inputs) config.Job {
	source := u.source
	source.File, source.Source, source.Version, source.Templates, source.Uncertain = t.Abs(u.UnitFile()), "", "", nil, nil
	source.Dir = cmp.Or(dir, source.Template, t.Abs(u.Path))
	inputs.Given = map[string]cty.Value{}
	if d.MaySetOthers {
		inputs.IsUncertain = func(string) bool { return true }
	}
	for name, value := range d.Inputs {
		inputs.Given[name] = terragrunt.Localize(value, fsutil.Relative(source.Dir, source.Checkout))
	}
	for _, file := range d.VarFiles {
		inputs.Arguments = append(inputs.Arguments, config.Argument{File: file})
	}
	source.Inputs = &inputs
	return config.Job{Unit: &source, Options: config.Options{
		Tool: t.Tool, Base: t.Top, Install: config.InstallNothing, SkipsOverride: t.SkipsOverride, Paths: true, Reach: true,
	}}
}

// incompleteStacks returns the stacks that may generate further units. Leaving those out would hide them from every pipeline.
func (c collected) incompleteStacks(t *buildtree.Tree) (all []*Deployment) {
	isOmitted := xslices.Set(c.stacks.omitted)
	for _, dir := range slices.Sorted(maps.Keys(c.stacks.incomplete)) {
		stack, err := c.stacks.evaluated[dir], c.stacks.invalid[dir]
		addsUnits := func(a terragrunt.Autoinclude) bool {
			return a.Dir == "" || c.stacks.units[fsutil.Relative(t.Top, a.Dir)].dir == nil
		}
		if isOmitted[dir] {
			err = cmp.Or(err, errors.New(withPlace(t, stack.Unread[0], stack.Unread[0].Unknown).Text))
		} else if auto := xslices.Find(stack.Autoincludes, addsUnits); auto.At.File != "" {
			err = cmp.Or(err, errors.New(describe(t, auto.At, "an autoinclude may add units")))
		}
		if err != nil {
			all = append(all, &Deployment{Dir: dir, Stack: dir, Copied: []string{t.Abs(dir)}, IsPartial: true, Err: err})
		}
	}
	return all
}

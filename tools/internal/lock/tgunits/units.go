package tgunits

import (
	"cmp"
	"context"
	"maps"
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/hclfile"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Options say which units to read, besides those under the directive.
type Options struct {
	Patterns buildtree.Patterns
	Book     tfversions.Book
	Remote   config.RemoteFunc

	Templates Templates // those that a plan has chosen; may be nil
	// ReadTemplate returns the text of a locked template, as module.Texts does.
	ReadTemplate func(call fact.Module, digest string) (*fact.Template, error)

	SkipsTests bool // a Terraform before 1.6 reads no test files, and would drop their providers from a committed lock file

	recorded map[string]bool // the files of the units whose records have a required block; set by Read
	traces   bool            // as terragrunt.Evaluator.IsTracing
}

// required returns the blocks of what a directory has required at the last lock.
func (o Options) required(dir string) tfversions.Blocks {
	return o.Book[dir].All().Where(func(b tfversions.Block) bool { return b.State == tfversions.Required })
}

// recordedUnits returns Options.recorded. A generated unit has no file in the tree.
func recordedUnits(t *buildtree.Tree, book tfversions.Book) map[string]bool {
	files := map[string]bool{}
	for dir, r := range book {
		switch d := t.Dirs[dir]; {
		case len(Options{Book: book}.required(dir)) == 0:
		case d != nil && d.HasTerragruntFile():
			files[d.UnitFile()] = true
		case r.Role == tfversions.GeneratedUnit, r.Role == tfversions.Directory && d == nil:
			files[path.Join(dir, filekind.UnitFiles[0])] = true
		}
	}
	return files
}

// hasRecorded reports whether the unit in a directory is locked.
func (o Options) hasRecorded(dir string) bool {
	return slices.ContainsFunc(filekind.UnitFiles, func(name string) bool { return o.recorded[path.Join(dir, name)] })
}

// Units are the result of Read.
type Units struct {
	// Consumers has one for each unit with a readable source or a lock file. Its Dir is the path of the unit's file, which sets it apart from
	// a module in the same directory.
	Consumers      []*pin.Consumer
	Declared       []provider.Address // as in config.Options
	HasUnreadLocks bool               // their versions must stay in the mirror
	Generated      []string           // the directories that stack files under a pattern generate
	Deployed       map[string]bool    // the directories of the units, without templates and files that are only included
	Known          map[string]bool    // by the directory of each unit, whether it is read in full

	Evaluator *terragrunt.Evaluator // that has seen the stacks; nil without units

	Templates   Templates
	Unavailable []Unavailable
	Omitted     []string // for each unit or stack block that is not locked, the directory of its stack file
	Listed      []string // the directories of the stack files whose remote templates only the directive leaves unlocked

	// UnknownSources has the units under a pattern whose source cannot be read, and that commit no lock file. Each directory has the
	// versions in its ignored lock file, by source.
	UnknownSources map[string]map[string]string

	// Unlocked has the directories of the units whose source cannot be locked, and of the stack files with such a block.
	Unlocked map[string]bool

	// Origins says where the files of each unit in Generated come from, even if that unit has no consumer.
	Origins map[string]pin.Unit

	// Broken has the units and stack files that cannot run, as with a syntax error or a missing source, although locking may only warn of
	// them: they may be templates.
	Broken []*pin.Consumer

	// CopiesFrom has the other directories whose files a unit under a pattern may copy, by the directory of the unit.
	CopiesFrom map[string][]string
	// Inputs has those that decide what a unit calls, by its directory. They apply to the module there too.
	Inputs map[string]config.Inputs
	// Copies is for the module in the directory of each evaluated unit, unless Bazel loads it too.
	Copies map[string]config.Copy
	// Leftovers has the generated files that Git ignores, which an older Terragrunt writes beside a unit without a source.
	// Locking still reads such a file if sync manages that module, or if its generate block is disabled, has an absolute path or cannot
	// be evaluated.
	Leftovers map[string]bool
}

// unit is a directory with a Terragrunt configuration that is to be read.
type unit struct {
	*buildtree.Directory
	file      buildtree.TerragruntFile
	isMatched bool
	included  included

	source  config.Unit
	isFound bool // that source
	lockErr error
	mistake error // in a recorded unit. It counts only if it hides something that is locked

	localSource string           // the absolute directory that its source names, if that is a path
	sourceAt    terragrunt.Value // where its source is written

	evaluation       *evaluation // nil if only literals count
	hasOtherRegistry bool        // so that its source is unknown

	generated *generatedUnit // nil unless a stack file generates it

}

// Exist reports whether a tree has units.
func Exist(t *buildtree.Tree) bool {
	return slices.ContainsFunc(t.All, func(d *buildtree.Directory) bool { return isUnit(d) && !d.IsFixture() })
}

// isUnit excludes a directory whose terragrunt.hcl may only hold what the units below it include.
func isUnit(d *buildtree.Directory) bool {
	return d.HasTerragruntFile() && (slices.Contains(d.Files, buildtree.DependencyLock) || !hasUnitsBelow(d))
}

func hasUnitsBelow(d *buildtree.Directory) bool {
	return slices.ContainsFunc(d.Children, func(child *buildtree.Directory) bool { return child.HasTerragruntFile() || hasUnitsBelow(child) })
}

// isDeployed is isUnit, and also recognizes a unit above another by what it deploys. An included file cannot include another.
func isDeployed(d *buildtree.Directory, file buildtree.TerragruntFile) bool {
	return isUnit(d) || file.HasInclude || file.Source.Line > 0 || len(d.Configuration) > 0 && len(file.Copied) == 0
}

// collected are the units of a tree after their evaluation, and before their sources are read.
type collected struct {
	units     []*unit
	result    Units // so far
	evaluated map[string]terragrunt.Unit
	stacks    stacks
	stackDirs []*buildtree.Directory
	declared  []provider.Address // by files that several units include
	ignored   *ignoredFiles
}

// collect evaluates the units under the directive or a pattern.
func collect(ctx context.Context, t *buildtree.Tree, o Options, findings *buildtree.Findings) (collected, error) {
	dirs, stackDirs := selectDirectories(t, o.Patterns, findings)
	var evaluated map[string]terragrunt.Unit
	var stacks stacks
	var evaluator *terragrunt.Evaluator
	ignored := &ignoredFiles{}
	if o.Templates == nil {
		o.Templates = Templates{}
	}
	if len(dirs)+len(stackDirs) > 0 {
		var err error
		if evaluator, ignored, err = newEvaluator(ctx, t); err != nil {
			return collected{}, err
		}
		evaluator.IsTracing = o.traces
		stacks = readStacks(t, evaluator, stackDirs, o, findings)
		dirs = stacks.withGenerated(t, evaluator, dirs)
		evaluated = evaluateAll(t, evaluator, dirs, stacks)
		dirs = withoutParents(dirs, evaluated, o)
	}
	shared := findShared(t)
	result := Units{Declared: slices.Clone(shared.declared), CopiesFrom: map[string][]string{}, Inputs: map[string]config.Inputs{}}
	result.Copies, result.Leftovers, result.Origins = map[string]config.Copy{}, map[string]bool{}, map[string]pin.Unit{}
	result.Templates, result.Omitted, result.Listed = o.Templates, stacks.omitted, slices.Sorted(maps.Keys(stacks.isListed))
	result.Unavailable, result.Evaluator = stacks.unavailable, evaluator
	var units []*unit
	var parsed hclfile.ParsedFiles
	for _, d := range dirs {
		u := &unit{Directory: d, file: t.TerragruntFiles[d.UnitFile()], isMatched: o.Patterns.Match(d.Path)}
		if g, isGenerated := stacks.units[d.Path]; isGenerated {
			u.generated = &g
			u.file = t.TerragruntFiles[g.template.UnitFile()]
		}
		u.included = shared.includedBy(t, d, u.file)
		if configuration, isEvaluated := evaluated[d.Path]; isEvaluated && !u.onlyCallsTemplates() {
			u.useEvaluated(t, configuration, &parsed, findings)
			for _, name := range u.evaluation.generates {
				if file := path.Join(u.Path, name); t.Ignored[file] {
					result.Leftovers[t.Abs(file)] = true
				}
			}
		} else {
			u.useLiteral(t, findings)
		}
		if u.generated != nil {
			u.callTemplates(t)
		}
		u.source.ReadsOwnModules = u.mayCallOwnModules()
		u.source.ReadsTests = !o.SkipsTests
		if u.hasOtherRegistry {
			u.isFound = u.isFound && u.isSourceRecorded(t, o)
		}
		u.readLock(t)
		if u.generated != nil && u.isMatched && !u.hasLockFile() && !o.hasRecorded(u.Path) {
			u.readLeftover(t)
		}
		u.source.Ran = func(a provider.Address) string { return u.versionRun(a, o) }
		if u.evaluation != nil && u.isFound && !u.hasModuleRule() {
			result.Copies[u.Path] = u.asCopied()
		}
		result.add(u, findings)
		units = append(units, u)
	}
	stacks.noteRunningTemplates(t, units, evaluated)
	return collected{units, result, evaluated, stacks, stackDirs, shared.declared, ignored}, nil
}

// Read reads the units under the directive or a pattern, and warns of those whose providers may be missing from the mirror.
func Read(ctx context.Context, t *buildtree.Tree, o Options, findings *buildtree.Findings) (Units, error) {
	o.recorded = recordedUnits(t, o.Book)
	c, err := collect(ctx, t, o, findings)
	if err != nil {
		return Units{}, err
	}
	units, result, stacks := c.units, c.result, c.stacks
	o.recorded = withOversized(t, units, stacks, o)
	noteMistakes(t, units, stacks, o)
	result.Consumers = readConsumers(t, units, o, c.declared, result.CopiesFrom)
	stacks.keepUnread(t, result.Evaluator, o, &result)
	if c.ignored.err != nil {
		return Units{}, c.ignored.err
	}
	units = slices.DeleteFunc(units, stacks.runsOnlyAsCopy) // the warnings about a template are those of its generated units
	result.Deployed, result.Known = map[string]bool{}, map[string]bool{}
	for _, u := range units {
		result.Deployed[u.Path] = isDeployed(u.Directory, u.file)
		isSourceSkipped := u.hasOtherRegistry && !u.isFound
		result.Known[u.Path] = u.isKnown() && !isSourceSkipped
	}
	result.UnknownSources, result.Unlocked = unknownSources(units), unlockedDirectories(units, result, o)
	maps.DeleteFunc(result.Unlocked, func(dir string, _ bool) bool { // a sparse checkout may only lack the stack's templates
		return len(t.Absent) > 0 && stacks.incomplete[dir] && !o.wasUnlocked(dir)
	})
	result.Broken = findBroken(t, units, stacks, c.stackDirs, o)
	warnOfUnserved(units, findings)
	warnOfOtherRegistry(units, findings)
	warnOfCopiedLinks(t, findings)
	return result, warnOfUnread(ctx, t, warnOfBroken(t, units, o, findings), findings)
}

// selectDirectories returns the directories with a Terragrunt configuration that are to be read, and those with a stack file.
func selectDirectories(
	t *buildtree.Tree, patterns buildtree.Patterns, findings *buildtree.Findings,
) (dirs, stacks []*buildtree.Directory) {
	var unmirrored []string
	for _, d := range t.All {
		hasStack := slices.Contains(d.Files, filekind.StackFile)
		switch setting := d.Settings().Terragrunt; {
		case d.IsFixture(), setting == buildtree.Off:
			continue
		case setting == buildtree.Unset && !patterns.Match(d.Path):
			if isUnit(d) || hasStack {
				unmirrored = append(unmirrored, d.Path)
			}
			continue
		}
		if hasStack {
			stacks = append(stacks, d)
		}
		if d.HasTerragruntFile() {
			dirs = append(dirs, d)
		}
	}
	if len(unmirrored) > 0 {
		findings.Warn("Terragrunt units get no roots, and //:roots does not plan them: %s. To lock their providers, "+
			"in the versions of any committed .terraform.lock.hcl, add to the top-level BUILD file:\n    # %s",
			findings.List(unmirrored), buildtree.Spell(buildtree.TerragruntDirective))
	}
	return dirs, stacks
}

// add notes what a unit means for the other directories and for the mirror.
func (all *Units) add(u *unit, findings *buildtree.Findings) {
	if u.lockErr != nil && !u.isMatched {
		findings.Errors = append(findings.Errors, u.lockErr.Error())
		all.HasUnreadLocks = true
	}
	if u.isMatched && u.generated != nil {
		all.Generated = append(all.Generated, u.Path)
		all.Origins[u.Path] = u.generated.origin()
	}
	if u.isMatched {
		all.CopiesFrom[u.Path] = u.copiesFrom()
	}
	if u.source.Inputs != nil && !u.hasModuleRule() {
		all.Inputs[u.Path] = *u.source.Inputs
	}
	for _, file := range u.source.Generated {
		all.Declared = xslices.AppendNew(all.Declared, file.Declared...)
	}
}

func (u *unit) useLiteral(t *buildtree.Tree, findings *buildtree.Findings) {
	u.hasOtherRegistry = terragrunt.OtherRegistry(u.file.Source.Text, t.Tool)
	u.sourceAt = terragrunt.Value{Text: u.file.Source.Text, File: t.Abs(u.UnitFile()), Line: u.file.Source.Line}
	u.localSource, _ = terragrunt.Unit{File: u.sourceAt.File, Source: u.sourceAt}.LocalSource()
	u.source, u.isFound = locateSource(t, u.Directory, u.file.Source, findings)
}

func (u *unit) useEvaluated(t *buildtree.Tree, configuration terragrunt.Unit, parsed *hclfile.ParsedFiles, findings *buildtree.Findings) {
	u.hasOtherRegistry = terragrunt.OtherRegistry(configuration.Source.Text, t.Tool)
	if u.generated != nil {
		configuration = u.generated.inTemplate(t, configuration)
	}
	u.sourceAt = configuration.Source
	u.localSource, _ = configuration.LocalSource()
	u.evaluation = interpret(t, u.Directory, configuration, findings)
	u.source = u.evaluation.source
	u.source.Parsed = parsed
	u.file.Source.IsVersionComputed = false
	added := len(u.source.Generated) + len(u.source.Uncertain)
	addsNothing := u.source.Dir == t.Abs(u.Path) && added == 0 // to its directory, which is read as a module
	u.isFound = cmp.Or(u.source.Dir, u.source.Source) != "" && !addsNothing
	if u.generated != nil {
		u.source.Template = t.Abs(u.generated.template.Path)
		if u.source.Dir == t.Abs(u.Path) {
			u.source.Dir = u.source.Template
		}
	}
	u.source.Inputs = u.decisiveInputs(t, configuration.Inputs)
	u.isFound = u.isFound || u.source.Inputs != nil
	if u.evaluation.isKnown() {
		u.included.declarations = nil
	} else {
		u.file.Err = u.evaluation.invalid
	}
}

// isSourceRecorded reports whether the facts have the unit's remote source. Reading it from there keeps its entries.
func (u *unit) isSourceRecorded(t *buildtree.Tree, o Options) bool {
	call := config.RemoteCall{Source: u.source.Source, Version: u.source.Version, Site: config.UnitSite(u.source.Version), Root: t.Abs(u.Path)}
	return o.hasRecorded(u.Path) && o.Remote(call) != nil
}

func (u *unit) readLock(t *buildtree.Tree) {
	u.source.ConvertsLock = u.isMatched
	u.source.Lock = &lockfile.DependencyLock{}
	readsIgnored := u.isMatched && u.generated == nil // under a pattern, a file that Git ignores supplies the first versions
	if isListed := u.hasLockFile(); isListed || readsIgnored {
		lock, err := lockfile.ReadDependencyLock(t.Abs(u.lockFile()), t.Tool)
		if err == nil {
			u.source.Lock = lock
		} else if isListed {
			u.lockErr = err
		}
	}
}

// mayCallOwnModules reports whether a unit with a remote source has subdirectories, and calls that no other consumer follows.
func (u *unit) mayCallOwnModules() bool {
	if u.generated != nil {
		return u.source.Source != "" && len(u.generated.template.Children) > 0
	}
	return u.source.Source != "" && len(u.Children) > 0 && len(u.source.Generated) > 0
}

func (u *unit) asCopied() config.Copy {
	c := config.Copy{Source: u.source.Dir}
	for _, file := range u.source.Generated {
		if !file.Yields && slices.Contains(u.Files, file.Name) {
			c.Overwritten = append(c.Overwritten, file.Name)
		}
	}
	return c
}

// readLeftover reads what a generated unit has run before its first lock. An invalid file selects nothing.
func (u *unit) readLeftover(t *buildtree.Tree) {
	if lock, err := lockfile.ReadDependencyLock(t.Abs(u.lockFile()), t.Tool); err == nil {
		u.generated.leftover = lock.VersionsFor(nil)
	}
	if r := u.generated.Remote; r != nil && r.Template != nil && slices.Contains(r.Template.Others, buildtree.DependencyLock) {
		u.generated.leftover = r.LockFile // each generation copies it
	}
}

// versionRun is config.Unit.Ran. A lock file that Git ignores never overrides a recorded version.
func (u *unit) versionRun(a provider.Address, o Options) string {
	inFile := u.source.Lock.VersionsFor(nil)[a.String()]
	if u.hasLockFile() && len(u.source.Lock.Entries) > 0 {
		return inFile
	}
	if u.generated != nil {
		inFile = u.generated.leftover[a.String()]
	}
	return cmp.Or(append(o.required(u.Path).Of(a.String()).Versions(), inFile)...)
}

func (u *unit) lockFile() string {
	if u.generated != nil {
		return path.Join(cmp.Or(u.generated.lockDir, u.Path), buildtree.DependencyLock)
	}
	return path.Join(u.Path, buildtree.DependencyLock)
}

// hasLockFile reports whether the unit has one that Git does not ignore.
func (u *unit) hasLockFile() bool { return slices.Contains(u.Files, buildtree.DependencyLock) }

func (u *unit) copiesFrom() (dirs []string) {
	for _, file := range u.included.copied {
		if dir := path.Dir(file); dir != u.Path {
			dirs = append(dirs, dir)
		}
	}
	return buildtree.Sorted(dirs)
}

// isOwnModule reports whether the unit deploys the configuration in its own directory.
func (u *unit) isOwnModule() bool {
	return u.file.Err == nil && u.file.Source.Line == 0 && len(u.Configuration) > 0 && !u.included.hasSource
}

// isComplete reports whether nothing but the source and the unit's own files can require a provider. The tests of a source do.
func (u *unit) isComplete(t *buildtree.Tree) bool {
	if u.file.HasInclude || u.file.Generates {
		return false
	}
	return u.isOwnModule() || u.isFound && u.source.Dir != "" && !mayHaveTests(u.source.Dir, t.Tool)
}

// isKnown reports whether nothing unread can add, replace or remove a constraint.
func (u *unit) isKnown() bool { return u.evaluation.isKnown() && !u.evaluation.mayDiffer }

// onlyLocked returns the configuration of a unit whose source is unknown.
func (u *unit) onlyLocked() *config.Directory {
	if u.isMatched {
		return &config.Directory{Locked: u.source.Lock.VersionsFor(nil)}
	}
	return &config.Directory{Locked: u.source.Lock.Versions()}
}

// consumer returns the pin.Consumer of a unit whose source requires what was read.
func (u *unit) consumer(t *buildtree.Tree, read *config.Directory, scope pin.Scope) *pin.Consumer {
	known := pin.Unit{HasOwnFiles: hasConfiguration(t.Abs(u.Path), t.Tool)}
	if u.generated != nil {
		known = u.generated.origin()
	}
	known.Declarations, known.IsComplete, known.IsKnown = u.included.declarations, u.isComplete(t), u.isKnown()
	known.IsEvaluated, known.HasInputs, known.HasRule = u.evaluation != nil, u.source.Inputs != nil, u.hasModuleRule()
	known.IsUnserved = u.evaluation != nil && u.evaluation.unserved != "" && !u.hasOtherRegistry
	isIgnored := u.isMatched && t.IsIgnored(u.lockFile())
	return pin.NewUnit(u.UnitFile(), read, known, scope, pin.DependencyLock{IsIgnored: isIgnored, IsUntracked: isIgnored})
}

package tgunits

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/format/toolfile"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// stacks is what the stack files of a tree generate. Its paths are relative to the workspace.
type stacks struct {
	units      map[string]generatedUnit // by directory
	isTemplate map[string]bool
	isExcluded func(dir string) bool
	invalid    map[string]error // by the directory of the stack file
	incomplete map[string]bool  // likewise: it has a block that cannot be followed
	mistakes   map[string]error // likewise: Terragrunt could not follow it either
	isListed   map[string]bool  // likewise: only the directive leaves a remote template unlocked

	evaluated map[string]terragrunt.Stack // by the directory of the stack file

	omitted []string // that directory, for each block that cannot be followed

	remote      map[string]remoteStack // by stack file, if that has remote templates
	unavailable []Unavailable
}

// generatedUnit is a unit that need not exist on the disk.
type generatedUnit struct {
	terragrunt.StackUnit
	dir      *buildtree.Directory // with the directives of its stack file
	template *buildtree.Directory
	stack    string // the file
	lockDir  string // of the tracked lock file that decides; empty if there is none

	versionDirs    []string
	remoteVersions map[string][]toolfile.Choice
	stackOrigin    *fact.StackOrigin
	unavailable    error // a template of its stack is, so its calls are not known

	templateRuns bool              // as in pin.Unit
	leftover     map[string]string // likewise
}

// origin returns what the stack file and the templates tell about a unit.
func (g generatedUnit) origin() pin.Unit {
	return pin.Unit{
		Stack: g.stack, Template: g.template.UnitFile(), Origin: g.stackOrigin, VersionDirs: g.versionDirs, RemoteVersions: g.remoteVersions,
		HasOwnFiles: len(g.dir.Configuration) > 0, HasTemplateLock: g.lockDir == g.template.Path,
		TemplateRuns: g.templateRuns, Leftover: g.leftover,
	}
}

// readStacks evaluates stack files, and warns of the blocks that stay unlocked.
func readStacks(t *buildtree.Tree, e *terragrunt.Evaluator, dirs []*buildtree.Directory, o Options, findings *buildtree.Findings) stacks {
	s := stacks{units: map[string]generatedUnit{}, isTemplate: map[string]bool{}, invalid: map[string]error{}, incomplete: map[string]bool{}}
	s.mistakes, s.isListed, s.remote = map[string]error{}, map[string]bool{}, map[string]remoteStack{}
	s.isExcluded = t.ExcludedByName()
	evaluated, isNested := map[string]terragrunt.Stack{}, map[string]bool{}
	s.evaluated = evaluated
	note := func(d *buildtree.Directory, stack terragrunt.Stack) {
		evaluated[d.Path] = stack
		for _, template := range stack.Nested {
			isNested[template] = true
		}
		for _, template := range stack.Templates {
			s.isTemplate[fsutil.Relative(t.Top, template)] = true
		}
	}
	isOnlyTemplate := func(d *buildtree.Directory) bool {
		return isNested[t.Abs(d.Path)] && !o.hasRecordedStack(t, d.Path, evaluated[d.Path])
	}
	for _, d := range dirs { // without their remote templates, which a stack that is only a template must not download
		if isLeftover(t, e, path.Join(d.Path, filekind.StackFile)) {
			continue
		}
		f := &finder{Tree: t, Options: o, dir: d}
		e.FindRemote = f.find
		if note(d, e.Stack(t.Abs(d.Path))); f.isListed {
			s.isListed[d.Path] = true
		}
	}
	for _, d := range dirs {
		hasRemote := slices.ContainsFunc(evaluated[d.Path].Units, func(u terragrunt.StackUnit) bool { return u.Remote != nil })
		if f := (&finder{Tree: t, Options: o, dir: d, isExcluded: s.isExcluded}); hasRemote && !isOnlyTemplate(d) {
			s.remote[f.file()] = f.follow(e)
			s.unavailable = append(s.unavailable, f.unavailable...)
			note(d, s.remote[f.file()].Stack)
		}
	}
	var unread []string
	var autoincludes []terragrunt.Value
	for _, d := range dirs {
		if isOnlyTemplate(d) {
			continue
		}
		reasons := s.add(t, e, d, evaluated[d.Path])
		s.incomplete[d.Path] = len(reasons) > 0
		if !lacksValues(reasons) && !lacksParents(reasons) {
			s.omitted = append(s.omitted, slices.Repeat([]string{d.Path}, len(evaluated[d.Path].Unread))...)
		}
		if !d.Settings().ListsProviders && !s.isInCatalog(d.Path, reasons) {
			s.mistakes[d.Path] = firstMistake(reasons)
		}
		if !d.Settings().ListsProviders && !lacksValues(reasons) && !lacksParents(reasons) {
			unread = append(unread, textsOf(reasons)...)
			for _, auto := range evaluated[d.Path].Autoincludes {
				if auto.Dir == "" || !s.isExcluded(fsutil.Relative(t.Top, auto.Dir)) {
					autoincludes = append(autoincludes, auto.At)
				}
			}
		}
	}
	warnOfAutoincludes(t, autoincludes, findings)
	if len(unread) > 0 {
		findings.Warn("these parts of Terragrunt's stack files are not locked, so their providers may be missing from the mirror:%s\n"+
			"  Correct each error, and take templates from this repository or another Git repository.\n"+
			"  Otherwise add each provider to %s as a plain string, \"NAMESPACE/TYPE:CONSTRAINT\".\n"+
			"  With such requirements, end this warning with a line in a BUILD.bazel beside each such stack file.\n"+
			priceOfListing+": # %s %s",
			findings.Lines(unread), placeOfEntries(t), buildtree.Spell(buildtree.TerragruntDirective), buildtree.ListedValue)
	}
	return s
}

// hasRecordedStack reports whether a stack is locked where it stands, even if a typo hides all its units. It stays so when others copy it.
func (o Options) hasRecordedStack(t *buildtree.Tree, dir string, stack terragrunt.Stack) bool {
	isGenerated := func(file string) bool { return strings.HasPrefix(file, path.Join(dir, terragrunt.StackDir)+"/") }
	isRecorded := func(u terragrunt.StackUnit) bool { return o.hasRecorded(fsutil.Relative(t.Top, u.Dir)) }
	return xslices.Any(maps.Keys(o.recorded), isGenerated) || slices.ContainsFunc(stack.Units, isRecorded)
}

// add notes the units of the stack file in a directory, and returns why others are missing.
func (s stacks) add(t *buildtree.Tree, e *terragrunt.Evaluator, d *buildtree.Directory, stack terragrunt.Stack) []terragrunt.Reason {
	var unread []terragrunt.Reason
	file := path.Join(d.Path, filekind.StackFile)
	if stack.Invalid != nil {
		s.invalid[d.Path] = stack.Invalid
		unread = append(unread, terragrunt.ReasonOf(stack.Invalid))
	}
	var unavailable error
	if s.remote[file].isUnknown {
		unavailable = fmt.Errorf("%s keeps its versions, because a remote template cannot be read", file)
		s.invalid[d.Path] = unavailable
	}
	for _, block := range stack.Unread {
		unread = append(unread, withPlace(t, block, block.Unknown))
	}
	for _, u := range stack.Units {
		dir, from := fsutil.Relative(t.Top, u.Dir), fsutil.Relative(t.Top, u.Template)
		if s.isExcluded(dir) {
			continue
		}
		template := t.Dirs[from]
		if u.Remote != nil {
			from, template = dir, standIn(dir, u.Remote, t.Tool)
		}
		if template == nil || !template.HasTerragruntFile() {
			unread = append(unread, unsupported(fmt.Sprintf("%s: %s is excluded, or outside the workspace", file, from)))
			continue
		}
		g := generatedUnit{StackUnit: u, template: template, stack: file, dir: &buildtree.Directory{
			Path: dir, Config: d.Config, Files: []string{path.Base(template.UnitFile())}, Configuration: template.Configuration,
		}}
		g.stackOrigin, g.remoteVersions = s.remote[file].origin, remoteVersions(t, u)
		if u.Remote != nil && u.Remote.Template == nil {
			g.unavailable = unavailable
		}
		g.versionDirs = versionDirs(t, e, g)
		for _, lockDir := range []string{from, dir} { // generating overwrites the second with the first
			if file := t.Abs(path.Join(lockDir, buildtree.DependencyLock)); e.Tracked.Has(file) && fsutil.Exists(file) {
				g.lockDir = lockDir
				g.dir.Files = append(g.dir.Files, buildtree.DependencyLock)
				break
			}
		}
		s.units[dir] = g
	}
	return unread
}

// versionDirs returns where the version files between a generated unit and its stack file come from, nearest first. A generated directory
// counts only if Git tracks its version file, which an earlier generation may otherwise have left.
func versionDirs(t *buildtree.Tree, e *terragrunt.Evaluator, g generatedUnit) []string {
	dirs := []string{g.template.Path}
	isTracked := func(c toolfile.Choice) bool { return e.Tracked.Has(t.Abs(c.File)) }
	for dir := g.dir.Path; dir != path.Dir(g.stack) && dir != "."; dir = path.Dir(dir) {
		originals := e.Originals(t.Abs(dir))
		for _, original := range originals {
			dirs = append(dirs, fsutil.Relative(t.Top, original))
		}
		if _, isRemote := g.remoteVersions[dir]; isRemote {
			dirs = append(dirs, dir)
		}
		if !fsutil.Exists(t.Abs(dir)) {
			continue
		}
		isGenerated := len(originals) > 0 || isLeftover(t, e, dir)
		choices, _ := toolfile.InDir(t.Top, dir) // the reader of versions reports errors
		if !isGenerated || slices.ContainsFunc(choices, isTracked) {
			dirs = append(dirs, dir)
		}
	}
	return slices.Compact(dirs)
}

// isLeftover reports whether Terragrunt has generated a file in this checkout alone.
func isLeftover(t *buildtree.Tree, e *terragrunt.Evaluator, file string) bool {
	return slices.Contains(strings.Split(file, "/"), terragrunt.StackDir) && !e.Tracked.Has(t.Abs(file))
}

// lacksValues reports whether the reasons for what is unknown are those of a template.
func lacksValues(reasons []terragrunt.Reason) bool {
	return hasKind(reasons, terragrunt.NoValues)
}

// lacksParents is lacksValues for a stack in a catalog, or one of its units, which looks for a file above the stack's copies.
func lacksParents(reasons []terragrunt.Reason) bool {
	return hasKind(reasons, terragrunt.OtherParents)
}

// isInCatalog reports whether others copy the stack in a directory, and it needs a file above those copies.
func (s stacks) isInCatalog(dir string, reasons []terragrunt.Reason) bool {
	return s.isTemplate[dir] && lacksParents(reasons)
}

// runsOnlyAsCopy reports whether a unit is a template, or belongs to a stack that is one.
func (s stacks) runsOnlyAsCopy(u *unit) bool {
	if s.isTemplate[u.Path] || u.onlyCallsTemplates() {
		return true
	}
	return u.evaluation != nil && (lacksValues(u.evaluation.unknown) || u.generated != nil && lacksParents(u.evaluation.unknown))
}

// noteRunningTemplates finds the templates that may be deployed themselves, as when a stack copies a live unit. Such a template needs
// no values, finds the files that it includes, and has a backend, or may include or generate one.
func (s stacks) noteRunningTemplates(t *buildtree.Tree, units []*unit, evaluated map[string]terragrunt.Unit) {
	runs := map[string]bool{}
	for _, u := range units { // generated units come last
		if u.generated != nil {
			u.generated.templateRuns = runs[u.generated.template.Path] || u.generated.Remote != nil
		} else if e := u.evaluation; s.isTemplate[u.Path] && e != nil && !lacksValues(e.unknown) && !lacksParents(e.unknown) {
			mayGetBackend := u.file.HasInclude || evaluated[u.Path].HasRemoteState || len(evaluated[u.Path].Generated) > 0
			runs[u.Path] = mayGetBackend || hasBackend(t, t.Abs(u.Path)) || hasBackend(t, u.source.Dir)
		}
	}
}

func hasBackend(t *buildtree.Tree, dir string) bool {
	job := config.Job{Dir: dir, Options: config.Options{Tool: t.Tool, Base: t.Top, Install: config.InstallNothing}}
	return hasConfiguration(dir, t.Tool) && config.ReadAll([]config.Job{job})[0].HasBackend
}

// withGenerated returns the directories of units, with the generated ones in place of what an earlier generation has left on the disk.
func (s stacks) withGenerated(t *buildtree.Tree, e *terragrunt.Evaluator, dirs []*buildtree.Directory) []*buildtree.Directory {
	dirs = slices.DeleteFunc(dirs, func(d *buildtree.Directory) bool { return s.units[d.Path].dir != nil || isLeftover(t, e, d.UnitFile()) })
	for _, dir := range slices.Sorted(maps.Keys(s.units)) {
		dirs = append(dirs, s.units[dir].dir)
	}
	return dirs
}

// keepUnread preserves the versions of the recorded units whose stack file has an error, or needs files outside a sparse checkout.
func (s stacks) keepUnread(t *buildtree.Tree, e *terragrunt.Evaluator, o Options, result *Units) {
	for _, file := range slices.Sorted(maps.Keys(o.recorded)) {
		isOwnFile := t.HasFile(file) && (e == nil || !isLeftover(t, e, file)) // withGenerated has discarded a leftover
		if isOwnFile || s.units[path.Dir(file)].dir != nil {
			continue
		}
		for dir := file; dir != "."; {
			dir = path.Dir(dir)
			if t.Absent[dir] || len(t.Absent) > 0 && s.incomplete[dir] {
				t.Absent[path.Dir(file)] = true
				break
			}
			if err := cmp.Or(s.invalid[dir], hiddenBy(s.mistakes[dir], path.Dir(file))); err != nil && !s.isExcluded(path.Dir(file)) {
				unit := pin.Unit{Stack: path.Join(dir, filekind.StackFile)}
				scope := pin.Scope{Gathered: true, IsMatched: o.Patterns.Match(dir), CopiesFrom: result.CopiesFrom[path.Dir(file)]}
				result.Consumers = append(result.Consumers,
					pin.NewUnit(file, &config.Directory{Errors: []string{err.Error()}}, unit, scope, pin.DependencyLock{}))
				break
			}
		}
	}
}

// inTemplate gives a generated unit that deploys its own files, or a directory among them, the source that has those files now.
func (g generatedUnit) inTemplate(t *buildtree.Tree, u terragrunt.Unit) terragrunt.Unit {
	dir, isLocal := u.LocalSource()
	own := t.Abs(g.dir.Path)
	if u.Source == (terragrunt.Value{}) {
		dir, isLocal = own, true
	}
	if g.Remote != nil && dir == own && len(g.template.Configuration) > 0 {
		u.Source = terragrunt.Value{Text: g.Remote.Source("."), File: u.File, Line: 1}
	} else if g.Remote == nil && isLocal && fsutil.IsWithin(own, dir) {
		if module := t.Abs(path.Join(g.template.Path, fsutil.Relative(own, dir))); hasConfiguration(module, t.Tool) {
			u.Source.Text = "./" + fsutil.Relative(own, module)
		}
	}
	return u
}

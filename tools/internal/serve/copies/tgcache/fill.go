package tgcache

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/serve/checkout/locate"
	"rules_tf_mirror/tools/internal/serve/copies/inplace"
	"rules_tf_mirror/tools/internal/serve/inuse"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/serve/printer"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// ErrStateAtRisk keeps Terragrunt from downloading over a copy that cannot be filled, and has a local state.
var ErrStateAtRisk = errors.New("downloading the changed source could delete a local state")

// Fill gives the units of a command, and their dependencies, their locked sources, in parallel, before Terragrunt starts. If admit refuses
// the command, it changes no copy. It does not warn of a source that is not locked, since a filter may leave its unit out. Check reports
// that unit if it runs.
//
// It may fetch packages, and waits for other commands at each copy. The first error of a unit cancels the others, and the copies that are
// filled by then stay so.
func (c Cache) Fill(ctx context.Context, command Command) (err error) {
	units := c.unitsOf(command, func(u terragrunt.Unit) []terragrunt.Value { return u.Dependencies })
	if c.stored, err = c.admit(command, units); err != nil {
		return err
	}
	if c.Expect != nil {
		c.Expect(func() []stage.RemoteModule { return c.dueSources(command, units) })
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(runtime.NumCPU())
	for dir, unit := range units {
		s, unlocked := c.sourceOf(unit)
		if wanted, isKnown := c.wantedCopy(command, dir, unit, s); isKnown {
			group.Go(func() error { return c.fillUnit(ctx, command, dir, unit, wanted, unlocked) })
		}
	}
	return group.Wait()
}

// dueSources returns the packages of the copies that Fill is going to fill for the first time, or after an upgrade, so that they can be
// fetched together. It omits the copies that a hook or isLeftAlone leaves to Terragrunt. A package is listed once for each of its copies.
func (c Cache) dueSources(command Command, units map[string]terragrunt.Unit) (due []stage.RemoteModule) {
	for _, dir := range slices.Sorted(maps.Keys(units)) {
		s, unlocked := c.sourceOf(units[dir])
		wanted, isKnown := c.wantedCopy(command, dir, units[dir], s)
		if !isKnown || unlocked != nil || wanted.readStamp().isOf(s.pkg.Package) {
			continue
		}
		if !mayHaveDownloadHook(units[dir]) && !wanted.isLeftAlone(command, dir, units[dir]) {
			due = append(due, s.pkg)
		}
	}
	return due
}

// wantedCopy returns the copy in which the command would run the unit in dir, with the saved plan that it would apply there. The copy need
// not exist. isKnown is false if the source or the download directory cannot be evaluated, or the source is not one that could be locked.
func (c Cache) wantedCopy(command Command, dir string, unit terragrunt.Unit, s source) (_ unitCopy, isKnown bool) {
	if isPlaceUnknown := command.DownloadDir == "" && unit.DownloadDir.Unknown.IsSet(); s.urlHash == "" || isPlaceUnknown {
		return unitCopy{}, false
	}
	downloads := cmp.Or(command.DownloadDir, unit.DownloadDir.Text, filepath.Join(dir, locate.CacheDir))
	wanted := c.copyOf(dir, unit, s, filepath.Join(downloads, locate.Hash(dir), s.urlHash))
	wanted.plan = wanted.planOf(command, dir)
	return wanted, true
}

// fillUnit fills the copy of one unit, unless it is current. unlocked says why its source is not locked, if it is not. The copy is left to
// Terragrunt if the command forces a download, if the unit may have an init-from-module hook, or if isLeftAlone says so. If the mirror
// cannot serve the source, or a filtered command would apply an outdated plan, leaveUnfilled decides.
//
// A failure to fill is an error for the unit that the user runs alone. Under --all it is a warning, and so it is for a dependency without
// --locked. After such a warning, leaveUnfilled decides too.
//
// Even for a copy that is left to Terragrunt, fillUnit first settles any held copy, which may restore a state, and calls notePlans. Before
// that, it returns the inuse.ErrApplying of checkDownload, even under --all. A running apply is no failure if the command does not need
// that unit's source.
func (c Cache) fillUnit(ctx context.Context, command Command, dir string, unit terragrunt.Unit, wanted unitCopy, unlocked error) error {
	isUsersInit := command.Name == "init" && command.mayRun(dir)
	if err := wanted.checkDownload(command); err != nil {
		if !c.mayUseSource(command, dir) {
			return nil
		}
		return err
	}
	if err := cmp.Or(wanted.settle(ctx, wanted.renewHold), wanted.notePlans(isUsersInit)); err != nil {
		return err
	}
	if command.Downloads { // only now, or --source-update would bring back the state from before the user's last edit
		wanted.log("the copy is left to Terragrunt", "because", "the command downloads the source again")
		return nil
	}
	if mayHaveDownloadHook(unit) { // a filled copy would suppress that hook
		wanted.log("the copy is left to Terragrunt", "because", "the unit may have an init-from-module hook")
		return nil
	}
	if cause := cmp.Or(c.Stale, unlocked); cause != nil {
		return wanted.leaveUnfilled(cause)
	}
	if wanted.isLeftAlone(command, dir, unit) {
		wanted.log("the copy is left to Terragrunt", "because", "the command uses another source, or can do with the present files")
		return nil
	}
	if outdated := wanted.checkPlan(); outdated != nil && command.IsFiltered { // Check stops the unit if it runs
		return wanted.leaveUnfilled(outdated)
	}
	isPlannedAnew := command.plans && command.mayRun(dir)
	if wanted.form = wanted.wantedForm(command.Use, isPlannedAnew); ctx.Err() != nil { // Terragrunt may not have answered
		return ctx.Err()
	}
	err := wanted.unlessCurrent(ctx, unitCopy.fill)
	hasFile := func(name string) bool { return fsutil.Exists(filepath.Join(command.WorkingDir, name)) }
	isDependency := dir != command.WorkingDir && slices.ContainsFunc(filekind.UnitFiles, hasFile) // whose outputs may need no source
	switch {
	case err == nil, errors.Is(err, inuse.ErrApplying) && !c.mayUseSource(command, dir):
		return nil
	case !command.IsForAll && (!isDependency || c.OnlyLocked), ctx.Err() != nil:
		return fmt.Errorf("%s: cannot serve %s: %w", wanted.unit, wanted.source, err)
	}
	c.say(printer.Warning, "%s fails if it runs: cannot serve %s: %v", wanted.unit, wanted.source, err)
	return wanted.leaveUnfilled(err)
}

// isLeftAlone reports whether Fill must not touch the copy: Terragrunt may want another source there than the unit specifies, or the
// command is passive and the copy needs no download.
func (c unitCopy) isLeftAlone(command Command, dir string, unit terragrunt.Unit) bool {
	return c.cache.replacesSource(command, dir, unit) || command.Use.IsPassive() && c.isKept()
}

// replacesSource reports whether Terragrunt will use another source for a unit than the one that we read. That happens with --config, with
// --source-map, and with a release that ignores the source in terragrunt.autoinclude.hcl. It may start Terragrunt to learn which release
// that is. --config matters only for the unit in the working directory.
func (c Cache) replacesSource(command Command, dir string, unit terragrunt.Unit) bool {
	if unit.IsSourceAutoincluded && c.MergesAutoinclude != nil && !c.MergesAutoinclude() {
		return true
	}
	if command.ConfigFile != "" && dir == command.WorkingDir {
		file := fsutil.Absolute(dir, command.ConfigFile)
		other, _ := terragrunt.NewEvaluator(c.Checkout, nil).Unit(filepath.Dir(file)) // an unreadable unit has no source
		if other.Source.Text != unit.Source.Text {
			return true
		}
	}
	return command.remaps(unit.Source.Text)
}

// leaveUnfilled decides about a copy that cannot be filled because of cause. It returns ErrStateAtRisk if Terragrunt would download over
// the copy, and that has a local state of its own. Otherwise it returns nil, and the copy is left to Terragrunt. A copy that has never had
// a locked source, and still has none, always passes.
func (c unitCopy) leaveUnfilled(cause error) error {
	c.log("the copy is not filled", "because", cause)
	old := c.readStamp()
	if isNeverLocked := old.Source == "" && errors.Is(cause, ErrNotLocked); isNeverLocked || c.hasVersion() {
		return nil
	}
	changes := inplace.Copy{Dir: c.top, IsOwn: isInDataFolder, IsConfiguration: c.isState}.Compare(old.Files)
	for _, name := range slices.Concat(changes.Extra, changes.Edited) {
		if c.isState(name) && !c.isCopied(name) { // which duplicates a state beside the unit
			return fmt.Errorf("%s: %w, %s. Give the unit a backend outside that copy, or resolve this first:\n%w",
				c.unit, ErrStateAtRisk, c.path(name), cause)
		}
	}
	return nil
}

// fill is the function with which Fill mends a copy. It first holds the former copy if that has a state and another version. If the copy
// has only lost its times, as the artifact of a CI job does, fill just stamps it again, so that no init is needed. Otherwise it refills the
// copy, unless that would undo edits on which the applied plan may depend. For such edits, it returns ErrPlanOutdated.
func (c unitCopy) fill(old unitStamp, fresh string) error {
	if err := c.hold(); err != nil {
		return err
	}
	if c.fits(old) || c.plan.isApplied {
		pkg := inplace.Unpacked(fresh)
		difference := c.rules(fresh, nil).Compare(pkg.Files)
		c.packed = c.packedFiles(old, difference.Edited)
		if c.fits(old) && len(without(difference.Names(), c.packed)) == 0 {
			return c.vouchFor(pkg, old.Own)
		}
		if err := c.checkRestoring(old, without(difference.Edited, c.packed)); err != nil {
			return err
		}
	}
	return c.refill(old, fresh)
}

// unitsOf returns, by directory, the units that a command may run, and those that dependenciesOf leads to from them. Those are the unit in
// the working directory, or, under --all or if there is no such unit, the units below it that the filters may select. If one of their
// dependencies cannot be evaluated, it ignores the filters.
func (c Cache) unitsOf(command Command, dependenciesOf func(terragrunt.Unit) []terragrunt.Value) map[string]terragrunt.Unit {
	evaluator := terragrunt.NewEvaluator(c.Checkout, nil)
	if _, err := evaluator.Unit(command.WorkingDir); !command.IsForAll && !errors.Is(err, fs.ErrNotExist) {
		units, _ := c.readUnits(evaluator, []string{command.WorkingDir}, dependenciesOf)
		return units
	}
	all := directoriesWith(command.WorkingDir, filekind.UnitFiles...)
	selected := command.mayBeSelected(all, sync.OnceValue(func() graph {
		_, g := c.readUnits(evaluator, all, func(u terragrunt.Unit) []terragrunt.Value { return u.Dependencies })
		return g
	}))
	units, g := c.readUnits(evaluator, selected, dependenciesOf)
	if len(selected) < len(all) && slices.Contains(xslices.Reachable(g, selected...), unknownUnit) { // which may be any of the others
		units, _ = c.readUnits(evaluator, all, dependenciesOf)
	}
	return units
}

// readUnits evaluates the units in dirs, and all that dependenciesOf leads to from them. It returns them by directory, and the graph of
// their dependencies. A unit that is invalid or missing is no error, and is in the result too. In the graph, unknownUnit stands for a
// dependency or an include that cannot be evaluated.
func (c Cache) readUnits(
	evaluator *terragrunt.Evaluator, dirs []string, dependenciesOf func(terragrunt.Unit) []terragrunt.Value,
) (map[string]terragrunt.Unit, graph) {
	units, g := map[string]terragrunt.Unit{}, graph{}
	for pending := slices.Clone(dirs); len(pending) > 0; pending = pending[1:] {
		dir := pending[0]
		if _, isSeen := units[dir]; isSeen || dir == unknownUnit {
			continue
		}
		units[dir], _ = evaluator.Unit(dir) // Terragrunt reports an invalid or missing one
		var dependencies []string
		if units[dir].Unread.IsSet() {
			dependencies = append(dependencies, unknownUnit)
		}
		for _, dependency := range dependenciesOf(units[dir]) {
			switch {
			case filekind.IsUnitFile(dependency.Text):
				dependencies = append(dependencies, filepath.Dir(dependency.Text))
			case dependency.Text != "":
				dependencies = append(dependencies, c.unitsAt(dependency.Text)...)
			case dependency.Unknown.IsSet():
				dependencies = append(dependencies, unknownUnit)
			}
		}
		g[dir], pending = dependencies, append(pending, dependencies...)
	}
	return units, g
}

// mayUseSource reports whether the command may need the source of the unit in dir, because it may run that unit or read its outputs. It is
// false for a dependency that only sets the order. Terragrunt downloads no source for that.
func (c Cache) mayUseSource(command Command, dir string) bool {
	_, isNeeded := c.unitsOf(command, func(u terragrunt.Unit) []terragrunt.Value { return u.OutputsFrom })[dir]
	return isNeeded
}

// unitsAt returns the directories that the path of a dependency stands for: that directory itself, and, if it has a stack file or the path
// names one, the units that the stack generates. If the stack cannot be read completely, or has autoincludes, it adds all units that are in
// its .terragrunt-stack.
func (c Cache) unitsAt(dir string) []string {
	if filepath.Base(dir) == filekind.StackFile {
		dir = filepath.Dir(dir)
	}
	dirs := []string{dir}
	if !fsutil.Exists(filepath.Join(dir, filekind.StackFile)) {
		return dirs
	}
	stack := terragrunt.NewEvaluator(c.Checkout, nil).Stack(dir) // afterwards, that evaluator sees templates in place of generated units
	for _, unit := range stack.Units {
		dirs = append(dirs, filepath.Join(dir, fsutil.Relative(fsutil.RealPath(dir), unit.Dir)))
	}
	if len(stack.Unread) > 0 || len(stack.Autoincludes) > 0 { // otherwise any other unit there is a leftover, which --locked might refuse
		dirs = append(dirs, directoriesWith(filepath.Join(dir, terragrunt.StackDir), filekind.UnitFiles...)...)
	}
	return dirs
}

// directoriesWith returns the directories at or below dir that have one of the named files. It follows no symbolic links, such as those to
// Bazel's outputs, and does not enter .git, .terraform or Terragrunt's copies. A directory is listed once for each of the files that it
// has.
func directoriesWith(dir string, files ...string) (dirs []string) {
	entries, _ := os.ReadDir(dir)
	if slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == versionFile }) {
		return nil
	}
	for _, entry := range entries {
		if slices.Contains(files, entry.Name()) {
			dirs = append(dirs, dir)
		} else if entry.IsDir() && !slices.Contains([]string{".git", stage.DataFolder, locate.CacheDir}, entry.Name()) {
			dirs = append(dirs, directoriesWith(filepath.Join(dir, entry.Name()), files...)...)
		}
	}
	return dirs
}

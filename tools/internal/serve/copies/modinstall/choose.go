package modinstall

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/serve/checkout/records"
	"rules_tf_mirror/tools/internal/serve/checkout/selection"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/debuglog"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/hub"
)

var errNotLocked = errors.New("the module is not locked")

// ErrPinConflict says that the root targets of a directory use different versions of a module, and a plain command does not tell which
// target it is for.
var ErrPinConflict = errors.New("the tf_root_module targets of this directory use different versions")

// ErrSeveralBlocks refuses a new or renamed call in a directory that has several versions of its module.
var ErrSeveralBlocks = errors.New("several versions in " + tfversions.FileName + " fit this call, and none names it")

// choice is the package that was selected for a call.
type choice struct {
	pkg     *stage.RemoteModule
	warning string // set if no version is locked for the call, as from Locked.Warning
}

// Package returns the package that a new checkout gets for a call. Both results are nil if the call is not locked. Its other errors are
// those of choose. It fetches nothing, but may make the slow forecast of package records.
func (l *Locked) Package(call config.Call, source module.Source) (*stage.RemoteModule, error) {
	chosen, err := l.choose(call, source, "", false)
	if errors.Is(err, errNotLocked) {
		return nil, nil
	}
	return chosen.pkg, err
}

// callOf returns a call as package records takes it. The record of a call in a -test-directory is that directory's own, because the lock
// target treats it as a separate directory. In a target that is not a root target, the call is stateless. If the directory is unknown, the
// call's Dir and Home are empty.
func (l *Locked) callOf(call config.Call, source module.Source) records.Call {
	c := records.Call{Source: source, Site: call.Site, IsInUnit: l.place.Unit != ""}
	if l.isTarget {
		_, c.IsStateless = l.roots()[""]
	}
	if l.dir != "" {
		c.Dir = path.Join(l.dir, call.TestDir)
		c.Home = path.Join(c.Dir, path.Dir(call.Site))
	}
	return c
}

// choose returns the package for a call: from chooseVersion for a registry's module, and otherwise from the directory's record. present is
// the version of the call's installed copy, or "". If the mirror has no package for the call, the error is the reason for its refusal,
// records.ErrLacking or errNotLocked. For a target, a missing commit gives errNotLocked instead of records.ErrLacking. choose also passes
// on the errors of an invalid record and of a version that cannot be decided.
func (l *Locked) choose(call config.Call, source module.Source, present string, isUpgrade bool) (choice, error) {
	if source.IsRegistry() {
		return l.chooseVersion(call, source, present, isUpgrade)
	}
	pkg, err := l.Records.Package(l.callOf(call, source))
	if pkg == nil && (err == nil || l.isTarget && errors.Is(err, records.ErrLacking)) { // the target's list may lack the package
		err = cmp.Or(stage.ModuleRefusal(l.mirror.RefusedModules, source, "", l.tool), errNotLocked)
	}
	return choice{pkg: pkg}, err
}

// chooseVersion is choose for a registry's module. It gathers the mirrored and locked versions, and lets selection.Select decide. Without a
// locked version, the call gets what the lock target would select, and a directory that was never locked keeps its installed version if the
// lock target would.
//
// It returns ErrPinConflict if the directory's root targets have different versions, except in an upgrade. For a target, it never guesses:
// a call without a locked version gets errNotLocked. It passes on the errors of lockedModules and expectModule. If the selected version has
// no package, the error is the reason for its refusal, or records.ErrLacking, or errNotLocked for a target or if no version fits. A refusal
// of the call's constraint also fails any call without a locked version. The choice has a warning if its version is a guess.
func (l *Locked) chooseVersion(call config.Call, source module.Source, present string, isUpgrade bool) (choice, error) {
	r := pin.Requirement{Kind: pin.Module, Source: source.Package, Constraint: strings.TrimSpace(call.Version)}
	factors := selection.Factors{Required: r, Present: present, IsUpgrade: isUpgrade}
	packages := map[string]*stage.RemoteModule{}
	for i, pkg := range l.mirror.Modules {
		if pkg.Source != source.Package {
			continue
		}
		packages[pkg.Version] = &l.mirror.Modules[i]
		factors.Mirrored = append(factors.Mirrored, pkg.Version)
		if slices.Contains(pkg.Constraints, r.Constraint) {
			factors.Matching = pkg.Version
		}
	}
	isGathered := l.mirror.IsOnlyGathered(r.Source, r.Constraint)
	holders, err := l.lockedModules(factors, call, source, isGathered)
	if err != nil {
		return choice{}, err
	}
	factors.Locked = slices.Compact(slices.Sorted(maps.Values(holders)))
	if len(factors.Locked) > 1 && !isUpgrade {
		return choice{}, l.conflict(factors, holders)
	}
	refusal := func(constraint string) error {
		return stage.ModuleRefusal(l.mirror.RefusedModules, source, constraint, l.tool)
	}
	if err := refusal(r.Constraint); err != nil && len(factors.Locked) == 0 { // the package would be another directory's
		return choice{}, err
	}
	if factors.LacksBlock = len(factors.Locked) == 0 && isGathered && !l.isTarget; factors.LacksBlock {
		if factors, err = l.expectModule(factors, call, source); err != nil {
			return choice{}, err
		}
	}

	selected := selection.Select(factors)
	// A deployed directory may join the repository with its copies, which are the only record of their versions.
	wouldMove := selected.Version != "" && selected.Version != present && present != "" && r.Allows(present)
	if wouldMove && l.isJoining() && l.Records.WouldKeepModule(l.dir, r.Source, present) {
		factors.Locked, factors.Matching, factors.LacksBlock = nil, present, true
		selected = selection.Select(factors)
	}
	debuglog.Print("version to run", "directory", l.dir, "source", r.Source, "version", selected.Version, "because", selected.Reason)
	switch pkg := packages[selected.Version]; {
	case pkg == nil && selected.Version != "" && !l.isTarget:
		return choice{}, cmp.Or(refusal(r.Constraint), refusal(selected.Version), l.Records.Lacking(r.Source, selected.Version))
	case pkg == nil, selected.Reason == selection.Unrecorded && l.isTarget:
		return choice{}, cmp.Or(refusal(r.Constraint), refusal(selected.Version), errNotLocked)
	case selected.Reason == selection.Disputed:
		return choice{pkg, describeGuess(pin.Short(r.Source, l.tool), selected.Version, factors)}, nil
	default:
		return choice{pkg, l.Warning(factors, selected)}, nil
	}
}

// expectModule returns the factors of a call without a current block, with Matching set to the version that the lock target would give it.
// If the record still has a fitting block of a removed call, that is its version, except under --locked or if the mirror has no allowed
// version. Otherwise expect decides. An invalid record is an error.
func (l *Locked) expectModule(factors selection.Factors, call config.Call, source module.Source) (selection.Factors, error) {
	dir := l.callOf(call, source).Dir
	find := func(record *tfversions.Record) tfversions.Blocks {
		return l.find(record.All(), call, source, factors.Required.Allows)
	}
	record, err := l.Records.Of(dir)
	if removed := find(record).Versions(); len(removed) > 0 && len(factors.Allowed()) > 0 && !l.Records.OnlyLocked {
		factors.Matching = factors.Required.Newest(removed)
		return factors, nil
	}
	if err != nil {
		return factors, err
	}
	return l.expect(factors, dir, find)
}

// expect returns f with Matching set to the version that the lock target would select for dir, and without the mirrored versions that no
// directory uses. find returns the requirement's blocks in a record. If fewer than two versions are allowed, f stays as it is. If the
// directory already has an allowed version that is in use, Matching stays as it is, except under --locked. If the lock target does not see
// the requirement, a Matching that is set stays, and an empty one becomes the newest candidate of records.Reader.Ask. expect makes the slow
// forecast, and returns the error of Ask. The version that Ask names stays in Mirrored even if it is unused.
func (l *Locked) expect(f selection.Factors, dir string, find func(*tfversions.Record) tfversions.Blocks) (selection.Factors, error) {
	allowed := f.Allowed()
	if len(allowed) < 2 {
		return f, nil
	}
	f.Mirrored = l.Records.WithoutUnused(dir, f.Required.Source, allowed)
	if selection.Select(f).Reason == selection.Retained && !l.Records.OnlyLocked {
		return f, nil
	}
	q := records.Question{Dir: dir, Source: f.Required.Source, Required: f.Required, Fitting: f.Allowed(), Find: find}
	version, inUse, err := l.Records.Ask(q)
	f.Matching = cmp.Or(version, f.Matching, f.Required.Newest(inUse))
	// A first lock keeps the version of an untracked lock file, even an unused one.
	f.Mirrored = slices.DeleteFunc(allowed, func(v string) bool { return v != version && !slices.Contains(q.Fitting, v) })
	return f, err
}

// find returns the blocks of all that fit a call, by its source, its site and allows. In a Terragrunt unit, the copy also has the files of
// the unit's source, whose calls are recorded by their constraints instead of their sites. So unless the call is in one of the unit's own
// files and has exactly one block, find prefers the one block for its constraint.
func (l *Locked) find(all tfversions.Blocks, call config.Call, source module.Source, allows func(string) bool) tfversions.Blocks {
	found := all.Find(source.Package, call.Site, allows)
	if l.place.Unit == "" {
		return found
	}
	dir := path.Dir(call.Site)
	if isOwn := filepath.IsLocal(dir) && fsutil.Exists(filepath.Join(l.place.Unit, dir, path.Base(call.File))); isOwn && len(found) == 1 {
		return found
	}
	if ofSource := all.Find(source.Package, config.UnitSite(call.Version), allows); len(ofSource) == 1 {
		return ofSource
	}
	return found
}

// lockedModules returns the locked version of a call for each root target of the directory, by label, or under "" if there is no such
// target. That is the version of the current block, or else that of a hand-written entry with the call's constraint, or else the newest one
// that the target lists. A target without any of these is omitted. Outside the checkout, the hand-written entry is used only for a running
// target.
//
// It returns ErrSeveralBlocks if several blocks fit, and an error if the record is invalid, or if the running target's list lacks the
// version of the block.
func (l *Locked) lockedModules(
	factors selection.Factors, call config.Call, source module.Source, isGathered bool,
) (map[string]string, error) {
	r, c, versions := factors.Required, l.callOf(call, source), map[string]string{}
	for label, lists := range l.rootsOrSelf() {
		listed, _ := lists.Versions(r, l.tool)
		if l.isTarget {
			listed = l.mirror.Needed(r, l.tool)
		}
		isUnusable := func(v string) bool { return !r.Allows(v) || !l.isTarget && !slices.Contains(factors.Mirrored, v) }
		listed = slices.DeleteFunc(listed, isUnusable)
		allows := func(v string) bool { return r.Allows(v) && (len(listed) == 0 || slices.Contains(listed, v)) }

		need := c.Need()
		need.Requirement, need.Address, need.Root = r, call.Address, label
		record, err := l.Records.Of(c.Dir, need)
		if err != nil {
			return nil, err
		}
		blocks := record.OfTarget(tfversions.TargetName(l.dir, label), r.Source)
		found := l.find(blocks, call, source, r.Allows).Where(tfversions.Block.IsCurrent).Versions()
		if len(found) != 1 || l.Records.IsFormer() {
			found = l.find(blocks, call, source, allows).Where(tfversions.Block.IsCurrent).Versions()
		}
		switch {
		case len(found) > 1:
			return nil, fmt.Errorf("%w: %s.\nTo select one, run: %s\n%s",
				ErrSeveralBlocks, strings.Join(found, ", "), hub.LockCommand(), records.AfterLocking())
		case len(found) == 1 && l.isTarget && !allows(found[0]):
			return nil, tfversions.ListDiffers([]string{l.target}, pin.Short(r.Source, l.tool), r.Newest(listed), found[0])
		case len(found) == 1:
			versions[label] = found[0]
		case allows(factors.Matching) && (len(listed) > 0 || l.isTarget || !isGathered && l.place.Name != ""):
			versions[label] = factors.Matching
		case len(listed) > 0:
			versions[label] = r.Newest(listed)
		}
	}
	return versions, nil
}

// conflict returns ErrPinConflict with the version of each root target, and the command that gives all of them the newest of those
// versions.
func (l *Locked) conflict(factors selection.Factors, byLabel map[string]string) error {
	var lines string
	labels := slices.Sorted(maps.Keys(byLabel))
	for _, label := range labels {
		lines += fmt.Sprintf("\n    %s: %s", label, byLabel[label])
	}
	name := pin.Short(factors.Required.Source, l.tool)
	return fmt.Errorf("%w of %s:%s\nRun one of these targets instead. To give them one version, run:\n    %s", ErrPinConflict, name, lines,
		hub.LockCommand("--upgrade="+name+":"+factors.Required.Newest(factors.Locked), "--root="+strings.Join(labels, " --root=")))
}

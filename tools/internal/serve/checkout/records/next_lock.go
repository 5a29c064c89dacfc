package records

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/hub"
)

// Errors for a directory whose record and mirror do not settle a version.
var (
	ErrUnrecorded = errors.New("the version is not locked")
	ErrLacking    = errors.New("the mirror lacks a version that the directory has")
)

// Forecast is what the next run of the lock target would do for a directory.
type Forecast struct {
	IsCovered   bool               // the lock target reads the directory
	Record      *tfversions.Record // that it would write, without the calls for which it has to ask a server
	NeedsTip    []string           // the branches of which the directory would get the latest commit
	Installed   tfversions.Blocks  // the versions of registry modules that it would keep, because init has installed them
	InUse       tfversions.Blocks  // the current blocks of all directories
	UnclearMove error              // the error with which it would ask whether the directory was renamed
	Deleted     error              // the error with which it would refuse to replace a deleted locked.tfversions

	OldestInUse func(pin.Requirement) string // see pin.OldestInUse; may be nil
}

// AfterLocking returns the sentence that ends the advice to run the lock target: to run with_mirror, or the short command, again. A command
// or a shell keeps the mirror with which it has started.
func AfterLocking() string {
	return hub.Either("Then run with_mirror again. A shell that it has set up keeps the old versions until you run the eval line again.",
		"Then run your command again.")
}

// canAsk reports whether a forecast can be made for dir: there is a checkout, and dir is known and inside it.
func (r *Reader) canAsk(dir string) bool { return r.NextLock != nil && filepath.IsLocal(dir) }

// IsCovered reports whether the lock target reads a directory, which a directive may exclude. It also returns true if there is no forecast,
// as outside the checkout or after an error. Its first call for a directory may make the slow forecast, which the Reader keeps.
func (r *Reader) IsCovered(dir string) bool {
	if !r.canAsk(dir) {
		return true
	}
	f, err := r.forecasts(dir)
	return f.IsCovered || err != nil
}

// WithoutUnused returns those of the versions of source that some directory, or a hand-written module entry, uses. It returns all versions
// if no directory uses any of them, if there is no checkout, or if the slow forecast that it needs fails. dir may lie outside the checkout.
func (r *Reader) WithoutUnused(dir, source string, versions []string) []string {
	if r.NextLock == nil {
		return versions
	}
	f, _ := r.forecasts(dir) // Ask reports the error
	used := f.InUse.Of(source).Versions()
	if !slices.ContainsFunc(versions, func(v string) bool { return slices.Contains(used, v) }) {
		return versions
	}
	for _, e := range r.mirror.ModuleEntries { // a provider with a hand-written entry is never in question
		for _, pkg := range r.mirror.Modules {
			if e.IsListed && e.Source == source && pkg.Source == source && slices.Contains(pkg.Constraints, e.Constraint) {
				used = append(used, pkg.Version)
			}
		}
	}
	return slices.DeleteFunc(slices.Clone(versions), func(v string) bool { return !slices.Contains(used, v) })
}

// Question asks for the version of a requirement for which the directory's record has no block.
type Question struct {
	Dir, Source string
	Required    pin.Requirement                            // zero for a Git ref
	Fitting     []string                                   // the allowed versions or commits in the mirror; see WithoutUnused
	Find        func(*tfversions.Record) tfversions.Blocks // returns the requirement's block
}

// Ask returns the version that the next run of the lock target would select for a requirement without a block. The newest one in the mirror
// will not do: only dev may have tried it, or it may have been rolled back.
//
// If the lock target does not see the requirement, version is empty, and inUse has the candidates: the oldest version in use for the same
// constraint, or else the fitting versions that directories use, or else all fitting ones.
//
// Ask returns ErrUnrecorded if the forecast fails, if the directory may have been renamed, and if OnlyLocked is set and the lock target
// would select a version, unless that is the only fitting one. Without a checkout to ask, it returns that error too, unless only one
// version fits or providers.json has the former format. The exceptions for a single fitting version do not apply to a Git ref.
func (r *Reader) Ask(q Question) (version string, inUse []string, _ error) {
	refuse := func(reason string) (string, []string, error) {
		return "", nil, fmt.Errorf("%w: %s has no block for %s, and the mirror has %s.\n%s",
			ErrUnrecorded, tfversions.FileName, r.show(q.Source), strings.Join(q.Fitting, ", "), reason)
	}
	advice := fmt.Sprintf("To select one, run: %s\n%s", hub.LockCommand(), AfterLocking())
	isOnlyVersion := len(q.Fitting) == 1 && q.Required.Source != ""
	switch {
	case !r.canAsk(q.Dir) && (isOnlyVersion || r.IsFormer()): // with the former format, a copy has had no file to take along
		return "", q.Fitting, nil
	case !r.canAsk(q.Dir):
		return refuse("If this is a copy of a directory, or a Bazel target's input, include that file. If the original lacks the block, " +
			"run: " + hub.LockCommand())
	}
	f, err := r.forecasts(q.Dir)
	switch found := q.Find(f.Record); {
	case err != nil:
		return refuse(fmt.Sprintf("It is unknown which one %s would select: %v", hub.LockName(), err))
	case f.UnclearMove != nil:
		return refuse(fmt.Sprintf("This directory may have been renamed. Run %s with one of the flags below.\n%v\n%s",
			hub.LockCommand(), f.UnclearMove, AfterLocking()))
	case len(found) > 0 && r.OnlyLocked && !(isOnlyVersion && found[0].Version == q.Fitting[0]):
		return refuse("with_mirror --locked refuses that. " + advice)
	case len(found) > 0:
		return found[0].Version, nil, nil
	}
	used := f.InUse.Of(q.Source).Versions()
	if f.OldestInUse != nil { // a newer version for the same constraint may be dev's trial
		if oldest := f.OldestInUse(q.Required); slices.Contains(q.Fitting, oldest) {
			return "", []string{oldest}, nil
		}
	}
	if inUse = slices.DeleteFunc(slices.Clone(q.Fitting), func(v string) bool { return !slices.Contains(used, v) }); len(inUse) == 0 {
		inUse = q.Fitting
	}
	return "", inUse, nil
}

// WouldKeep reports whether the lock target, when it first locks dir, would keep this version of a provider from the untracked
// .terraform.lock.hcl. It makes the slow forecast, and also returns true if that fails or has no version of the provider. It returns false
// if there is no checkout to ask, or if the lock target does not read dir.
func (r *Reader) WouldKeep(dir, source, version string) bool {
	if !r.canAsk(dir) {
		return false
	}
	f, err := r.forecasts(dir)
	found := f.Record.Parts().Of(source).Versions() // which lacks a version that the registry has to confirm
	return err != nil || f.IsCovered && (len(found) == 0 || slices.Contains(found, version))
}

// WouldKeepModule reports whether the lock target would keep this version of a registry module for dir, because init has installed it
// there. It makes the slow forecast, and returns true if that fails. It returns false if there is no checkout to ask.
func (r *Reader) WouldKeepModule(dir, source, version string) bool {
	if !r.canAsk(dir) {
		return false
	}
	f, err := r.forecasts(dir)
	return err != nil || slices.Contains(f.Installed.Of(source).Versions(), version)
}

// Lacking returns ErrLacking for a version or a commit of source, with the advice to run the lock target.
func (r *Reader) Lacking(source, version string) error {
	return fmt.Errorf("%w: %s %s.\nTo verify it and add it to the mirror, run: %s\n%s",
		ErrLacking, r.show(source), version, hub.LockCommand(), AfterLocking())
}

func (r *Reader) show(source string) string { return module.Shown(pin.Short(source, r.tool)) }

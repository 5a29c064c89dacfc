package locktarget

import (
	"context"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/lock/buildfiles"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// Forecast is what the lock target would do for a directory or unit. If the lock target does not read that directory, at most InUse and
// OldestInUse are set.
type Forecast struct {
	IsCovered   bool               // locking reads the directory, so its versions file counts
	Record      *tfversions.Record // the record that it would write, without the calls for which a server has to be asked
	NeedsTip    []string           // the branches of which the directory would get the tip
	Installed   tfversions.Blocks  // the versions of registry modules that it would keep, because init has installed them
	InUse       tfversions.Blocks  // the current blocks of all directories
	UnclearMove error              // the error that would ask whether a vanished directory has moved here
	Deleted     error              // the error that would refuse to replace a deleted locked.tfversions

	OldestInUse func(pin.Requirement) string // see pin.OldestInUse; may be nil
}

// WouldRecord predicts which versions the lock target would record for the directory or unit dir. It sends no request and writes nothing.
func WouldRecord(ctx context.Context, optional buildfiles.Targets, o Options, dir string) (f Forecast, err error) {
	o.optional, o.isForecast = optional, true
	if o.Verify.Request.MirrorJSON == "" {
		return f, nil
	}
	target, err := readLockTarget(ctx, o)
	if err != nil || len(target.Requirements) == 0 {
		return f, err
	}
	g, err := gatherForLock(ctx, target, false)
	if err != nil {
		return f, err
	}
	for _, record := range g.input.Now.Book {
		f.InUse = append(f.InUse, record.Parts().Where(tfversions.Block.IsCurrent)...)
	}
	f.OldestInUse = pin.OldestInUse(g.input)
	isOfDir := func(consumer *pin.Consumer) bool { return consumer.IsRecorded() && consumer.LockDir() == dir }
	if !slices.ContainsFunc(g.input.Consumers, isOfDir) { // as in an excluded directory, which asks at every command
		return f, nil
	}
	c, err := predict(ctx, g)
	if err != nil {
		return f, err
	}
	for consumer, err := range c.plan.Checks.UnclearMoves {
		if isOfDir(consumer) {
			f.UnclearMove = err
			break
		}
	}
	own := slices.DeleteFunc(slices.Clone(c.plan.Consumers), func(consumer *pin.Consumer) bool { return !isOfDir(consumer) })
	f.IsCovered, f.Record, f.Deleted = true, c.Book[dir], checkRecordsNotDeleted(ctx, g, own)
	for _, consumer := range own {
		f.NeedsTip = append(f.NeedsTip, newCatalog(g).JoinedBranches(c.plan, consumer)...)
		for _, use := range c.plan.KeptInstalled[consumer] {
			f.Installed = append(f.Installed, tfversions.Block{Kind: use.Kind, Source: use.Source, Version: use.Version})
		}
	}
	return f, nil
}

// readLockTarget returns LockOptions with the lock target's requirements and lock_files, which it reads from the BUILD file. It serves
// callers that Bazel has not started as that target.
func readLockTarget(ctx context.Context, o Options) (LockOptions, error) {
	target := LockOptions{Options: o, MirrorJSON: filepath.Join(filepath.Dir(o.Verify.Lockfile), o.Verify.Request.MirrorJSON)}
	co, err := open(ctx, o, target.MirrorJSON, false)
	if err != nil {
		return target, err
	}
	r, err := loadRules(ctx, co, buildfiles.Options{IsCheck: true, OnlyPins: true})
	if err != nil {
		return target, err
	}
	var writesLockFiles bool
	if target.Requirements, writesLockFiles = r.workspace.WrittenRequirements(); writesLockFiles {
		target.Verify.DependencyLocks = lockFilesOf(target.Requirements)
	}
	return target, nil
}

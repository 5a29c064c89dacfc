package syncer

import (
	"context"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/workspace/buildgen"
)

// Forecast is what the lock target would do for a directory or unit. It is zero if mirror_json is up to date, or if locking does not read
// that directory.
type Forecast struct {
	IsCovered   bool               // locking reads the directory, so its versions file counts
	Record      *tfversions.Record // that it would write; it lacks the calls for which a server has to be asked
	NeedsTip    []string           // the branches of which the directory would get the tip
	Sources     []string           // of which it would record a version or a commit
	UnclearMove error              // with which it would ask whether the directory is one that is gone
}

// WouldRecord returns the Forecast for a directory or unit. It sends no request and writes nothing.
func WouldRecord(ctx context.Context, o Options, dir string) (f Forecast, err error) {
	if o.Lock.Request.MirrorJSON == "" {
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
	isOfDir := func(t *pin.Target) bool { return t.Gathered && t.LockDir() == dir }
	if !slices.ContainsFunc(g.input.Targets, isOfDir) { // as in an excluded directory, which asks at every command
		return f, nil
	}
	c, err := predict(ctx, g)
	if err != nil {
		return f, err
	}
	for t, err := range c.plan.Checks.UnclearMoves {
		if isOfDir(t) {
			f.UnclearMove = err
			break
		}
	}
	f.Sources = sourcesToRecord(g, c, dir, isOfDir)
	return f, nil
}

func sourcesToRecord(g gathered, c choice, dir string, isOfDir func(*pin.Target) bool) (sources []string) {
	for _, t := range c.plan.Targets {
		if isOfDir(t) && t.Config != nil {
			sources = append(sources, branchesToRecord(t, c.diff != "", g.Lock.Request.Tool)...)
		}
	}
	if c.diff == "" {
		return distinct(sources)
	}

	// The difference may be another directory's, so the next file has to name this one.
	files := g.files()
	files.MirrorJSON = c.File
	next := pin.NewState(files, nil)
	for _, t := range c.plan.Targets {
		if !isOfDir(t) {
			continue
		}
		for _, use := range c.plan.Versions[t] {
			isRecordedElsewhere := t.Listed || use.Kind == pin.Module // in a BUILD file, or under the module that has the call
			if isRecordedElsewhere || next.NamesProvider(pin.Asker{Dir: dir, WithUnit: true}, use.Source) {
				sources = append(sources, use.Source)
			}
		}
	}
	return distinct(sources)
}

// branchesToRecord returns the Git branches that a target calls, if mirror_json is outdated. A call that has left another ref waits for the
// server to name the tip. Without a request it stays unresolved, so it does not show in the difference.
func branchesToRecord(t *pin.Target, isOutdated bool, tool provider.Tool) (branches []string) {
	for _, call := range t.Config.Calls {
		source, _ := module.ParseSource(call.Source, tool) // an invalid source is no branch
		if source.MayBeBranch() && (isOutdated || call.Found == nil) {
			branches = append(branches, source.Package)
		}
	}
	return branches
}

// readLockTarget takes the lock target's attributes from its BUILD file, for a caller that Bazel has not given them to.
func readLockTarget(ctx context.Context, o Options) (LockOptions, error) {
	target := LockOptions{Options: o, MirrorJSON: filepath.Join(filepath.Dir(o.Lock.Lockfile), o.Lock.Request.MirrorJSON)}
	co, err := open(ctx, o, target.MirrorJSON, false)
	if err != nil {
		return target, err
	}
	r, err := loadRules(ctx, co, buildgen.Options{IsCheck: true, OnlyPins: true})
	if err != nil {
		return target, err
	}
	var writesLockFiles bool
	if target.Requirements, writesLockFiles = r.workspace.WrittenRequirements(); writesLockFiles {
		target.Lock.DependencyLocks = lockFilesOf(target.Requirements)
	}
	return target, nil
}

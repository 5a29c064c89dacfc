package syncer

import (
	"context"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/workspace/buildgen"
)

// WouldRecord returns the sources of which the lock target would record a version or a commit for a directory or unit. It has none if
// mirror_json is up to date, or if locking does not read that directory. It sends no request and writes nothing.
func WouldRecord(ctx context.Context, o Options, dir string) (sources []string, err error) {
	if o.Lock.Request.MirrorJSON == "" {
		return nil, nil
	}
	target, err := readLockTarget(ctx, o)
	if err != nil || len(target.Requirements) == 0 {
		return nil, err
	}
	g, err := gatherForLock(ctx, target, false)
	if err != nil {
		return nil, err
	}
	isOfDir := func(t *pin.Target) bool { return t.Gathered && t.LockDir() == dir }
	if !slices.ContainsFunc(g.input.Targets, isOfDir) { // as in an excluded directory, which asks at every command
		return nil, nil
	}
	c, err := predict(ctx, g)
	if err != nil {
		return nil, err
	}
	for _, t := range c.plan.Targets {
		if isOfDir(t) && t.Config != nil {
			sources = append(sources, branchesToRecord(t, c.diff != "", o.Lock.Request.Tool)...)
		}
	}
	if c.diff == "" {
		return distinct(sources), nil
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
	return distinct(sources), nil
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

package locktarget

import (
	"context"
	"errors"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/lock/buildfiles"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/git"
)

// gatherForLock reads the directories in the lock target's requirements, and the files that record their versions. A writing run first
// resolves the merge conflicts in BUILD files and .terraform.lock.hcl files.
func gatherForLock(ctx context.Context, o LockOptions, writes bool) (gathered, error) {
	co, err := open(ctx, o.Options, o.MirrorJSON, writes)
	if err != nil {
		return gathered{}, err
	}
	required := parseRequirements(co, o.Requirements, o.Verify.DependencyLocks)
	if o.isHandWritten() {
		for _, name := range required.lockFiles {
			required.paths = append(required.paths, filepath.Dir(name))
		}
	}
	co.versions.load(required.directories(co)...)
	r, err := rulesForLock(ctx, co, required)
	if err != nil {
		return gathered{}, err
	}
	r.resolved = append(r.resolved, o.resolved...)
	if r.workspace != nil {
		if err := r.workspace.Read(ctx, co.remote()); err != nil {
			return gathered{}, err
		}
	}
	s, err := findScope(ctx, co, r, lockCommand, required)
	if err != nil {
		return gathered{}, err
	}
	switch merged, err := resolveLockFiles(ctx, co, slices.Concat(s.consumers, r.units.Broken)); {
	case err != nil:
		return gathered{}, err
	case len(merged) > 0:
		again, err := gatherForLock(ctx, o, writes)
		again.rules.resolved = r.resolved // their lists have the versions of both sides, and no conflict anymore
		return again, err
	}
	if isFirst := o.templates == nil; isFirst { // the new commit of a nested stack may lack a unit that --root has named
		if o.Upgrade, err = o.settlePatterns(s.consumers, r); err != nil {
			return gathered{}, err
		}
	}
	g, err := gather(ctx, co, r, s, o.Upgrade)
	g.again = func() (gathered, error) {
		o.templates, o.texts = r.units.Templates, co.texts
		return gatherForLock(ctx, o, writes)
	}
	return g, err
}

// rulesForLock reads the BUILD files, the directory tree and the Terragrunt units for the lock target. The result's workspace is nil unless
// a rule lists versions, the workspace builds a provider, or a required path has rules that cannot be read. If another target writes
// mirror_json, this one reads at most the tree.
func rulesForLock(ctx context.Context, co checkout, required requirements) (r rules, err error) {
	hasPatterns, relative := len(required.patterns) > 0, required.inWorkspace(co)
	if other := co.Verify.Request.MirrorJSON; other != "" && co.isHandWritten() {
		// The locked versions belong to the lock target that writes that file. The manifest lacks the file's entries if it has a conflict.
		text, _ := mirrorjson.Read(co.abs(other))
		r.hasUnread = git.FindConflict(text) != nil
		if hasPatterns {
			o := buildtree.Options{Dir: co.dir, Tool: co.Verify.Request.Tool, OnlyFor: &relative}
			r.tree, err = buildtree.Load(ctx, o, &buildtree.Findings{})
			if err != nil {
				return r, err
			}
			r = r.forLocking(relative)
		}
		return r, nil
	}
	r, err = loadRules(ctx, co, buildfiles.Options{IsCheck: !co.writes, OnlyPins: true, OnlyFor: &relative})
	switch {
	case err != nil && hasPatterns, errors.Is(err, errUnpredictable):
		return r, err
	case err != nil:
		return r.withProblems(co, []string{err.Error()}), nil
	}
	r = r.forLocking(relative)
	co.versions.loadTree(r.tree)
	w := r.workspace
	written := w.Written()
	r.unmanaged = written.Unmanaged
	if hasPatterns { // warn of a misspelled directive, which excludes no directory
		r.warnings = append(r.warnings, w.Errors...)
	}
	if !co.isHandWritten() { // only a generated mirror follows Terragrunt's sources
		w.Warnings = nil // the walk's warnings are about targets, which only sync generates
		if r.units, err = readUnits(ctx, co, r.tree, required, &w.Findings); err != nil {
			return r, err
		}
		r.hasUnread = r.units.HasUnreadLocks
		r.warnings = append(r.warnings, w.Warnings...)
	}
	isHidden := func(name string) bool { return r.hides(co.relative(name)) }
	if !written.HasVersions && len(r.built()) == 0 && !slices.ContainsFunc(required.paths, isHidden) {
		r.workspace = nil
		if !hasPatterns {
			return r, nil
		}
	}
	return r.withProblems(co, w.Problems), nil
}

// withProblems returns r with a warning for each problem in reading BUILD files, and with hasUnread set if there is any, which prevents
// pruning. Without a generated mirror_json nothing is pruned anyway, so r stays as it is.
func (r rules) withProblems(co checkout, problems []string) rules {
	if co.isHandWritten() {
		return r
	}
	for _, problem := range problems {
		r.hasUnread = true
		r.warnings = append(r.warnings, problem+"\n  Until this is fixed, its root modules are not upgraded and nothing is pruned")
	}
	return r
}

package affected

import (
	"cmp"
	"context"
	"path"
	"slices"

	"github.com/bmatcuk/doublestar/v4"

	"rules_tf_mirror/tools/internal/format/toolfile"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// verdicts is what the changes mean, without regard to the states that directories read.
type verdicts struct {
	reasons map[string]string // by directory; empty if it is not selected
	isOwn   map[string]bool   // as in survey.Directory
	unread  []string          // as in Selection
}

// judge finds the changes of each directory. Only then is it known which files nothing claims, and those select further directories.
func (f *files) judge(ctx context.Context) (verdicts, error) {
	v := verdicts{reasons: map[string]string{}, isOwn: map[string]bool{}}
	versionFiles, matches := f.versionFiles(), map[*match]bool{}
	for _, m := range versionFiles {
		matches[m] = true
	}
	anyInput := xslices.Find(f.changes.Changed, f.isInput)
	for _, d := range f.deployed {
		found := f.of(d)
		for _, m := range found {
			matches[m] = true
		}
		file := first(found...)
		reason := cmp.Or(f.changes.Describe(file), f.versionsReason(d), f.changes.Describe(above(versionFiles, f.path(d.name))))
		if doubt := cmp.Or(f.changes.Describe(anyInput), f.changes.OfAnyPackage()); reason == "" && d.isOpaque && doubt != "" {
			reason = doubt + ", and this configuration cannot be evaluated"
		}
		v.reasons[d.name], v.isOwn[d.name] = cmp.Or(reason, f.changes.All, f.changes.Terragrunt), f.hasOwnChange(d, file != "")
	}
	isClaimed, isMatched := claimsOf(matches)
	free := xslices.Filter(f.changes.Changed, f.isFree)
	unclaimed := xslices.Filter(free, func(file string) bool { return !isClaimed[file] })
	shared := xslices.Filter(free, func(file string) bool { return isClaimed[file] && !f.configuresTool(file) })
	ofScripts, others, err := f.passedByScripts(ctx, unclaimed, shared)
	if err != nil {
		return v, err
	}
	ofBuilds := f.built(ctx)
	for name, reason := range v.reasons {
		v.reasons[name] = cmp.Or(reason, ofScripts[name], ofBuilds[name])
	}
	v.unread = xslices.Map(xslices.Filter(others, func(file string) bool { return !isMatched[file] }), f.relative)
	return v, nil
}

// claimsOf returns the files that some directory is known to own or read, and those that at least a guess matches.
func claimsOf(matches map[*match]bool) (isClaimed, isMatched map[string]bool) {
	isClaimed, isMatched = map[string]bool{}, map[string]bool{}
	for m := range matches {
		for _, file := range m.files {
			isClaimed[file], isMatched[file] = isClaimed[file] || m.isClaimed, true
		}
	}
	return isClaimed, isMatched
}

// isFree reports whether a script may pass a changed file to any directory.
func (f *files) isFree(file string) bool {
	return f.isInput(file) && f.owners.of(file) == "" && !f.isExempt(file)
}

// isExempt reports whether a changed file selects only its known readers. An untracked one is more likely what a sign-in step or a cache
// has left.
func (f *files) isExempt(file string) bool { return f.changes.IsUntracked(file) || f.isIgnored(file) }

// configuresTool reports whether a file is meant for Terragrunt or a version manager, such as root.hcl or .terraform-version.
func (f *files) configuresTool(file string) bool {
	_, isVersionFile := toolfile.DirOf(fsutil.Relative(f.changes.Top, file))
	return isVersionFile || path.Ext(file) == ".hcl"
}

// hasOwnChange reports whether a directory's own files have changed. Its record counts only if no file that it uses has changed, because a
// new provider in a shared module changes the records of all callers.
func (f *files) hasOwnChange(d *deployed, usesChangedFile bool) bool {
	if !usesChangedFile {
		change := f.changes.RecordChangeOf(f.path(d.name))
		return !current(change.Old).Equal(current(change.Now))
	}
	home := d.name
	if d.stack != "" && stage(d.stack) == stage(d.name) {
		home = d.stack
	}
	dirs := append(f.owners.modulesBelow(f.path(home)), f.path(home))
	return slices.ContainsFunc(dirs, func(dir string) bool {
		isTracked := func(file string) bool { return !f.changes.IsUntracked(file) } // a job may write the others in every run
		return slices.ContainsFunc(f.owned[dir], isTracked) && (d.stack != "" || slices.Contains(d.modules, dir))
	})
}

// isIgnored reports whether --ignore matches a file.
func (w *workspace) isIgnored(file string) bool {
	name := w.relative(file)
	return slices.ContainsFunc(w.Ignore, func(pattern string) bool {
		return doublestar.MatchUnvalidated(pattern, name) || doublestar.MatchUnvalidated(pattern+"/**", name)
	})
}

// versionFiles returns the changed files that choose a version of Terraform, by the directory that they apply to.
func (f *files) versionFiles() map[string]*match {
	byDir := map[string]*match{}
	for _, file := range slices.Concat(f.changes.Changed, f.changes.Links) {
		if dir, isVersionFile := toolfile.DirOf(fsutil.Relative(f.changes.Top, file)); isVersionFile {
			dir = path.Join(f.changes.Top, dir)
			byDir[dir] = cmp.Or(byDir[dir], &match{isClaimed: true})
			byDir[dir].files = append(byDir[dir].files, f.find(query{kind: lookedUp, name: file}).files...)
		}
	}
	return byDir
}

// above returns a changed file for a directory, or for the nearest one above it that has one.
func above(byDir map[string]*match, dir string) (file string) {
	for _, dir := range withParents(dir) {
		if m := byDir[dir]; m != nil {
			file = cmp.Or(file, first(m))
		}
	}
	return file
}

package locktarget

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/rogpeppe/go-internal/diff"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/resolution"
	"rules_tf_mirror/tools/internal/mirror/verifier"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// compare returns the changes of each directory's versions from a baseline to a choice. verified is nil if nothing had to be verified.
func compare(g gathered, c choice, from pin.Baseline, verified fact.Facts) []resolution.Change {
	return resolution.Diff(c.plan.Report.Resolutions(from, c.Mirror, factsAfter(g, c, verified)))
}

// pendingChanges returns the changes of versions from the working tree to a choice. During a merge, a writing run omits the changes that
// only restore what a directory has in HEAD. head is the last commit, and may be nil.
func pendingChanges(ctx context.Context, g gathered, c choice, head *pin.State, verified fact.Facts) []resolution.Change {
	committed := sync.OnceValue(func() *pin.State {
		state, _ := g.pastRecords(c.plan.Consumers, g.input.Now.Book).Offline().At(ctx, cmp.Or(g.Verify.Base, "HEAD")) // there may be no commit
		return state
	})
	changes := compare(g, c, c.plan.Report.WorkingTreeSince(head, committed), verified)
	if !g.writes { // a check explains why the files are out of date
		return changes
	}
	return c.plan.Report.WithoutRepairs(changes, c.Mirror, factsAfter(g, c, verified))
}

// factsAfter returns the facts that hold once a choice is written. Those are the verified facts or, if there are none or Bazel stores none,
// the stored facts with the choice's selections.
func factsAfter(g gathered, c choice, verified fact.Facts) fact.Facts {
	if verified != nil && g.hasFacts {
		return verified
	}
	facts := maps.Clone(g.facts) // no package enters or leaves the lockfile
	for key, version := range c.Selections {
		facts.Set(key, fact.Selection{Version: version})
	}
	return facts
}

// addChanges sets r.Pending to the changes from the working tree, and r.Diff to those from the base revision. If r.Deleted names a file,
// HEAD takes the place of the base. Without either, Diff equals Pending. In a writing run, it also describes a merge in progress.
func (r *LockReport) addChanges(ctx context.Context, o LockOptions, g gathered, c choice) error {
	var head *pin.State
	if c.plan.HandWritten && g.writes {
		head, _ = g.history(nil).At(ctx, "HEAD") // nil without a commit, and empty outside Git
		r.DiffersFromHead = head != nil && !maps.EqualFunc(head.Facts, g.facts, fact.Same) && canCommitLockfile(ctx, g)
	}
	r.Pending = pendingChanges(ctx, g, c, head, r.Facts)
	if g.writes {
		r.IsMerging = c.plan.Report.IsMerging()
		r.Sides = c.plan.Report.Disputed(c.Mirror, factsAfter(g, c, r.Facts))
		r.Pending = append(toolChanges(g, r.Pending, r.Facts), r.Pending...)
	}
	revision := g.Verify.Base
	if len(r.Deleted) > 0 {
		revision = "HEAD"
	}
	if revision == "" {
		r.Diff = r.Pending
		return nil
	}
	base, err := g.pastRecords(c.plan.Consumers, g.input.Now.Book).At(ctx, revision)
	if err != nil {
		return err
	}
	if err := convertWithOwnCalls(ctx, o, g, base.Files); err != nil {
		r.Notes = append(r.Notes, fmt.Sprintf("The base has the former format, and its configuration could not be read: %v. "+
			"The report may omit what a directory gains or loses with a call of a local module.", err))
	}
	from := c.plan.Report.Revision(base)
	r.Diff = compare(g, c, from, r.Facts)
	for i, change := range r.Diff {
		r.Diff[i].FormerDir = from.AssumedName(change.Root)
	}
	if g.Verify.Base != "" {
		r.base = base.Files
	}
	return nil
}

// canCommitLockfile reports whether the workspace is in a Git repository that does not ignore MODULE.bazel.lock.
func canCommitLockfile(ctx context.Context, g gathered) bool {
	ignored, err := git.Runner{Dir: g.dir}.Ignored(ctx, filepath.Base(g.Verify.Lockfile))
	return err == nil && len(ignored) == 0
}

// toolChanges returns the changes of tools' versions from HEAD to the verified facts, except for the tools that known already names. It
// compares with HEAD because, after an edit of version in tf.download, the extension locks the new release before the lock target starts.
func toolChanges(g gathered, known []resolution.Change, verified fact.Facts) []resolution.Change {
	if len(g.Verify.Request.Tools) == 0 {
		return nil
	}
	committed, _ := g.headFacts() // there may be no commit
	if len(committed) == 0 {
		return nil
	}
	had := toolVersions(committed)
	var before, after resolution.Resolution
	for name, has := range toolVersions(verified) {
		if !slices.ContainsFunc(known, func(c resolution.Change) bool { return c.Source == name }) {
			before = append(before, onlyIn(name, had[name], has)...)
			after = append(after, onlyIn(name, has, had[name])...)
		}
	}
	return resolution.Diff(before, after)
}

// onlyIn returns a dependency for each of a tool's versions that is not in others. If there is only one, it has no Site, so that a diff
// shows it as replacing the other side's single version.
func onlyIn(tool string, versions, others []string) (only resolution.Resolution) {
	for _, version := range versions {
		if !slices.Contains(others, version) {
			only = append(only, resolution.Dependency{
				Root: resolution.Workspace, Kind: pin.Tool, Source: tool, Site: version, Version: version, Rule: resolution.ByEntry,
			})
		}
	}
	if len(only) == 1 {
		only[0].Site = ""
	}
	return only
}

// toolVersions returns the locked versions of each tool.
func toolVersions(facts fact.Facts) map[string][]string {
	versions := map[string][]string{}
	for key := range facts {
		if about := fact.ParseKey(key); about.Subject == fact.OfTool && about.Topic == fact.PackageTopic {
			versions[about.Source] = distinct(versions[about.Source], []string{about.Version})
		}
	}
	return versions
}

// outdatedFiles returns a difference for each file that a choice changes: mirror_json, the locked.tfversions files, the BUILD files in
// lists, and the generated .terraform.lock.hcl files that have lost their first line.
func outdatedFiles(g gathered, c choice, lists []buildtree.Change) (differences []verifier.Difference) {
	add := func(file, name string, lines ...string) {
		differences = append(differences, verifier.Difference{File: file, Name: name, Lines: lines, IsOutdated: true})
	}
	withoutHeader := func(diff string) []string { return strings.Split(strings.TrimSuffix(diff, "\n"), "\n")[2:] }
	if c.diff != "" {
		add(g.mirror.path, "requirements", withoutHeader(c.diff)...)
		differences[0].Reasons = lackingLines(g, c)
	}
	differences = append(differences, versionsDifferences(g, c)...)
	for _, change := range lists {
		add(g.abs(change.Path), "pins", withoutHeader(change.Diff())...)
	}
	for _, name := range g.locks.unmarked {
		add(g.abs(name), "mark", "+ the first line, which says that the file is generated")
	}
	return differences
}

// versionsDifferences returns a difference for each locked.tfversions that a choice changes. A check gets only the files with a conflict or
// an outdated or redundant record, each with its diff.
func versionsDifferences(g gathered, c choice) (differences []verifier.Difference) {
	isOutdated := map[string]bool{}
	for _, dir := range c.outdated {
		isOutdated[cmp.Or(c.homes[dir], dir)], isOutdated[cmp.Or(g.records.homes[dir], dir)] = true, true
	}
	for _, home := range g.records.doubled {
		isOutdated[home] = true
	}
	for _, edit := range c.edits {
		stored := cmp.Or(g.records.files[path.Dir(edit.name)], &versionsFile{})
		if !g.writes && !isOutdated[path.Dir(edit.name)] && !stored.isConflicted {
			continue
		}
		d := verifier.Difference{File: g.abs(edit.name), Name: "versions", IsOutdated: true}
		if !g.writes {
			d.Lines = strings.Split(strings.TrimSuffix(string(diff.Diff("", edit.old, "", edit.new)), "\n"), "\n")[3:]
		}
		for _, dir := range c.duplicates {
			if c.homes[dir] == path.Dir(edit.name) {
				d.Reasons = append(d.Reasons, dir+" has the id of another directory, as a copy does")
			}
		}
		if stored.isConflicted && !g.writes {
			d.Name, d.IsOutdated = fmt.Sprintf("merge conflict at line %d", git.FindConflict(stored.text).Line), false
		}
		differences = append(differences, d)
	}
	return differences
}

// lackingLines returns a message for each package that the choice needs and the stored mirror_json lacks, as after a merge that has kept
// only one side of that file.
func lackingLines(g gathered, c choice) (lines []string) {
	stored := xslices.Set(g.mirror.file.Packages)
	for _, p := range c.Packages {
		if !stored[p] {
			name := strings.TrimSpace(p.Provider + module.Shown(p.Module) + " " + p.Version)
			lines = append(lines, fmt.Sprintf("%s lacks %s (wanted by %s)", g.mirror.name, name, printable.Few(c.WantedBy[p])))
		}
	}
	return lines
}

// conflictWarnings returns a warning for each conflict between two versions in a locked.tfversions, which says what is locked. Only a
// writing run warns, and only if Git no longer has the sides of the merge, as when the markers were committed.
func conflictWarnings(g gathered, c choice) (warnings []string) {
	if !g.writes || c.plan.Report.IsMerging() {
		return nil
	}
	for home, stored := range g.records.files {
		for key, r := range stored.file {
			dir := path.Join(home, key)
			for _, b := range r.Parts() {
				if b.Rival != "" && c.Book[dir] != nil {
					warnings = append(warnings, fmt.Sprintf("%s: %s had a merge conflict between %s and %s, and %s is locked",
						dir, module.Shown(b.Source), b.Version, b.Rival, strings.Join(c.Book[dir].Parts().Of(b.Source).Versions(), ", ")))
				}
			}
		}
	}
	return distinct(warnings)
}

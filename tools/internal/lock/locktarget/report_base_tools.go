package locktarget

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/toolfile"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/resolution"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

// MODULE.bazel.lock has the releases of Terraform, but says neither which is the default nor which a directory selects. So prod can get
// another release while that file stays the same, and only the base's own files tell which release prod had.

// hasSeveralReleases reports whether more than one release of Terraform is locked, now or in the base, and both have at least one. With one
// release on each side, the change of MODULE.bazel already describes every directory.
func hasSeveralReleases(g gathered, base fact.Facts) bool {
	had, has := toolVersions(base)[string(g.Verify.Request.Tool)], selectableVersions(g, nil)
	if len(had) == 0 || len(has) == 0 { // as after a switch of tools, and under tf.local
		return false
	}
	return len(had) > 1 || len(has) > 1
}

// editedDefault returns how an edit of version in tf.download has changed the default release: since the base, or since HEAD in a run that
// writes. It is nil for a check without a base, and if both sides have one release, since the facts then show the change. It is also nil if
// either default is unknown, because it is not locked or not a plain string.
func editedDefault(ctx context.Context, g gathered, r *LockReport) *resolution.Change {
	request := g.Verify.Request
	has := selectableVersions(g, r.Facts)
	isPlainCheck := g.Verify.Base == "" && !g.writes
	if len(has) == 0 || len(request.Tools) == 0 || isPlainCheck {
		return nil
	}
	facts := r.base.Facts
	if g.Verify.Base == "" {
		facts, _ = g.headFacts() // there may be no commit
	}
	if !hasSeveralReleases(g, facts) {
		return nil
	}
	revision, _ := git.At(g.dir, cmp.Or(g.Verify.Base, "HEAD")) // cannot fail: its lock file has been read
	text, _ := revision.Read(ctx, "MODULE.bazel")               // without it, the report still has the added and removed releases
	former := parseModuleFile(string(text), request.Tool).releases
	if len(former) == 0 || former[0] == request.Tools[0] || !readModuleFile(g.abs("MODULE.bazel"), request.Tool).hasReleasesOf(request) {
		return nil
	}
	old := cmp.Or(selectionOf(former[0], facts), former[0].Version)
	if !slices.Contains(toolVersions(facts)[string(request.Tool)], old) { // that commit has forgotten to lock
		return nil
	}
	asDefault := func(version string) resolution.Resolution {
		return resolution.Resolution{{Root: resolution.Workspace, Kind: pin.Tool, Source: string(request.Tool), Version: version}}
	}
	if changes := resolution.Diff(asDefault(old), asDefault(has[0])); len(changes) > 0 {
		return &changes[0]
	}
	return nil
}

// hasSelectingEdit reports whether any file that can affect a directory's Terraform release differs from the base revision. It is true if
// Git cannot tell.
func hasSelectingEdit(ctx context.Context, g gathered) bool {
	base, _ := git.At(g.dir, g.Verify.Base) // cannot fail: its lock file has been read
	changed, err := base.Changes(ctx)
	if err != nil {
		return true
	}
	untracked, err := base.Untracked(ctx)
	if err != nil {
		return true
	}
	for name, change := range changed {
		isIndirect := change.OldMode == git.SymlinkMode || change.OldMode == git.SubmoduleMode // it may stand for a module's directory
		if isIndirect || canSelect(g, name) {
			return true
		}
	}
	return slices.ContainsFunc(untracked, func(name string) bool { return canSelect(g, name) }) || hasEditBehindLink(ctx, g, changed)
}

// canSelect reports whether the file name can affect which Terraform release a directory runs: a version file, a MODULE.bazel or a
// Terraform file. In a workspace with Terragrunt units, every file except Markdown can.
func canSelect(g gathered, name string) bool {
	if len(g.rules.units.Deployed) > 0 { // a unit can read any data file
		return path.Ext(name) != ".md"
	}
	_, isVersionFile := toolfile.DirOf(name)
	return isVersionFile || strings.HasSuffix(name, "MODULE.bazel") || filekind.IsConfiguration(path.Base(name), g.Verify.Request.Tool)
}

// hasEditBehindLink reports whether a symbolic link that can select a release points to a changed file, as when prod/.terraform-version
// links to releases/stable. It is true if Git cannot list the files.
func hasEditBehindLink(ctx context.Context, g gathered, changed map[string]git.Change) bool {
	entries, err := buildtree.GitFiles(ctx, g.dir, "--stage")
	top := fsutil.RealPath(g.dir)
	for entry := range entries {
		if _, name, _ := strings.Cut(entry, "\t"); strings.HasPrefix(entry, git.SymlinkMode) && canSelect(g, name) {
			if _, isChanged := changed[fsutil.Relative(top, fsutil.RealPath(g.abs(name)))]; isChanged {
				return true
			}
		}
	}
	return err != nil
}

// selectedReleases returns the Terraform release that each directory runs. It omits a directory if the repository's files do not settle the
// release, as when Git ignores its version file, or a unit could only be read in part.
func selectedReleases(ctx context.Context, g gathered, plan *pin.Plan) (releases resolution.Resolution) {
	versions := selectableVersions(g, nil)
	if len(versions) == 0 {
		return nil
	}
	isInGit, _ := buildtree.GitFiles(ctx, g.dir, "--cached", "--others", "--exclude-standard") // after an error, no version file counts
	isPartlyRead, isOnlyIncluded := partlyReadUnits(g, plan), includedParents(g, plan)
	hasRoots, hasUnreadRoots := map[string]bool{}, map[string]bool{}
	for _, c := range plan.Consumers {
		if !c.IsUnit() && !c.IsRoot {
			hasRoots[c.Dir] = len(c.Roots) > 0
			hasUnreadRoots[c.Dir] = c.HasUnseenRoots || c.Unmanaged.HasUnseenRoots || len(c.Unmanaged.Roots) > 0
		}
	}
	for dir, needs := range toolNeeds(g, plan) {
		selected := needs.Select(versions)
		allowedByFile := slices.DeleteFunc(slices.Clone(versions), needs.File.Excludes)
		switch {
		case isOnlyIncluded[dir]:
			continue // nothing runs there
		case needs.Unread != nil:
			continue // in a copy of the base, the version file may be a broken link
		case needs.File.File != "" && !isInGit[needs.File.File]:
			continue // the base lacks a version file that Git ignores
		case needs.Stop(versions) != nil:
			continue // as in a base with a mistyped version file, where no release has run
		case isPartlyRead[dir] && !slices.Equal(allowedByFile, []string{selected.Version}):
			continue // a required_version in the rest of the unit may select another
		case hasUnreadRoots[dir]:
			continue // those root targets may have their own version
		case hasRoots[dir] && selected.Version != versions[0]:
			continue // with_mirror runs this release, but Bazel's targets run the default
		}
		d := resolution.Dependency{Root: dir, Kind: pin.Tool, Source: string(needs.Tool), Version: selected.Version, Rule: resolution.ByEntry}
		if selected.File != "" {
			d.Rule = resolution.ByDirectory
			d.RequiredBy = []resolution.Line{{File: selected.File, Constraint: selected.Constraint}}
		}
		releases = append(releases, d)
	}
	return releases
}

// partlyReadUnits returns the directories of the units that may have a required_version which locking has not read.
func partlyReadUnits(g gathered, plan *pin.Plan) map[string]bool {
	dirs := map[string]bool{}
	for _, dir := range matchedUnits(g) { // not every unit is a consumer
		dirs[dir] = !g.rules.units.Known[dir]
	}
	for _, c := range plan.Consumers {
		dir := c.LockDir()
		hasFile := func(name string) bool { return fsutil.Exists(g.abs(path.Join(dir, name))) }
		switch {
		case c.IsUnit():
			dirs[dir] = dirs[dir] || !c.Unit.IsKnown || c.Config.HasUnknownToolRequirement
		case !g.rules.units.Known[dir] && slices.ContainsFunc(filekind.UnitFiles, hasFile): // as when the lock target lists only its path
			dirs[dir] = true
		}
	}
	return dirs
}

// includedParents returns the directories whose terragrunt.hcl is not deployed itself, and only holds settings that the units below
// include.
func includedParents(g gathered, plan *pin.Plan) map[string]bool {
	units, parents := matchedUnits(g), map[string]bool{}
	hasUnitsBelow := dirsAbove(units)
	for _, dir := range units {
		parents[dir] = hasUnitsBelow[dir] && !g.rules.units.Deployed[dir]
	}
	for _, c := range plan.Consumers {
		delete(parents, c.LockDir())
	}
	return parents
}

// changedReleases returns the changes of Terraform's release, for the directories that both before and after have. The changes have no
// cause, so none fails --forbid-downgrade: each comes from an edit, like a downgrade that a constraint forces.
func changedReleases(before, after resolution.Resolution) []resolution.Change {
	return slices.DeleteFunc(resolution.Diff(before, after), func(c resolution.Change) bool { return c.Old == "" || c.New == "" })
}

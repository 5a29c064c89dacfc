package syncer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/resolution"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

// compareWithBase compares the base's own view with the present one, and adds the differences that the report lacks. The report
// infers the past from the base's lock and the present configuration, so it repeats any mistake in choosing a version.
// The error says why the two were not compared, although they may differ.
func (r *LockReport) compareWithBase(ctx context.Context, o LockOptions, g gathered, c choice) error {
	hadItems := len(r.base.MirrorJSON.Items) > 0 // a workspace without providers and remote modules has none, but still selects releases
	if len(r.base.Facts) == 0 || !hadItems && c.plan.HandWritten {
		return nil
	}
	isSameLock := maps.EqualFunc(r.base.Facts, g.facts, fact.Same) && slices.Equal(r.base.MirrorJSON.Format(), g.mirror.file.Format())
	comparesReleases := hasSeveralReleases(g, r.base.Facts) && (!isSameLock || hasSelectingEdit(ctx, g))
	if isSameLock && !comparesReleases {
		return nil
	}
	r.LacksReleases = comparesReleases // until the comparison has succeeded
	settings := readModuleFile(g.abs("MODULE.bazel"), r.base.Tool)
	if comparesReleases && !settings.hasReleasesOf(g.Lock.Request) {
		comparesReleases = false
		r.Notes = append(r.Notes, fmt.Sprintf("To see which directories change their version of %s, "+
			"write version and other_versions as plain strings, in one tf.download of MODULE.bazel.", r.base.Tool))
	}
	isCode := func(name string) bool { return filekind.IsConfiguration(filepath.Base(name), r.base.Tool) }
	switch {
	case !comparesReleases && (isSameLock || !hadItems):
		return nil
	case len(r.Differences)+len(r.Problems)+len(r.Failures) > 0:
		return errors.New("the check had already failed before that step")
	case !slices.Equal(r.base.MirrorJSON.Manual(), g.mirror.file.Manual()):
		return errors.New("a hand-written requirement has changed")
	case g.rules.tree != nil:
		ignored := slices.Sorted(maps.Keys(g.rules.tree.Ignored))
		if i := slices.IndexFunc(ignored, isCode); i >= 0 {
			return fmt.Errorf("it lacks %s, which Git ignores", ignored[i])
		}
	}
	after := c.plan.Report.Trees(c.Mirror) // first, so that the two plans are never in memory together
	var releases resolution.Resolution
	if comparesReleases {
		releases = selectedReleases(ctx, g, c.plan)
		o.listsReleases = true
	}
	o.Lock.Request = withGathered(o.Lock.Request, r.base.MirrorJSON)
	o.texts = g.texts
	before, err := r.viewOfBase(ctx, o, g, settings)
	if err != nil {
		return err
	}
	added, warnings := r.findUnreported(before.Trees, after)
	r.Diff = slices.Concat(r.Diff, added, changedReleases(before.releases, releases))
	slices.SortStableFunc(r.Diff, func(a, b resolution.Change) int {
		return cmp.Or(cmp.Compare(a.Root, b.Root), cmp.Compare(a.Source, b.Source))
	})
	if comparesReleases {
		r.LacksReleases = false
	}
	r.Unreported = warnings
	r.Warnings = append(r.Warnings, warnings...)
	return nil
}

// describeSkipped says what the report lacks without compareWithBase. Its changes since the base's lock are still valid.
func (r *LockReport) describeSkipped(reason error) string {
	omitted := "a changed provider or module"
	if r.LacksReleases {
		omitted += fmt.Sprintf(", and the directories that change their version of %s", r.base.Tool)
	}
	return fmt.Sprintf("Only the base's locked versions were compared, not its configuration: %v. The report may omit %s.", reason, omitted)
}

// findUnreported returns what no change of the report names. A source that is new to a directory is an addition, as when prod begins to
// call a shared local module. Any other difference may be a replaced version, and gets a warning for the directories that differ alike.
func (r *LockReport) findUnreported(ofBase, trees []resolution.Tree) (added []resolution.Change, warnings []string) {
	before, after := versionsByDir(ofBase, true), versionsByDir(trees, false) // requiring a kept provider again is no change
	isReported := map[[3]string]bool{}
	for _, change := range r.Diff {
		isReported[[3]string{pin.LockDirOf(change.Root), change.Source, change.Old}] = true
		isReported[[3]string{pin.LockDirOf(change.Root), change.Source, change.New}] = true
	}
	dirs := map[string][]string{} // by their difference
	for _, tree := range trees {
		dir := tree.Root
		if before[dir] == nil {
			continue
		}
		for source, has := range after[dir] {
			had := before[dir][source]
			unreported := slices.DeleteFunc(slices.Concat(had, has), func(v string) bool {
				return slices.Contains(had, v) == slices.Contains(has, v) || isReported[[3]string{dir, source, v}]
			})
			if len(had) == 0 {
				for _, version := range unreported {
					added = append(added, additionTo(tree, source, version))
				}
			} else if len(unreported) > 0 {
				text := fmt.Sprintf("%s: has %s, and the base has %s",
					pin.Short(source, r.base.Tool), strings.Join(has, " and "), strings.Join(had, " and "))
				dirs[text] = append(dirs[text], dir)
			}
		}
	}
	for text, alike := range dirs {
		for some := range slices.Chunk(distinct(alike), 15) { // a longer warning would be cut, and a reviewer must see prod
			warnings = append(warnings, strings.Join(some, ", ")+": "+text)
		}
	}
	return added, distinct(warnings)
}

// additionTo describes a version in a tree as new.
func additionTo(tree resolution.Tree, source, version string) resolution.Change {
	change := resolution.Change{Action: resolution.Added, Root: tree.Root, Source: source, New: version}
	tree.Walk(func(n, _ *resolution.Node) {
		if n.Source == source && n.Version == version && !slices.Contains(change.RequiredBy, n.Line) {
			change.Kind = n.Kind
			change.Rule = n.Rule
			change.RequiredBy = append(change.RequiredBy, n.Line)
		}
	})
	return change
}

// versionsByDir returns the versions of providers and registry modules, by directory and source.
func versionsByDir(trees []resolution.Tree, withKept bool) map[string]map[string][]string {
	versions := map[string]map[string][]string{}
	for _, tree := range trees {
		versions[tree.Root] = map[string][]string{}
		tree.Walk(func(n, _ *resolution.Node) {
			isVersioned := n.Version != "" && n.Kind != pin.Tool && fact.IsRegistryModule(n.Source) // which is also true for a provider
			if isVersioned && (withKept || n.Rule != resolution.ForState) && tree.Root != resolution.Workspace {
				versions[tree.Root][n.Source] = distinct(versions[tree.Root][n.Source], []string{n.Version})
			}
		})
	}
	return versions
}

// viewOfBase reads a copy of the base. Apart from the releases of the tool, it has only the present settings, so it fails unless the
// base's lock is up to date under those.
func (r *LockReport) viewOfBase(ctx context.Context, o LockOptions, g gathered, settings moduleFile) (*View, error) {
	base, _ := git.At(filepath.Dir(o.Lock.Lockfile), o.Lock.Base) // its lock has been read
	top, err := fsutil.ScratchDir("tfmirror-base-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(top)
	if err := copyBase(ctx, g, base, top); err != nil {
		return nil, err
	}
	inCopy := func(names ...string) (copies []string) {
		for _, name := range names {
			copies = append(copies, filepath.Join(top, base.Path(g.relative(name))))
		}
		return copies
	}
	former := readModuleFile(inCopy(g.abs("MODULE.bazel"))[0], o.Lock.Request.Tool)
	if !slices.Equal(settings.rest, former.rest) {
		return nil, errors.New("MODULE.bazel has changed in more than tool versions, exclude_versions and comments")
	}
	if o.listsReleases && len(former.releases) < len(toolVersions(r.base.Facts)[string(r.base.Tool)]) {
		return nil, fmt.Errorf("its MODULE.bazel does not name all locked releases of %s in the tf.download that has version", r.base.Tool)
	}
	if len(former.releases) > 0 && settings.hasReleasesOf(o.Lock.Request) {
		o.Lock.Request = new(*o.Lock.Request)
		o.Lock.Request.Tools = former.releases
		o.Lock.Request.ToolVersion = config.AsToolVersion(former.releases[0].Version) // for a range, the base's fact takes precedence
	}
	o.MirrorJSON, o.Lock.Lockfile = inCopy(o.MirrorJSON)[0], inCopy(o.Lock.Lockfile)[0]
	o.Requirements, o.Lock.DependencyLocks = inCopy(o.Requirements...), inCopy(o.Lock.DependencyLocks...)
	o.Lock.Base, o.Moves, o.Deleted, o.Prune = "", nil, nil, false
	o.Lock.Source = nil                               // the base may name a catalog that has been retired since
	defer debug.SetGCPercent(debug.SetGCPercent(200)) // trades memory for time; see BenchmarkSharedSources
	view, err := ReadView(ctx, o)
	if err == nil && view.Unavailable != nil {
		return nil, view.Unavailable
	}
	if err != nil || view.Omitted != nil {
		return nil, errors.New("its locked versions are out of date for the current lock target, " +
			"or it needs a file that is ignored, encrypted, in a submodule or outside the workspace")
	}
	return view, nil
}

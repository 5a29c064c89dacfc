package locktarget

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"runtime/debug"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/mirror/resolution"
)

// compareWithBase adds to r.Diff the directories that run another version of Terraform than in the base revision. It reads a copy of the
// base's configuration for that, and does nothing if no such change is possible. An error says why the two could not be compared, although
// they may differ.
func (r *LockReport) compareWithBase(ctx context.Context, o LockOptions, g gathered, c choice) error {
	if len(r.base.Facts) == 0 || !r.base.MirrorJSON.IsGenerated() && c.plan.HandWritten || !hasSeveralReleases(g, r.base.Facts) {
		return nil
	}
	if maps.EqualFunc(r.base.Facts, g.facts, fact.Same) && !hasSelectingEdit(ctx, g) {
		return nil
	}
	r.LacksReleases = true // until the comparison has succeeded
	settings := readModuleFile(g.abs("MODULE.bazel"), r.base.Tool)
	switch {
	case !settings.hasReleasesOf(g.Verify.Request):
		r.Notes = append(r.Notes, fmt.Sprintf("To see which directories change their version of %s, "+
			"write version and other_versions as plain strings, in one tf.download of MODULE.bazel.", r.base.Tool))
		return nil
	case len(r.Differences)+len(r.Problems)+len(r.Failures) > 0:
		return errors.New("the check had already failed before that step")
	case !slices.Equal(r.base.MirrorJSON.Manual(), g.mirror.file.Manual()):
		return errors.New("a hand-written requirement has changed")
	case g.rules.tree != nil:
		ignored := slices.Sorted(maps.Keys(g.rules.tree.Ignored))
		isCode := func(name string) bool { return filekind.IsConfiguration(filepath.Base(name), r.base.Tool) }
		if i := slices.IndexFunc(ignored, isCode); i >= 0 {
			return fmt.Errorf("it lacks %s, which Git ignores", ignored[i])
		}
	}
	releases := selectedReleases(ctx, g, c.plan)
	o.listsReleases = true
	before, err := r.viewOfBase(ctx, o, g, settings)
	if err != nil {
		return err
	}
	r.Diff, r.LacksReleases = slices.Concat(r.Diff, changedReleases(before.releases, releases)), false
	slices.SortStableFunc(r.Diff, func(a, b resolution.Change) int {
		return cmp.Or(cmp.Compare(a.Root, b.Root), cmp.Compare(a.Source, b.Source))
	})
	return nil
}

// describeSkipped returns the note for a failed compareWithBase: the report may omit changes of Terraform's version, but its comparison of
// the locked versions is still valid.
func (r *LockReport) describeSkipped(reason error) string {
	return fmt.Sprintf("Only the base's locked versions were compared, not its configuration: %v. "+
		"The report may omit the directories that change their version of %s.", reason, r.base.Tool)
}

// viewOfBase copies the base revision to a temporary directory, and returns its View. The base's own tf.download supplies only the releases
// of Terraform; all other settings are the present ones. So it fails if MODULE.bazel differs in more than versions, or if the base's locked
// versions are out of date under the present settings.
func (r *LockReport) viewOfBase(ctx context.Context, o LockOptions, g gathered, settings moduleFile) (*View, error) {
	o, remove, err := inCopyOfBase(ctx, o, g, r.base.MirrorJSON)
	if err != nil {
		return nil, err
	}
	defer remove()
	former := readModuleFile(filepath.Join(filepath.Dir(o.Verify.Lockfile), "MODULE.bazel"), o.Verify.Request.Tool)
	if !slices.Equal(settings.rest, former.rest) {
		return nil, errors.New("MODULE.bazel has changed in more than tool versions, exclude_versions and comments")
	}
	if len(former.releases) < len(toolVersions(r.base.Facts)[string(r.base.Tool)]) {
		return nil, fmt.Errorf("its MODULE.bazel does not name all locked releases of %s in the tf.download that has version", r.base.Tool)
	}
	if len(former.releases) > 0 && settings.hasReleasesOf(o.Verify.Request) {
		o.Verify.Request.Tools = former.releases
		o.Verify.Request.ToolVersion = config.AsToolVersion(former.releases[0].Version) // for a range, the base's fact takes precedence
	}
	defer debug.SetGCPercent(debug.SetGCPercent(200)) // trades memory for time; see BenchmarkSharedSources
	view, err := ReadView(ctx, o.optional, o)
	if err == nil && view.Unavailable != nil {
		return nil, view.Unavailable
	}
	if err != nil || view.Omitted != nil {
		return nil, errors.New("its locked versions are out of date for the current lock target, " +
			"or it needs a file that is ignored, encrypted, in a submodule or outside the workspace")
	}
	return view, nil
}

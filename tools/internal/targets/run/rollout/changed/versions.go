package changed

import (
	"cmp"
	"context"
	"path"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
)

// versions is what the versions files say. Its directories are absolute.
type versions struct {
	top     string
	changed map[string]recordChange // the directories with a record in a file that has changed
	current tfversions.Book         // a cache
}

type recordChange struct {
	file     string
	old, now *tfversions.Record
}

// compareVersionsFiles replaces the changes of these files with those of their records. No configuration reads such a file, and the top
// one holds the versions of many directories. An invalid file affects every root.
func (c *Change) compareVersionsFiles(ctx context.Context) {
	c.versions = versions{top: c.workspace, changed: map[string]recordChange{}, current: tfversions.Book{}}
	for _, file := range c.changed {
		if path.Base(file) != tfversions.FileName {
			continue
		}
		old, errOld := c.parseVersions(file, c.before(ctx, file))
		now, errNow := c.parseVersions(file, readText(file))
		if errOld != nil || errNow != nil {
			c.pins.all = cmp.Or(c.pins.all, c.describe(file))
		}
		for _, records := range []tfversions.File{old, now} {
			for name := range records {
				dir := path.Join(path.Dir(file), name)
				known := c.versions.changed[dir] // a record may move between two files
				c.versions.changed[dir] = recordChange{file, cmp.Or(old[name], known.old), cmp.Or(now[name], known.now)}
			}
		}
		if errOld == nil && errNow == nil {
			delete(c.status, file)
		}
	}
	c.changed = slices.DeleteFunc(c.changed, func(file string) bool { return c.status[file] == "" })
}

func (c *Change) parseVersions(file, text string) (tfversions.File, error) {
	if text == "" { // added or deleted
		return nil, nil
	}
	return tfversions.Parse(file, []byte(text), c.options.Tool)
}

// record returns the present record of a directory. It is nil if there is none, or if it cannot be read.
func (c *Change) record(dir string) *tfversions.Record {
	r, isKnown := c.versions.current[dir]
	if !isKnown {
		checkout := tfversions.Checkout{Dir: c.workspace, Top: fsutil.Relative(c.workspace, c.versions.top), Tool: c.options.Tool}
		r, _ = checkout.Record(fsutil.Relative(c.workspace, dir))
		c.versions.current[dir] = r
	}
	return r
}

// blocks returns those that count for a source in a root.
func (c *Change) blocks(r *tfversions.Record, root *graph.Rule, dir, source string) tfversions.Blocks {
	return r.OfTarget(tfversions.TargetName(fsutil.Relative(c.workspace, dir), root.Label), source).Where(tfversions.Block.IsCurrent)
}

// recordReason names a source of which the record of a root's directory now gives it another version.
func (c *Change) recordReason(root *graph.Rule, dir string, uses *config.Configuration) string {
	change := cmp.Or(c.versions.changed[dir], c.versions.changed[filepath.ToSlash(fsutil.RealPath(dir))])
	for _, b := range slices.Concat(change.now.Parts(), change.old.Parts()) {
		if a, err := provider.ParseAddress(b.Source, c.options.Tool); err == nil && c.onlyVersion(root, a, uses.Constraints[a]) != "" {
			continue
		}
		if !c.blocks(change.old, root, dir, b.Source).Equal(c.blocks(change.now, root, dir, b.Source)) {
			return c.describeSubject(b.Source, change.file)
		}
	}
	return ""
}

// atRecordedVersion asks for the version of a module that the caller's record has, because facts select none for its constraint.
func (c *Change) atRecordedVersion(remote config.RemoteFunc) config.RemoteFunc {
	return func(call config.RemoteCall) *config.Remote {
		source, _ := module.ParseSource(call.Source, c.options.Tool) // nothing is known of an invalid one
		allows := func(version string) bool {
			return !source.IsRegistry() || pin.ParseModule(call.Source, call.Version, c.options.Tool).Allows(version)
		}
		blocks := c.record(filepath.ToSlash(call.Root)).All().Find(source.Package, call.Site, allows)
		if len(blocks) != 1 || call.HasUnknownVersion {
			return remote(call)
		}
		exact := call
		if source.IsRegistry() {
			exact.Version = blocks[0].Version
		} else {
			exact.Source = module.AtCommit(source.String(), blocks[0].Version)
		}
		return cmp.Or(remote(exact), remote(call))
	}
}

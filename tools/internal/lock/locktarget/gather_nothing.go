package locktarget

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/lock/tgunits"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// ErrReadsNothing stops a lock target that is cut off from the directories. It would take them to require nothing, and so empty the lock
// file, or pass a check although their requirements are not locked.
var ErrReadsNothing = errors.New("this target reads no directory")

// ErrWritesUnreadFile stops a lock target that is cut off from the extension. Its check would pass, although no build has those versions.
var ErrWritesUnreadFile = errors.New("this target writes a file that tf.download does not read")

// checkReadsSomething fails unless the requirements of directories reach the extension, or the workspace does not depend on that.
func checkReadsSomething(ctx context.Context, g gathered) error {
	if g.mirror.path != "" {
		return cmp.Or(checkFileIsRead(g), checkPatternsMatch(g))
	}
	request := g.Lock.Request
	if request.MirrorJSON == "" || !g.isMirrorUnread && isHandWritten(g.abs(request.MirrorJSON)) {
		return nil
	}
	text, _ := mirrorjson.Read(g.abs(request.MirrorJSON)) // isHandWritten is true for a file that cannot be parsed
	file, _ := mirrorjson.Parse(text)
	isGenerated := file.IsGenerated() || g.isMirrorUnread
	switch {
	case !isGenerated && locksUnlisted(g): // which this run would remove
	case len(g.scope.dependencyLocks) > 0, len(request.OtherMirrorJSON) > 0:
		return nil // such a target complements those that write the files
	case !isGenerated && !hasDirectories(ctx, g.checkout):
		return nil // the workspace wants only its tools, and what tf.module or a dependency lists
	}
	return fmt.Errorf("%w for %s, so it can neither write nor check that file.\n"+
		"Run a tf_providers_lock in the top-level BUILD file that has only a name, or give this one mirror_json and requirements",
		ErrReadsNothing, request.MirrorJSON)
}

// checkFileIsRead notices a mirror_json of the target that MODULE.bazel does not name, so that the extension reads the default file.
func checkFileIsRead(g gathered) error {
	request, name := g.Lock.Request, g.mirror.name
	isOfLocalModule := func(file string) bool {
		top, isBelow := strings.CutSuffix(name, "/"+file)
		return isBelow && fsutil.Exists(g.abs(top+"/MODULE.bazel"))
	}
	isRead := name == request.MirrorJSON || slices.Contains(request.OtherMirrorJSON, name)
	if request.MirrorJSON == "" || isRead || slices.ContainsFunc(request.EntryFiles, isOfLocalModule) {
		return nil
	}
	return fmt.Errorf("%w: %s instead of %s.\nIn MODULE.bazel, set mirror_json of tf.download to the label of %[2]s",
		ErrWritesUnreadFile, name, request.MirrorJSON)
}

// checkPatternsMatch notices patterns that are misspelled, or whose directories were renamed. The pattern of the whole workspace misses no
// directory, so the last one can be deleted.
func checkPatternsMatch(g gathered) error {
	patterns := g.scope.patterns
	isGathered := func(c *pin.Consumer) bool { return c.Gathered }
	hasRead := slices.ContainsFunc(g.scope.consumers, isGathered) || len(g.input.Absent)+len(matchedUnits(g)) > 0
	if hasRead || len(patterns) == 0 || patterns.Match(".") || !g.mirror.file.IsGenerated() {
		return nil
	}
	return fmt.Errorf("%w: %s/... in its requirements matches none, although %s has requirements.\n"+
		"Correct the pattern. If you have deleted those directories, write \"...\" in the top-level BUILD file",
		ErrReadsNothing, patterns[0], g.mirror.name)
}

// locksUnlisted reports whether the lock file has a provider that the request lacks, or a module although the request has none. Only the
// facts name the modules that a requested one calls.
func locksUnlisted(g gathered) bool {
	listed := providerVersions(pin.EntriesOf(g.Lock.Request, nil))
	return slices.ContainsFunc(slices.Collect(maps.Keys(g.facts)), func(key string) bool {
		switch about := fact.ParseKey(key); {
		case about.Topic != fact.PackageTopic:
			return false
		case about.Subject == fact.OfProvider:
			return listed[about.Source] == nil
		default:
			return about.Subject == fact.OfModule && len(g.Lock.Request.Modules) == 0
		}
	})
}

// hasDirectories reports whether a workspace has modules or Terragrunt units, or may have.
func hasDirectories(ctx context.Context, co checkout) bool {
	tree, err := buildtree.Load(ctx, buildtree.Options{Dir: co.dir, Tool: co.Lock.Request.Tool}, &buildtree.Findings{})
	return err != nil || len(tree.Configured) > 0 || tgunits.Exist(tree)
}

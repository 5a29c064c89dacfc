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

// ErrReadsNothing stops a lock target whose requirements reach no directory. The target would conclude that nothing is required, and so
// empty the lock file, or pass a check although the directories are not locked.
var ErrReadsNothing = errors.New("this target reads no directory")

// ErrWritesUnreadFile stops a lock target that writes a mirror_json which the extension does not read. Its check would pass, although no
// build has those versions.
var ErrWritesUnreadFile = errors.New("this target writes a file that tf.download does not read")

// checkReadsSomething fails if the lock target is misconfigured so that the directories' requirements cannot reach the extension: it writes
// a mirror_json that tf.download does not read, its patterns match nothing, or it writes no mirror_json although the workspace needs one.
func checkReadsSomething(ctx context.Context, g gathered) error {
	if !g.isHandWritten() {
		return cmp.Or(checkFileIsRead(g), checkPatternsMatch(g))
	}
	request := g.Verify.Request
	if request.MirrorJSON == "" || !g.isMirrorUnread && isHandWrittenFile(g.abs(request.MirrorJSON)) {
		return nil
	}
	text, _ := mirrorjson.Read(g.abs(request.MirrorJSON)) // isHandWrittenFile is true for a file that cannot be parsed
	file, _ := mirrorjson.Parse(text)
	isGenerated := file.IsGenerated() || g.isMirrorUnread
	switch {
	case !isGenerated && locksUnlisted(g): // this run would remove those packages
	case len(g.scope.dependencyLocks) > 0, len(request.OtherMirrorJSON) > 0:
		return nil // such a target complements those that write the files
	case !isGenerated && !hasDirectories(ctx, g.checkout):
		return nil // the workspace wants only its tools, and what tf.module or a dependency lists
	}
	return fmt.Errorf("%w for %s, so it can neither write nor check that file.\n"+
		"Run a tf_providers_lock in the top-level BUILD file that has only a name, or give this one mirror_json and requirements",
		ErrReadsNothing, request.MirrorJSON)
}

// checkFileIsRead fails if the lock target writes another mirror_json than the extension reads. That happens if MODULE.bazel does not name
// the target's file, so that the extension reads the default one.
func checkFileIsRead(g gathered) error {
	request, name := g.Verify.Request, g.mirror.name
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

// checkPatternsMatch fails if the lock target finds no directory although mirror_json has generated lines, as after a typo in a pattern or
// a rename. The pattern of the whole workspace always passes, so that the last directory can be deleted.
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

// locksUnlisted reports whether MODULE.bazel.lock has a package of a provider that the manifest does not list, or of any module although
// the manifest lists none. Modules are not compared one by one, because only the facts name the nested ones.
func locksUnlisted(g gathered) bool {
	listed := providerVersions(pin.EntriesOf(g.Verify.Request, nil))
	return slices.ContainsFunc(slices.Collect(maps.Keys(g.facts)), func(key string) bool {
		switch about := fact.ParseKey(key); {
		case about.Topic != fact.PackageTopic:
			return false
		case about.Subject == fact.OfProvider:
			return listed[about.Source] == nil
		default:
			return about.Subject == fact.OfModule && len(g.Verify.Request.Modules) == 0
		}
	})
}

// hasDirectories reports whether the workspace has any Terraform module or Terragrunt unit. It is true if the workspace cannot be read.
func hasDirectories(ctx context.Context, co checkout) bool {
	tree, err := buildtree.Load(ctx, buildtree.Options{Dir: co.dir, Tool: co.Verify.Request.Tool}, &buildtree.Findings{})
	return err != nil || len(tree.Configured) > 0 || tgunits.Exist(tree)
}

package evaluation

import (
	"context"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

const lockMacro = "tf_providers_lock"

// Check is how the lock target would start the helper.
type Check struct {
	Args     []string // those of tf/private/rules/lock.bzl; the manifest is read from standard input
	Manifest []byte
}

// ForCheck returns how to run a check against a base without Bazel. That needs a lock target without attributes, in the top-level package.
// The files that declare it, the packages and the choice of Bazel must equal the base's, because only Bazel reports all that may be
// wrong with them.
func ForCheck(ctx context.Context, r Request, target, base string) (Check, error) {
	lock := filepath.Join(r.Workspace, lockfileName)
	if lockfile.MayHaveBeenDeleted(lock) {
		return Check{}, errDeleted
	}
	e, err := evaluate(r, func(string) {})
	if err != nil {
		return Check{}, err
	}
	buildFile, err := e.files.buildFile("")
	if err != nil {
		return Check{}, err
	}
	if err := e.checkLockTarget(buildFile, target); err != nil {
		return Check{}, err
	}
	if e.module.hasLocalDeps {
		return Check{}, unsupported("a local module may have new tags")
	}
	paths := slices.Concat([]string{lock, buildFile, filepath.Join(r.Workspace, ".bazelversion")}, e.module.paths, e.options.paths)
	if err := e.compareWith(ctx, base, paths); err != nil {
		return Check{}, err
	}
	args := []string{"lock", "--manifest", "-", "--lockfile", lock, "--extension", extensionID, "--target", target}
	if e.DefaultMirrorJSON != "" {
		args = append(args, "--gather", filepath.Join(r.Workspace, e.DefaultMirrorJSON), "--requirement", filepath.Join(r.Workspace, "..."))
	}
	return Check{args, e.Manifest}, nil
}

// checkLockTarget fails unless a BUILD file declares a target with our own macro, and gives it only a name.
func (c checkout) checkLockTarget(buildFile, target string) error {
	text, err := c.files.read(buildFile)
	if err != nil {
		return err
	}
	parsed, err := build.ParseBuild(buildFile, []byte(text))
	if err != nil {
		return err
	}
	var isOurs, isPlain bool
	for _, statement := range parsed.Stmt {
		switch statement := statement.(type) {
		case *build.LoadStmt:
			if i := slices.IndexFunc(statement.To, func(name *build.Ident) bool { return name.Name == lockMacro }); i >= 0 {
				isOurs = statement.From[i].Name == lockMacro && statement.Module.Value == "@"+c.module.rulesName+"//tf:defs.bzl"
			}
		case *build.AssignExpr:
			isOurs = isOurs && build.FormatString(statement.LHS) != lockMacro
		case *build.CallExpr:
			if rule := build.NewRule(statement); "//:"+rule.ExplicitName() == target {
				isPlain = isOurs && rule.Kind() == lockMacro && len(statement.List) == 1
			}
		}
	}
	if !isPlain {
		return unsupported("%s has attributes, or is not a %s", target, lockMacro)
	}
	return nil
}

// compareWith fails unless a revision has the same files, of those in the workspace. Git may have converted their line endings.
func (c checkout) compareWith(ctx context.Context, revision string, paths []string) error {
	base, err := git.At(c.Workspace, revision)
	if base == nil || err != nil || base.Resolve(ctx) != nil {
		return unsupported("the revision %s", revision)
	}
	var names []string
	for _, path := range paths {
		if fsutil.IsWithin(c.Workspace, path) {
			names = append(names, fsutil.Relative(c.Workspace, path))
		}
	}
	texts, err := base.ReadThroughLinks(ctx, names)
	if err != nil {
		return err
	}
	withLF := strings.NewReplacer("\r\n", "\n").Replace
	for _, name := range names {
		text, _ := c.files.read(filepath.Join(c.Workspace, name)) // a missing file equals an empty one
		if withLF(text) != withLF(string(texts[name])) {
			return unsupported("%s differs from the base", name)
		}
	}
	return nil
}

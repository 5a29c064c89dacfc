package evaluation

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bazelbuild/buildtools/build"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
)

const lockMacro = "tf_providers_lock"

// LockRun is a run of the lock target that writes no file.
type LockRun struct {
	Target  string
	IsView  bool // it only shows what is locked
	IsCheck bool
	Base    string // of a check; may be empty
}

// LockCommand is how the lock target would start the helper.
type LockCommand struct {
	Args     []string // those of tf/private/rules/lock.bzl; the manifest is read from standard input
	Manifest []byte
}

// ForLockTarget returns the arguments and the manifest with which the lock target would start the helper, so that a run that writes no file
// needs no Bazel. An error means that Bazel has to run the target, as when it has attributes besides its name, or is not in the top-level
// package.
func ForLockTarget(ctx context.Context, r Request, run LockRun) (LockCommand, error) {
	lock := filepath.Join(r.Workspace, lockfileName)
	if lockfile.MayHaveBeenDeleted(lock) {
		return LockCommand{}, errDeleted
	}
	e, err := evaluate(r, func(string) {})
	if err != nil {
		return LockCommand{}, err
	}
	buildFile, err := e.files.buildFile("")
	if err != nil {
		return LockCommand{}, err
	}
	if err := e.checkLockTarget(buildFile, run.Target); err != nil {
		return LockCommand{}, err
	}
	if err := checkWorkingDirectory(e.Workspace, e.options.relativeImports); err != nil {
		return LockCommand{}, err
	}
	if (e.module.hasLocalDeps || e.options.hasLocalDeps) && !run.IsView {
		return LockCommand{}, unsupported("a local Bazel module may have new requirements")
	}
	if run.IsCheck {
		if err := e.checkHistory(ctx, run.Base, buildFile); err != nil {
			return LockCommand{}, err
		}
	}
	args := []string{"lock", "--manifest", "-", "--lockfile", lock, "--extension", extensionID, "--target", run.Target}
	if e.DefaultMirrorJSON != "" {
		args = append(args, "--gather", filepath.Join(r.Workspace, e.DefaultMirrorJSON), "--requirement", filepath.Join(r.Workspace, "..."))
	}
	return LockCommand{args, e.Manifest}, nil
}

// checkLockTarget returns an error unless buildFile declares target with rules_tf_mirror's own tf_providers_lock, and gives it only a name.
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

// checkHistory returns an error if a check has to run in Bazel, because Bazel might refuse a change that the check would otherwise accept.
// That is so if facts were added since HEAD without another change, or if a fact of another Bazel module may have been deleted since base.
//
// The files that declare the target, the packages and the choice of Bazel must also equal the base's, because only Bazel reports all that
// may be wrong with them. MODULE.bazel.lock may differ, since Bazel would run the check with --lockfile_mode=off.
func (e evaluated) checkHistory(ctx context.Context, base, buildFile string) error {
	if head, err := e.at(ctx, "HEAD"); err == nil && e.hasOnlyGainedFacts(head, buildFile) { // there may be no commit
		return unsupported("%s has uncommitted entries, which a build may have added", lockfileName)
	}
	if base == "" {
		return nil
	}
	paths := slices.Concat([]string{buildFile, filepath.Join(e.Workspace, ".bazelversion")}, e.module.paths, e.options.paths)
	before, err := e.at(ctx, base, paths...)
	if err != nil {
		return err
	}
	for _, file := range paths {
		if e.differs(before, file) {
			return unsupported("%s differs from the base", fsutil.Relative(e.Workspace, file))
		}
	}
	if err := e.checkModes(ctx, before.commit, paths); err != nil {
		return err
	}
	if e.module.hasOtherDeps && !e.keepsFactsOfOtherModules(before) {
		return unsupported("another Bazel module may require a package that only the base has locked")
	}
	return nil
}

// checkModes returns an error if a file in paths, or the file that it links to, has gained or lost its executable bit since base, or if
// such a link has changed. The mode matters because Bazelisk runs tools/bazel only if it is executable.
func (c checkout) checkModes(ctx context.Context, base *git.Revision, paths []string) error {
	var pathspecs []string
	for _, file := range paths {
		for _, file := range []string{file, fsutil.RealPath(file)} {
			if fsutil.IsWithin(c.Workspace, file) && fsutil.Exists(file) {
				pathspecs = append(pathspecs, ":(literal)"+fsutil.Relative(c.Workspace, file))
			}
		}
	}
	changes, err := base.Changes(ctx, pathspecs...)
	for _, name := range slices.Sorted(maps.Keys(changes)) {
		info, statErr := os.Stat(filepath.Join(c.Workspace, name))
		if old := changes[name].OldMode; statErr != nil || old == git.SymlinkMode || (old == "100755") != (info.Mode()&0o100 != 0) {
			return unsupported("%s differs from the base", name)
		}
	}
	return err
}

// hasOnlyGainedFacts reports whether a commit requires the same packages as the checkout, but lacks a fact. The check then fails if a build
// has added that fact, and passes if the lock target has. Only Bazel's output base tells which; see locktarget.unlockedInCommit.
func (e evaluated) hasOnlyGainedFacts(commit checkout, buildFile string) bool {
	for file := range commit.files.texts {
		if filepath.Base(file) != lockfileName && file != buildFile && e.differs(commit, file) {
			return false
		}
	}
	committed, _ := commit.readFacts() // the lock file may be untracked
	for key := range e.facts {
		if committed[key] == nil {
			return true
		}
	}
	return false
}

// keepsFactsOfOtherModules reports whether the checkout is sure to have every fact of base that only another Bazel module needs. If a
// change deleted such a fact, no trace of that module's tag would be left, and a later build would select and trust the package anew.
// Deleting the facts of the root module's own packages is fine, as an upgrade does.
func (e evaluated) keepsFactsOfOtherModules(base checkout) bool {
	before, err := base.readFacts()
	if err != nil {
		return false
	}
	hasDeleted := false
	for key := range before {
		if e.facts[key] != nil {
			continue
		}
		if fact.ParseKey(key).Topic == fact.SelectionTopic { // several modules' requirements may have selected one version
			return false
		}
		hasDeleted = true
	}
	if hasDeleted {
		_, err = base.runExtension(e.rules) // it fails for a package that is not our own
	}
	return err == nil
}

// at returns the checkout as it is in a Git revision, with that revision's text of each file that has been read, and of the files in more.
// A file that the revision lacks is empty, and false in exists.
func (c checkout) at(ctx context.Context, revision string, more ...string) (checkout, error) {
	commit, err := git.At(c.Workspace, revision)
	if commit == nil || err != nil || commit.Resolve(ctx) != nil {
		return c, unsupported("Git does not know the revision %s", revision)
	}
	var names []string
	for _, file := range slices.AppendSeq(slices.Clone(more), maps.Keys(c.files.texts)) {
		if fsutil.IsWithin(c.Workspace, file) {
			names = append(names, fsutil.Relative(c.Workspace, file))
		}
	}
	texts, err := commit.ReadThroughLinks(ctx, names)
	c.files, c.Warn = newFiles(c.Workspace, func(string) {}), func(string) {}
	c.commit, c.exists = commit, map[string]bool{}
	for _, name := range names {
		file := filepath.Join(c.Workspace, name)
		text, exists := texts[name]
		c.files.texts[file], c.exists[file] = string(text), exists
	}
	return c, err
}

// differs reports whether file differs in text or existence between c and other, a result of at. It ignores line endings, which Git may
// have converted. A file outside the workspace never differs.
func (c checkout) differs(other checkout, file string) bool {
	text, err := c.files.read(file)
	return (err == nil) != other.exists[file] ||
		strings.ReplaceAll(text, "\r\n", "\n") != strings.ReplaceAll(other.files.texts[file], "\r\n", "\n")
}

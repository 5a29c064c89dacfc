package buildtree

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/xslices"
)

var globSyntax = lazyregexp.New(`[*?\[\]{}\\]`)

// IsLabel reports whether a path can be part of a label.
func IsLabel(name string) bool {
	return utf8.ValidString(name) && !strings.ContainsAny(name, `:\`) && !strings.ContainsFunc(name, unicode.IsControl)
}

// PathLimits tells users what IsLabel and IsReserved rule out.
const PathLimits = "a path cannot contain colons or backslashes, or begin with external/"

// isPackageName reports whether Bazel accepts a directory as a package. `//...` silently skips the others.
func isPackageName(dir string) bool {
	return IsLabel(dir) && !strings.ContainsFunc(dir, func(r rune) bool { return r > unicode.MaxASCII })
}

// IsReserved reports whether external repositories hide a path in Bazel's execution root.
func IsReserved(name string) bool {
	_, ok := Below("external", name)
	return ok
}

// GitFiles returns what `git ls-files` lists, or nothing outside a repository. Directories end with a slash.
func GitFiles(ctx context.Context, dir string, flags ...string) (map[string]bool, error) {
	listed, err := ListGitFiles(ctx, dir, flags...)
	return xslices.Set(listed), err
}

// ListGitFiles is GitFiles in Git's order. The last element is empty.
func ListGitFiles(ctx context.Context, dir string, flags ...string) ([]string, error) {
	repo, _, err := git.Find(filepath.Join(dir, "MODULE.bazel"))
	if repo == nil {
		return nil, err
	}
	runner := repo.WorkTree(dir)
	out, err := runner.Run(ctx, append([]string{"ls-files", "-z"}, flags...)...)
	if err != nil {
		if runner.Ignores(ctx, ".") {
			return nil, nil // the workspace is not part of the enclosing repository
		}
		return nil, fmt.Errorf("cannot list the files that Git ignores, which must stay out of BUILD files: %w", err)
	}
	return strings.Split(out, "\x00"), nil
}

// ignoredAmong returns what Git ignores at and below some paths, or more. Other worktrees count as ignored.
func ignoredAmong(ctx context.Context, top string, names []string) (map[string]bool, error) {
	if len(names) == 0 {
		return map[string]bool{}, nil
	}
	args := []string{"--others", "--ignored", "--exclude-standard", "--directory", "--"}
	if names = fewPaths(names); !slices.Contains(names, ".") {
		for _, name := range names {
			args = append(args, ":(literal)"+name)
		}
	}
	ignored, err := GitFiles(ctx, top, args...)
	for _, name := range git.WorktreesBelow(ctx, top) {
		ignored[name+"/"] = true
	}
	return ignored, err
}

// IgnoredInRepository returns what Git ignores in the whole repository, except in the unlisted directories, which the survey has skipped.
// Git has to search again only if the repository is larger than the workspace.
func (t *Tree) IgnoredInRepository(ctx context.Context) (ignored, unlisted map[string]bool, err error) {
	if fsutil.Exists(t.Abs(".git")) {
		return t.ignoredByGit, t.unlisted, nil
	}
	ignored, err = GitFiles(ctx, t.Top, "--others", "--ignored", "--exclude-standard", "--directory", ":/")
	return ignored, nil, err
}

// SearchIgnored returns what Git ignores in the workspace, also in the unlisted directories.
func (t *Tree) SearchIgnored(ctx context.Context) (map[string]bool, error) {
	return ignoredAmong(ctx, t.Top, []string{"."})
}

// fewPaths replaces the deepest paths with their directories until few are left. Git compares each file with each path.
func fewPaths(names []string) []string {
	const few = 50
	for len(names) > few {
		depth := func(name string) int { return strings.Count(name, "/") }
		deepest := depth(slices.MaxFunc(names, func(a, b string) int { return depth(a) - depth(b) }))
		var shorter []string
		for _, name := range names {
			if depth(name) == deepest {
				name = path.Dir(name)
			}
			shorter = append(shorter, name)
		}
		names = Sorted(shorter)
	}
	return names
}

// ignoreOutputs hides the files that a module writes, unless they are committed. Other checkouts do not have them.
func (t *Tree) ignoreOutputs(d *Directory) {
	for _, name := range d.Read.Outputs {
		if name = path.Join(d.Path, name); !t.tracked.has(name) {
			t.Ignored[name] = true
		}
	}
}

// IsIgnored reports whether a path, or a directory above it, is in Ignored.
func (t *Tree) IsIgnored(name string) bool {
	return name != "." && (t.Ignored[name] || t.Ignored[name+"/"] || t.IsIgnored(path.Dir(name)))
}

// vendorDirectories returns the patterns of the walked directories in which Bazel keeps copies of other repositories.
func (t *Tree) vendorDirectories() (patterns []string) {
	for _, d := range t.All {
		isMarked := slices.Contains(d.Files, filekind.VendorFile) || t.Ignored[path.Join(d.Path, filekind.VendorFile)]
		if isMarked && d.Path != "." {
			patterns = append(patterns, globSyntax.ReplaceAllString(d.Path, `\$0`))
		}
	}
	return patterns
}

// excludedDirectories returns the patterns of directories that are not walked. Gazelle tries each on every file, so a frequent name that
// is ignored everywhere, such as __pycache__, gets only one.
func (t *Tree) excludedDirectories() (patterns []string) {
	const frequent = 20
	patterns = xslices.Map(filekind.ToolDirectories, func(name string) string { return "**/" + name })
	byName, walkedNames := map[string][]string{}, sync.OnceValue(t.unignoredNames)
	for name := range t.Ignored {
		if dir, ok := strings.CutSuffix(name, "/"); ok && !slices.Contains(filekind.ToolDirectories, path.Base(dir)) {
			byName[path.Base(dir)] = append(byName[path.Base(dir)], globSyntax.ReplaceAllString(dir, `\$0`))
		}
	}
	for name, dirs := range byName {
		if len(dirs) >= frequent && !walkedNames()[name] {
			dirs = []string{"**/" + path.Base(dirs[0])}
		}
		patterns = append(patterns, dirs...)
	}
	return patterns
}

// unignoredNames returns the base names of everything outside the ignored directories, but not inside an unrelated one.
func (t *Tree) unignoredNames() map[string]bool {
	names := map[string]bool{}
	_ = fs.WalkDir(os.DirFS(t.Top), ".", func(name string, entry fs.DirEntry, err error) error { // Gazelle's walk reports errors
		if err != nil || entry.IsDir() && (t.Ignored[name+"/"] || entry.Name() == ".git") {
			return fs.SkipDir
		}
		names[entry.Name()] = true
		if entry.IsDir() && t.isUnrelated(name) {
			return fs.SkipDir
		}
		return nil
	})
	return names
}

package main

import (
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"
	"github.com/bazelbuild/buildtools/build"
	"github.com/bmatcuk/doublestar/v4"

	"rules_tf_mirror/tools/internal/format/bazelignore"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/shell"
)

const (
	repoFile       = "REPO.bazel"
	ignoreFunction = "ignore_directories"
)

// downloadDirs hold copies of modules, whose BUILD files Bazel would take for packages of the workspace.
var downloadDirs = []string{"**/.terraform", "**/.terragrunt-cache", "**/" + stackDir}

var errOuterBuild = errors.New("the directory is part of another Bazel workspace's build")

func isWorkspace(dir string) bool {
	return slices.ContainsFunc([]string{"MODULE.bazel", repoFile, "WORKSPACE", "WORKSPACE.bazel"}, func(name string) bool {
		return fsutil.IsSpelled(filepath.Join(dir, name))
	})
}

// ignoreDownloads keeps `bazel build //...` out of downloadDirs, or else returns a note. Bazel 7 would reject the whole file.
func ignoreDownloads(file starlark, release string) (notes []string) {
	text := fmt.Sprintf("%s([\n    \"%s\",\n])", ignoreFunction, strings.Join(downloadDirs, "\",\n    \""))
	calls := module{file}.calls(ignoreFunction) // Bazel allows only one
	switch {
	case len(calls) > 0:
		extendIgnored(calls[0])
	case isBazel8OrLater(release):
		file.addParagraph("# Downloaded modules may have BUILD files.\n" + text)
		file.changed("added %s", ignoreFunction)
	default:
		return []string{"If a remote module has a BUILD file, `bazel build //...` finds it after init. With Bazel 7, list each such " +
			".terraform or .terragrunt-cache in .bazelignore. With Bazel 8 or later, add to " + repoFile + ":\n\n" + text}
	}
	return nil
}

func extendIgnored(c call) {
	argument := c.argument(0, "dirs")
	var missing []build.Expr
	for _, pattern := range downloadDirs {
		if !slices.Contains(build.Strings(argument), pattern) {
			missing = append(missing, quoted(pattern))
		}
	}
	if len(missing) == 0 || argument == nil {
		return
	}
	c.rewrite(func(r *build.Rule) {
		if list, isLiteral := argument.(*build.ListExpr); isLiteral {
			list.List = append(list.List, missing...)
		} else {
			r.Call.List[0] = &build.BinaryExpr{X: argument, Op: "+", Y: &build.ListExpr{List: missing}}
		}
	})
	c.file.changed("added the directories of downloaded modules to %s", ignoreFunction)
}

// outerWorkspaces returns the workspaces above dir in its Git repository, nearest first. Outside Git, nothing shows which of them belong
// to the same project, so only the nearest counts.
func outerWorkspaces(dir string) (found []string) {
	for !fsutil.Exists(filepath.Join(dir, ".git")) {
		if dir == filepath.Dir(dir) {
			return found[:min(len(found), 1)]
		}
		dir = filepath.Dir(dir)
		if isWorkspace(dir) {
			found = append(found, dir)
		}
	}
	return found
}

// leaveOuterWorkspaces returns the edited .bazelignore of each outer workspace. Their `bazel build //...` does not stop at another
// MODULE.bazel, and would fail to load the rules.
func leaveOuterWorkspaces(dir string, s survey) (edited []*document, err error) {
	realDir := fsutil.RealPath(dir)
	for _, outer := range outerWorkspaces(realDir) {
		inner := fsutil.Relative(outer, realDir)
		if err := bazelignore.CheckSize(outer); err != nil {
			return nil, err
		}
		file, err := readDocument(dir, fsutil.Relative(dir, filepath.Join(outer, bazelignore.File)))
		if err != nil {
			return nil, err
		}
		if ignores(outer, inner) {
			continue
		}
		if user := findOuterUser(outer, inner, s.files); user != "" && !isWorkspace(dir) {
			return nil, fmt.Errorf("%w, through %s, so nothing was written.\n"+
				"%s. Or, if that build can do without the directory, first add %s to its .bazelignore",
				errOuterBuild, user, adviceForOuter(outer), inner)
		}
		file.add(inner)
		file.changed("added %s", inner)
		edited = append(edited, file)
	}
	return edited, nil
}

// adviceForOuter does not send the user to a workspace where the installer would advise a subdirectory in turn.
func adviceForOuter(outer string) string {
	w, err := readWorkspace(outer)
	if err == nil {
		_, err = setBazelVersion(w, survey{isNew: true}) // only in memory
	}
	if errors.Is(err, errUnsupportedBazel) {
		return "Migrate " + outer + " to a supported Bazel with Bzlmod, such as " + bazel8 + ", and then install there"
	}
	return "Run tools/install on " + outer + " instead"
}

// outerNotes name the edits that `git add .` in the workspace would miss. A pattern such as .* may also ignore those files.
func outerNotes(w workspace) (notes []string) {
	for _, file := range w.outerIgnores {
		notes = append(notes, fmt.Sprintf("Also commit %s, or the outer build fails in other clones: git -C %s add --force .bazelignore",
			file.name, shell.Word(filepath.Join(w.dir, path.Dir(file.name)))))
	}
	return notes
}

// ignores reports whether Bazel skips a directory of a workspace.
func ignores(top, dir string) bool {
	if bazelignore.Read(top).Covers(dir) {
		return true
	}
	var patterns []string
	if file, err := readStarlark(top, repoFile); err == nil { // with an invalid one, nothing builds
		for _, c := range (module{file}).calls(ignoreFunction) {
			patterns = build.Strings(c.argument(0, "dirs"))
		}
	}
	for ; dir != "."; dir = path.Dir(dir) {
		if matchesAny(patterns, dir) {
			return true
		}
	}
	return false
}

// findOuterUser returns a BUILD file among the files of inner, or that of the enclosing package if it uses one of them, or "".
func findOuterUser(outer, inner string, files []string) string {
	if i := slices.IndexFunc(files, fsutil.IsBuildFile); i >= 0 {
		return path.Join(inner, files[i])
	}
	for dir := inner; dir != "."; {
		dir = path.Dir(dir)
		p, err := readTopPackage(filepath.Join(outer, dir))
		if err != nil || !fsutil.IsRegular(filepath.Join(p.dir, p.name)) {
			continue
		}
		sources := sourcesOf(p.starlark)
		for _, file := range files {
			name := strings.TrimPrefix(path.Join(inner, file), dir+"/")
			includes := func(glob rule.GlobValue) bool {
				return matchesAny(glob.Patterns, name) && !matchesAny(glob.Excludes, name)
			}
			if slices.ContainsFunc(sources, includes) {
				return path.Join(dir, p.name)
			}
		}
		break
	}
	return ""
}

// sourcesOf returns the globs of a BUILD file, and one for each string that may name a single file.
func sourcesOf(file starlark) (globs []rule.GlobValue) {
	for _, statement := range file.statements() {
		build.Walk(statement, func(expression build.Expr, _ []build.Expr) {
			if glob, ok := rule.ParseGlobExpr(expression); ok {
				globs = append(globs, glob)
			} else if text := stringValue(expression); text != "" && !strings.Contains(text, "*") {
				globs = append(globs, rule.GlobValue{Patterns: []string{text[strings.LastIndex(text, ":")+1:]}})
			}
		})
	}
	return globs
}

func matchesAny(patterns []string, name string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		matches, _ := doublestar.Match(pattern, name) // an invalid pattern matches nothing
		return matches
	})
}

// sharedWorkspaceNotes are for a workspace whose lock file also changes for reasons other than Terraform.
func sharedWorkspaceNotes(s survey) []string {
	if s.isNewToBazel {
		return nil
	}
	return []string{"If you installed in a subdirectory, Terraform would have its own lock file, and never wait for your other builds."}
}

// dependentsNotes are for a module with a name, which another can depend on.
func dependentsNotes(m module) []string {
	if !slices.ContainsFunc(m.calls("module"), func(c call) bool { return c.Attr("name") != nil }) {
		return nil
	}
	return []string{dependentsNote}
}

const dependentsNote = "If other Bazel modules depend on this one, run tools/install in each of them too. Each needs its own override of " +
	moduleName + ", because Bazel applies only the root module's overrides. Each also needs a Bazel version that " + moduleName +
	" and your " + repoFile + " support. To leave those modules unaffected, undo these changes and install in a subdirectory instead."

package evaluation

import (
	"cmp"
	"os"
	"path"
	"path/filepath"
	"strings"

	"go.starlark.net/starlark"

	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// files reads the checkout for Starlark, and reports each file to watch. Starlark has no other way to the checkout, so no edit is missed.
type files struct {
	workspace string
	watch     func(file string)
	texts     map[string]string // all that was read, by path
}

func newFiles(workspace string, watch func(file string)) *files {
	return &files{workspace: workspace, watch: watch, texts: map[string]string{}}
}

// stat is os.Stat, and also reports file to f.watch. It fails for a file outside the workspace.
func (f *files) stat(file string) (os.FileInfo, error) {
	if !fsutil.IsWithin(f.workspace, file) {
		return nil, unsupported("%s is outside the workspace", file)
	}
	f.watch(file)
	return os.Stat(file)
}

// read returns the text of a regular file in the workspace. It keeps the text, so later calls return the same even if the file changes.
func (f *files) read(file string) (string, error) {
	if text, isRead := f.texts[file]; isRead {
		return text, nil
	}
	if info, err := f.stat(file); err != nil || !info.Mode().IsRegular() {
		return "", unsupported("%s is not a file", file)
	}
	text, err := os.ReadFile(file)
	if err == nil {
		f.texts[file] = string(text)
	}
	return string(text), err
}

// areUnchanged reports whether every file that read has returned still has the same text on disk.
func (f *files) areUnchanged() bool {
	for file, text := range f.texts {
		if fsutil.Load(file) != text {
			return false
		}
	}
	return true
}

// pathOf returns the path of the file that a label in the main repository names. It fails for another repository, and, as in Bazel, if the
// label's package has no BUILD file.
func (f *files) pathOf(l label) (string, error) {
	name, isOwn := strings.CutPrefix(string(l), "@@//")
	pkg, target, _ := strings.Cut(name, ":")
	if !isOwn {
		return "", unsupported("%s is in another repository", l)
	}
	if _, err := f.buildFile(pkg); err != nil && l != moduleLabel { // the extension names that file only here, to find the workspace
		return "", err
	}
	return filepath.Join(f.workspace, pkg, target), nil
}

// buildFile returns the path of the BUILD.bazel or BUILD file of the package pkg, and fails if it has neither.
func (f *files) buildFile(pkg string) (string, error) {
	for _, name := range fsutil.BuildFiles {
		file := filepath.Join(f.workspace, pkg, name)
		if info, err := f.stat(file); err == nil && !info.IsDir() {
			return file, nil
		}
	}
	return "", unsupported("//%s is not a package", pkg)
}

// label is a Label in canonical form, such as @@//live:providers.json.
type label string

const moduleLabel label = "@@//:MODULE.bazel"

var plainLabel = lazyregexp.New(`^(?:@@?)?//([\w./-]*)(?::([\w./+-]+))?$`)

// parseLabel returns the canonical form of a label in the main repository, as MODULE.bazel has it. It fails for another repository, and for
// an unusual spelling, such as one with "..".
func parseLabel(text string) (label, error) {
	if !strings.Contains(text, "//") && !strings.HasPrefix(text, "@") {
		text = "//:" + strings.TrimPrefix(text, ":")
	}
	match := plainLabel.FindStringSubmatch(text)
	if match == nil {
		return "", unsupported("the label %s is unusual", text)
	}
	pkg, target := match[1], cmp.Or(match[2], path.Base(match[1]))
	if name := strings.TrimPrefix(pkg+"/"+target, "/"); name != path.Clean(name) || !filepath.IsLocal(name) {
		return "", unsupported("the label %s is unusual", text)
	}
	return label("@@//" + pkg + ":" + target), nil
}

func (l label) String() string        { return string(l) }
func (label) Type() string            { return "Label" }
func (label) Freeze()                 {}
func (label) Truth() starlark.Bool    { return true }
func (l label) Hash() (uint32, error) { return starlark.String(l).Hash() }

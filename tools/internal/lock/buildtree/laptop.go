package buildtree

import (
	"os"
	"path"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"rules_tf_mirror/tools/internal/format/bazelignore"
	"rules_tf_mirror/tools/internal/format/filekind"
)

// IsStray reports whether a file is one of Finder's that other checkouts do not have.
func (t *Tree) IsStray(name string) bool {
	return filekind.IsFinderFile(path.Base(name)) && !t.tracked.has(name)
}

// asCommitted returns a path as other checkouts have it. Finder stores an accented letter as two characters, and Git on macOS
// commits it as one.
func (t *Tree) asCommitted(name string) string {
	if norm.NFC.IsNormalString(name) {
		return name
	}
	if t.tracked.has(name) || len(t.tracked.below(name).names) > 0 { // it was committed on another system
		return name
	}
	composed := path.Join(t.asCommitted(path.Dir(name)), norm.NFC.String(path.Base(name)))
	stored, err := os.Lstat(t.Abs(name))
	other, errOther := os.Lstat(t.Abs(composed))
	if err != nil || errOther != nil || !os.SameFile(stored, other) {
		return name
	}
	return composed
}

// OtherSpelling returns the file or directory that a path means only on a disk that ignores case. It is empty if there is none.
func (t *Tree) OtherSpelling(name string) string {
	found := "."
	for part := range strings.SplitSeq(name, "/") {
		files, dirs := t.List(found)
		entries := slices.Concat(files, dirs)
		if !slices.Contains(entries, part) {
			i := slices.IndexFunc(entries, func(entry string) bool { return strings.EqualFold(entry, part) })
			if i < 0 {
				return ""
			}
			part = entries[i]
		}
		found = path.Join(found, part)
	}
	if found == name {
		return ""
	}
	return found
}

// ScriptNote is the whole BUILD file of a directory that needs one only for its script.
const ScriptNote = "# On a disk that ignores case, Bazel would otherwise take the file `build` for a BUILD file.\n"

// hasScript reports whether a directory has a file such as `build`, which this disk also opens as BUILD.
func (t *Tree) hasScript(d *Directory) bool {
	isScript := func(name string) bool { return name != "BUILD" && strings.EqualFold(name, "BUILD") }
	return slices.ContainsFunc(d.Files, isScript) && t.IsRegular(path.Join(d.Path, "BUILD"))
}

// HasScriptAsBuildFile reports whether Bazel would load that file, for lack of a BUILD.bazel.
func (t *Tree) HasScriptAsBuildFile(d *Directory) bool {
	return d.File == nil && d.BrokenFile == "" && t.hasScript(d)
}

// HideStagedScripts has Bazel ignore the staged trees if a module has such a script, since they have no BUILD.bazel beside its copy.
func (t *Tree) HideStagedScripts() []Change {
	const file, store = bazelignore.File, ".bazel-tf"
	isStaged := func(d *Directory) bool {
		isAbove := func(module *Directory) bool {
			_, ok := Below(module.Path, d.Path)
			return ok && len(module.Configuration) > 0
		}
		return t.hasScript(d) && slices.ContainsFunc(t.All, isAbove)
	}
	old, _ := os.ReadFile(t.Abs(file)) // Bazel has reported one that exists and cannot be read
	if bazelignore.Parse(string(old)).Covers(store) || !slices.ContainsFunc(t.All, isStaged) {
		return nil
	}
	text := strings.TrimLeft(strings.TrimRight(string(old), "\r\n")+"\n"+store+"\n", "\n")
	return []Change{Change{file, old, []byte(text)}.WithOldNewlines()}
}

// Package inplace replaces the package in a directory that other programs write to as well: a module's copy may hold a key that the
// module has generated, and Terragrunt's copy a local state. It deletes only files whose content a package has.
package inplace

import (
	"maps"
	"os"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Files has the SHA-256 of each file of a package, or the target of a link, by its name with slashes. Times would not survive a
// CI cache. Stamps store this format.
type Files map[string]string

// LinkPrefix comes before the target of a link in Files.
const LinkPrefix = "link to "

// Fingerprint returns the SHA-256 of each file below dir, or the target of a symbolic link, except for those in .git.
func Fingerprint(dir string) Files {
	files := Files{}
	for _, name := range fsutil.ListFiles(dir) {
		files[name] = fingerprintOf(filepath.Join(dir, name))
	}
	return files
}

// fingerprintOf returns the SHA-256 of a file, or LinkPrefix and the target of a symbolic link. It returns "" if the file is missing or
// unreadable.
func fingerprintOf(file string) string {
	if target, err := os.Readlink(file); err == nil {
		return LinkPrefix + target
	}
	sum, _ := provider.FileSHA256(file) // empty if the file is missing
	return sum
}

// Copy is a directory that has a package, or is to get one. Its functions take names as Files has them.
type Copy struct {
	Dir string

	// IsConfiguration reports whether the tool would load a file. Such a file cannot stay unless the package has it.
	IsConfiguration func(name string) bool

	// IsOwn reports whether a file takes precedence over the package's, as one that Terragrunt generates does. It may be nil.
	IsOwn func(name string) bool

	// Executable has the sorted names of the package's executable files, for Difference.LostModes. It may be nil.
	Executable []string

	// TrustsDirectories lets Compare list the copy only if the identity of a directory has changed, as Git's untracked cache does. Some
	// network file systems keep the times of a directory when it gains a file. So set it only where the copy may keep such a file.
	TrustsDirectories bool
}

func (c Copy) isOwn(name string) bool { return c.IsOwn != nil && c.IsOwn(name) }

func (c Copy) path(name string) string { return filepath.Join(c.Dir, name) }

// Matching returns those of files that the copy has with the same content.
func (c Copy) Matching(files Files) Files {
	matching := maps.Clone(files)
	maps.DeleteFunc(matching, func(name, content string) bool { return fingerprintOf(c.path(name)) != content })
	return matching
}

// Difference is how a copy differs from a package.
type Difference struct {
	Edited  []string
	Missing []string
	Extra   []string // configuration that the package lacks

	LostModes []string // files that are no longer executable, which is no edit
}

// Names returns the edited, missing and extra files. It omits the files that have only lost their mode.
func (d Difference) Names() []string { return slices.Concat(d.Edited, d.Missing, d.Extra) }

// Compare returns how the copy differs from the package that has files. It ignores the copy's own files, and further files that are not
// configuration. It changes nothing in the copy, and saves an index in the user's cache, so that it need not hash an unchanged file again.
// An unreadable file counts as missing. The files of c.Executable that have lost that mode are in LostModes.
func (c Copy) Compare(files Files) (d Difference) {
	x := c.openIndex(files)
	c.fingerprints(x, c.isOwn, func(name, packaged, found string, id fsutil.Identity) {
		if id.IsRegular && !id.IsExecutable {
			if _, wasExecutable := slices.BinarySearch(c.Executable, name); wasExecutable {
				d.LostModes = append(d.LostModes, name)
			}
		}
		switch found {
		case packaged:
		case "":
			d.Missing = append(d.Missing, name)
		default:
			d.Edited = append(d.Edited, name)
		}
	})
	for _, name := range c.others(files, x) {
		if !c.isOwn(name) && c.IsConfiguration(name) {
			d.Extra = append(d.Extra, name)
		}
	}
	return d
}

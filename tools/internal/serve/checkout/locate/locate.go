// Package locate finds the checkout that a working directory belongs to, and the directory or Terragrunt unit that it stands for there.
//
// Terragrunt runs the tool in a copy, DOWNLOAD_DIR/Hash(unit)/Hash(source). That belongs to the unit above .terragrunt-cache. In another
// download directory, it belongs to the unit whose hash is in its path.
package locate

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"rules_tf_mirror/tools/internal/support/bazel"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Place says where a command runs. Its paths are absolute, with symbolic links resolved.
type Place struct {
	Dir      string // the working directory, after -chdir
	Checkout string // that Dir or its unit is in, or else the one that has started with_mirror; empty if there is neither
	Name     string // of the directory or its unit, relative to Checkout; empty if it is outside

	// IsOutside is true in another repository or a temporary directory, to which a shell or a script has been taken.
	IsOutside bool

	Copy string // the top of Terragrunt's copy; empty if Dir is in none
	Unit string // the directory of that copy's unit; empty if it is unknown
}

// Find returns the Place of dir, which must be absolute and without symbolic links. In Terragrunt's copy of a unit, the checkout and the
// name are the unit's. If no checkout contains the directory, the place has workspace as its checkout, and no name. A copy whose unit is
// unknown has no name either. To find a unit, Find may walk checkouts and run Git; see unitOf.
//
// workspace is the checkout that has started with_mirror, and pwd is the value of $PWD, which Terragrunt passes on unchanged. Either may be
// empty.
func Find(dir, workspace, pwd string) Place {
	if workspace != "" {
		workspace = fsutil.RealPath(workspace)
	}
	p := Place{Dir: dir, Copy: copyOf(dir)}
	own := dir
	if p.Copy != "" {
		p.Unit = unitOf(p.Copy, workspace, pwd)
		own = cmp.Or(p.Unit, filepath.Dir(p.Copy)) // a MODULE.bazel inside the copy marks no checkout
	}
	if p.Checkout = CheckoutOf(own, workspace); p.Checkout == "" {
		p.Checkout = workspace
		isStartedInside := p.LacksUnit() && CheckoutOf(fsutil.RealPath(pwd), workspace) != ""
		p.IsOutside = workspace != "" && !isStartedInside
		return p
	}
	if !p.LacksUnit() {
		p.Dir = spelled(p.Checkout, p.Dir)
		p.Copy = spelled(p.Checkout, p.Copy)
		p.Unit = spelled(p.Checkout, p.Unit)
		p.Name = fsutil.Relative(p.Checkout, cmp.Or(p.Unit, p.Dir))
	}
	return p
}

// spelled returns dir with the upper and lower case that its names have on the disk, and so in Git and in the locked versions. On a Mac,
// -chdir=prod also finds Prod. It changes only the part below checkout. A directory outside checkout stays as it is, and so does a name
// that is not on the disk.
func spelled(checkout, dir string) string {
	if dir == checkout || !fsutil.IsWithin(checkout, dir) {
		return dir
	}
	parent, typed := spelled(checkout, filepath.Dir(dir)), filepath.Base(dir)
	if fsutil.Exists(filepath.Join(parent, typed)) && !fsutil.Exists(filepath.Join(parent, strings.Map(otherCase, typed))) {
		return filepath.Join(parent, typed) // the file system tells the cases apart, so a large directory need not be listed
	}
	names, _ := fs.Glob(os.DirFS(parent), "*")
	i := slices.IndexFunc(names, func(name string) bool { return strings.EqualFold(name, typed) })
	if i < 0 || slices.Contains(names, typed) {
		return filepath.Join(parent, typed)
	}
	return filepath.Join(parent, names[i])
}

// otherCase turns an ASCII letter from upper to lower case, or back. It changes no other character, because file systems that ignore case
// agree only about ASCII.
func otherCase(r rune) rune {
	if r > unicode.MaxASCII {
		return r
	}
	if unicode.IsUpper(r) {
		return unicode.ToLower(r)
	}
	return unicode.ToUpper(r)
}

// LacksUnit reports whether the directory is in a copy by Terragrunt whose unit is unknown. Then neither its locked versions nor its state
// in Git can be looked up.
func (p Place) LacksUnit() bool { return p.Copy != "" && p.Unit == "" }

// CheckoutOf returns the nearest directory at or above dir that is workspace or uses rules_tf_mirror, such as another worktree. It returns
// "" if there is none below the root of the file system. A runfiles tree is a checkout too, unless workspace is empty, as for a bundle.
func CheckoutOf(dir, workspace string) string {
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if dir == workspace || usesRules(dir) || workspace != "" && bazel.IsRunfiles(dir) {
			return dir
		}
	}
	return ""
}

// usesRules reports whether the MODULE.bazel or MODULE.bazel.lock in dir mentions rules_tf_mirror. The lock file matters because
// MODULE.bazel may name the rules in a file that it includes.
func usesRules(dir string) bool {
	const rules = "rules_tf_mirror"
	module := filepath.Join(dir, "MODULE.bazel")
	return strings.Contains(fsutil.Load(module), rules) || strings.Contains(fsutil.Load(module+".lock"), rules)
}

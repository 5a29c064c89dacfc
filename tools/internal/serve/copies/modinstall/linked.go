package modinstall

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/serve/copies/inplace"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// A call with an absolute path in the checkout is local. Terragrunt generates one from get_repo_root(). The tools install it as a link,
// and would then download the modules that it calls, so the link is served too.

// linkOf returns the record of a call whose source is an existing absolute path in the checkout, and the target of its link. The target is
// "" for any other call, for a key that cannot be a directory's name, and for a release that compares sources as text. linkOf creates
// nothing.
func (d *directory) linkOf(call config.Call) (record config.ModuleEntry, target string) {
	if d.locked.ComparesText { // that release would replace the link, and download the modules below it
		return record, ""
	}
	place := d.locked.place
	if !path.IsAbs(call.Source) || place.Checkout == "" || strings.ContainsAny(call.Key, `/\`) || strings.Trim(call.Key, ".") == "" {
		return record, ""
	}
	if real := fsutil.RealPath(call.Source); !fsutil.IsWithin(place.Checkout, real) || !fsutil.Exists(real) {
		return record, ""
	}
	target, subdir, _ := strings.Cut(call.Source, "//")
	record = config.ModuleEntry{Key: call.Key, Source: "file://" + target, Dir: filepath.ToSlash(filepath.Join(d.spelled, call.Key, subdir))}
	if subdir != "" {
		record.Source += "//" + path.Clean(subdir)
	}
	return record, target
}

// linkTarget returns the target of the symbolic link that a call has in place of a copy, or "".
func (d *directory) linkTarget(key string) string {
	target, _ := os.Readlink(d.packageDir(key)) // a copy has none
	return target
}

// link gives a call a symbolic link to target, unless it has that link already. It first removes the call's copy or other link with
// removeCopy, and returns inuse.ErrApplying if an apply is using it. It also drops the call's stamp in memory, and creates the modules
// directory.
func (d *directory) link(key, target string) error {
	if d.linkTarget(key) == target {
		return nil
	}
	if err := d.checkUnused(key); err != nil {
		return err
	}
	if err := d.removeCopy(key); err != nil {
		return err
	}
	delete(d.stamps, key)
	if err := os.MkdirAll(d.path, 0o755); err != nil {
		return err
	}
	return os.Symlink(target, d.packageDir(key))
}

// unlink removes a call's symbolic link, if it has one, to make way for a copy. It leaves the files behind the link alone, since they are
// the user's. It returns inuse.ErrApplying if an apply is using them.
func (d *directory) unlink(key string) error {
	if d.linkTarget(key) == "" {
		return nil
	}
	if err := d.checkUnused(key); err != nil {
		return err
	}
	return os.Remove(d.packageDir(key))
}

// removeCopy deletes a call's link or copy. If the copy has an edited file, or one that its stamp does not list, removeCopy instead moves
// the whole copy aside and adds a warning, since the module may have written a key there. The files in .git do not count, and neither do
// missing files.
func (d *directory) removeCopy(key string) error {
	files := inplace.Copy{Dir: d.packageDir(key), IsConfiguration: func(string) bool { return true }}
	if d.linkTarget(key) != "" {
		return os.Remove(files.Dir)
	}
	difference := files.Compare(d.stamps[key].Files)
	others := slices.Concat(difference.Edited, difference.Extra)
	if len(others) == 0 {
		return os.RemoveAll(files.Dir)
	}
	aside, err := files.SetAside(d.asideDir(key))
	if err == nil {
		d.warn("%s is now a link. Its former files, such as %s, are in %s", d.show(files.Dir), others[0], d.show(aside))
	}
	return err
}

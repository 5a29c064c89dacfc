package served

import (
	"os"
	"path"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// A call with an absolute path in the checkout is local. Terragrunt generates one from get_repo_root(). The tools install it as a link,
// and would then download the modules that it calls, so the link is served too.

// linkOf returns the record of such a call, and the target of its link. The target is empty for any other call.
func (d *directory) linkOf(call config.Call) (record config.Record, target string) {
	place := d.locked.place
	if !path.IsAbs(call.Source) || place.Checkout == "" || strings.ContainsAny(call.Key, `/\`) || strings.Trim(call.Key, ".") == "" {
		return record, ""
	}
	if real := fsutil.RealPath(call.Source); !fsutil.IsWithin(place.Checkout, real) || !fsutil.Exists(real) {
		return record, ""
	}
	target, subdir, _ := strings.Cut(call.Source, "//")
	record = config.Record{Key: call.Key, Source: "file://" + target, Dir: filepath.ToSlash(filepath.Join(d.spelled, call.Key, subdir))}
	if subdir != "" {
		record.Source += "//" + path.Clean(subdir)
	}
	return record, target
}

func (d *directory) linkTarget(key string) string {
	target, _ := os.Readlink(d.packageDir(key)) // a copy has none
	return target
}

// link replaces whatever a call has had, as the tools do.
func (d *directory) link(key, target string) error {
	if d.linkTarget(key) == target {
		return nil
	}
	delete(d.stamps, key)
	if err := os.RemoveAll(d.packageDir(key)); err != nil {
		return err
	}
	if err := os.MkdirAll(d.path, 0o755); err != nil {
		return err
	}
	return os.Symlink(target, d.packageDir(key))
}

package wrapper

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/checkout/locate"
	"rules_tf_mirror/tools/internal/serve/checkout/selection"
	"rules_tf_mirror/tools/internal/serve/copies/tgcache"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// lockOrigin identifies the unit's .terraform.lock.hcl as it was when Terragrunt's copy was last renewed or initialized.
type lockOrigin struct {
	SHA256 string `json:"sha256"`
	Time   int64  `json:"time"` // of its modification, in Unix nanoseconds
}

// originFile returns the path of the JSON file, beside Terragrunt's copy, that holds the copy's lockOrigin.
func originFile(place locate.Place) string {
	return filepath.Join(filepath.Dir(place.Copy), ".tfmirror-"+filepath.Base(place.Copy)+".lock-origin.json")
}

// checkLockSizes returns an error if the .terraform.lock.hcl of a Terragrunt unit or of its copy, or the originFile, exceeds 32 MiB. These
// files are read whole. Outside a unit, it checks nothing.
func checkLockSizes(place locate.Place) error {
	const limit = 32 << 20
	for _, file := range []string{filepath.Join(place.Unit, stage.LockFile), filepath.Join(place.Dir, stage.LockFile), originFile(place)} {
		if info, err := os.Stat(file); place.Unit != "" && err == nil && info.Size() > limit {
			return fmt.Errorf("%s exceeds the size limit of %d MiB. Restore it from Git. Or delete it, which discards its versions and checksums",
				file, limit>>20)
		}
	}
	return nil
}

// renewCopiedLock replaces the .terraform.lock.hcl in Terragrunt's copy with the unit's committed file, if that has changed, as after a
// pull. Terragrunt does not do so for a unit without a source, or to read a dependency's outputs. The old providers would run, and init
// would copy the old file back over the committed one.
//
// What Terraform has written in the copy stays while the unit's file is unchanged: under copy_terraform_lock_file = false, the two differ.
func renewCopiedLock(ctx context.Context, c command, dir directory) (directory, error) {
	if !dir.followsLock || dir.IsOutside || dir.Unit == "" || !tgcache.IsUnitsWorkingDir(dir.Dir) {
		return dir, nil
	}
	file := filepath.Join(dir.Unit, stage.LockFile)
	info, err := os.Stat(file)
	text := []byte(fsutil.Load(file))
	if err != nil || len(text) == 0 {
		return dir, nil
	}
	var recorded lockOrigin
	record := originFile(dir.Place)
	fsutil.LoadJSON(record, &recorded)
	present := lockOrigin{SHA256: fmt.Sprintf("%x", sha256.Sum256(text)), Time: info.ModTime().UnixNano()}

	isOutdated := false
	switch {
	case recorded == present, string(text) == fsutil.Load(dir.lock.Path):
	case recorded.SHA256 == "", recorded.SHA256 == present.SHA256: // plain Terragrunt made the copy, or the file has changed back
		isOutdated = lacksPartOf(dir.withConfigRead(c.options()), file, c.Tool) // a reading of its own, since init has yet to install modules
	default:
		isOutdated = true
	}
	renews := isOutdated && ownerOf(ctx, c.Mirror, dir.Checkout, file) != selection.Cache
	if renews {
		if dir, err = replaceCopiedLock(ctx, c, dir, text); err != nil {
			return dir, err
		}
	}
	if renews || c.writesLock() {
		_ = fsutil.SavePublicJSON(record, present) // without it, the entries are compared
	}
	return dir, nil
}

// replaceCopiedLock writes text as the .terraform.lock.hcl of Terragrunt's copy, and reads the directory again. Unless the command is init,
// it also adds this platform's h1: checksums: the text may come from another platform, and Terragrunt runs no init that would add them.
func replaceCopiedLock(ctx context.Context, c command, dir directory, text []byte) (directory, error) {
	if err := updateFile(ctx, dir, dir.lock.Path, text); err != nil {
		return dir, err
	}
	dir = readDirectory(ctx, c, dir.Place, dir.locked)
	if c.line.Command == "init" {
		return dir, nil
	}
	var locked []stage.Package
	for _, entry := range dir.lock.Entries {
		if pkg := findPackage(c.Mirror, entry.Provider, entry.Version.String()); pkg != nil {
			locked = append(locked, *pkg)
		}
	}
	packages, err := fetch(ctx, c, locked)
	if err != nil {
		return dir, err
	}
	completed, err := completedEntries(ctx, dir, packages)
	if entries := withEntries(dir.lock.Entries, completed); err == nil && dir.lock.Differs(entries, c.Tool) {
		err = updateFile(ctx, dir, dir.lock.Path, lockfile.Format(entries, c.Tool))
	}
	return dir.withLockRead(c.Tool), err
}

// lacksPartOf reports whether the directory's .terraform.lock.hcl lacks a version or a checksum that the one at file has, or whether file
// is unreadable. Further checksums are no difference, nor is the missing entry of a provider that the configuration does not require,
// because Terraform makes these changes itself.
func lacksPartOf(dir directory, file string, tool provider.Tool) bool {
	other, err := lockfile.ReadDependencyLock(file, tool)
	if err != nil {
		return true // so that the tool reports it, as in a new checkout
	}
	return slices.ContainsFunc(other.Entries, func(wanted lockfile.Locked) bool {
		own, found := dir.lock.Find(wanted.Provider)
		if !found {
			return dir.config().requires(wanted.Provider)
		}
		isMissing := func(hash provider.Hash) bool { return !slices.Contains(own.Hashes, hash) }
		return own.Version != wanted.Version || slices.ContainsFunc(wanted.Hashes, isMissing)
	})
}

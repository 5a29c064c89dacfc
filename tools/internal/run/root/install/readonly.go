package install

import (
	"errors"
	"fmt"
	"strings"

	"rules_tf_mirror/tools/internal/format/provider"
)

// ErrReadOnly says that `init -lockfile=readonly` has found a lock file that must change.
var ErrReadOnly = errors.New("the dependency lock file is read-only")

// isUsersLock reports whether the root has a lock file that no run has generated. Otherwise its pins are its lock, and the file
// only restates them for terraform.
func (p *Providers) isUsersLock() bool { return !p.pinned.Missing && p.pinned.Generated == nil }

// checkReadOnly fails if the user's lock file would get another provider or version.
func (p *Providers) checkReadOnly(used []provider.Address) error {
	file := p.t.Show(p.pinned.Path)
	if wouldBeReplaced := p.notice != "" && !p.dir.IsStaged(); wouldBeReplaced {
		return fmt.Errorf("%w: %s has other versions than the pins of %s.\nGit does not track that file. "+
			"Delete it, or run init without -lockfile=readonly to replace it", ErrReadOnly, file, p.t.Label)
	}
	var missing []string
	for _, a := range used {
		if _, isLocked := p.pinned.Find(a); !isLocked && p.isRequired(a) && !p.offered[a].IsBuilt() {
			missing = append(missing, a.Short(p.t.Tool))
		}
	}
	if len(missing) > 0 && p.isUsersLock() {
		return fmt.Errorf("%w: %s lacks %s.\nTo update it, run sync, or init without -lockfile=readonly",
			ErrReadOnly, file, strings.Join(missing, ", "))
	}
	return nil
}

// IsLockWithheld reports whether KeepsLock has left the file without a checksum that init needs for an unpacked package. With
// such a file, plain init from a registry only warns.
func (p *Providers) IsLockWithheld() bool { return p.isWithheld }

// IsLockAsForPlainInit reports whether init sees the same read-only file and providers as the plain tool would.
func (p *Providers) IsLockAsForPlainInit() bool {
	return p.KeepsLock && p.isUsersLock() && !p.dir.IsStaged() && !p.isWithheld
}

package install

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

// ErrReadOnly says that `init -lockfile=readonly` has found a lock file that must change.
var ErrReadOnly = errors.New(".terraform.lock.hcl is read-only")

// isUsersLock reports whether the root has a lock file that no run has generated. Otherwise its pins are its lock, and the file
// only restates them for terraform.
func (p *Providers) isUsersLock() bool { return !p.pinned.Missing && p.pinned.Generated == nil }

// written returns the entries of the root's lock file, whoever has written it.
func (p *Providers) written() []lockfile.Locked {
	return slices.Concat(p.pinned.Entries, p.pinned.Generated)
}

// checkReadOnly fails if the lock file would be created, or get another provider or version.
func (p *Providers) checkReadOnly(used []provider.Address) error {
	file := p.t.Show(filepath.Join(p.t.Source, stage.LockFile))
	switch {
	case p.notice != "" && p.dir.IsStaged(): // it ignores the file
		return nil
	case p.notice != "":
		return fmt.Errorf("%w: %s has other versions than the pins of %s.\nGit does not track that file. "+
			"Delete it, or run init without -lockfile=readonly to replace it", ErrReadOnly, file, p.t.Label)
	}
	var missing []string
	for _, a := range used {
		selected := p.offered[a].Locked.Version
		isIt := func(entry lockfile.Locked) bool {
			return entry.Provider == a && (p.isUsersLock() || entry.Version == selected)
		}
		if !slices.ContainsFunc(p.written(), isIt) && p.isRequired(a) && !p.offered[a].IsBuilt() {
			missing = append(missing, a.Short(p.t.Tool)+" "+selected.String())
		}
	}
	if len(missing) == 0 {
		return nil
	}
	cause, advice := "lacks", "To update it, run sync, or init without -lockfile=readonly"
	switch {
	case p.pinned.Missing || p.pinned.Path == "": // a staged root has only a file that its module lists
		cause, advice = "is missing, and would get", "Run init without `-lockfile=readonly`, which TF_CLI_ARGS_init may have set"
	case !p.isUsersLock():
		advice = "The file only restates the pins of a root. Run init without `-lockfile=readonly`, which TF_CLI_ARGS_init may have set"
	}
	return fmt.Errorf("%w: %s %s %s.\n%s", ErrReadOnly, file, cause, strings.Join(missing, ", "), advice)
}

// withhold leaves the file as it is, where WriteLock would have changed it. Whether it may have unused entries is for init to say.
func (p *Providers) withhold(file string) {
	p.isWithheld = p.isUsersLock() || slices.ContainsFunc(p.locked, func(want lockfile.Locked) bool {
		return !slices.ContainsFunc(p.written(), func(entry lockfile.Locked) bool {
			return entry.Provider == want.Provider && hasAll(entry.Hashes, want.Hashes)
		})
	})
	if p.isWithheld {
		p.t.Say("Warning: %s lacks this platform's checksums, and is read-only. Another command will add them.", p.t.Show(file))
	}
}

func hasAll(hashes, wanted []provider.Hash) bool {
	return !slices.ContainsFunc(wanted, func(h provider.Hash) bool { return !slices.Contains(hashes, h) })
}

// IsLockWithheld reports whether KeepsLock has left the file without a checksum that init needs for an unpacked package. With
// such a file, plain init from a registry only warns.
func (p *Providers) IsLockWithheld() bool { return p.isWithheld }

// IsLockAsForPlainInit reports whether init sees the same read-only file and providers as the plain tool would.
func (p *Providers) IsLockAsForPlainInit() bool {
	return p.KeepsLock && !p.dir.IsStaged() && !p.isWithheld
}

package tgcache

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/copies/inplace"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/serve/printer"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/printable"
)

// Suppose that a copy has v2 and a local state, and that Fill reads v1 where Terragrunt reads v2. The refill then causes a download that
// plain Terragrunt does not make, and a download may delete the whole copy: from Git if it fails, and from a registry even if it succeeds.
// Fill cannot know that it has misread a unit. So it holds the former copy, as hard links, until a download or the tool's start there.
// The states alone would not do: if only they came back, plain Terragrunt would download, and delete them again.
// The shim becomes Terragrunt, so what a failed download has deleted comes back only with the next command.
//
// Files come back as copies. The user may have moved a state out of the cache, and given the backend that path. If the copy had a link to
// that state, init would migrate it, and then empty the file under both names.

func (c unitCopy) heldDir() string { return c.beside(c.source.urlHash + ".held") }

func (c unitCopy) isHeld() bool { return fsutil.Exists(c.heldDir()) }

func (c unitCopy) dropHold() error { return os.RemoveAll(c.heldDir()) }

// hold keeps the whole copy as hard links in heldDir, before a refill that gives it another version. It does nothing if the copy has no
// state, or already has the unit's version. An earlier hold stays, since that is the copy which Terragrunt last used.
func (c unitCopy) hold() error {
	if c.hasVersion() || c.isHeld() || len(statesIn(c.top)) == 0 {
		return nil
	}
	partial := filepath.Join(c.beside("new"), "held")
	if err := linkTree(c.top, partial); err != nil {
		return err
	}
	return os.Rename(partial, c.heldDir())
}

// renewHold replaces the states in the held copy with links to the copy's present states, so that no state comes back that the user has
// replaced or removed. If the copy has no state any more, it drops the hold. The caller must keep other commands out.
func (c unitCopy) renewHold() error {
	states := statesIn(c.top)
	if len(states) == 0 {
		return c.dropHold()
	}
	for _, name := range slices.Concat(statesIn(c.heldDir()), states) {
		if err := os.RemoveAll(filepath.Join(c.heldDir(), name)); err != nil {
			return err
		}
	}
	for _, name := range states {
		if err := hardLink(c.path(name), filepath.Join(c.heldDir(), name)); err != nil {
			return err
		}
	}
	return nil
}

// settle deals with the held copy, if there is one, and for that waits until it can keep other commands out. If Terragrunt has downloaded
// nothing since the refill, it calls ifUntouched. Otherwise it ends the hold: it restores the whole copy after a failed download that has
// left no state, and else only the states. An error of these steps gets the advice to move a missing state back by hand.
func (c unitCopy) settle(ctx context.Context, ifUntouched func() error) error {
	if !c.isHeld() {
		return nil
	}
	unlock, err := fsutil.LockDir(ctx, filepath.Dir(c.top), func() {})
	if err != nil {
		return err
	}
	defer unlock()
	switch {
	case !c.isHeld(): // another command came first
	case c.isVouchedBy(c.readStamp()):
		err = ifUntouched()
	case !fsutil.Exists(c.path(versionFile)) && len(statesIn(c.top)) == 0:
		err = c.restoreCopy()
	default:
		err = c.restoreStates()
	}
	if err != nil {
		return fmt.Errorf("%w. If %s lacks any local state that %s has, move that state back. Then delete %[3]s", err, c.top, c.heldDir())
	}
	return nil
}

// restoreCopy replaces the remains of a failed download with the held copy, and tells the user. Its files, except the providers, first
// become independent of their hard links. No stamp vouches for the restored copy. It deletes whatever the copy had, and ends the hold.
func (c unitCopy) restoreCopy() error {
	for _, name := range slices.DeleteFunc(fsutil.ListFiles(c.heldDir()), isOfProvider) {
		held := filepath.Join(c.heldDir(), name)
		if err := copyHeld(held, held); err != nil {
			return err
		}
	}
	if err := os.RemoveAll(c.top); err != nil {
		return err
	}
	_ = os.Chtimes(filepath.Join(c.heldDir(), versionFile), time.Time{}, time.Now()) // if it exists, the stamp must not vouch for it
	if err := os.Rename(c.heldDir(), c.top); err != nil {
		return err
	}
	c.cache.say(printer.OfState,
		"restored %s with its local state, which a download may have deleted. If you deleted it on purpose, delete it again",
		c.top)
	return nil
}

// restoreStates copies back each held state that the copy lacks, tells the user, and ends the hold. It overwrites no state, since the one
// in the copy may be newer. If a held state differs, or the download has deleted other files together with a state, it moves the held copy
// aside with a warning instead of deleting it. Before that move, it deletes the held providers, to save space.
func (c unitCopy) restoreStates() error {
	var replaced []string
	wasDeleted := false
	for _, name := range statesIn(c.heldDir()) {
		held := filepath.Join(c.heldDir(), name)
		if !fsutil.Exists(c.path(name)) {
			if err := copyHeld(held, c.path(name)); err != nil {
				return err
			}
			wasDeleted = true
			c.cache.say(printer.OfState,
				"restored %s, which a download may have deleted. If you deleted it on purpose, delete it again", c.path(name))
		} else if fsutil.Load(held) != fsutil.Load(c.path(name)) {
			replaced = append(replaced, name)
		}
	}
	if wasDeleted {
		replaced = append(replaced, c.onlyHeld()...)
	}
	if len(replaced) == 0 {
		return c.dropHold()
	}
	for _, name := range fsutil.ListFiles(c.heldDir()) {
		if isOfProvider(name) {
			_ = os.Remove(filepath.Join(c.heldDir(), name)) // only to save space
		}
	}
	aside, err := inplace.Copy{Dir: c.heldDir()}.SetAside(c.beside("replaced"))
	if err == nil {
		c.cache.say(printer.OfState, "warning: a download has replaced or deleted %s in %s. The former files are in %s",
			printable.Few(replaced), c.top, aside)
	}
	return err
}

func isOfProvider(name string) bool {
	return strings.Contains("/"+name, "/"+stage.DataFolder+"/providers/")
}

// copyHeld copies the file held to the path to, which may be the same, so that the result shares its content with no other name. It creates
// the directories above to, for the user alone, and keeps the file's mode. It skips a symbolic link.
func copyHeld(held, to string) error {
	info, err := os.Lstat(held)
	if err != nil || !info.Mode().IsRegular() {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	return fsutil.CopyFile(held, to, info.Mode())
}

// onlyHeld returns the held files that the copy has lost, such as a key that a module wrote, except for backups of states and the files of
// Terraform, Terragrunt and Git. They cannot go back, since they may be part of another revision.
func (c unitCopy) onlyHeld() []string {
	return slices.DeleteFunc(fsutil.ListFiles(c.heldDir()), func(name string) bool {
		isOfTools := strings.Contains("/"+name, "/.terra") || strings.HasSuffix(name, ".tfstate.backup")
		return isOfTools || fsutil.Exists(c.path(name))
	})
}

// statesIn returns the names of the files below top for which needsHolding is true.
func statesIn(top string) []string {
	return slices.DeleteFunc(fsutil.ListFiles(top), func(name string) bool { return !needsHolding(top, name) })
}

// needsHolding reports whether a regular file is a state, or the file that selects the workspace. A backend may give a state any name, so
// besides *.tfstate it recognizes one by its first bytes. It is false for the record of the backend and the modules in .terraform. It is
// also false if it needs those bytes, and cannot read them.
func needsHolding(top, name string) bool {
	_, inData, _ := strings.Cut("/"+name, "/"+stage.DataFolder+"/")
	if inData == tfcli.RecordFile || strings.HasPrefix(inData, "modules/") || !fsutil.IsRegular(filepath.Join(top, name)) {
		return false
	}
	if inData == tfcli.SelectionFile || strings.HasSuffix(name, ".tfstate") {
		return true
	}
	file, err := os.Open(filepath.Join(top, name))
	if err != nil {
		return false
	}
	defer file.Close()
	head := make([]byte, 256)
	_, _ = file.Read(head)
	return bytes.Contains(head, []byte(`"serial":`)) && bytes.Contains(head, []byte(`"lineage":`)) // also in an encrypted state
}

// linkTree recreates the tree from at the path to, with hard links in place of its files. It opens no directory to more users than before,
// and leaves out what it may not read, as a container may have written. It also leaves out sockets and other special files. The directory
// to must not exist yet.
func linkTree(from, to string) error {
	return filepath.Walk(from, func(file string, info fs.FileInfo, err error) error {
		link := filepath.Join(to, fsutil.Relative(from, file))
		switch {
		case err != nil:
		case info.IsDir():
			err = os.Mkdir(link, info.Mode().Perm()|0o700)
		case info.Mode().IsRegular(), info.Mode().Type() == fs.ModeSymlink:
			err = hardLink(file, link)
		}
		if errors.Is(err, fs.ErrPermission) {
			return nil
		}
		return err
	})
}

// hardLink creates to as a hard link to from, or as a copy where it cannot link. For a symbolic link, it creates an equal one. It creates
// the directories above to, for the user alone. Terraform writes a state in place, so a hard link also follows an apply outside
// with_mirror.
func hardLink(from, to string) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	if target, err := os.Readlink(from); err == nil {
		return os.Symlink(target, to)
	}
	info, err := os.Stat(from)
	if err != nil || os.Link(from, to) == nil {
		return err
	}
	return fsutil.CopyFile(from, to, info.Mode())
}

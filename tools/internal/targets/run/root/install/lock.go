package install

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/parallel"
	"rules_tf_mirror/tools/internal/support/xslices"
	"rules_tf_mirror/tools/internal/targets/run/root/workdir"
	"rules_tf_mirror/tools/internal/targets/run/staging"
)

// ErrChecksum says that the user's lock file does not list a package.
var ErrChecksum = errors.New("checksum mismatch")

// StagedMark is locked by a staged root that has no providers. Its plans have a state path that is relative to the
// tree, and the plain tool refuses them only if their lock differs from its own.
const StagedMark = "bazel.invalid/root/staged"

// WriteLock brings .terraform.lock.hcl of the working directory up to date. stateOnly is a result of StateOnly. With
// mark, a staged lock is never empty.
func (p *Providers) WriteLock(ctx context.Context, lease *workdir.Lease, stateOnly []string, mark bool) (err error) {
	var used []provider.Address
	for _, a := range slices.SortedFunc(maps.Keys(p.offered), provider.Address.Compare) {
		isNeeded := p.isRequired(a) || slices.Contains(stateOnly, a.String())
		if isNeeded && !p.isOverridden(a) {
			used = append(used, a)
		}
	}
	if p.KeepsLock {
		if err := p.checkReadOnly(used); err != nil {
			return err
		}
	}
	var text []byte
	if p.dir.IsStaged() {
		p.locked = p.stagedEntries(used, mark)
		text = lockfile.Format(p.locked, p.t.Tool)
	} else {
		if p.locked, err = p.sharedEntries(ctx, used); err != nil {
			return err
		}
		if text, err = p.sharedText(); err != nil {
			return err
		}
	}
	if p.notice != "" {
		p.t.Say("%s", p.notice)
		p.notice = ""
	}
	p.isGenerated = lockfile.IsGenerated(text)
	file := filepath.Join(p.dir.Path(), stage.LockFile)
	if fsutil.Load(file) == string(text) {
		return nil
	}
	if p.KeepsLock && !p.dir.IsStaged() {
		p.withhold(file)
		return nil
	}
	if err := lease.Exclusive(); err != nil {
		return err
	}
	if text == nil {
		return os.Remove(file)
	}
	p.isRewritten = true
	_, err = fsutil.Update(file, text)
	return err
}

// stagedEntries returns versions without hashes.
func (p *Providers) stagedEntries(used []provider.Address, mark bool) (entries []lockfile.Locked) {
	entries = xslices.Map(used, func(a provider.Address) lockfile.Locked { return p.offered[a].Locked })
	if len(entries) == 0 && mark {
		a, _ := provider.ParseAddress(StagedMark, p.t.Tool)
		version, _ := provider.ParseVersion("1.0.0")
		return []lockfile.Locked{{Provider: a, Version: version}}
	}
	return entries
}

// sharedEntries is for a file that the plain tool reads too. It gains what plain init would add, and loses nothing.
func (p *Providers) sharedEntries(ctx context.Context, used []provider.Address) (entries []lockfile.Locked, err error) {
	for _, a := range used {
		entry, isPinned := p.pinned.Find(a)
		if !isPinned {
			entry = lockfile.Locked{Provider: a, Version: p.offered[a].Locked.Version, Constraints: p.required[a].Canonical()}
		}
		entries = append(entries, entry)
	}
	entries, errs := parallel.Try(parallel.All, entries, func(entry lockfile.Locked) (_ lockfile.Locked, err error) {
		entry.Hashes, err = p.hashes(ctx, entry, p.offered[entry.Provider])
		return entry, err
	})
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	for _, entry := range p.pinned.Entries {
		if slices.Contains(used, entry.Provider) {
			continue
		}
		// The state may need this one, which only init can tell. It reports a mismatch then.
		if choice := p.offered[entry.Provider]; choice != nil && len(entry.Hashes) > 0 {
			if hashes, err := p.hashes(ctx, entry, choice); err == nil {
				entry.Hashes = hashes
			}
		}
		entries = append(entries, entry)
	}
	slices.SortFunc(entries, func(a, b lockfile.Locked) int { return a.Provider.Compare(b.Provider) })
	return entries, nil
}

// sharedText is nil if there should be no file.
func (p *Providers) sharedText() ([]byte, error) {
	if p.isUsersLock() {
		return p.pinned.Extended(p.locked, p.t.Tool)
	}
	if len(p.locked) == 0 {
		return nil, nil
	}
	return lockfile.FormatGenerated(p.locked, p.t.Tool), nil
}

// hashes returns the hashes of an entry as plain init would leave them. terraform can check an unpacked package only
// by its h1: hash, so that is added if the entry has the hash of the package's archive, or none at all.
func (p *Providers) hashes(ctx context.Context, entry lockfile.Locked, choice *staging.Choice) ([]provider.Hash, error) {
	if choice.IsBuilt() {
		return lockfile.BuiltHashes(), nil
	}
	h1, err := p.packageHash(ctx, choice)
	if err != nil || slices.Contains(entry.Hashes, h1) {
		return entry.Hashes, err
	}
	hashes := append(slices.Clip(entry.Hashes), h1)
	if slices.Contains(entry.Hashes, provider.ZipHash(choice.SHA256)) {
		return hashes, nil
	}
	if slices.ContainsFunc(entry.Hashes, provider.Hash.Compared) {
		return nil, fmt.Errorf("%w: %s %s is %s, which %s does not list.\nIf that file was written on another platform, "+
			"set lock_files = True and requirements in tf_providers_lock, and run: %s",
			ErrChecksum, entry.Provider.Short(p.t.Tool), entry.Version, h1, p.t.Show(p.pinned.Path), hub.LockCommand())
	}
	for _, sum := range choice.Signed {
		hashes = append(hashes, provider.ZipHash(sum))
	}
	return hashes, nil
}

package wrapper

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/cliconfig"
	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/fastplan"
	"rules_tf_mirror/tools/internal/serve/stage"
	"rules_tf_mirror/tools/internal/serve/unpacked"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// packages returns those that Bazel has fetched.
func (c command) packages() (found []unpacked.Package) {
	for _, pkg := range c.Mirror.Packages {
		if p, err := unpacked.Find(pkg.Stamp, c.Tool); err == nil {
			found = append(found, p)
		}
	}
	return found
}

func (c command) isLarge(p unpacked.Package) bool {
	return fastplan.ModeOf(c.environ).IsLarge(fsutil.Size(p.Dir))
}

// link returns where the tool looks for an installed package.
func (c command) link(p unpacked.Package) string { return p.In(filepath.Join(c.dataDir, "providers")) }

func (c command) isLinked(p unpacked.Package) bool {
	return fsutil.RealPath(c.link(p)) == fsutil.RealPath(p.Dir)
}

// readLock reads .terraform.lock.hcl as the tool does, for which a generated one pins too.
func (c command) readLock() (*lockfile.DependencyLock, error) {
	lock, err := lockfile.ReadDependencyLock(filepath.Join(c.dir, stage.LockFile), c.Tool)
	if err != nil {
		return nil, fmt.Errorf("%s cannot be read", stage.LockFile)
	}
	lock.Entries = slices.Concat(lock.Entries, lock.Generated)
	return lock, nil
}

// isLocked reports whether a lock file selects a package.
func isLocked(lock *lockfile.DependencyLock, p unpacked.Package) bool {
	entry, found := lock.Find(p.Source)
	return found && entry.Version == p.Version
}

// checkEntry makes the tool's checks of a locked package against the lock file and the configuration.
func checkEntry(ctx context.Context, lock *lockfile.DependencyLock, cfg *config.Configuration, p unpacked.Package) error {
	if constraint, isRequired := cfg.Constraints[p.Source]; isRequired && !constraint.Allows(p.Version) {
		return fmt.Errorf("the configuration does not allow %s %s", p.Source, p.Version)
	}
	hash, err := p.Hash(ctx)
	if err != nil {
		return fmt.Errorf("%s: %w", p.Source, err)
	}
	if entry, _ := lock.Find(p.Source); !slices.Contains(entry.Hashes, hash) {
		return fmt.Errorf("%s lacks the checksum of %s", stage.LockFile, p.Source)
	}
	return nil
}

// readConfig fails unless all constraints on providers are known.
func (c command) readConfig() (*config.Configuration, error) {
	o := c.options()
	o.Tests = c.line.Command == "init"
	cfg, err := config.Read(c.dir, o)
	switch {
	case err != nil:
		return nil, errors.New("the configuration cannot be read")
	case len(cfg.MissingLocal)+len(cfg.MissingRemote) > 0:
		return nil, errors.New("a module is not installed")
	case len(cfg.Warnings) > 0:
		return nil, errors.New(cfg.Warnings[0])
	}
	return cfg, nil
}

// describe returns the facts that decide whether the tool may get TF_REATTACH_PROVIDERS.
func (c command) describe(cfg *config.Configuration) fastplan.Description {
	backend := tfcli.ReadRecord(filepath.Join(c.dataDir, tfcli.RecordFile)).In(c.dir)
	d := fastplan.Description{
		Terminal: c.terminal, Enabled: c.FastPlans, Mode: fastplan.ModeOf(c.environ), Tool: c.Tool, Dir: c.dir, Environ: c.environ,
		Config: cfg, Backend: backend, LocalState: backend.StateFile(c.workspace()),
	}
	if installation := cliconfig.Load(c.Tool, cliconfig.ThisSystem(c.environ)).Installation; installation != nil {
		for _, source := range installation.DevOverrides {
			a, _ := provider.ParseAddress(source, c.Tool) // an invalid one is a reason for doubt as well
			d.Overridden = append(d.Overridden, a)
		}
	}
	return d
}

// installed is an initialized directory.
type installed struct {
	command
	lock   *lockfile.DependencyLock
	linked []unpacked.Package // the locked packages whose links lead into the mirror
}

// errNoneLarge is the reason to leave most commands alone, so it is found before the configuration is read.
var errNoneLarge = errors.New("no large provider is linked to the mirror")

func (c command) readInstalled() (installed, error) {
	lock, err := c.readLock()
	if err != nil {
		return installed{}, err
	}
	linked := slices.DeleteFunc(c.packages(), func(p unpacked.Package) bool { return !isLocked(lock, p) || !c.isLinked(p) })
	if !slices.ContainsFunc(linked, c.isLarge) {
		return installed{}, errNoneLarge
	}
	return installed{command: c, lock: lock, linked: linked}, nil
}

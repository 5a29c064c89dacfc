package wrapper

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/serve/locate"
	"rules_tf_mirror/tools/internal/serve/stage"
	"rules_tf_mirror/tools/internal/serve/unpacked"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// directory has the files of the directory in which a command runs. A step that changes one returns a directory that has it anew.
type directory struct {
	locate.Place
	dataDir string
	lock    *lockfile.DependencyLock // empty if it cannot be read, which the tool reports
	lockErr error
	config  func() configuration // reads it on first use
}

// configuration is what could be read of a directory's modules.
type configuration struct {
	*config.Configuration
	doubt error // why a constraint on a provider may be unknown
}

func (c configuration) requires(a provider.Address) bool {
	_, isRequired := c.Constraints[a]
	return isRequired
}

var errUnreadable = errors.New("the configuration cannot be read")

func readDirectory(c command, place locate.Place) directory {
	d := directory{Place: place, dataDir: c.dataDir}
	return d.withLockRead(c.Tool).withConfigRead(c)
}

// withLockRead reads .terraform.lock.hcl as the tool does, for which a generated one pins too.
func (d directory) withLockRead(tool provider.Tool) directory {
	file := filepath.Join(d.Dir, stage.LockFile)
	if d.lock, d.lockErr = lockfile.ReadDependencyLock(file, tool); d.lockErr != nil {
		d.lock = &lockfile.DependencyLock{Path: file}
		d.lockErr = fmt.Errorf("%s cannot be read", stage.LockFile)
	}
	d.lock.Entries = slices.Concat(d.lock.Entries, d.lock.Generated)
	return d
}

func (d directory) withConfigRead(c command) directory {
	d.config = sync.OnceValue(func() configuration {
		o := c.options()
		o.Tests = c.line.Command == "init"
		return judge(config.Read(c.dir, o))
	})
	return d
}

// judge takes the results of config.Read.
func judge(cfg *config.Configuration, err error) configuration {
	switch {
	case err != nil:
		return configuration{&config.Configuration{}, errUnreadable}
	case len(cfg.MissingLocal)+len(cfg.MissingRemote) > 0:
		return configuration{cfg, errors.New("a module is not installed")}
	case len(cfg.Warnings) > 0:
		return configuration{cfg, errors.New(cfg.Warnings[0])}
	}
	return configuration{Configuration: cfg}
}

func (d directory) providersDir() string { return filepath.Join(d.dataDir, "providers") }

// link returns where the tool looks for an installed package.
func (d directory) link(p unpacked.Package) string { return p.In(d.providersDir()) }

func (d directory) isLinked(p unpacked.Package) bool {
	return fsutil.RealPath(d.link(p)) == fsutil.RealPath(p.Dir)
}

// isLocked reports whether the lock file selects a package.
func (d directory) isLocked(p unpacked.Package) bool {
	entry, found := d.lock.Find(p.Source)
	return found && entry.Version == p.Version
}

// checkEntry makes the tool's checks of a locked package against the lock file and the configuration.
func (d directory) checkEntry(ctx context.Context, p unpacked.Package) error {
	if constraint, isRequired := d.config().Constraints[p.Source]; isRequired && !constraint.Allows(p.Version) {
		return fmt.Errorf("the configuration does not allow %s %s", p.Source, p.Version)
	}
	hash, err := p.Hash(ctx)
	if err != nil {
		return fmt.Errorf("%s: %w", p.Source, err)
	}
	if entry, _ := d.lock.Find(p.Source); !slices.Contains(entry.Hashes, hash) {
		return fmt.Errorf("%s lacks the checksum of %s", stage.LockFile, p.Source)
	}
	return nil
}

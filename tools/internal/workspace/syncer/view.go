package syncer

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/resolution"
)

// ErrOutOfDate says that a view would not show what the configuration requires.
var ErrOutOfDate = errors.New("the lock is out of date")

// View is what is locked, and which directories use it.
type View struct {
	Trees    []resolution.Tree
	Facts    fact.Facts // nil with a Bazel that records none
	Warnings []string

	IsIncomplete bool // as in a sparse checkout
}

// ReadView reads the lock and the configuration. It sends no request and writes nothing.
func ReadView(ctx context.Context, o LockOptions) (*View, error) {
	defer debug.SetGCPercent(debug.SetGCPercent(300)) // as in Sync
	o, err := o.withoutIdlePatterns()
	if err != nil {
		return nil, err
	}
	g, err := gatherForLock(ctx, o, false)
	if err != nil {
		return nil, err
	}
	c, warnings, err := chooseForLock(ctx, g, newCatalog(ctx, g))
	if err != nil {
		return nil, err
	}
	if messages := matchedErrors(c.plan); len(messages) > 0 {
		return nil, errors.New(strings.Join(messages, "\n"))
	}
	if causes := unlocked(g, c); len(causes) > 0 {
		return nil, fmt.Errorf("%w: %s", ErrOutOfDate, abridged(causes))
	}
	view := &View{Trees: c.plan.Trees(c.Mirror), Warnings: distinct(g.warnings, warnings)}
	if view.IsIncomplete = c.lacksDirectories(); view.IsIncomplete {
		view.Warnings = append(view.Warnings, "this view omits the directories that are absent or unreadable")
	}
	if g.hasFacts {
		view.Facts = g.facts
	}
	return view, nil
}

// unlocked names the edits since the last lock if it can, or else the files that locking would change.
func unlocked(g gathered, c choice) (causes []string) {
	for _, t := range c.plan.Targets {
		if t.Gathered && !c.plan.HandWritten && t.Config.HasUnresolved() {
			causes = append(causes, t.LockDir()+" calls a module that is not locked")
		}
	}
	if causes = append(causes, c.plan.EditedRequirements(c.Mirror)...); len(causes) > 0 {
		return causes
	}
	causes = staleFiles(g.checkout, c)
	if c.diff != "" {
		causes = append(causes, g.mirror.name)
	}
	if c.writesLists {
		causes = append(causes, "the versions in BUILD files")
	}
	if g.hasFacts && lacksFacts(c.manifest, g.facts) {
		causes = append(causes, filepath.Base(g.Lock.Lockfile))
	}
	return causes
}

// lacksFacts reports whether a provider, a tool or a module of a manifest has no recorded package.
func lacksFacts(manifest *fact.Request, facts fact.Facts) bool {
	isLocked := map[[2]string]bool{}
	for key := range facts {
		if about := fact.ParseKey(key); about.Topic == fact.PackageTopic {
			isLocked[[2]string{about.Source, about.Version}] = true
		}
	}
	lacksPackage := func(e pin.Entry) bool { return !isLocked[[2]string{e.Source, e.Version}] }
	lacksCall := func(m fact.Module) bool { return len(module.RecordedKeys(facts, manifest.Tool, m)) == 0 }
	return slices.ContainsFunc(pin.EntriesOf(manifest, facts), lacksPackage) || slices.ContainsFunc(manifest.Modules, lacksCall)
}

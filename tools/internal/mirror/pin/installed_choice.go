package pin

import (
	"cmp"
	"context"
	"maps"
	"slices"
)

// Nothing says whether a team deploys from this checkout or from fresh ones. Keeping what init has installed would downgrade a team that
// deploys from CI, and ignoring it would upgrade a team that deploys from this laptop. This file finds where the two differ, so that the
// workspace's first lock can ask.

// WithoutInstalled returns the input of a run that selects what a fresh checkout would get. Neither .terraform nor an untracked
// .terraform.lock.hcl supplies a version.
func (in Input) WithoutInstalled() Input {
	in.Installed, in.ignoresUntracked = nil, true
	return in
}

// ignoresLockOf reports whether WithoutInstalled keeps a consumer's .terraform.lock.hcl from supplying versions. The file of a plain unit
// always supplies them, or the next run would undo the choice.
func (in Input) ignoresLockOf(c *Consumer) bool {
	isOfPlainUnit := c.isPlainUnit() || c.peer != nil && c.peer.isPlainUnit()
	return in.ignoresUntracked && c.Directory().DependencyLock.IsUntracked && !isOfPlainUnit
}

// InstalledDifference is a version or commit that a directory keeps from its last init, and that a fresh checkout would not get.
type InstalledDifference struct {
	Dir, Source string
	Installed   string
	Fresh       string // empty if a failure keeps it from being known
}

// InstalledDifferences returns, in order, where a plan differs from that of a fresh checkout because of what init has installed. It looks
// only at the consumers for which counts is true, and sends requests only if they keep something. The catalog stays as it is.
func (c *Catalog) InstalledDifferences(ctx context.Context, p *Plan, counts func(*Consumer) bool) (all []InstalledDifference, err error) {
	kept := p.chosenVersions(c.chooserFor(p))
	maps.DeleteFunc(kept, func(at usePlace, v chosenVersion) bool { return !v.isInstalled || !counts(p.Consumers[at.consumer]) })
	if len(kept) == 0 {
		return nil, nil
	}
	trial := c.clone()
	freshPlan, err := NewPlan(ctx, p.WithoutInstalled(), trial)
	if err != nil {
		return nil, err
	}
	fresh := freshPlan.chosenVersions(trial.chooserFor(freshPlan))
	for at, v := range kept {
		// If a fresh checkout lacks the requirement, it has another version of the module that brings it, and that module is listed.
		if other, isRequired := fresh[at]; isRequired && other.version != v.version {
			all = append(all, InstalledDifference{p.Consumers[at.consumer].LockDir(), at.source, v.version, other.version})
		}
	}
	slices.SortFunc(all, func(a, b InstalledDifference) int {
		return cmp.Or(cmp.Compare(a.Source, b.Source), compareVersions(a.Installed, b.Installed), cmp.Compare(a.Installed, b.Installed),
			cmp.Compare(a.Fresh, b.Fresh), cmp.Compare(a.Dir, b.Dir))
	})
	return slices.Compact(all), nil
}

// clone returns a catalog that knows all answers so far, and whose later answers do not reach c.
func (c *Catalog) clone() *Catalog {
	clone := *c
	clone.Answers, clone.Fetched, clone.current = c.snapshot(), maps.Clone(c.Fetched), maps.Clone(c.current)
	clone.Facts, clone.replacements = maps.Clone(c.Facts), maps.Clone(c.replacements)
	clone.FailedQueries, clone.holds = slices.Clone(c.FailedQueries), slices.Clone(c.holds)
	return &clone
}

// usePlace identifies a requirement in two plans of the same consumers.
type usePlace struct {
	consumer     int // its index
	source, site string
}

// chosenVersion is a version or commit. It is empty if a failure keeps it from being chosen.
type chosenVersion struct {
	version     string
	isInstalled bool // the last init has decided it, where the configuration allows others
}

// chosenVersions returns what a plan gives each provider, registry module and Git branch of each consumer. An installed version is included
// even if it has failed, because a later run would keep it without asking.
func (p *Plan) chosenVersions(c chooser) map[usePlace]chosenVersion {
	all := map[usePlace]chosenVersion{}
	for i, consumer := range p.Consumers {
		if !consumer.hasConfig() {
			continue
		}
		for _, use := range filter(p.Versions[consumer], func(use Use) bool { return use.Kind == Provider }) {
			v := chosenVersion{version: use.Version}
			isFromFile := use.origin == Untracked || use.origin == LockFile && consumer.Directory().DependencyLock.IsUntracked
			if isFromFile && use.Exact() == "" {
				v = chosenVersion{cmp.Or(use.Version, consumer.Config.Locked[use.Source]), true}
			}
			all[usePlace{i, use.Source, ""}] = v
		}
		for _, call := range consumer.Config.Calls {
			if use := c.chooseCall(consumer, call); use.Source != "" {
				all[usePlace{i, use.Source, call.Site}] = chosenVersion{use.Version, use.IsInstalled() && use.Exact() == ""}
			} else if branch := branchOf(call.Source, c.Now.Tool); branch != "" {
				all[usePlace{i, branch, ""}] = c.chosenCommit(consumer, branch)
			}
		}
	}
	return all
}

// chosenCommit returns the commit of a branch that a consumer gets.
func (c chooser) chosenCommit(consumer *Consumer, branch string) chosenVersion {
	choice, installed := c.chooseCommit(consumer, branch), c.InstalledCommits(consumer, branch)
	switch {
	case choice.isMissing && len(installed) == 1:
		return chosenVersion{installed[0], true}
	case choice.isMissing:
		return chosenVersion{}
	}
	return chosenVersion{cmp.Or(choice.commit, revisionOf(c.answers.Facts, branch)), slices.Contains(installed, choice.commit)}
}

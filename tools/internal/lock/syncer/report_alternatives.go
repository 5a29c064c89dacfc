package syncer

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/resolution"
)

// Alternative is a first version of some directories, for which the user may have expected another. From then on the directories keep
// their version, so only one lock reports it.
type Alternative struct {
	Surprise
	Dirs []string
}

// Surprise is what the directories of an Alternative have in common.
type Surprise struct {
	Reason          Reason
	Source, Version string
	Other           string // the version to offer; empty for the newest allowed
	Locked          string // for OthersAreLocked: the versions that fit, with their directories
	HasTemplates    bool   // for RefIsLocked: a stack generates the directories from remote templates
}

// Reason says why a version may surprise.
type Reason int

// The values of Reason.
const (
	FromUntrackedFile      Reason = iota + 1 // a laptop's .terraform.lock.hcl has decided for the whole team
	OtherIsInstalled                         // the directory has run with another version of a module so far
	OtherCommitIsInstalled                   // likewise for a Git branch
	OthersAreLocked                          // a new directory may have got dev's trial version, or prod's old one
	RefIsLocked                              // a new caller of a branch gets the shared commit, where plain Terraform gets the latest
	WasLockedBefore                          // a requirement has returned with its version, which may be old
	OtherCommitIsInHead                      // a directory has tried another ref for a while, and has returned to its branch's tip
)

// addition is a version that a directory has not had before.
type addition struct{ root, source, version string }

func additionOf(t *pin.Target, use pin.Use) addition {
	return addition{t.Name(), use.Source, use.Version}
}

// alternatives looks at the versions that a lock adds to directories. Sync reports those of targets, as pin.FirstPin.
func alternatives(ctx context.Context, g gathered, plan *pin.Plan, pending []resolution.Change) (all []Alternative) {
	if plan.HandWritten {
		return nil
	}
	rules := map[addition]resolution.Rule{}
	unversioned := map[string][]resolution.Change{} // by root
	for _, c := range pending {
		if c.New != "" && c.Rule == resolution.BySource {
			unversioned[c.Root] = append(unversioned[c.Root], c)
		}
		if c.Action == resolution.Added && c.Rule != resolution.ByUpgrade {
			rules[addition{c.Root, c.Source, c.New}] = c.Rule
		}
	}
	stateful := statefulDirectories(g)
	deployed := slices.DeleteFunc(slices.Clone(plan.Targets), func(t *pin.Target) bool {
		isLibrary := t.IsMatched && !stateful[t.LockDir()]
		return isLibrary || t.HasRule()
	})
	locked := earlierUsers(plan, deployed, rules)
	for _, t := range deployed {
		installed := installedModulesOf(g.checkout, t)
		for _, c := range unversioned[t.Name()] {
			s := surpriseOfReturn(plan, t, c)
			if s.Reason == 0 && c.Action == resolution.Added {
				if commit := installed.commitOf(ctx, c.Source); commit != "" && commit != c.New {
					s.Reason, s.Other = OtherCommitIsInstalled, commit
				} else if mayLag(g, plan, t, c, pending) {
					s.Reason, s.HasTemplates = RefIsLocked, len(t.TemplateCalls()) > 0
				}
			}
			for _, offered := range targetsToOffer(plan, t, s) {
				all = withDirectory(all, s, offered.LockDir())
			}
		}
		for _, use := range plan.Versions[t] {
			rule, isAdded := rules[additionOf(t, use)]
			if isExact := strings.TrimLeft(use.Joint().Constraint, "= ") == use.Version; !isAdded || isExact {
				continue
			}
			s := surpriseOf(t, use, rule, installed.versionOf(use), locked[use.Source])
			if s.Reason != 0 {
				all = withDirectory(all, s, t.LockDir())
			}
		}
	}
	return all
}

// targetsToOffer returns the targets that are offered another commit, after a surprise for one target.
func targetsToOffer(plan *pin.Plan, t *pin.Target, s Surprise) []*pin.Target {
	if s.Reason == 0 {
		return nil
	}
	switch stack := plan.LockedStackOf(t, s.Source); {
	case stack == nil:
		return []*pin.Target{t}
	case s.Reason == OtherCommitIsInHead: // the trial of one unit has moved them all
		return stack
	}
	return nil // a new unit is no reason to move those that are deployed
}

// mayLag reports whether an added call gets the commit that a branch has had for other directories. It is false for a renamed directory.
func mayLag(g gathered, plan *pin.Plan, t *pin.Target, added resolution.Change, pending []resolution.Change) bool {
	source, _ := module.ParseSource(added.Source, plan.Now.Tool) // it has been locked
	isLocked := g.facts[fact.ModulePackageKey(module.AtCommit(added.Source, added.New))] != nil ||
		g.facts.Decision(fact.ModulePackageKey(added.Source)) == added.New
	isRemoval := func(c resolution.Change) bool { return c.Action == resolution.Removed && c.Source == added.Source }
	isUpgraded := plan.Upgrade.IsRequested()
	if len(t.TemplateCalls()) > 0 { // the stack may have run the tip, so an upgrade of something else must not hide the risk
		isUpgraded = plan.Upgrade.Selects(t) && (plan.Upgrade.All || plan.Verifying.IsNamed(added.Source))
	}
	isCurrent := isUpgraded || plan.Verifying.IsTip(added.Source, added.New)
	return source.LooksLikeBranch() && isLocked && !slices.ContainsFunc(pending, isRemoval) && !isCurrent
}

// surpriseOf returns one without a Reason if the version needs no explanation.
func surpriseOf(t *pin.Target, use pin.Use, rule resolution.Rule, installed string, locked users) Surprise {
	s := Surprise{Source: use.Source, Version: use.Version}
	others := locked.allowedBesides(use)
	switch {
	case use.FixedBy != nil: // no command moves it
	case rule == resolution.ByLockFile && t.Lock.IsUntracked && len(t.Config.Locked) > 0: // otherwise the file is that of a unit's source
		s.Reason = FromUntrackedFile
	case rule == resolution.ByLockFile && t.Unit != nil && len(t.Unit.Leftover) > 0:
		s.Reason = FromUntrackedFile
	case rule == resolution.ByLockFile: // as with plain Terraform
	case rule == resolution.ByPin && use.IsRecalled:
		s.Reason = WasLockedBefore
	case installed != "" && installed != use.Version:
		s.Reason = OtherIsInstalled
		s.Other = installed
	case len(others) > 0:
		s.Reason = OthersAreLocked
		s.Other = use.Joint().Newest(others)
		s.Locked = locked.describe(append([]string{use.Version}, others...))
	}
	return s
}

// users has the directories of each version of one source.
type users map[string][]string

// earlierUsers returns the versions that were in use before the run by source, with the directories that had them and keep them.
func earlierUsers(plan *pin.Plan, targets []*pin.Target, added map[addition]resolution.Rule) map[string]users {
	all := map[string]users{}
	add := func(source, version string, dirs ...string) {
		if all[source] == nil {
			all[source] = users{}
		}
		all[source][version] = append(all[source][version], dirs...)
	}
	for _, e := range plan.HandWrittenEntries() {
		add(e.Source, e.Version)
	}
	for _, t := range targets {
		for _, use := range plan.Versions[t] {
			if use.Version == use.Old && added[additionOf(t, use)] == "" {
				add(use.Source, use.Version, t.LockDir())
			}
		}
	}
	return all
}

// allowedBesides returns the versions that a use could have instead of its own.
func (u users) allowedBesides(use pin.Use) (allowed []string) {
	for _, version := range slices.Sorted(maps.Keys(u)) {
		if version != use.Version && use.Joint().Allows(version) {
			allowed = append(allowed, version)
		}
	}
	return allowed
}

// describe returns a text such as "1.0.0 (prod), 1.1.0 (dev, qa)".
func (u users) describe(versions []string) string {
	var texts []string
	for _, version := range versions {
		texts = append(texts, version+" ("+cmp.Or(abridged(u[version]), "the mirror")+")")
	}
	return strings.Join(texts, ", ")
}

func withDirectory(all []Alternative, s Surprise, dir string) []Alternative {
	i := slices.IndexFunc(all, func(a Alternative) bool { return a.Surprise == s })
	if i < 0 {
		return append(all, Alternative{s, []string{dir}})
	}
	if !slices.Contains(all[i].Dirs, dir) {
		all[i].Dirs = append(all[i].Dirs, dir)
	}
	return all
}

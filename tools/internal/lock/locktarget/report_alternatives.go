package locktarget

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/resolution"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Alternative is a version that some directories get for the first time, where the user may have expected another. The directories keep
// that version from then on, so only one run reports it.
type Alternative struct {
	Surprise
	Dirs []string
}

// Surprise is an unexpected version and the reason for it. Directories with an equal Surprise share one Alternative.
type Surprise struct {
	Reason          Reason
	Source, Version string
	Other           string // the version to offer, or the installed one; empty for the newest allowed
	Locked          string // for OthersAreLocked: the versions that fit, with their directories
}

// Reason says why a version may surprise.
type Reason int

// The values of Reason.
const (
	FromUntrackedFile      Reason = iota + 1 // an untracked .terraform.lock.hcl has decided for the whole team
	FromInit                                 // the local .terraform has decided a module's version or commit
	OtherIsInstalled                         // the directory has run with another version of a module so far, which it cannot keep
	OtherCommitIsInstalled                   // as OtherIsInstalled, for the commit of a Git ref
	OthersAreLocked                          // a new directory may have got dev's trial version, or prod's old one
	WasLockedBefore                          // a requirement has returned with its version, which may be old
)

// addition is a version that a directory has not had before.
type addition struct{ root, source, version string }

func additionOf(c *pin.Consumer, use pin.Use) addition {
	return addition{c.Name(), use.Source, use.Version}
}

// alternatives returns the first versions among the pending changes that may surprise the user, grouped by reason and version. It skips
// shared modules, exact constraints, and directories with a rule, whose first versions sync reports as pin.FirstPin.
func alternatives(g gathered, plan *pin.Plan, pending []resolution.Change) (all []Alternative) {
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
	deployed := slices.DeleteFunc(slices.Clone(plan.Consumers), func(consumer *pin.Consumer) bool {
		isLibrary := consumer.IsMatched && !stateful[consumer.LockDir()]
		return isLibrary || consumer.HasRule()
	})
	locked := earlierUsers(plan, deployed, rules)
	for _, consumer := range deployed {
		for _, c := range unversioned[consumer.Name()] {
			if s := surpriseOfCommit(plan, consumer, c); s.Reason != 0 {
				all = withDirectory(all, s, consumer.LockDir())
			}
		}
		for _, use := range plan.Versions[consumer] {
			rule, isAdded := rules[additionOf(consumer, use)]
			if isExact := strings.TrimLeft(use.Joint().Constraint, "= ") == use.Version; !isAdded || isExact {
				continue
			}
			s := surpriseOf(consumer, use, rule, replacedVersions(plan, consumer, use), locked[use.Source])
			if s.Reason != 0 {
				all = withDirectory(all, s, consumer.LockDir())
			}
		}
	}
	return all
}

// surpriseOfCommit returns why a directory's first commit of a Git ref may surprise: init had installed another commit, or the installed
// commit is kept although the branch has moved on. Otherwise the result has no Reason.
func surpriseOfCommit(plan *pin.Plan, consumer *pin.Consumer, c resolution.Change) Surprise {
	s := Surprise{Source: c.Source, Version: c.New}
	installed := plan.InstalledCommits(consumer, c.Source)
	other := xslices.Find(installed, func(commit string) bool { return commit != c.New })
	switch {
	case c.Action != resolution.Added, len(installed) == 0, plan.Verifying.IsNamed(c.Source):
	case plan.LockedStackOf(consumer, c.Source) != nil: // a new unit is no reason to move those that are deployed
	case other != "":
		s.Reason, s.Other = OtherCommitIsInstalled, other
	case plan.Verifying.HasMovedOn(c.Source, c.New):
		s.Reason = FromInit
	}
	return s
}

// replacedVersions returns the versions of a module call that init has installed, and that differ from the chosen version. Facts do not say
// which nested call an installed copy belongs to, so for a nested call it omits the versions that another nested call has chosen.
func replacedVersions(plan *pin.Plan, c *pin.Consumer, use pin.Use) []string {
	return slices.DeleteFunc(plan.InstalledVersions(c, use), func(version string) bool {
		return version == use.Version || use.Call.IsNested && slices.ContainsFunc(plan.Versions[c], func(other pin.Use) bool {
			return other.Call.IsNested && other.Source == use.Source && other.Version == version
		})
	})
}

// surpriseOf returns why the first version of a use may surprise, such as that an untracked file has selected it, or that other directories
// use another allowed version. The result has no Reason if the version needs no explanation. rule has selected the version, replaced comes
// from replacedVersions, and locked from earlierUsers.
func surpriseOf(c *pin.Consumer, use pin.Use, rule resolution.Rule, replaced []string, locked users) Surprise {
	s := Surprise{Source: use.Source, Version: use.Version}
	others := locked.allowedBesides(use)
	switch {
	case use.FixedBy != nil: // no command moves it
	case rule == resolution.ByLockFile && c.DependencyLock.IsUntracked && len(c.Config.Locked) > 0:
		// Any other file is that of a unit's source.
		s.Reason = FromUntrackedFile
	case rule == resolution.ByLockFile && c.Unit != nil && len(c.Unit.Leftover) > 0:
		s.Reason = FromUntrackedFile
	case rule == resolution.ByLockFile: // as with plain Terraform
	case rule == resolution.ByPin && use.IsRecalled:
		s.Reason = WasLockedBefore
	case len(replaced) > 0:
		s.Reason = OtherIsInstalled
		s.Other = cmp.Or(use.Newest(replaced), replaced[0])
	case rule == resolution.ByInit:
		s.Reason = FromInit
	case len(others) > 0:
		s.Reason = OthersAreLocked
		s.Other = use.Joint().Newest(others)
		s.Locked = locked.describe(append([]string{use.Version}, others...))
	}
	return s
}

// users maps each version of one source to the directories that use it.
type users map[string][]string

// earlierUsers returns, by source and version, the directories that had that version before the run and keep it. The version of a
// hand-written entry is included even if it has no directory.
func earlierUsers(plan *pin.Plan, consumers []*pin.Consumer, added map[addition]resolution.Rule) map[string]users {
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
	for _, c := range consumers {
		for _, use := range plan.Versions[c] {
			if use.Version == use.Old && added[additionOf(c, use)] == "" {
				add(use.Source, use.Version, c.LockDir())
			}
		}
	}
	return all
}

// allowedBesides returns the versions in u that the constraints of use allow, except the version that it has.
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

// withDirectory adds dir to the Alternative in all that has the Surprise s, or appends a new Alternative, and returns the list.
func withDirectory(all []Alternative, s Surprise, dir string) []Alternative {
	i := slices.IndexFunc(all, func(a Alternative) bool { return a.Surprise == s })
	if i < 0 {
		return append(all, Alternative{s, []string{dir}})
	}
	all[i].Dirs = xslices.AppendNew(all[i].Dirs, dir)
	return all
}

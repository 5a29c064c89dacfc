package fact

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// Decisions has the decisions among the facts, by their keys: the version that a range selects, or the commit of a Git ref that may move.
//
// Bazel's users restore and delete MODULE.bazel.lock freely, so mirror_json stores the record. Where the two files disagree, the record
// decides. tf/private/extension/record.bzl does the same for the extension.
type Decisions map[string]string

// IsCommitKey reports whether a key is that of a module outside registries, for which Decisions has a commit instead of a version.
func IsCommitKey(key string) bool {
	about := ParseKey(key)
	return about.Subject == OfModule && about.Topic == PackageTopic && !IsRegistryModule(about.Source)
}

var fullCommit = lazyregexp.New(`^([0-9a-f]{40}|[0-9a-f]{64})$`)

// IsFullCommit reports whether a text is a whole commit ID, of a repository with SHA-1 or SHA-256.
func IsFullCommit(text string) bool { return fullCommit.MatchString(text) }

// CheckDecision fails unless Decisions can have a decision under a key.
func CheckDecision(key, decision string) error {
	about := ParseKey(key)
	switch {
	case IsCommitKey(key) && IsFullCommit(decision):
		return nil
	case IsCommitKey(key):
		return fmt.Errorf(`expected a full "commit" for %q`, key)
	case about.Topic != SelectionTopic:
		return fmt.Errorf("%q names neither a version range nor a Git ref", key)
	case decision == "":
		return fmt.Errorf(`expected a "version" for %q`, key)
	case about.Subject == OfModule: // its versions and constraints have another grammar
		return nil
	}
	v, errVersion := provider.ParseVersion(decision)
	c, errConstraint := provider.ParseOptionalConstraint(about.Constraint)
	if errors.Join(errVersion, errConstraint) != nil || v.String() != decision || !c.Allows(v) {
		return fmt.Errorf("%q cannot select version %q; write a full version that its constraint allows", key, decision)
	}
	return nil
}

// Decision returns the version of a selection, or the commit of a package. It is "" if the fact is missing or malformed.
func (f Facts) Decision(key string) string {
	var value struct{ Version, Commit string }
	_ = json.Unmarshal(f[key], &value) // locking reports a malformed fact
	if IsCommitKey(key) {
		return value.Commit
	}
	return value.Version
}

// Over returns a copy of some facts with the decisions of the record. A package with another commit becomes an unfetched one, and loses the
// facts about its calls.
func (r Decisions) Over(facts Facts) Facts {
	laid := Facts{}
	maps.Copy(laid, facts)
	for key, decision := range r {
		switch {
		case facts.Decision(key) == decision:
		case IsCommitKey(key):
			maps.DeleteFunc(laid, func(other string, _ json.RawMessage) bool {
				name, _, isCalls := CutModuleCallsKey(other)
				return isCalls && ModulePackageKey(name) == key
			})
			laid.Set(key, map[string]string{"commit": decision})
		default:
			laid.Set(key, Selection{Version: decision})
		}
	}
	return laid
}

// Overruled returns the sorted keys for which some facts have another decision than the record. A missing or malformed fact has none.
func (r Decisions) Overruled(facts Facts) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r)), func(key string) bool {
		stored := facts.Decision(key)
		return stored == r[key] || CheckDecision(key, stored) != nil
	})
}

// IsUnfetched reports whether a package has only the commit that Decisions has given it. No lockfile is meant to store such a fact.
func (p ModulePackage) IsUnfetched() bool {
	return p.Commit != "" && p == ModulePackage{Commit: p.Commit}
}

// IsUnfetched reports whether a key has an unfetched package.
func (f Facts) IsUnfetched(key string) bool {
	var p ModulePackage
	return IsCommitKey(key) && json.Unmarshal(f[key], &p) == nil && p.IsUnfetched()
}

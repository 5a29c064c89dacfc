// Package pin decides which versions of providers and remote modules each root module uses. It writes no file.
//
//  1. Gather. An Input has the targets, and a State says which versions they have, in the working tree or on a side of a Merge. A
//     Catalog adds the Answers of registries, and the configurations are read with their remote modules (modules.go).
//  2. Choose. chooseAll is a pure function from all that to Versions. It describes each requirement of a target as a situation
//     (gather.go), which decides by itself (decide.go), in the order of precedence of Choose. A Plan holds the result.
//  3. Record. The Mirror is what mirror_json and the facts must say for a Plan, and Changes are what people are told.
//
// Package syncer then has the versions verified, and writes the files.
package pin

// Candidates are the versions that a root module could use, in order of precedence.
type Candidates struct {
	Requested []string // by --upgrade
	LockFile  []string // in its .terraform.lock.hcl, if that is the user's
	Pinned    []string // that it has had
	Inherited []string // of the other roots of its module
	Untracked []string // in a .terraform.lock.hcl that Git does not track
	Entries   []Entry  // of the mirror, for a target that records no pin
	Workspace []string // locked already
	Published []string // in the registry
}

// Origin is the field of Candidates that a version came from.
type Origin int

// The values of Origin, in order of precedence.
const (
	Requested Origin = iota
	LockFile
	Pinned
	Inherited
	Untracked
	Entries
	Workspace
	Published
	Nowhere
)

// Choose returns the newest allowed version among the first candidates that have one. Sync, the lock target, tests and
// plans all choose with it.
func Choose(r Requirement, c Candidates) (string, Origin) {
	tiers := [][]string{c.Requested, c.LockFile, c.Pinned, c.Inherited, c.Untracked, r.meantFor(c.Entries), c.Workspace, c.Published}
	for origin, versions := range tiers {
		if version := r.Newest(versions); version != "" {
			return version, Origin(origin)
		}
	}
	return "", Nowhere
}

// meantFor returns the versions of the entries that serve a requirement, so that the entry for another root does not upgrade this one.
func (r Requirement) meantFor(entries []Entry) (versions []string) {
	for _, e := range entriesFor(r.Source, entries) {
		if r.includes(e.Constraint) {
			versions = append(versions, only(e.Version)...)
		}
	}
	return versions
}

func entriesFor(source string, entries []Entry) []Entry {
	return filter(entries, func(e Entry) bool { return e.Source == source })
}

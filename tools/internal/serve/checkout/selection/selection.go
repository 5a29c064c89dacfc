// Package selection decides which version a directory gets of a provider or of a registry's module. It reads no file.
//
// A directory gets what a new checkout of the same files would, which is the first of these:
//
//  1. The version in a lock file that is the user's: the directory's own, or else that of a unit's local source.
//  2. The version that the lock has for the directory.
//  3. The one that the next lock would select, or else that of the lock's entry with the same constraint.
//  4. That of an allowed entry which the user wrote.
//  5. The newest allowed one in the mirror.
//
// The last three are for a directory that the lock does not know, such as a test's temporary copy. They can change when another
// directory is upgraded, so a version that such a directory already has stays while it is in the mirror.
package selection

import (
	"cmp"
	"slices"

	"rules_tf_mirror/tools/internal/mirror/pin"
)

// Factors are what is known about one requirement of a directory.
type Factors struct {
	Required pin.Requirement
	Mirrored []string // the versions that have a package
	Locked   []string // the version that the lock has for the directory; several if its roots disagree
	Matching string   // the version that the next lock would select, or else that of the entry with the required constraint
	Listed   []string // those of the entries that the user wrote

	HasBlock   bool // Locked is from locked.tfversions, which repeats the version of a committed lock file
	LacksBlock bool // the source is locked for other directories, and neither a block nor a hand-written entry covers this one

	Present   string // the version in the directory's lock file, or of its copy of the module
	Owner     Owner  // of that file
	OfSource  string // the version in the tracked lock file of a unit's local source
	IsUpgrade bool   // the command is init -upgrade or get -update
}

// Owner says whether a .terraform.lock.hcl belongs to the user, or is only a cache.
type Owner int

// The values of Owner.
const (
	Cache   Owner = iota // Git does not track the file, so a new checkout lacks it
	User                 // Git tracks it, or provider_locks names it
	Unknown              // Git gives no answer
)

// Reason says why a version was selected.
type Reason int

// The values of Reason.
const (
	LockFile   Reason = iota // the lock file has it, even if the constraint or the mirror does not
	SourceFile               // the lock file of the unit's source has it
	Locked                   // the lock has it for this directory, even if the mirror has no package
	Disputed                 // it is the newest allowed one, because the roots of the directory have different ones
	Unrecorded               // the lock does not know the directory
	Retained                 // likewise, and the directory has it already
)

// String explains a reason in the debug log.
func (r Reason) String() string {
	return [...]string{
		LockFile:   "its .terraform.lock.hcl has that version",
		SourceFile: "the .terraform.lock.hcl of the unit's source has that version",
		Locked:     "that version is locked for it",
		Disputed:   "its targets have different versions, and that is the newest allowed one",
		Unrecorded: "no version is locked for it, so the mirror decides",
		Retained:   "no version is locked for it, and that one is installed",
	}[r]
}

// Choice is a selected version, which is empty if the mirror has no allowed one.
type Choice struct {
	Version string
	Reason  Reason
}

// Select returns the version of a requirement. Fetching, linking, refreshing and advice all use this result.
//
// The present version stays if its .terraform.lock.hcl is the user's, or may be the user's and OverrulesFile is false. It also stays if the
// directory's targets disagree, or if nothing is locked for the directory and the mirror has that allowed version. Those two rules do not
// apply if the unit's source commits a version. In all other cases, the result is that of Fresh. An upgrade ignores the present version,
// except as upgradeUsersFile says.
func Select(f Factors) Choice {
	fresh := Fresh(f)
	switch {
	case f.IsUpgrade && f.Owner == User:
		return upgradeUsersFile(f)
	case f.IsUpgrade, f.Present == "", f.OverrulesFile():
		return fresh
	case f.Owner != Cache, fresh.Reason == Disputed:
		return Choice{f.Present, LockFile}
	case fresh.Reason == Unrecorded && slices.Contains(f.Allowed(), f.Present):
		return Choice{f.Present, Retained}
	}
	return fresh
}

// OverrulesFile reports whether locked.tfversions wins over a .terraform.lock.hcl that has another version, and of which Git cannot say
// whether it is committed. If that file were committed, the two would agree, so it is most likely left over from before an upgrade.
func (f Factors) OverrulesFile() bool {
	fresh := Fresh(f)
	return f.Owner == Unknown && f.HasBlock && fresh.Reason == Locked && f.Present != "" && f.Present != fresh.Version
}

// upgradeUsersFile returns the version that init -upgrade writes into the user's .terraform.lock.hcl: the directory's locked version, or
// else the present one if it is allowed and mirrored, or else that of Fresh. It does not prefer the newest version in the mirror, because
// if prod commits 1.0.0 while dev tries 1.1.0, the newest is dev's.
func upgradeUsersFile(f Factors) Choice {
	switch {
	case len(f.Locked) == 1:
		return Choice{f.Locked[0], Locked}
	case slices.Contains(f.Allowed(), f.Present): // which the next lock would record
		return Choice{f.Present, LockFile}
	}
	return Fresh(f)
}

// Fresh returns what the directory would get without its own .terraform.lock.hcl or an installed module. That is the first of these: the
// version that the unit's source commits; the locked version; if several are locked, the newest allowed one; f.Matching; the newest allowed
// hand-written one; the newest allowed one in the mirror.
func Fresh(f Factors) Choice {
	newest := f.Required.Newest(f.Mirrored)
	switch {
	case f.OfSource != "":
		return Choice{f.OfSource, SourceFile}
	case len(f.Locked) == 1:
		return Choice{f.Locked[0], Locked}
	case len(f.Locked) > 1:
		return Choice{newest, Disputed}
	}
	return Choice{cmp.Or(f.Matching, f.Required.Newest(f.Listed), newest), Unrecorded}
}

// Allowed returns the mirrored versions that meet the constraint.
func (f Factors) Allowed() []string {
	return slices.DeleteFunc(slices.Clone(f.Mirrored), func(version string) bool { return !f.Required.Allows(version) })
}

// IsGuess reports whether c was selected although no version is locked for the directory, and the mirror has several allowed ones.
func (f Factors) IsGuess(c Choice) bool { return c.Reason == Unrecorded && len(f.Allowed()) > 1 }

// Departure returns the version that a new checkout would get, and whether c differs from it only because of what the directory already
// has. That can happen if c was retained, or if Git cannot say whose the .terraform.lock.hcl is while a version is locked. In other cases
// it returns "" and false.
func (f Factors) Departure(c Choice) (version string, departs bool) {
	fresh := Fresh(f)
	isOverruled := f.Owner == Unknown && fresh.Reason == Locked
	if c.Reason == Retained || isOverruled {
		return fresh.Version, fresh.Version != c.Version
	}
	return "", false
}

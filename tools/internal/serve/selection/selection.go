// Package selection decides which version of a provider a directory gets. It reads no file.
package selection

import "rules_tf_mirror/tools/internal/mirror/pin"

// Facts are what is known about one requirement of a directory.
type Facts struct {
	Required  pin.Requirement
	Mirrored  []string // the versions that have a package
	Locked    []string // the version that the lock has for the directory; several if its roots disagree
	Present   string   // the version in its .terraform.lock.hcl
	IsUpgrade bool     // the command has -upgrade
}

// Reason says why a version was selected.
type Reason int

// The values of Reason.
const (
	Newest   Reason = iota // of the allowed ones in the mirror
	LockFile               // .terraform.lock.hcl has it, even if the constraint or the mirror does not
	Locked                 // the lock has it for this directory
	Disputed               // it is the newest, because the roots of the directory have different ones
)

// Choice is a selected version, which is empty if the mirror has no allowed one.
type Choice struct {
	Version string
	Reason  Reason
}

// Select returns the version of a requirement. Fetching, linking and advice all use this result.
func Select(f Facts) Choice {
	newest := f.Required.Newest(f.Mirrored)
	switch {
	case f.IsUpgrade:
		return Choice{newest, Newest}
	case f.Present != "":
		return Choice{f.Present, LockFile}
	case len(f.Locked) > 1:
		return Choice{newest, Disputed}
	case len(f.Locked) == 1:
		return Choice{f.Locked[0], Locked}
	}
	return Choice{newest, Newest}
}

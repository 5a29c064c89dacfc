package verifier

import (
	"fmt"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// Rule: a Report holds results, and package locktarget and the commands decide how to print them and which exit code they cause. The
// report_*.go files add its rows and warnings, and do not affect what is trusted or written.

// Status says what became of a version.
type Status string

// The values of Status.
const (
	Recorded    Status = "recorded"    // verified for the first time, or recorded anew
	Verified    Status = "verified"    // exactly as recorded before
	Refused     Status = "refused"     // verification refused it
	Unavailable Status = "unavailable" // it could not be asked about
)

// Row is one version, or an entry that leads to none.
type Row struct {
	Source   string      `json:"source"`  // host/namespace/type, a tool or a module; an invalid address is shown as written
	Version  string      `json:"version"` // canonical; empty if none could be selected
	ZH       []string    `json:"zh"`      // sha256 of the verified packages, sorted
	Signer   string      `json:"signer"`  // fingerprint of the primary key; empty if nobody signed
	Tier     fact.Tier   `json:"tier"`    // what stands behind the hashes; empty if failed
	Status   Status      `json:"status"`
	Error    *fact.Error `json:"error"`               // null unless failed
	WantedBy []string    `json:"wanted_by,omitempty"` // configurations that ask for the provider, if that is known

	Constraint string `json:"-"` // the canonical constraint, if the row is a provider's entry that has failed
}

// Difference is something that a check found.
type Difference struct {
	File  string   `json:"file"`  // the file that is not as it should be
	Name  string   `json:"name"`  // a fact's key, a provider, or "requirements" of a mirror_json file
	Lines []string `json:"lines"` // "- " what is there, "+ " what should be, or a sentence

	IsOutdated bool `json:"-"` // an edit of the configuration can explain it, since it contradicts no checksum or signer

	Reasons []string `json:"-"` // explain an outdated file although no version changes

	IsContradicted bool `json:"-"` // the source has answered, and says something else

	OffersUpgrade bool `json:"-"` // Lines has a command that keeps a version which a plain run drops
}

// FileEntry names the entry of a provider in a .terraform.lock.hcl.
type FileEntry struct{ Path, Source string }

// Report is what Verify has found out.
type Report struct {
	Rows        []Row         // each version once, in the order of the manifest
	Asked       int           // the number of versions that a source was asked about
	Facts       fact.Facts    // the facts that the lock file should have
	Failures    []pin.Failure // the versions and calls that the next choice must do without
	Edits       []Edit        // only in the mode Write
	Differences []Difference  // only in a check
	Problems    []string      // why a .terraform.lock.hcl cannot be written as asked
	Warnings    []string
	NewSigners  []string // the Warnings about keys that are trusted on first use

	// OnlyH1 has the entries of TrackedLocks that have only h1: hashes and are not rewritten. They were not compared with their packages.
	OnlyH1 []FileEntry
	// MovedTags says why an upgrade has left a module's release at its locked commit, by the name of its package.
	MovedTags map[string]error
}

func (r *Report) warn(format string, args ...any) {
	r.Warnings = append(r.Warnings, fmt.Sprintf(format, args...))
}

func (r *Report) problem(format string, args ...any) {
	r.Problems = append(r.Problems, fmt.Sprintf(format, args...))
}

func (r *Report) differ(file, name string, lines ...string) {
	r.Differences = append(r.Differences, Difference{File: file, Name: name, Lines: lines})
}

func (r *Report) contradict(file, name string, lines ...string) {
	r.Differences = append(r.Differences, Difference{File: file, Name: name, Lines: lines, IsContradicted: true})
}

func (r *Report) outdate(file, name string, lines ...string) {
	r.Differences = append(r.Differences, Difference{File: file, Name: name, Lines: lines, IsOutdated: true})
}

// describe adds the rows and warnings of the findings. fetched are the facts of the modules that choosing has downloaded.
func (r *Report) describe(known factSets, found findings, fetched fact.Facts) {
	r.Warnings = append(found.Warnings(), r.Warnings...)
	r.describeProviders(known, found)
	r.describeTools(known, found)
	r.describeModules(known, found, fetched)
}

// FailedRow describes a source for which no version could be chosen.
func FailedRow(source string, err error) Row {
	return Row{Source: source, ZH: []string{}, Status: statusOf(err), Error: fact.Report(err)}
}

func statusOf(err error) Status {
	if fact.KindOf(err).Refused() {
		return Refused
	}
	return Unavailable
}

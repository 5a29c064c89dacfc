package lock

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/resolve"
	"rules_tf_mirror/tools/internal/support/printable"
)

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
	Source   string      `json:"source"`  // host/namespace/type, or a tool; of a bad address the text of the entry
	Version  string      `json:"version"` // canonical; empty if none could be selected
	ZH       []string    `json:"zh"`      // sha256 of the verified packages, sorted
	Signer   string      `json:"signer"`  // fingerprint of the primary key; empty if nobody signed
	Tier     fact.Tier   `json:"tier"`    // what stands behind the hashes; empty if failed
	Status   Status      `json:"status"`
	Error    *fact.Error `json:"error"`               // null unless failed
	WantedBy []string    `json:"wanted_by,omitempty"` // configurations that ask for the provider, if that is known
}

// Difference is something that a check found.
type Difference struct {
	File  string   `json:"file"`  // the file that is not as it should be
	Name  string   `json:"name"`  // a fact's key, a provider, or "requirements" of a mirror_json file
	Lines []string `json:"lines"` // "- " what is there, "+ " what should be, or a sentence
}

// Upgrade is an entry that has another version than before, or than in the base revision. So is a provider of a
// root module, whose path is in Entry then.
type Upgrade struct{ Entry, Old, New string }

// Report is what Run found out and did.
type Report struct {
	Rows        []Row // in the order of the manifest, each version once
	Asked       int   // versions that a registry or mirror was asked about
	Warnings    []string
	Differences []Difference // of a check
	Upgrades    []Upgrade
	Changes     []pin.Change // by root; the caller sets them
	Written     []string     // paths of the files that were changed
	Problems    []string     // with dependency locks, in what was asked for
	Facts       fact.Facts   // what the run records in the lockfile; nil if that is nothing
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

// fillReport puts the result into the order of the manifest.
func (r *run) fillReport() {
	r.report.Warnings = append(r.result.Warnings, r.report.Warnings...)
	done := map[*resolve.Release]bool{}
	for _, e := range r.result.Entries {
		if e.Release == nil || !done[e.Release] {
			r.report.Rows = append(r.report.Rows, r.row(e))
		}
		if e.Release != nil {
			done[e.Release] = true
			r.noteUpgrade(e)
		}
	}
	for _, release := range r.result.Releases {
		if len(release.Answers) > 0 {
			r.report.Asked++
		}
		r.noteSigner(release)
	}
	r.reportTools()
	r.reportModules()
	if r.Check == Write && r.hasFacts {
		r.report.Facts = r.wanted()
	}
}

func (r *run) row(e *resolve.Entry) Row {
	row := Row{Source: e.Entry.Source, ZH: []string{}, WantedBy: e.WantedBy}
	if e.Address != (provider.Address{}) {
		row.Source = e.Address.String()
	}
	if e.Release != nil {
		row.Version = e.Release.Version.String()
	}
	if err := r.failure(e); err != nil {
		row.Error, row.Status = fact.Report(err), statusOf(err)
		return row
	}
	v := e.Release.Verdict.Verified
	row.Signer, row.Tier, row.Status = v.Signer, v.Tier, Recorded
	row.ZH = slices.Compact(slices.Sorted(maps.Values(v.ZH)))
	if key := fact.VerifiedKey(e.Address, e.Release.Version); fact.Same(r.recorded[key], r.result.Facts[key]) {
		row.Status = Verified
	}
	return row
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

// before returns the facts with which selected versions are compared. In a check those are of the base revision:
// whoever edits the lockfile can select an older version, which is as genuine as the newest.
func (r *run) before() fact.Facts {
	if r.Base != "" {
		return r.committed
	}
	return r.recorded
}

// noteUpgrade says which version an entry had before.
func (r *run) noteUpgrade(e *resolve.Entry) {
	if e.Gathered {
		return // its roots are reported, and need not have its version
	}
	old, ok, err := r.before().Selected(e.Address, e.Constraint)
	if r.failure(e) == nil && err == nil && ok && old != e.Release.Version {
		r.report.Upgrades = append(r.report.Upgrades, Upgrade{e.Label(), old.String(), e.Release.Version.String()})
	}
}

// noteSigner names the signer of a source that nobody has signed before, as far as is known.
func (r *run) noteSigner(release *resolve.Release) {
	if release.Err != nil || r.result.Facts[fact.SignerKey(release.Source)] == nil {
		return // signers of official providers are built in, and have no fact
	}
	trusted, errTrusted := r.trusted.Signer(release.Source)
	committed, errCommitted := r.committed.Signer(release.Source)
	signer := release.Verdict.Verified.Signer
	if trusted == nil && committed == nil && errTrusted == nil && errCommitted == nil && signer != "" {
		r.report.warn("%s is new, and signed by %s. The key is trusted on first use; compare it with the publisher's fingerprint",
			release.Source, signer)
	}
}

// WriteJSON writes the report as one JSON object.
func (r *Report) WriteJSON(w io.Writer) error {
	out := struct {
		Schema      int          `json:"schema"`
		Providers   []Row        `json:"providers"`
		Differences []Difference `json:"differences"`
		Changes     []pin.Change `json:"changes,omitempty"`
		Warnings    []string     `json:"warnings"`
	}{fact.Schema, r.Rows, []Difference{}, r.Changes, fact.Warnings(slices.Concat(r.Warnings, r.Problems))}
	if out.Providers == nil {
		out.Providers = []Row{}
	}
	for _, d := range r.Differences {
		lines := make([]string, len(d.Lines))
		for i, line := range d.Lines {
			lines[i] = printable.Line(line)
		}
		out.Differences = append(out.Differences, Difference{printable.Line(d.File), printable.Line(d.Name), lines})
	}
	return fact.Write(w, out)
}

// WriteTable writes the versions for people.
func (r *Report) WriteTable(w io.Writer) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "provider\tversion\ttier\tstatus")
	for _, row := range r.Rows {
		tier := string(row.Tier)
		if tier == "" {
			tier = "-"
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", printable.Line(row.Source), row.Version, tier, row.Status)
	}
	return table.Flush()
}

// WriteDifferences writes what a check found for people, and target, the command that repairs it.
func (r *Report) WriteDifferences(w io.Writer, target string) error {
	var b strings.Builder
	file := ""
	for _, d := range r.Differences {
		if d.File != file {
			file = d.File
			fmt.Fprintf(&b, "%s differs:\n", printable.Line(file))
		}
		fmt.Fprintf(&b, "  %s\n", printable.Line(d.Name))
		for _, line := range d.Lines {
			fmt.Fprintf(&b, "    %s\n", printable.Line(line))
		}
	}
	if len(r.Differences) > 0 {
		fmt.Fprintf(&b, "`-` is the current content, `+` the expected one. An unexplained difference may indicate tampering.\n"+
			"Otherwise run `%s`, and then sync if your BUILD files are generated. Review the changes and commit them.\n", target)
	}
	_, err := io.WriteString(w, b.String())
	return err
}

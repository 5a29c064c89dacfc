package lock

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/pin"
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

	Constraint string `json:"-"` // of a provider's entry that has failed, canonical
}

// Difference is something that a check found.
type Difference struct {
	File  string   `json:"file"`  // the file that is not as it should be
	Name  string   `json:"name"`  // a fact's key, a provider, or "requirements" of a mirror_json file
	Lines []string `json:"lines"` // "- " what is there, "+ " what should be, or a sentence

	IsFromConfiguration bool `json:"-"` // it follows from the workspace's own files, and concerns no checksum or signer
}

// Upgrade is an entry that has another version than before, or than in the base revision. So is a provider of a
// root module, whose path is in Entry then.
type Upgrade struct {
	Entry    string // for people
	Source   string // as in a pin.Change
	Old, New string
}

// Report is what Run found out and did.
type Report struct {
	Rows        []Row // in the order of the manifest, each version once
	Asked       int   // versions that a registry or mirror was asked about
	Warnings    []string
	Differences []Difference // of a check
	Upgrades    []Upgrade
	Changes     []pin.Change // by root; the caller sets them
	Kept        []pin.Kept   // for the states of directories and units; the caller sets them
	Notes       []string     // for people, after the result; the caller sets them
	Written     []string     // paths of the files that were changed
	Problems    []string     // with dependency locks, in what was asked for
	Exclusions  []string     // the directives that leave out the directories which cannot be locked; the caller sets them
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

// describe adds what verification has found. learned are the facts about modules that were requested before the run.
func (r *Report) describe(known memory, found answers, learned fact.Facts) {
	r.Warnings = append(found.Warnings, r.Warnings...)
	r.describeProviders(known, found)
	r.describeTools(known, found)
	r.describeModules(known, found, learned)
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

// WriteJSON writes the report as one JSON object.
func (r *Report) WriteJSON(w io.Writer) error {
	out := struct {
		Schema      int          `json:"schema"`
		Providers   []Row        `json:"providers"`
		Differences []Difference `json:"differences"`
		Changes     []pin.Change `json:"changes,omitempty"`
		Kept        []pin.Kept   `json:"kept,omitempty"`
		Warnings    []string     `json:"warnings"`
	}{fact.Schema, r.Rows, []Difference{}, r.Changes, r.Kept, fact.Warnings(slices.Concat(r.Warnings, r.Problems))}
	if out.Providers == nil {
		out.Providers = []Row{}
	}
	for _, d := range r.Differences {
		lines := make([]string, len(d.Lines))
		for i, line := range d.Lines {
			lines[i] = printable.Line(line)
		}
		out.Differences = append(out.Differences, Difference{File: printable.Line(d.File), Name: printable.Line(d.Name), Lines: lines})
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
		advice := "\nRun"
		if slices.ContainsFunc(r.Differences, func(d Difference) bool { return !d.IsFromConfiguration }) {
			advice = " An unexplained difference may indicate tampering.\nOtherwise run"
		}
		fmt.Fprintf(&b, "`-` is the current content, `+` the expected one.%s `%s`, and then sync if your BUILD files are generated. "+
			"Review the changes and commit them.\n", advice, target)
	}
	_, err := io.WriteString(w, b.String())
	return err
}

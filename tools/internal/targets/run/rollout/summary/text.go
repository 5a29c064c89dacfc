package summary

import (
	"fmt"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// DeletedNote explains the report of a deleted root.
const DeletedNote = "its resources remain, unless another root has taken over its state"

// ProvisionalNote begins the note that explains Result.Provisional.
const ProvisionalNote = "provisional: "

// column is one of the counts.
type column struct {
	name  string
	count func(*tfcli.Counts) int
}

// Columns that are always shown, and those that are shown if a root has such a change.
var (
	usualColumns = []column{
		{"Add", func(c *tfcli.Counts) int { return c.Add }},
		{"Change", func(c *tfcli.Counts) int { return c.Change }},
		{"Replace", func(c *tfcli.Counts) int { return c.Replace }},
		{"Destroy", func(c *tfcli.Counts) int { return c.Destroy }},
	}
	rareColumns = []column{
		{"Import", func(c *tfcli.Counts) int { return c.Import }},
		{"Move", func(c *tfcli.Counts) int { return c.Move }},
		{"Forget", func(c *tfcli.Counts) int { return c.Forget }},
		{"Invoke", func(c *tfcli.Counts) int { return c.Invoke }},
	}
)

func nonZero(columns []column, counts *tfcli.Counts) []column {
	return slices.DeleteFunc(slices.Clone(columns), func(c column) bool { return c.count(counts) == 0 })
}

// destructiveFirst returns the usual columns in the order of a sentence.
func destructiveFirst() []column {
	columns := slices.Clone(usualColumns)
	slices.Reverse(columns)
	return columns
}

// phrase returns a text such as "1 to replace, 2 to add".
func phrase(columns []column, counts *tfcli.Counts) string {
	parts := xslices.Map(columns, func(c column) string { return fmt.Sprintf("%d to %s", c.count(counts), strings.ToLower(c.name)) })
	return strings.Join(parts, ", ")
}

// countsText is phrase for the counts that are not zero.
func countsText(counts *tfcli.Counts) string {
	if counts == nil {
		return ""
	}
	return phrase(nonZero(append(destructiveFirst(), rareColumns...), counts), counts)
}

// headline names failures first. The zeros of a run with failures would be false comfort, so it omits them.
func (s Summary) headline() string {
	failures := joinNonEmpty(", ", s.share(Failed), s.share(Interrupted))
	if failures != "" {
		return joinNonEmpty("; ", failures, countsText(s.Total), s.openText())
	}
	return joinNonEmpty("; ", phrase(append(destructiveFirst(), nonZero(rareColumns, s.Total)...), s.Total), s.openText())
}

// openText counts the roots that are planned again after an upstream root is applied. The totals may lack their changes.
func (s Summary) openText() string {
	n := s.count(func(r Result) bool { return r.Provisional || r.Status == Waiting })
	if n == 0 {
		return ""
	}
	return rootsText(n) + " can still change"
}

// encryptionRemarks returns a sentence for the roots that get the present key without a change, and one for those that do not get it.
func (s Summary) encryptionRemarks() (remarks []string) {
	if n := s.count(func(r Result) bool { return r.Encrypts && r.Status == Unchanged }); n > 0 {
		remarks = append(remarks, fmt.Sprintf("An apply includes %s without changes, to encrypt every state with the present key.", rootsText(n)))
	}
	if s.KeepKey > 0 {
		remarks = append(remarks, "The key stays as it is for "+rootsText(s.KeepKey)+" outside this run. To rotate it, apply all roots.")
	}
	return remarks
}

func (s Summary) count(matches func(Result) bool) (n int) {
	return xslices.Count(s.Roots, matches)
}

func rootsText(n int) string {
	if n == 1 {
		return "1 root"
	}
	return fmt.Sprintf("%d roots", n)
}

// share returns a text such as "1 of 3 roots failed". It is empty if no root has the status.
func (s Summary) share(status Status) string {
	switch n := len(s.Labels(status)); {
	case n == 0:
		return ""
	case len(s.Roots) == 1:
		return "1 root " + string(status)
	default:
		return fmt.Sprintf("%d of %d roots %s", n, len(s.Roots), status)
	}
}

func joinNonEmpty(separator string, texts ...string) string {
	return strings.Join(slices.DeleteFunc(texts, func(text string) bool { return text == "" }), separator)
}

func (r Result) statusText() string {
	var qualifiers []string
	if r.Partial {
		qualifiers = append(qualifiers, "partial")
	}
	if r.Provisional && r.Shown() != mayChange {
		qualifiers = append(qualifiers, "provisional")
	}
	if len(qualifiers) == 0 {
		return string(r.Shown())
	}
	return fmt.Sprintf("%s (%s)", r.Shown(), strings.Join(qualifiers, ", "))
}

func (r Result) changesText() string {
	text := countsText(r.Counts)
	if text == "" && slices.ContainsFunc(r.Changes, tfcli.Change.IsOutput) {
		return "outputs only"
	}
	return text
}

func (r Result) noteText() string {
	note := r.Note
	if r.Provisional { // which the status says
		note = strings.TrimPrefix(note, ProvisionalNote)
	}
	return joinNonEmpty("; ", r.Checks.String(), note, r.extentText(), r.beforeApplyText())
}

func (r Result) beforeApplyText() string {
	if len(r.BeforeApply) == 0 {
		return ""
	}
	return "before_apply: " + strings.Join(r.BeforeApply, ", ")
}

func (r Result) extentText() string {
	switch {
	case r.StartsEmpty:
		return "starts from an empty state"
	case r.LosesAll:
		return "loses all its resources"
	}
	return ""
}

func (r Result) stateText() string {
	if r.State.Backend == "" {
		return ""
	}
	return r.State.String()
}

// isQuiet reports whether there is nothing to say about a root.
func (r Result) isQuiet() bool { return r.statusText() == string(Unchanged) && r.noteText() == "" }

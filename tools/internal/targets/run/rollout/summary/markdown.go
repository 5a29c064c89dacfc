package summary

import (
	"fmt"
	"slices"
	"strings"
)

const (
	shortened = "\n**Shortened** to fit a comment; failures and destruction are cut last. " + JSONFile +
		" has all rows, and the log all plans.\n"
	omittedRows = "\n**%d more rows are in " + JSONFile + ".**\n"
)

// Markdown returns the summary for a pull request.
func (s Summary) Markdown() string {
	top := "## " + s.headline() + "\n" + s.cautions()
	sections := slices.Concat(
		[]section{s.failures(), s.destructiveChanges(), s.orphans(), s.rootTable(), s.order()},
		s.plans(),
		[]section{s.otherChanges(), s.states()},
	)
	if !choose(sections, maxMarkdown-len(top+shortened)) {
		top += shortened
	}
	return top + write(sections)
}

func (s Summary) cautions() (text string) {
	for _, c := range []struct {
		applies func(Result) bool
		text    string
	}{
		{func(r Result) bool { return r.Partial }, "**Partial:** some plans have -target or a similar flag, and may omit changes."},
		{func(r Result) bool { return r.Counts == nil }, "**Incomplete:** the totals omit the roots whose changes are unknown."},
		{
			func(r Result) bool { return r.Provisional },
			"**Upstream changes:** some plans are provisional, and are made again once their upstream roots are applied.",
		},
		{
			func(r Result) bool { return r.Checks.String() != "" },
			"**Checks:** some plans have failed a check. The notes below name it, and the log has its output.",
		},
		{
			func(r Result) bool { return r.LosesAll },
			"**Total loss:** some plans destroy, replace or forget every resource of their root. The notes below name them.",
		},
	} {
		if slices.ContainsFunc(s.Roots, c.applies) {
			text += "\n" + c.text + "\n"
		}
	}
	if remarks := s.encryptionRemarks(); len(remarks) > 0 {
		text += "\n**State encryption:** " + strings.Join(remarks, " ") + "\n"
	}
	return text
}

func table(title string, columns ...string) section {
	return section{title: title, head: tableHead(columns...), omitted: omittedRows}
}

// collapsed returns a section that the reader has to open. caption is HTML.
func collapsed(caption string, s section) section {
	s.title = ""
	s.head = "<details><summary>" + caption + "</summary>\n\n" + s.head
	s.tail += "\n</details>\n"
	return s
}

// add appends a row, whose turn is its position.
func (s *section) add(rank rank, texts ...string) {
	s.rows = append(s.rows, row{text: cells(texts...), rank: rank, turn: len(s.rows)})
}

func (s Summary) failures() section {
	t := table("Failures", "Root", "Cause")
	for _, root := range s.Roots {
		if root.Status.IsFailure() {
			t.add(alarming, code(root.Label, labelRoom), prose(root.noteText()))
		}
	}
	return t
}

func (s Summary) orphans() section {
	t := table("States that no root has any more", "State", "Former root", "Continued by")
	for _, orphan := range s.Orphaned {
		t.add(alarming, code(orphan.State.String(), noteRoom), code(orphan.Label, noteRoom), code(orphan.Successor, noteRoom))
	}
	return t
}

func (s Summary) rootTable() section {
	t := table("Roots", "Root", "Status", "Changes", "Note")
	for _, label := range s.Deleted {
		t.add(alarming, code(label, labelRoom), "deleted", "", DeletedNote)
	}
	folds := len(slices.DeleteFunc(slices.Clone(s.Roots), func(r Result) bool { return !r.isQuiet() })) > maxQuietRows
	quiet := 0
	for _, root := range s.Roots {
		status, changes, note := root.statusText(), root.changesText(), prose(root.noteText())
		if root.Counts == nil {
			changes = "unknown"
		}
		if root.Status.IsFailure() { // its note is above
			status = "**" + status + "**"
			note = ""
		}
		switch {
		case folds && root.isQuiet():
			quiet++
		case root.LosesAll:
			t.add(alarming, code(root.Label, labelRoom), status, changes, note)
		default:
			t.add(changedRoot, code(root.Label, labelRoom), status, changes, note)
		}
	}
	if quiet > 0 {
		t.rows = append(t.rows, row{text: cells(fmt.Sprintf("%d other roots", quiet), string(Unchanged), "", ""), rank: changedRoot})
	}
	return t
}

// order draws the roots that depend on each other. If they are too many, it draws those that have something to say.
func (s Summary) order() section {
	roots := ordered(s.Roots)
	if len(roots) > maxGraphRoots {
		roots = ordered(slices.DeleteFunc(roots, Result.isQuiet))
	}
	if len(roots) < 2 || len(roots) > maxGraphRoots {
		return section{}
	}
	return section{title: "Order", rows: []row{{text: "```mermaid\n" + Mermaid(roots) + "```\n", rank: overview}}}
}

func (s Summary) states() section {
	t := table("", "Root", "State")
	for _, root := range s.Roots {
		if state := root.stateText(); state != "" {
			t.add(detail, code(root.Label, labelRoom), code(state, 2*noteRoom))
		}
	}
	return collapsed("States", t)
}

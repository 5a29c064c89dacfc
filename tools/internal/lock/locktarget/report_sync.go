package locktarget

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/lock/buildfiles"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/resolution"
	"rules_tf_mirror/tools/internal/mirror/verifier"
)

// Report is the output of `sync --json`.
type Report struct {
	Schema           int                 `json:"schema"`
	Modules          int                 `json:"modules"`
	Roots            int                 `json:"roots"`
	Changed          []string            `json:"changed"`
	MissingProviders []string            `json:"missing_providers"`
	MissingModules   []string            `json:"missing_modules"`
	Retained         map[string][]string `json:"retained"`
	Kept             []pin.StateProvider `json:"kept,omitempty"`
	Replaced         []string            `json:"replaced"`
	Removed          []string            `json:"removed"`
	Broken           []string            `json:"broken"`
	Orphaned         []fmt.Stringer      `json:"orphaned"`
	Changes          []pin.Change        `json:"changes"`
	Diff             []resolution.Change `json:"diff"`
	Moved            []Move              `json:"moved"`
	Restored         []string            `json:"restored"` // targets whose rule was gone, and which get their pins back
	Renamed          []Rename            `json:"renamed"`
	FirstPins        []pin.FirstPin      `json:"first_pins"`
	Errors           []string            `json:"errors"`
	Warnings         []string            `json:"warnings"`

	Formats map[string]string `json:"-"` // by warning, where it is known. Warnings with one format are alike

	IsFirst     bool        `json:"-"` // nothing was locked before, so every dependency is an addition
	Diffs       []string    `json:"-"` // of a check
	Failures    []fact.Kind `json:"-"` // of providers and remote modules
	IsBusy      bool        `json:"-"` // one of the failures may be temporary
	HasProblems bool        `json:"-"` // a directory could not be read or generated, and no conflict explains that
	Cures       []string    `json:"-"` // for people, after the errors
	Exclusions  []string    `json:"-"` // the directives that leave out the new directories which cannot be read or resolved
}

// addUnknown adds to MissingModules a tf.module tag for each remote call whose module could not be read. A call whose source is not static
// gets a warning instead.
func (r *Report) addUnknown(in pin.Input) {
	tool := in.Now.Tool
	for _, c := range in.Consumers {
		needsNoTag := in.HandWritten && filekind.IsUnitFile(c.Dir) // Terragrunt downloads its sources itself
		if !c.IsValid() || needsNoTag {
			continue
		}
		for _, call := range unknownModules(c.Config) {
			if call.Source == "" {
				r.Warnings = append(r.Warnings, notStatic(call))
				continue
			}
			text := module.Shown(call.Source) // an invalid source may hold credentials
			if source, err := module.ParseSource(call.Source, tool); err == nil {
				text = source.Short(tool)
			}
			tag := fmt.Sprintf("tf.module(source = %q", text)
			if call.Version != "" {
				tag += fmt.Sprintf(", version = %q", call.Version)
			}
			r.MissingModules = append(r.MissingModules, tag+")")
		}
	}
}

// notStatic returns the warning for a module call whose source cannot be evaluated.
func notStatic(call config.Call) string {
	return fmt.Sprintf("%s:%d: the source of %s is not static, so its requirements are unknown", call.File, call.Line, call.Address)
}

// addLocked copies the verifier's failures, edited files, problems and warnings into the report.
func (r *Report) addLocked(co checkout, locked *verifier.Report) {
	for _, row := range locked.Rows {
		if row.Error != nil {
			r.Errors = append(r.Errors, row.Error.Message)
			r.Failures = append(r.Failures, row.Error.Kind)
			r.IsBusy = r.IsBusy || row.Error.IsBusy
		}
	}
	for _, edit := range locked.Edits {
		r.Changed = append(r.Changed, co.relative(edit.Path))
	}
	r.Errors = append(r.Errors, locked.Problems...)
	fromOthers := slices.Concat(locked.Warnings, co.Verify.Source.Warnings()) // they quote servers, so their length is limited
	r.Warnings = append(r.Warnings, fact.Warnings(fromOthers)...)
}

// complete fills in the rest of sync's report from the plan, the workspace's findings and the summary of the generated rules. It sorts most
// lists, and removes their duplicates.
func (r *Report) complete(plan *pin.Plan, w *buildfiles.Workspace, generated buildfiles.Summary) {
	for _, c := range plan.Consumers {
		if !c.HasRule() && c.Gathered { // a kept requirement, which has no rule to report it
			r.Errors = append(r.Errors, c.Config.Errors...)
		}
	}
	r.Modules, r.Roots = generated.Modules, generated.Roots
	r.HasProblems = len(w.Problems) > 0 && !w.Tree.HasOnlyConflicts()
	if len(w.Problems) > 0 && !r.HasProblems {
		r.Exclusions = nil
	}
	r.Moved, r.Renamed = movesOf(generated.Continued)
	r.Restored = distinct(generated.Restored)
	r.Changed = distinct(r.Changed)
	r.MissingProviders = distinct(plan.Report.Missing(slices.Collect(maps.Keys(r.Retained))))
	r.Retained = ofRoots(r.Retained)
	r.MissingModules = distinct(r.MissingModules)
	r.Errors = distinct(r.Errors, w.Problems, w.Errors)
	r.Cures = cappingAdvice(plan)
	r.Broken = distinct(generated.Broken)
	r.Replaced = distinct(generated.Replaced)
	r.Removed = distinct(generated.Removed)
	r.Orphaned = append([]fmt.Stringer{}, generated.Orphans...)
	r.Warnings = distinct(r.Warnings, w.Warnings, generated.Warnings, overruledLocks(plan), unknownVersions(plan),
		plan.Checks.FirstUnitVersions(), plan.Report.ResetLists())
	r.Formats = w.Formats
}

// Move is a directory that has moved, and keeps its versions.
type Move struct {
	From string `json:"from"`
	To   string `json:"to"`
}

// String describes the move for people.
func (m Move) String() string {
	return fmt.Sprintf("%s has moved to %s, and keeps its versions", m.From, m.To)
}

// Rename is a root target that has got another name, and keeps its versions.
type Rename struct {
	From string `json:"from"`
	To   string `json:"to"`
}

// String describes the rename for people.
func (r Rename) String() string {
	return fmt.Sprintf("%s continues %s, and keeps its locked versions", r.To, r.From)
}

// movesOf takes the new label of each relabeled root target, by its old label. It returns a Move for each package that has changed, and a
// Rename for each target whose name has changed.
func movesOf(continued map[string]string) (moves []Move, renames []Rename) {
	moves, renames = []Move{}, []Rename{}
	for _, old := range slices.Sorted(maps.Keys(continued)) {
		move := Move{bazellabel.Package(old), bazellabel.Package(continued[old])}
		if move.From != move.To && !slices.Contains(moves, move) {
			moves = append(moves, move)
		}
		if bazellabel.Name(old) != bazellabel.Name(continued[old]) {
			renames = append(renames, Rename{old, continued[old]})
		}
	}
	slices.SortStableFunc(moves, func(a, b Move) int { return strings.Compare(a.From, b.From) })
	return moves, renames
}

// ofRoots returns retained, which maps entries to their holders, with only the holders that are labels of root targets. The others are
// Terragrunt units, which --prune does not concern.
func ofRoots(retained map[string][]string) map[string][]string {
	roots := map[string][]string{}
	for entry, holders := range retained {
		for _, holder := range holders {
			if strings.HasPrefix(holder, "//") {
				roots[entry] = append(roots[entry], holder)
			}
		}
	}
	return roots
}

// distinct returns the values of all lists, sorted and without duplicates. The result is never nil.
func distinct(lists ...[]string) []string { return buildtree.Sorted(slices.Concat(lists...)) }

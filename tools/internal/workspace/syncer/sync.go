package syncer

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/lock"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// SyncOptions say what sync does.
type SyncOptions struct {
	Options
	Modules      fact.Facts // about remote modules, for a Bazel whose lockfile has none
	Check, Prune bool
}

// Report is the output of `sync --json`.
type Report struct {
	Schema           int                 `json:"schema"`
	Modules          int                 `json:"modules"`
	Roots            int                 `json:"roots"`
	Changed          []string            `json:"changed"`
	MissingProviders []string            `json:"missing_providers"`
	MissingModules   []string            `json:"missing_modules"`
	Retained         map[string][]string `json:"retained"`
	Replaced         []string            `json:"replaced"`
	Removed          []string            `json:"removed"`
	Broken           []string            `json:"broken"`
	Orphaned         []deployment.Orphan `json:"orphaned"`
	Changes          []pin.Change        `json:"changes"`
	Moved            []Move              `json:"moved"`
	Restored         []string            `json:"restored"` // targets whose rule was gone, and whose pins come from Git
	Renamed          []Rename            `json:"renamed"`
	FirstPins        []pin.FirstPin      `json:"first_pins"`
	Errors           []string            `json:"errors"`
	Warnings         []string            `json:"warnings"`

	Diffs       []string    `json:"-"` // of a check
	Failures    []fact.Kind `json:"-"` // of providers and remote modules
	HasProblems bool        `json:"-"` // a directory could not be read or generated, and no conflict explains that
}

// Sync brings the generated files up to date, or compares them.
func Sync(ctx context.Context, o SyncOptions) (*Report, error) {
	defer debug.SetGCPercent(debug.SetGCPercent(300)) // parsing HCL produces much garbage and little live data
	mirrorJSON := o.Lock.Request.MirrorJSON
	if mirrorJSON != "" {
		mirrorJSON = filepath.Join(filepath.Dir(o.Lock.Lockfile), mirrorJSON)
	}
	r, err := start(ctx, o.Options, mirrorJSON, !o.Check)
	if err != nil {
		return nil, err
	}
	defer r.release()
	r.generates = true
	maps.Copy(r.facts, o.Modules)
	if err := r.readForSync(ctx, o.Prune); err != nil {
		return nil, err
	}
	report := &Report{Schema: fact.Schema, Changed: slices.Concat(r.resolved, r.unmarked)}
	if r.input.HandWritten { // resolving them does not add them to MODULE.bazel
		r.noteUnknown(report)
	}
	c, err := r.choose(ctx)
	if err != nil {
		return nil, err
	}
	r.noteUnknown(report)
	pin.FindSurplus(r.input.Targets, r.workspace.Retained(), o.Lock.Request.Tool)
	if c, err = r.lockIfNeeded(ctx, c, report); err != nil {
		return nil, err
	}
	if err := r.generate(c, report); err != nil {
		return nil, err
	}
	r.complete(c.plan, report)
	return report, nil
}

func (r *run) readForSync(ctx context.Context, prune bool) (err error) {
	r.Lock.Step("reading the workspace")
	if r.workspace, err = r.loadWorkspace(ctx, prune); err != nil {
		return err
	}
	r.unread = len(r.workspace.Problems) > 0
	r.workspace.Read(pin.Recorded(r.files(), r.dir))
	r.unread = r.unread || r.workspace.HasUnreadLocks
	paths, writesLockFiles := r.workspace.Requirements()
	required := requirements{paths: paths}
	if writesLockFiles {
		required.lockFiles = lockFilesOf(paths)
	}
	targets, err := r.addRequirements(r.workspace.Targets(true), required)
	if err != nil {
		return err
	}
	if err := r.gather(ctx, targets, pin.Upgrade{}); err != nil {
		return err
	}
	if r.writes {
		r.catalog.Source = r.Lock.Source
	}
	return nil
}

func lockFilesOf(paths []string) (files []string) {
	for _, name := range paths {
		if info, err := os.Stat(name); err == nil && !info.IsDir() {
			name = filepath.Dir(name)
		}
		files = append(files, filepath.Join(name, lockFile))
	}
	return distinct(files)
}

// noteUnknown reports the calls of remote modules that are not known.
func (r *run) noteUnknown(report *Report) {
	tool := r.Lock.Request.Tool
	for _, t := range r.input.Targets {
		if !t.IsValid() {
			continue
		}
		for _, call := range t.Config.Unknown {
			if call.Source == "" {
				report.Warnings = append(report.Warnings, notStatic(call))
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
			report.MissingModules = append(report.MissingModules, tag+")")
		}
	}
}

func notStatic(call config.Call) string {
	return fmt.Sprintf("%s:%d: the source of %s is not static, so its requirements are unknown", call.File, call.Line, call.Address)
}

// lockIfNeeded locks unless everything is recorded. A check names the files that are out of date instead.
func (r *run) lockIfNeeded(ctx context.Context, c choice, report *Report) (choice, error) {
	stale := r.staleLocks(c)
	if !r.writes {
		report.Changed = append(report.Changed, stale...)
		report.Changes = c.plan.Changes(nil, nil)
		return c, nil
	}
	isUnlocked := r.Lock.Request.HasFacts && (c.diff != "" || r.isUnverified(c) || len(r.catalog.Learned) > 0)
	locked := &lock.Report{Rows: r.failedRows(nil)}
	if isUnlocked || len(stale)+len(r.Lock.DependencyLocks) > 0 {
		var err error
		if locked, c, err = r.verify(ctx, c); err != nil {
			return c, err
		}
	}
	for _, row := range locked.Rows {
		if row.Error != nil {
			report.Errors = append(report.Errors, row.Error.Message)
			report.Failures = append(report.Failures, row.Error.Kind)
		}
	}
	for _, name := range locked.Written {
		report.Changed = append(report.Changed, r.relative(name))
	}
	report.Errors = append(report.Errors, locked.Problems...)
	report.Warnings = slices.Concat(report.Warnings, locked.Warnings, r.Lock.Source.Warnings())
	report.Changes = c.plan.Changes(nil, locked.Facts)
	return c, nil
}

// generate writes mirror_json and the BUILD files, or compares them.
func (r *run) generate(c choice, report *Report) error {
	if c.diff != "" {
		report.Changed = append(report.Changed, r.mirror.name)
		report.Diffs = append(report.Diffs, c.diff)
	}
	report.Retained = r.workspace.Retained()
	changes := r.workspace.Generate()
	for _, change := range changes {
		report.Changed = append(report.Changed, change.Path)
		if !r.writes {
			report.Diffs = append(report.Diffs, change.Diff())
		}
	}
	if !r.writes {
		return nil
	}
	if err := r.restoreMarks(); err != nil {
		return err
	}
	if err := r.writeMirror(c); err != nil {
		return err
	}
	return r.workspace.Write(changes)
}

func (r *run) complete(plan *pin.Plan, report *Report) {
	w := r.workspace
	for _, t := range r.input.Targets {
		if t.Label == "" && t.Gathered { // a kept requirement, which has no rule to report it
			report.Errors = append(report.Errors, t.Config.Errors...)
		}
	}
	report.Modules, report.Roots = w.Counts()
	report.HasProblems = len(w.Problems) > 0 && !w.HasOnlyConflicts()
	report.Moved = r.moves()
	report.Renamed = r.renames()
	report.FirstPins = plan.FirstPins()
	report.Restored = distinct(r.restored())
	report.Changed = distinct(report.Changed)
	report.MissingProviders = distinct(plan.Missing(slices.Collect(maps.Keys(report.Retained))))
	report.Retained = ofRoots(report.Retained)
	report.MissingModules = distinct(report.MissingModules)
	report.Errors = distinct(report.Errors, w.Problems, w.Errors)
	report.Broken = distinct(w.Broken)
	report.Replaced = distinct(w.Replaced)
	report.Removed = distinct(w.Removed)
	report.Orphaned = append([]deployment.Orphan{}, w.Orphans...)
	report.Warnings = distinct(report.Warnings, w.Warnings, r.warnings, r.lockWarnings())
}

// ofRoots drops the Terragrunt units from the holders of retained versions: --prune does not concern them.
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

// distinct returns the values of lists in order, each once, and never nil.
func distinct(lists ...[]string) []string {
	values := append([]string{}, slices.Concat(lists...)...)
	slices.Sort(values)
	return slices.Compact(values)
}

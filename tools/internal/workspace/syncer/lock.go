package syncer

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/mirror/lock"
	"rules_tf_mirror/tools/internal/mirror/outdated"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/workspace/buildgen"
)

// LockOptions say what the lock target does.
type LockOptions struct {
	Options
	MirrorJSON   string   // path of the file to gather into; empty if the entries are hand-written
	Requirements []string // paths of the root modules to gather
	Upgrade      pin.Upgrade
}

// Lock verifies everything again and updates the files that record versions, or compares them. Of BUILD files it edits
// only the lists that have versions already.
func Lock(ctx context.Context, o LockOptions) (*lock.Report, error) {
	r, err := start(ctx, o.Options, o.MirrorJSON, o.Lock.Check == lock.Write)
	if err != nil {
		return nil, err
	}
	defer r.release()
	if err := r.readForLock(ctx, o); err != nil {
		return nil, err
	}
	r.catalog.OnlyDeclared = r.input.HandWritten
	if canRecord := r.hasFacts || !r.input.HandWritten; canRecord && !o.Lock.Offline {
		r.catalog.Source = o.Lock.Source
	}
	c, err := r.chooseForLock(ctx)
	if err != nil {
		return nil, err
	}
	report, c, err := r.verify(ctx, c)
	if err != nil {
		return nil, err
	}
	if err := r.repin(c, report); err != nil {
		return nil, err
	}
	report.Warnings = slices.Concat(r.warnings, r.lockWarnings(), report.Warnings, o.Lock.Source.Warnings())
	for _, move := range r.moves() {
		report.Warnings = append(report.Warnings, move.String())
	}
	var head *pin.State
	if r.input.HandWritten && r.writes {
		head, _ = r.history(nil).At(ctx, "HEAD") // there may be no commit
	}
	report.Changes = c.plan.Changes(head, report.Facts)
	if o.Lock.Base != "" {
		base, err := r.history(r.input.Targets).At(ctx, o.Lock.Base)
		if err != nil {
			return nil, err
		}
		report.Changes = c.plan.ChangesSince(base)
	}
	return report, nil
}

// Outdated compares the locked versions with the published ones. It writes nothing.
func Outdated(ctx context.Context, o LockOptions) (*outdated.Report, error) {
	r, err := start(ctx, o.Options, o.MirrorJSON, false)
	if err != nil {
		return nil, err
	}
	if err := r.readForLock(ctx, o); err != nil {
		return nil, err
	}
	c, err := r.chooseForLock(ctx)
	if err != nil {
		return nil, err
	}
	o.Lock.Step("listing versions")
	report := outdated.Run(ctx, c.plan, o.Lock.Source, r.dir, o.Lock.Request.MirrorJSON)
	report.Warnings = distinct(r.warnings, report.Warnings, o.Lock.Source.Warnings())
	return report, context.Cause(ctx)
}

func (r *run) readForLock(ctx context.Context, o LockOptions) (err error) {
	required := requirements{paths: o.Requirements, lockFiles: o.Lock.DependencyLocks}
	if o.MirrorJSON == "" {
		for _, name := range required.lockFiles {
			required.paths = append(required.paths, filepath.Dir(name))
		}
	}
	var targets []*pin.Target
	if r.workspace = r.syncedWorkspace(ctx, required.paths); r.workspace != nil {
		r.workspace.Read(pin.Recorded(r.files(), r.dir))
		targets = r.workspace.Targets(false)
	}
	if targets, err = r.addRequirements(targets, required); err != nil {
		return err
	}
	if err := o.Upgrade.CheckPatterns(targets); err != nil {
		return err
	}
	return r.gather(ctx, targets, o.Upgrade)
}

// syncedWorkspace returns the workspace if its BUILD files list versions, or those of a requirement may.
func (r *run) syncedWorkspace(ctx context.Context, required []string) *buildgen.Workspace {
	if r.mirror.path == "" && r.Lock.Request.MirrorJSON != "" {
		return nil // the pins belong to the lock target that writes that file
	}
	w, err := r.loadWorkspace(ctx, false)
	if err != nil {
		r.noteUnread(err.Error())
		return nil
	}
	isUnreadable := func(name string) bool { return w.IsUnreadable(r.relative(name)) }
	hasVersions := len(w.Built()) > 0 || slices.ContainsFunc(slices.Collect(maps.Values(w.Lists())), pin.Lists.HasVersions)
	if !hasVersions && !slices.ContainsFunc(required, isUnreadable) {
		return nil
	}
	for _, problem := range w.Problems {
		r.noteUnread(problem)
	}
	return w
}

// noteUnread keeps the run from pruning a generated mirror.
func (r *run) noteUnread(problem string) {
	if r.mirror.path != "" {
		r.unread = true
		r.warnings = append(r.warnings, problem+". Until this is fixed, its roots are not upgraded and nothing is pruned")
	}
}

// chooseForLock chooses versions. It fails if a gathered configuration is invalid, or an upgrade cannot be done as asked.
func (r *run) chooseForLock(ctx context.Context) (choice, error) {
	c, err := r.choose(ctx)
	if err != nil {
		return c, err
	}
	var problems []string
	for _, t := range r.input.Targets {
		if !t.Directory().Gathered || r.input.HandWritten {
			continue
		}
		problems = append(problems, t.Config.Errors...)
		r.warnings = append(r.warnings, t.Config.Warnings...)
		for _, call := range t.Config.Unknown {
			r.warnings = append(r.warnings,
				fmt.Sprintf("%s:%d: %s could not be resolved. Its providers are not gathered", call.File, call.Line, call.Address))
		}
	}
	if len(problems) > 0 {
		return c, errors.New(strings.Join(distinct(problems), "\n"))
	}
	warnings, err := c.plan.CheckUpgrade()
	r.warnings = append(r.warnings, warnings...)
	return c, err
}

// repin writes mirror_json and the lists, or notes how they differ.
func (r *run) repin(c choice, report *lock.Report) error {
	var changes []buildgen.Change
	if c.writesLists {
		changes = r.workspace.Repin()
	}
	var differences []lock.Difference
	add := func(file, name, diff string) {
		lines := strings.Split(strings.TrimSuffix(diff, "\n"), "\n")[2:] // without the names of the files
		differences = append(differences, lock.Difference{File: file, Name: name, Lines: lines})
	}
	if c.diff != "" {
		add(r.mirror.path, "requirements", c.diff)
	}
	for _, change := range changes {
		add(r.abs(change.Path), "pins", change.Diff())
	}
	for _, name := range r.unmarked {
		differences = append(differences, lock.Difference{File: r.abs(name), Name: "mark", Lines: []string{"+ the mark of a generated file"}})
	}
	if !r.writes {
		report.Differences = append(differences, report.Differences...)
		return nil
	}
	for _, d := range differences {
		report.Written = append(report.Written, d.File)
	}
	if err := r.restoreMarks(); err != nil {
		return err
	}
	if err := r.writeMirror(c); err != nil || len(changes) == 0 {
		return err
	}
	return r.workspace.Write(changes)
}

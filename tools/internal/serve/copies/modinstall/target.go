package modinstall

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/serve/copies/inplace"
	"rules_tf_mirror/tools/internal/serve/copies/planmark"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// A root target installs its modules as the wrapper does, into the same copies. But it plans only verified code, so it checks each copy in
// every run, sets an edit aside instead of keeping it, and leaves no call to the tool.

// ErrMustChange says that a copy has to be written, which TargetRun.MayChange forbids.
var ErrMustChange = errors.New("the copy is not that of the locked module")

// TargetRun is a run of a root target.
type TargetRun struct {
	Options         config.Options // for reading the configuration
	Plans           bool           // otherwise edited data files stay, because a plan may have packed them for its apply
	Applied         planmark.Plan  // the plan file that the user has named, if any
	MayChange       bool           // no other run uses the copies
	UsesOnlyBackend bool           // so the copies of a running apply will do, whatever they have

	// Omits reports whether a file of a package is left out of the copy in a directory.
	Omits func(dir, name string) bool
	// Missing says why the target has no package for a call.
	Missing func(module.Source, config.Call) error
	// Earlier has what earlier releases have installed without a stamp, by the key of the call.
	Earlier map[string]EarlierCopy
}

// EarlierCopy is a copy of a package with its unchanged files, and those that may have been overwritten (see UnknownContent).
type EarlierCopy struct {
	Content string
	Files   inplace.Files
}

// Installation is the result of a TargetRun.
type Installation struct {
	Result
	Config  *config.Configuration
	Omitted []string // the paths of the files that the copies lack

	locked   *Locked
	omits    func(dir, name string) bool
	verified map[string]string // the content of the copies whose data files have been checked too, by key
}

// InstallForTarget reads the configuration of a root, and installs the remote modules that it calls.
func (l *Locked) InstallForTarget(ctx context.Context, run TargetRun) (Installation, error) {
	i := Installation{locked: l, omits: run.Omits, verified: map[string]string{}}
	var errRead, errWalk error
	w := walk{locked: l, target: &run}
	w.follow = func(install func(config.Call) (config.ModuleEntry, bool)) []config.ModuleEntry {
		o := run.Options
		o.Tool, o.Records, o.Install = l.tool, true, install
		if i.Config, errRead = config.Read(l.place.Dir, o); errRead != nil {
			return w.served
		}
		return i.Config.Records
	}
	if i.Result, errWalk = w.run(ctx, Command{}); w.dir == nil {
		return i, errWalk
	}
	problems := []error{errWalk}
	for _, u := range w.unlocked {
		if u.why == nil {
			source, _ := l.parseCall(u.call, nil)
			u.why = run.Missing(source, u.call)
		}
		problems = append(problems, atCall(u.call, u.why))
	}
	if err := errors.Join(append(problems, errRead)...); err != nil {
		return i, err
	}
	if run.Plans {
		if err := l.CheckTrials(ctx, "", i.Calls); err != nil {
			return i, err
		}
	}
	for _, r := range w.served {
		s, dir := w.dir.stamps[r.Key], w.dir.packageDir(r.Key)
		if s.Data == w.dir.dataStatOf(r.Key, s.Files, run.Omits) {
			i.verified[r.Key] = s.Content
		}
		for name := range s.Files {
			if file := filepath.Join(dir, name); run.Omits(dir, name) && !fsutil.Exists(file) {
				i.Omitted = append(i.Omitted, file)
			}
		}
	}
	slices.Sort(i.Omitted)
	if err := w.dir.putBack(run.Applied); err != nil {
		return i, err
	}
	return i, w.dir.checkRewritten(run.Applied)
}

// leftToApply returns the installed record of a call, if the run must not and need not replace its copy.
func (w *walk) leftToApply(call config.Call) (_ config.ModuleEntry, isLeft bool) {
	old, isInstalled := w.dir.old[call.Key]
	return old, isInstalled && w.target != nil && w.target.UsesOnlyBackend && w.dir.checkUnused(call.Key) != nil
}

// serveTarget is serve for a TargetRun.
func (w *walk) serveTarget(
	ctx context.Context, call config.Call, source module.Source, pkg *stage.RemoteModule,
) (config.ModuleEntry, error) {
	d, run := w.dir, w.target
	record := config.ModuleEntry{Key: call.Key, Source: source.ForTool(), Version: pkg.Version}
	if _, isOfPlan := run.Applied.Records[call.Key]; isOfPlan && !d.isPlanned(run.Applied, call.Key, record, pkg.Package.Content) {
		return record, fmt.Errorf("%w, so its scripts and data files may differ. It is %s.\n%s",
			ErrPlanOutdated, d.nameOf(pkg), planmark.Advice)
	}
	isServed := d.isServed(record, pkg)
	if isServed && d.isIntact(call.Key, run) {
		return d.old[call.Key], nil
	}
	if !run.MayChange {
		return record, ErrMustChange
	}
	isUnknown := d.isDownload(call.Key) && d.old[call.Key].Source == record.Source && d.old[call.Key].Version == record.Version
	if earlier, isKnown := run.Earlier[call.Key]; isKnown && d.isDownload(call.Key) {
		d.stamps[call.Key] = moduleStamp{Files: earlier.Files}
		isUnknown = isUnknown && earlier.Content == pkg.Package.Content
	}
	if err := d.enqueue(ctx, &w.batch, call, record, pkg, source.Subdir); err != nil {
		return record, err
	}
	queued := &w.batch.replacements[len(w.batch.replacements)-1]
	queued.keepsData, queued.omits = !run.Plans && (isServed || isUnknown), run.Omits
	return record, errQueued
}

// exceptionsOf returns the edited files that a replacement keeps, and the files of the package that it must not add.
func (d *directory) exceptionsOf(r replacement, fresh inplace.Files) (kept, omitted []string) {
	if r.omits == nil {
		return nil, nil
	}
	difference := d.copyOf(r.record.Key).Compare(fresh)
	for _, name := range slices.Concat(difference.Edited, difference.Missing) {
		if r.keepsData && d.isData(name, fresh) && slices.Contains(difference.Edited, name) {
			kept = append(kept, name)
		} else if r.omits(d.packageDir(r.record.Key), name) {
			omitted = append(omitted, name)
		}
	}
	return kept, omitted
}

// isIntact hashes the configuration and the links of a served copy. Its data files may be large, so their sizes and times must do.
func (d *directory) isIntact(key string, run *TargetRun) bool {
	s, dir := d.stamps[key], d.packageDir(key)
	hashed := maps.Clone(s.Files)
	for name := range s.Files {
		if !d.isData(name, s.Files) {
			continue
		}
		if delete(hashed, name); !run.Omits(dir, name) && !fsutil.IsRegular(filepath.Join(dir, name)) {
			return false
		}
	}
	return len(d.copyOf(key).Compare(hashed).Names()) == 0 && (!run.Plans || s.Data == d.dataStatOf(key, s.Files, run.Omits))
}

func (d *directory) isData(name string, files inplace.Files) bool {
	return !d.isConfiguration(name) && !strings.HasPrefix(files[name], inplace.LinkPrefix)
}

func (d *directory) dataStatOf(key string, files inplace.Files, omits func(dir, name string) bool) string {
	stats, dir := map[string]string{}, d.packageDir(key)
	for name := range files {
		if d.isData(name, files) && !omits(dir, name) {
			stats[name] = digest.Stat(filepath.Join(dir, name))
		}
	}
	return digest.Of(stats)
}

// AcceptWrites comes when the run has ended. What it has written over the data files of packages is no edit, as with the plain tool.
func (i Installation) AcceptWrites(ctx context.Context) error {
	if len(i.verified) == 0 {
		return nil
	}
	takeTurn, endTurn := turnAt(ctx, filepath.Join(i.locked.place.Dir, modulesDir("")))
	defer endTurn()
	takeTurn()
	d, isChanged := openDirectory(i.locked, ""), false
	for key, content := range i.verified {
		s := d.stamps[key]
		if stat := d.dataStatOf(key, s.Files, i.omits); s.Content == content && s.Data != stat {
			s.Data, isChanged = stat, true
			d.stamps[key] = s
		}
	}
	if !isChanged {
		return nil
	}
	return d.writeStamps()
}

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
	// Missing returns the error for a call for which the target has no package.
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

// InstallForTarget reads the configuration of a root target, and installs the remote modules that it calls. Unlike Install, it fails for
// any call that is not locked. For a plan, it also checks the trials of other refs. For a saved plan, it restores and checks the rewritten
// files. It waits for other commands at the modules directory. It returns ErrMustChange and ErrPlanOutdated as serveTarget does. The caller
// must call AcceptWrites on the result after the run.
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

// leftToApply reports whether a root target uses a call's installed copy as it is, and returns its record. That holds if the run needs only
// the backend, and an apply is using the copy, which therefore must not be replaced.
func (w *walk) leftToApply(call config.Call) (_ config.ModuleEntry, isLeft bool) {
	old, isInstalled := w.dir.old[call.Key]
	return old, isInstalled && w.target != nil && w.target.UsesOnlyBackend && w.dir.checkUnused(call.Key) != nil
}

// serveTarget returns the record of a call if its copy is served from pkg and intact. Otherwise it queues a replacement and returns
// errQueued, or returns ErrMustChange if the run may not change copies. It returns ErrPlanOutdated if pkg is not the package of the saved
// plan. Unless the run plans, the replacement keeps the edited data files of a copy of the same package. For a copy without a stamp, it
// takes the list of files from the run's Earlier, if that has the call.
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

// exceptionsOf returns the exceptions of a root target's replacement, and none for any other. kept are the edited data files, if
// r.keepsData. omitted are the files of the package that the copy lacks or has edited, and that r.omits leaves out.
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

// isIntact reports whether a served copy still has its package, for a root target. It hashes the configuration and the links. The data
// files may be large, so they only have to exist, unless they are omitted. For a plan, they must also have the sizes and times of the
// stamp. A configuration file that the package lacks also makes it false.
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

// isData reports whether a file of a package is neither configuration nor a symbolic link.
func (d *directory) isData(name string, files inplace.Files) bool {
	return !d.isConfiguration(name) && !strings.HasPrefix(files[name], inplace.LinkPrefix)
}

// dataStatOf returns a digest of the sizes and times that a package's data files have in a call's copy, without the omitted ones.
func (d *directory) dataStatOf(key string, files inplace.Files, omits func(dir, name string) bool) string {
	stats, dir := map[string]string{}, d.packageDir(key)
	for name := range files {
		if d.isData(name, files) && !omits(dir, name) {
			stats[name] = digest.Stat(filepath.Join(dir, name))
		}
	}
	return digest.Of(stats)
}

// AcceptWrites must be called when the run has ended. It stores the present sizes and times of the data files in the stamps of the copies
// that the run had verified, unless their package has changed meanwhile. So what the run has written over those files is no edit, as with
// plain Terraform. It waits for this command's turn at the modules directory, unless no copy was verified.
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

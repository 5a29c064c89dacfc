package modinstall

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/serve/checkout/records"
	"rules_tf_mirror/tools/internal/serve/copies/inplace"
	"rules_tf_mirror/tools/internal/serve/copies/planmark"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Command is a command of Terraform that is about to run.
type Command struct {
	DataDir string // TF_DATA_DIR
	Line    tfcli.CommandLine
	Inputs  config.Inputs // a source or a version may use variables

	OnlyLocked  bool // a call that is not locked is an error
	KeepsCopies bool // a copy that satisfies its call stays, because a saved plan may need it
}

// installsModules reports whether the command is init or get, without -get=false. It is false with -from-module, because the configuration
// does not exist yet.
func (c Command) installsModules() bool {
	isInstaller := c.Line.Command == "init" || c.Line.Command == "get"
	return isInstaller && !c.Line.Disabled("get") && c.Line.Value("from-module") == ""
}

// upgrade returns the command's flag that asks for new copies of all modules: -upgrade for init, or -update for get. off is the flag that
// keeps Terraform from downloading them itself. Without such a flag, name is "".
func (c Command) upgrade() (name string, off tfcli.Flag) {
	switch {
	case c.Line.Command == "init" && c.Line.Enabled("upgrade"):
		return "-upgrade", tfcli.Option("get", "false")
	case c.Line.Command == "get" && c.Line.Enabled("update"):
		return "-update", tfcli.Option("update", "false")
	}
	return "", tfcli.Flag{}
}

// Result says how to run Terraform afterwards, and what to tell the user.
type Result struct {
	Flags     []tfcli.Flag // to append to its arguments
	Changes   []string     // a line for each copy that has been replaced
	Installed []string     // the packages of the other copies that have been written, each once and with its version
	Warnings  []string

	HasUnlocked bool // a call is not locked, so the tool downloads its module

	Calls []records.Call // all remote ones
}

// Install puts the locked modules into place before init or get, and does nothing for other commands, or with -get=false. It waits for
// other commands in the directory. It writes no copy unless the directory calls a locked module, or an absolute path in the checkout, which
// gets a link. After an error, Terraform must not run, since it would download what has been refused.
//
// Calls that are not locked, and remote modules under -from-module, are left to Terraform with a warning. Under --locked, they cause
// ErrUnverified. With an upgrade flag, the result has a flag that keeps Terraform from downloading the modules again, unless some call is
// not locked: Terraform then downloads all of them, so Install deletes the stamps. It returns inuse.ErrApplying if it or Terraform would
// replace a copy that an apply is using.
func (l *Locked) Install(ctx context.Context, c Command) (Result, error) {
	if from := c.Line.Value("from-module"); from != "" && l.needsDownload(from) {
		if !c.OnlyLocked {
			warning := fmt.Sprintf("with -from-module, %s downloads modules itself, unverified, even locked ones", l.tool)
			return Result{Warnings: []string{warning}}, nil
		}
		return Result{}, fmt.Errorf("%w, such as those that -from-module downloads. To download them unverified, pass --locked=false",
			ErrUnverified)
	}
	if !c.installsModules() {
		return Result{}, nil
	}
	upgrade, noDownloads := c.upgrade()
	w := walk{locked: l, isUpgrade: upgrade != "", keepsCopies: c.KeepsCopies}
	result, err := w.run(ctx, c)
	result.HasUnlocked = len(w.unlocked) > 0
	switch {
	case err != nil:
	case len(w.unlocked) > 0 && c.OnlyLocked:
		err = l.refusal(w.unlocked)
	case len(w.unlocked) > 0 && w.isUpgrade: // the tool replaces all copies, or none
		lead := fmt.Sprintf("with %s, %s downloads all modules itself, unverified, because these are not locked", upgrade, l.tool)
		result.Warnings = append(result.Warnings, l.unlockedWarning(lead, w.unlocked))
		err = w.dir.forgetStamps()
	case len(w.unlocked) > 0:
		lead := fmt.Sprintf("%s installs these modules itself, unverified, because they are not locked", l.tool)
		result.Warnings = append(result.Warnings, l.unlockedWarning(lead, w.unlocked))
	case w.isUpgrade && len(w.served) > 0:
		result.Flags = []tfcli.Flag{noDownloads}
	}
	return result, err
}

// needsDownload reports whether the source of -from-module is not an existing local directory, or calls a module that is not local.
func (l *Locked) needsDownload(from string) (isRemote bool) {
	dir := fsutil.Absolute(l.place.Dir, from)
	if !fsutil.Exists(dir) {
		return true
	}
	config.Follow(dir, config.Options{Tool: l.tool, Install: func(config.Call) (config.ModuleEntry, bool) {
		isRemote = true
		return config.ModuleEntry{}, false
	}})
	return isRemote
}

// Refresh replaces the outdated copies before a command other than init or get, in a directory that a Watch has found outdated. It also
// adds new local calls to modules.json. Unlike Install, it does not report calls that are not locked.
func (l *Locked) Refresh(ctx context.Context, c Command) (Result, error) {
	w := walk{locked: l, isRefresh: true}
	return w.run(ctx, c)
}

// walk collects what happens to the remote calls of one directory.
type walk struct {
	locked      *Locked
	isUpgrade   bool
	isRefresh   bool
	keepsCopies bool
	plan        *planmark.Plan // set for FollowPlan
	target      *TargetRun     // set for InstallForTarget

	// follow reads the configuration, and calls install for each remote call.
	follow func(install func(config.Call) (config.ModuleEntry, bool)) []config.ModuleEntry

	dir      *directory
	outcomes map[config.Call]outcome // so that each call is served in only one pass
	pass
}

// pass is what one reading of the configuration has found.
type pass struct {
	batch    batch
	served   []config.ModuleEntry
	calls    []records.Call
	unlocked []unlockedCall
	failures []error
}

// errQueued says that a call is in the batch of this pass, so its module cannot be read yet.
var errQueued = errors.New("the copy is about to be replaced")

// run waits for the directory's file locks, removes leftover scratch directories, serves all remote calls, and then saves modules.json and
// the stamps. It saves them only if a call was served, or in a refresh. A call that fails does not keep the others from being served, and
// the error joins all failures. Except in a refresh or for a root target, the failures include the result of checkDownloads. run goes on if
// it cannot get a lock. If ctx has ended by then, run returns that error, and leaves w.dir nil.
func (w *walk) run(ctx context.Context, c Command) (Result, error) {
	root := w.locked.place.Dir
	if w.target == nil { // a root target has its own lease instead
		w.follow = func(install func(config.Call) (config.ModuleEntry, bool)) []config.ModuleEntry {
			return w.locked.follow(c, install)
		}
		if release, err := fsutil.Lock(ctx, root, func() {}); err == nil { // the tool also works where files cannot be locked
			defer release()
		}
	}
	takeTurn, endTurn := turnAt(ctx, fsutil.Absolute(root, modulesDir(c.DataDir)))
	defer endTurn()
	takeTurn()
	if err := ctx.Err(); err != nil {
		return Result{}, err
	}
	w.dir = openDirectory(w.locked, c.DataDir)
	w.dir.takeTurn = takeTurn
	w.dir.removeScratch()
	records := w.serveAll(ctx)
	if !w.isRefresh && w.target == nil {
		w.failures = append(w.failures, w.checkDownloads())
	}
	if len(w.served) > 0 || w.isRefresh {
		w.failures = append(w.failures, w.dir.save(records))
	}
	result := Result{Changes: w.dir.changes, Installed: w.dir.installed, Warnings: w.dir.warnings, Calls: w.calls}
	return result, errors.Join(w.failures...)
}

// turnAt returns the functions that take and end this command's turn at the modules directory. take locks that directory, unless this
// command has locked it already, or it does not exist yet, so a first init calls take again after creating it. take waits silently for
// another command's turn to end. It gives up without an error if ctx ends, or if files cannot be locked.
//
// This lock also excludes a command in a container, which has another path and cache. The root module's directory cannot serve, because a
// script may run `flock . terraform init`.
func turnAt(ctx context.Context, modules string) (take, end func()) {
	var release func()
	take = func() {
		if release == nil && fsutil.Exists(modules) {
			release, _ = fsutil.LockDir(ctx, modules, func() {}) // the tool also works where files cannot be locked
		}
	}
	return take, func() {
		if release != nil {
			release()
		}
	}
}

// serveAll gives every locked call its copy, and returns the records of all calls for modules.json. Each pass reads the configuration,
// stops at the copies that need replacing, and replaces them together. The next pass finds the calls in those copies, and the last one sees
// the whole configuration. After each pass, it deletes the scratch directories. It leaves the failures in w.failures, and the caller saves
// the records.
func (w *walk) serveAll(ctx context.Context) []config.ModuleEntry {
	w.outcomes = map[config.Call]outcome{}
	for {
		w.pass = pass{batch: batch{unpacked: map[fact.ModulePackage]inplace.Package{}, failed: map[fact.ModulePackage]error{}}}
		records := w.follow(func(call config.Call) (config.ModuleEntry, bool) { return w.visit(ctx, call) })
		maps.Copy(w.outcomes, w.dir.replaceAll(w.batch))
		w.dir.removeScratch()
		if len(w.batch.replacements) == 0 {
			return records
		}
	}
}

// follow reads the directory's configuration and tests as init would, calls install for each remote call, and returns the records of all
// calls.
func (l *Locked) follow(c Command, install func(config.Call) (config.ModuleEntry, bool)) []config.ModuleEntry {
	return config.Follow(l.place.Dir, config.Options{
		Tool: l.tool, Tests: true, TestDir: c.Line.Value("test-directory"), Inputs: c.Inputs, Install: install,
	})
}

// parseCall returns the source of a call, or why the call is left to Terraform. That is an error of stage.ParseCall, or, for a release that
// compares sources as text, a spelling that it would not recognize in modules.json.
func (l *Locked) parseCall(call config.Call, served []config.ModuleEntry) (module.Source, error) {
	source, err := stage.ParseCall(call, l.tool, served)
	if err == nil && l.ComparesText {
		err = source.CheckText(call.Source, call.UncleanPath)
	}
	return source, err
}

// visit handles one remote call while the configuration is read. It links an absolute path in the checkout, and serves a locked module. It
// adds the call to w.served, w.unlocked or w.failures, unless its copy is only queued. The second result says whether the module can be
// read now. It also adds each call whose source can be locked to w.calls.
//
// Outside the checkout, it leaves Terraform's own download alone. In a refresh, it silently skips a call whose root targets have different
// versions. A root target keeps a copy as it is if leftToApply says so. For FollowPlan, visitForPlan does all the work instead.
func (w *walk) visit(ctx context.Context, call config.Call) (config.ModuleEntry, bool) {
	if w.plan != nil {
		return w.visitForPlan(ctx, call)
	}
	if record, target := w.dir.linkOf(call); target != "" {
		err := w.dir.link(call.Key, target)
		w.served = append(w.served, record)
		w.failures = append(w.failures, err)
		return record, err == nil
	}
	if record, isLeft := w.leftToApply(call); isLeft {
		w.served = append(w.served, record)
		return record, true
	}
	source, err := w.locked.parseCall(call, w.served)
	if w.locked.place.IsOutside && w.dir.isDownload(call.Key) {
		err = errOutside
	}
	if err != nil {
		w.unlocked = append(w.unlocked, unlockedCall{call: call, why: err})
		return config.ModuleEntry{}, false
	}
	w.calls = append(w.calls, w.locked.callOf(call, source))
	record, err := w.serveOnce(ctx, call, source)
	switch {
	case errors.Is(err, errQueued):
	case errors.Is(err, errNotLocked):
		w.unlocked = append(w.unlocked, unlockedCall{call: call, tag: stage.ModuleTag(source, call.Version, w.locked.tool)})
	case errors.Is(err, ErrPinConflict) && w.isRefresh: // the copy may be right for one of the roots
	case err != nil:
		w.failures = append(w.failures, atCall(call, err))
	default:
		w.served = append(w.served, record)
	}
	return record, err == nil
}

// atCall prefixes err with the file, line and address of a call.
func atCall(call config.Call, err error) error {
	return fmt.Errorf("%s:%d: %s: %w", call.File, call.Line, call.Address, err)
}

// serveOnce calls serve the first time that a pass reaches a call. In later passes it returns the call's outcome, which for a queued call
// is that of its replacement.
func (w *walk) serveOnce(ctx context.Context, call config.Call, source module.Source) (config.ModuleEntry, error) {
	o, isKnown := w.outcomes[call]
	if !isKnown {
		o.record, o.err = w.serve(ctx, call, source)
		w.outcomes[call] = o
	}
	return o.record, o.err
}

// serve selects the package of a call, and returns the call's present record if its copy can stay. Otherwise it adds the call to the batch,
// and returns errQueued, or the error of choose or enqueue. In a refresh, a copy whose configuration is current stays without a comparison
// of its data files. With keepsCopies, any copy stays that satisfies the call, even if locked.tfversions cannot be read. For a root target,
// serveTarget decides.
//
// Even for a copy that stays, serve restores lost executable modes, except where a refresh finds the copy current. It may fetch the package
// to complete an earlier release's stamp. It may add warnings: that the version is a guess, that the copy is edited, or that a mode cannot
// be restored.
func (w *walk) serve(ctx context.Context, call config.Call, source module.Source) (config.ModuleEntry, error) {
	chosen, err := w.locked.choose(call, source, w.dir.versionOf(call.Key, source), w.isUpgrade)
	if err != nil && w.keepsCopies && w.locked.Check() != nil && w.dir.satisfies(call, source) {
		return w.dir.old[call.Key], nil
	}
	if err != nil {
		return config.ModuleEntry{}, err
	}
	w.listExecutable(call.Key, chosen.pkg)
	if w.target != nil || w.keepsCopies { // these keep a copy without comparing all of its files
		w.dir.restoreExecutable(call.Key, w.dir.stamps[call.Key].Executable)
	}
	if w.target != nil {
		return w.serveTarget(ctx, call, source, chosen.pkg)
	}
	if w.keepsCopies && w.dir.satisfies(call, source) {
		return w.dir.old[call.Key], nil
	}
	if chosen.warning != "" {
		w.dir.warn("%s", chosen.warning)
	}
	record := config.ModuleEntry{Key: call.Key, Source: source.ForTool(), Version: chosen.pkg.Version}
	if w.isRefresh && w.dir.isCurrent(record, chosen.pkg) {
		return w.dir.old[call.Key], nil
	}
	if w.dir.isServed(record, chosen.pkg) && w.dir.keeps(call.Key, w.isUpgrade) {
		return w.dir.old[call.Key], nil
	}
	return record, cmp.Or(w.dir.enqueue(ctx, &w.batch, call, record, chosen.pkg, source.Subdir), errQueued)
}

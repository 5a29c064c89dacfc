// Package served installs locked remote modules for a plain `init` or `get`, which then finds them and downloads nothing.
//
//  1. Follow the calls of the directory, as the tool would. Choose a locked package for each remote one (choose.go).
//  2. Put that package where the tool would, unless it is there or the user has edited the copy (copy.go).
//  3. Write modules.json as the tool would (records.go), so that the tool can take over at any point.
//
// A call that is not locked is left to the tool, with everything below it. A locked one never is: it is served, or the command fails.
//
// The same pins tell which versions of providers the directory has (providers.go).
package served

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/serve/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/printable"
)

// Modules are the remote modules that a workspace has locked.
type Modules struct {
	Tool      provider.Tool
	Workspace string       // absolute; empty if it is unknown, and no pin applies then
	Mirror    stage.Mirror // its archives have absolute paths

	// Fetch returns a module with its archive. It is nil if all of Mirror have theirs.
	Fetch func(stage.RemoteModule) (stage.RemoteModule, error)
}

// Command is a command of the tool that is about to run.
type Command struct {
	Dir     string // absolute, after -chdir
	DataDir string // TF_DATA_DIR
	Line    tfcli.CommandLine
	Inputs  config.Inputs // a source or a version may use variables
}

// installsModules is false for -from-module, whose configuration does not exist yet.
func (c Command) installsModules() bool {
	isInstaller := c.Line.Command == "init" || c.Line.Command == "get"
	return isInstaller && !c.Line.Disabled("get") && c.Line.Value("from-module") == ""
}

// upgrade returns the flag that asks for new copies of all modules, and the one that keeps the tool from downloading them.
func (c Command) upgrade() (name string, off tfcli.Flag) {
	switch {
	case c.Line.Command == "init" && c.Line.Enabled("upgrade"):
		return "-upgrade", tfcli.Option("get", "false")
	case c.Line.Command == "get" && c.Line.Enabled("update"):
		return "-update", tfcli.Option("update", "false")
	}
	return "", tfcli.Flag{}
}

// Result says how to run the tool afterwards.
type Result struct {
	Flags    []tfcli.Flag // to append to its arguments
	Warnings []string
}

// Install serves the modules of a command. It writes nothing unless the directory calls a locked module. After an error the tool must
// not run, since it would download what has been refused.
func (m *Modules) Install(c Command) (Result, error) {
	if !c.installsModules() {
		return Result{}, nil
	}
	c.Dir = fsutil.RealPath(c.Dir)
	upgrade, noDownloads := c.upgrade()
	dir := openDirectory(c.Dir, cmp.Or(c.DataDir, stage.DataFolder), m)
	w := walk{modules: m, chooser: m.chooserFor(c.Dir), dir: dir, isUpgrade: upgrade != ""}
	records := config.Follow(c.Dir, config.Options{
		Tool: m.Tool, Tests: true, TestDir: c.Line.Value("test-directory"), Inputs: c.Inputs, Install: w.visit,
	})
	result := Result{Warnings: dir.warnings}
	if len(w.served) > 0 {
		w.failures = append(w.failures, dir.save(records))
	}
	if err := errors.Join(w.failures...); err != nil {
		return Result{}, err
	}
	switch {
	case len(w.unlocked) > 0 && w.isUpgrade: // the tool replaces all copies, or none
		lead := fmt.Sprintf("with %s, %s downloads all modules itself, unverified, because these are not locked", upgrade, m.Tool)
		return Result{Warnings: []string{m.unlockedWarning(lead, w.unlocked)}}, dir.forgetStamps()
	case len(w.unlocked) > 0:
		lead := fmt.Sprintf("%s installs these modules itself, unverified, because they are not locked", m.Tool)
		result.Warnings = append(result.Warnings, m.unlockedWarning(lead, w.unlocked))
	case w.isUpgrade && len(w.served) > 0:
		result.Flags = []tfcli.Flag{noDownloads}
	}
	return result, nil
}

// walk collects what happens to the remote calls of one directory.
type walk struct {
	modules   *Modules
	chooser   chooser
	dir       *directory
	isUpgrade bool

	served   []config.Record
	unlocked []unlockedCall
	failures []error
}

// unlockedCall is a call that is left to the tool. It has either the line that would lock it, or why none can.
type unlockedCall struct {
	call config.Call
	tag  string
	why  error
}

// visit is a config.Options.Install.
func (w *walk) visit(call config.Call) (config.Record, bool) {
	source, err := stage.ParseCall(call, w.modules.Tool, w.served)
	if err != nil {
		w.unlocked = append(w.unlocked, unlockedCall{call: call, why: err})
		return config.Record{}, false
	}
	record, err := w.serve(call, source)
	switch {
	case errors.Is(err, errNotLocked):
		w.unlocked = append(w.unlocked, unlockedCall{call: call, tag: stage.ModuleTag(source, call.Version, w.modules.Tool)})
	case err != nil:
		w.failures = append(w.failures, fmt.Errorf("%s:%d: %s: %w", call.File, call.Line, call.Address, err))
	default:
		w.served = append(w.served, record)
	}
	return record, err == nil
}

func (w *walk) serve(call config.Call, source module.Source) (config.Record, error) {
	choice, err := w.chooser.choose(call, source, w.isUpgrade, w.dir.stamps[call.Key])
	if err != nil {
		return config.Record{}, err
	}
	record := config.Record{Key: call.Key, Source: source.String(), Version: choice.pkg.Version}
	isEdited, err := w.dir.install(record, call.Version, choice, w.isUpgrade)
	if err != nil || isEdited {
		return w.dir.old[call.Key], err
	}
	files := w.dir.packageDir(call.Key)
	subdir, err := module.Folder(files, path.Join(choice.pkg.Package.Subdir, source.Subdir))
	if err != nil {
		return config.Record{}, err
	}
	record.Dir = filepath.ToSlash(filepath.Join(w.dir.spelled, call.Key, fsutil.Relative(files, subdir)))
	return record, nil
}

// AfterLocking ends the advice on how to lock something. A command or a shell keeps the mirror with which it has started.
const AfterLocking = "Then, or if you have already done that, run with_mirror again. If you use --env, do so in a new shell."

func (m *Modules) unlockedWarning(lead string, calls []unlockedCall) string {
	lines := []string{lead + ":"}
	var tags []string
	for _, u := range calls {
		line := fmt.Sprintf("    %s:%d: %s", u.call.File, u.call.Line, u.call.Address)
		if u.why != nil {
			reason, _, _ := strings.Cut(u.why.Error(), "\n")
			line += " cannot be locked: " + reason
		} else if tag := "    " + u.tag; !slices.Contains(tags, tag) {
			tags = append(tags, tag)
		}
		lines = append(lines, printable.Line(line))
	}
	switch {
	case len(tags) == 0:
		return strings.Join(lines, "\n")
	case m.Mirror.MirrorJSON == "":
		lines = append(lines, "To lock them, add to MODULE.bazel:")
	default:
		lines = append(lines, "To lock them, run `bazel run //:providers_lock`, or sync if you use it. If that does not find a call, "+
			"as in a generated file, add to MODULE.bazel:")
	}
	return strings.Join(slices.Concat(lines, tags, []string{AfterLocking}), "\n")
}

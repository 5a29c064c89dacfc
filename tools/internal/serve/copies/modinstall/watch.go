package modinstall

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/serve/checkout/records"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
)

// Watch finds out whether the installed modules are the locked ones while the configuration is read, so that a directory in which nothing
// differs is read once. It hashes only that configuration, and writes nothing.
type Watch struct {
	locked     *Locked
	dir        *directory
	served     []config.ModuleEntry
	left       []string                // the keys of the calls that are left to the tool
	unverified map[string]unlockedCall // by key
	calls      []records.Call
	isOutdated bool
	unrecorded error // the error of a call whose version the lock target has yet to decide
}

// Watch returns a Watch for the copies in dataDir, which is the value of TF_DATA_DIR.
func (l *Locked) Watch(dataDir string) *Watch {
	return &Watch{locked: l, dir: openDirectory(l, dataDir), unverified: map[string]unlockedCall{}}
}

// Installed is a config.Options.Install that returns the record which modules.json has for a call. It first checks the call, unless that is
// inside a module that is left to Terraform.
func (w *Watch) Installed(call config.Call) (config.ModuleEntry, bool) {
	if !w.isLeft(call.Key) {
		w.check(call)
	}
	record, found := w.dir.old[call.Key]
	return record, found
}

// isLeft reports whether a call is nested below one that is left to Terraform. It is false for that call itself.
func (w *Watch) isLeft(key string) bool {
	return slices.ContainsFunc(w.left, func(left string) bool { return strings.HasPrefix(key, left+".") })
}

// check compares a call's copy or link with what is locked, and notes the result. The directory is outdated if they differ, or if selecting
// the package gives an error or a warning. A call that is not locked or cannot be, or whose root targets disagree, is left to Terraform
// instead. For Verify, check also notes each call that could be locked but is not, each copy that Terraform has downloaded, and the error
// of an undecided version. For Calls, it notes each call whose source can be locked.
func (w *Watch) check(call config.Call) {
	if record, target := w.dir.linkOf(call); target != "" {
		w.isOutdated = w.isOutdated || w.dir.old[call.Key] != record || w.dir.linkTarget(call.Key) != target
		return
	}
	source, err := w.locked.parseCall(call, w.served)
	if w.dir.isDownload(call.Key) {
		w.unverified[call.Key] = unlockedCall{call: call, why: cmp.Or(err, errDownload)}
	}
	if err != nil {
		w.left = append(w.left, call.Key)
		return
	}
	w.calls = append(w.calls, w.locked.callOf(call, source))
	chosen, err := w.locked.choose(call, source, w.dir.versionOf(call.Key, source), false)
	if errors.Is(err, errNotLocked) {
		w.unverified[call.Key] = unlockedCall{call: call, tag: stage.ModuleTag(source, call.Version, w.locked.tool)}
	}
	if errors.Is(err, records.ErrUnrecorded) {
		w.unrecorded = err
	}
	switch {
	case errors.Is(err, errNotLocked), errors.Is(err, ErrPinConflict):
		w.left = append(w.left, call.Key)
	case err != nil, chosen.warning != "": // Refresh reports it
		w.isOutdated = true
	case w.dir.isCurrent(config.ModuleEntry{Key: call.Key, Source: source.ForTool(), Version: chosen.pkg.Version}, chosen.pkg):
		w.served = append(w.served, w.dir.old[call.Key])
	default:
		w.isOutdated = true
	}
}

// IsOutdated reports whether the directory needs Refresh: check has found a difference, or modules.json lacks one of records with its
// present source, as for a new local call. records are those of the configuration that was read. The calls below one that is left to
// Terraform are ignored. For a release that compares sources as text, records are ignored altogether.
func (w *Watch) IsOutdated(records []config.ModuleEntry) bool {
	if w.locked.ComparesText { // such a release records local calls as written, and asks for init if one is new
		return w.isOutdated
	}
	isNewCall := func(r config.ModuleEntry) bool { return w.dir.old[r.Key].Source != r.Source && !w.isLeft(r.Key) }
	return w.isOutdated || slices.ContainsFunc(w.dir.asToolRecords(records), isNewCall)
}

// Calls returns the remote calls that were checked while the configuration was read.
func (w *Watch) Calls() []records.Call { return w.calls }

// Verify returns a warning about the unverified modules that a command would run: those that are not locked, or that Terraform has
// downloaded. Under --locked, it returns ErrUnverified instead, or records.ErrUnrecorded if any call's version is undecided. It ignores the
// calls of tests unless the command is `test`. For a saved plan, it considers only downloaded copies.
func (w *Watch) Verify(c Command) (Result, error) {
	var calls []unlockedCall
	for _, key := range slices.Sorted(maps.Keys(w.unverified)) {
		switch u := w.unverified[key]; {
		case u.call.InTest() && c.Line.Command != "test":
		case c.Line.PlanFile() != "" && !w.dir.isDownload(key): // the plan has its own configuration, and the copy was served
		default:
			calls = append(calls, u)
		}
	}
	switch {
	case c.OnlyLocked && w.unrecorded != nil: // a saved plan gets no Refresh
		return Result{}, w.unrecorded
	case len(calls) == 0:
		return Result{}, nil
	case c.OnlyLocked:
		return Result{}, w.locked.refusal(calls)
	}
	return Result{Warnings: []string{w.locked.unlockedWarning("these modules are unverified, because they are not locked", calls)}}, nil
}

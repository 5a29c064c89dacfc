package backend

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// factors are all that the decision about an init depends on.
type factors struct {
	Setup
	note        Note
	record      tfcli.InitializedBackend // the target's
	initialized bool                     // the target has a record file, possibly without a backend
	plain       tfcli.InitializedBackend // the plain tool's
	plainFile   Write                    // see Note.PlainFile

	line       tfcli.CommandLine // of init
	byHand     bool              // init is the user's command
	given      tfcli.Settings    // by -backend-config
	typed      map[string]string // those that are not from TF_CLI_ARGS*, as Note.Typed has them
	isUpstream bool              // see target.Root
	context    stateaddr.Context

	hasDefaultState bool            // the working directory has state of the implicit backend
	keepsLocalState bool            // the launcher migrates, so init must leave that state alone
	otherStates     []tfcli.Backend // see OtherStates; only if the user migrates
}

// decision says what to record before init, and what to tell it.
type decision struct {
	adopt     bool                     // copy the plain tool's record
	moved     *tfcli.Backend           // a local backend with absolute paths, whose working directory changes
	record    tfcli.InitializedBackend // what init is to find
	rewrite   bool                     // record differs from the file
	note      Note
	settings  tfcli.Settings // for -backend-config; with nil, init keeps the recorded ones
	files     []string       // for -backend-config, before settings
	overrides tfcli.Settings // for -backend-config, after the user's
	flags     []tfcli.Flag
}

// errDiverged says that plain init has moved to another state than the one that the target was initialized with.
var errDiverged = errors.New("different backends")

// errPassesOverPlain says that the flags of an init would make it use, or migrate from, another state than plain init has chosen.
var errPassesOverPlain = errors.New("passes over the plain tool's settings")

// ambiguousSources says that a migration could start from several backends.
type ambiguousSources []tfcli.Backend

func (ambiguousSources) Error() string { return "several states to migrate" }

// decide keeps the record true to where the state is, so that init stops at a change and at nothing else.
func decide(f factors) (decision, error) {
	d := decision{note: f.note, record: f.record}
	d.note.Declared = f.Declared != nil
	if f.Declared != nil {
		return f.decideDeclared(d)
	}
	d = f.keepTyped(f.relocate(f.follow(d)))
	if f.isUpstream && f.line.Has("backend-config") { // it is read with the shell's settings, also if they are a change
		d.record, d.rewrite = tfcli.InitializedBackend{}, true
	}
	d = f.chooseSettings(d)
	if err := f.checkPlain(d); err != nil {
		return d, err
	}
	return f.chooseSource(d)
}

// wanted returns the backend that init arrives at if it is given settings.
func (f factors) wanted() tfcli.Backend { return f.Effective().With(f.given) }

func (f factors) address(b tfcli.Backend) stateaddr.Address { return stateaddr.Of(b, f.context) }

// outcome returns the backend that init arrives at, unless it stops for a change.
func (f factors) outcome(d decision) tfcli.Backend {
	isConfigured := d.settings != nil || len(f.given) > 0 || f.line.Enabled("reconfigure")
	mayOverrideBlock := !f.byHand && !f.note.AsWritten && f.note.Attribute == f.Attributes // by the last init, which has succeeded
	if d.record.Found && !isConfigured && (mayOverrideBlock || f.AgreesWith(d.record.Backend)) {
		return d.record.Backend
	}
	return f.Effective().With(d.settings).With(f.given).With(d.overrides)
}

// migrates ignores TF_CLI_ARGS*, which is no decision about one root's state.
func (f factors) migrates() bool {
	return f.line.Typed().Enabled("migrate-state") || f.line.Typed().Enabled("force-copy")
}

// copies reports whether terraform's init would migrate, also for a flag in TF_CLI_ARGS*.
func (f factors) copies() bool {
	return (f.line.Enabled("force-copy") || f.line.Enabled("migrate-state")) && !f.line.Enabled("reconfigure") && !f.line.Disabled("backend")
}

// follow takes over the plain tool's record, which has the settings of a partial configuration. The target follows it
// until it gets backend settings of its own.
func (f factors) follow(d decision) decision {
	hasRunImplicitly := f.note.Dir != "" && f.Block == nil
	isFirst := !f.initialized && !hasRunImplicitly
	configures := f.Replacement != nil || f.line.Has("backend-config", "force-copy", "migrate-state", "reconfigure")
	plain, own := f.plain.In(f.Source), f.record.In(f.Dir)
	d.note.Plain, d.note.PlainFile, d.note.Follows = f.Identity(plain), f.plainFile, (isFirst || f.note.Follows) && !configures
	mayDiffer := plain.Type != tfcli.Local || !own.Config.Includes(plain.Config) // Identity omits credentials and workspace_dir
	if d.note.Follows && f.canFollow() && (isFirst || d.note.Plain != f.note.Plain || d.note.Plain == f.Identity(own) && mayDiffer) {
		return decision{adopt: true, record: f.plain, note: f.adoptedNote()}
	}
	return d
}

func (f factors) canFollow() bool {
	isForeignLocal := f.plain.Type == tfcli.Local && f.Source != f.Package
	return f.plain.Found && f.Replacement == nil && !isForeignLocal
}

// checkPlain stops an init that would use or copy other states than plain init has chosen last. Its record may also be older than the
// code, so only the user can tell which are meant, by an init that copies nothing.
func (f factors) checkPlain(d decision) error {
	switch {
	case !f.canFollow(): // the plain tool has no record that applies to the target
		return nil
	case d.note.Follows: // the target takes that record
		return nil
	case f.byHand && !f.copies(): // this init tells which states are meant
		return nil
	case !f.plainHasChosenLast(d):
		return nil
	}

	plain, own := f.plain.In(f.Source), d.record.In(f.Dir)
	if f.startsWithoutRecord(d) {
		if f.migrates() { // Init.MigratesPastPlain sees to a typed migration
			return nil
		}
		if f.address(plain.With(f.given)).Differs(f.address(f.outcome(d))) {
			return errPassesOverPlain
		}
		return nil
	}

	isRepeated := f.note.Plain == d.note.Plain
	switch {
	case f.Identity(plain) == f.Identity(own) && plain.Config.Text("workspace_dir") == own.Config.Text("workspace_dir"):
		return nil
	case isRepeated && f.haveSameStates(plain, own): // as when the target adds max_retries
		return nil
	case f.copies():
		return errPassesOverPlain
	}
	return fmt.Errorf("%w: %s", errDiverged, f.difference(plain, own))
}

// plainHasChosenLast reports whether the latest choice of states is that of plain init, and not the target's.
func (f factors) plainHasChosenLast(d decision) bool {
	isSameStore := f.note.PlainFile.Store == f.plainFile.Store // not so in a restored CI artifact
	switch {
	case f.note.Plain != d.note.Plain: // plain init has changed its backend settings, or the target has never compared the records
		return true
	case isSameStore && f.note.PlainFile != f.plainFile: // plain init was repeated
		return true
	case f.note.Follows && !f.note.AsWritten: // the target may have its states from plain init's -backend-config
		return true
	}
	return f.copies() && !d.record.Found // the target has no backend of its own to copy from
}

// startsWithoutRecord reports whether init goes by the code and its flags, and not by the target's record.
func (f factors) startsWithoutRecord(d decision) bool {
	if f.copies() { // a record is the source of the copy
		return !d.record.Found
	}
	return f.line.Has("backend-config", "reconfigure")
}

// haveSameStates also compares another workspace, since some settings locate only those.
func (f factors) haveSameStates(a, b tfcli.Backend) bool {
	isSame := func(workspace string) bool {
		f.context.Workspace = workspace
		return f.address(a).Same(f.address(b))
	}
	return isSame(tfcli.DefaultWorkspace) && isSame("other")
}

// difference returns the addresses of two backends. Those may be equal, as when only workspace_dir differs. It then names the settings.
func (f factors) difference(a, b tfcli.Backend) string {
	if f.address(a).String() != f.address(b).String() {
		return fmt.Sprintf("they select %s and %s", f.address(a), f.address(b))
	}
	names := slices.Sorted(maps.Keys(WithoutCredentials(a.Config.With(b.Config))))
	names = slices.DeleteFunc(names, func(name string) bool { return reflect.DeepEqual(a.Config[name], b.Config[name]) })
	return "they differ in " + strings.Join(names, ", ")
}

func (f factors) adoptedNote() Note {
	return Note{Dir: fsutil.Relative(f.Checkout, f.Source), Plain: f.Identity(f.plain.In(f.Source)), PlainFile: f.plainFile, Follows: true}
}

// relocate makes the record valid for the working directory.
func (f factors) relocate(d decision) decision {
	from := f.Dir
	if d.record.Found {
		from = filepath.Join(f.Checkout, d.note.Dir)
	}
	d.note.Dir = fsutil.Relative(f.Checkout, f.Dir)
	isLocal := d.record.Type == tfcli.Local
	if from != f.Dir {
		d.note.Moved = isLocal || f.Replacement != nil
	}
	if d.note.Moved && isLocal {
		d.moved = new(d.record.In(from))
		d.record = f.respell(*d.moved)
		d.rewrite = true
	}
	return d
}

// respell records a local backend with its paths as the configuration spells them, where they mean the same.
func (f factors) respell(absolute tfcli.Backend) tfcli.InitializedBackend {
	b := absolute.With(nil)
	written := f.Effective()
	for name := range tfcli.LocalDefaults {
		if path := b.Config.Text(name); path == written.In(f.Dir).Config.Text(name) {
			b.Config[name] = written.Config[name]
		} else if fsutil.IsWithin(f.Checkout, path) {
			b.Config[name] = fsutil.Relative(f.Dir, path)
		}
	}
	needsNoRecord := f.isImplicit() && len(b.Config.With(nil)) == 0
	return tfcli.InitializedBackend{Backend: b, Found: !needsNoRecord}
}

// chooseSettings passes settings only where that is necessary. Any make init forget those that -backend-config has
// once added.
func (f factors) chooseSettings(d decision) decision {
	edited := d.note.Attribute != "" && d.note.Attribute != f.Attributes
	startsAnew := edited || !d.record.Found || f.line.Enabled("reconfigure")
	onlyMoved := d.note.Moved && !startsAnew
	userConfigures := f.byHand || len(f.given) > 0
	switch {
	case onlyMoved && f.AgreesWith(d.record.Backend):
		d.settings = d.record.Config.With(nil)
	case f.HasOverride(), f.Block == nil: // an override file has the attribute's settings
	case f.Replacement != nil:
		if startsAnew || userConfigures || d.note.Moved {
			d.settings = f.Effective().Config
			d.note.Attribute = unknownAttributes
		}
	case edited && f.Block.Type != tfcli.Cloud:
		d.settings = tfcli.Settings{} // without any, init would keep the settings of the removed attribute
		d.note.Attribute = unknownAttributes
	}
	return d
}

// keepTyped repeats the settings of the user's init, which the flags of TF_CLI_ARGS* would make the automatic one forget. Each lasts until
// those flags have a new value for it. No digest of a credential is kept, so theirs is always new.
func (f factors) keepTyped(d decision) decision {
	switch {
	case !f.line.Has("backend-config", "reconfigure"), f.line.Disabled("backend"): // init keeps the record
	case f.byHand, !d.record.Found, d.record.Type != f.Written().Type:
		d.note.Typed = f.typed
	default:
		d.note.Typed = map[string]string{}
		for name, former := range f.note.Typed {
			if f.given[name] == nil || digest.Of(f.given[name]) == former {
				d.note.Typed[name], d.overrides = former, d.overrides.With(tfcli.Settings{name: d.record.Config[name]})
			}
		}
	}
	return d
}

// chooseSource sets the backend from which init migrates.
func (f factors) chooseSource(d decision) (decision, error) {
	if f.migrates() {
		sources := d.note.Bypassed
		if !d.record.Found && !f.line.Enabled("force-copy") { // the backend may have newer state, so terraform must ask
			sources = f.otherStates
		}
		if len(sources) > 1 {
			return d, ambiguousSources(sources)
		}
		if len(sources) == 1 {
			return d.withRecord(sources[0]), nil
		}
	}
	isFirstInit := !d.record.Found || f.line.With(d.flags...).Enabled("reconfigure")
	if isFirstInit && f.hasDefaultState && f.sparesDefaultState() {
		d.flags = []tfcli.Flag{tfcli.Option("reconfigure", "false")}
		return d.withRecord(f.wanted().With(d.overrides)), nil
	}
	return d, nil
}

// sparesDefaultState reports whether a first init must not move or erase the state of the implicit backend.
func (f factors) sparesDefaultState() bool {
	if f.Replacement != nil || f.Declared != nil { // it may be another root's; guard.CheckState decides instead
		return true
	}
	if f.isImplicit() {
		return false
	}
	wanted := f.wanted().In(f.Dir)
	isInPlace := wanted.Type == tfcli.Local && wanted.Config.Includes(tfcli.Backend{Type: tfcli.Local}.In(f.Dir).Config)
	return f.keepsLocalState || isInPlace // init would ask to migrate the workspaces onto themselves
}

func (d decision) withRecord(b tfcli.Backend) decision {
	d.record = tfcli.InitializedBackend{Backend: b, Found: true}
	d.rewrite = true
	return d
}

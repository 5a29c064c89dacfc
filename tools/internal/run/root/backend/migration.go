package backend

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// Errors of a migration.
var (
	ErrMigration  = errors.New("the state was not migrated")
	ErrOtherOwner = errors.New("the old state belongs to another root module")
)

// Flags of init that terraform does not have.
const (
	fromFlag       = "from"
	fromConfigFlag = "from-config"
)

// Origin says how a Source is known.
type Origin int

// The origins.
const (
	Named    Origin = iota // by -from
	Recorded               // the root has used it in this checkout
	Guessed                // see otherStates
)

// Source is a state that a migration may copy.
type Source struct {
	Origin  Origin
	Address stateaddr.Address

	backend   tfcli.Backend // with absolute paths
	workspace string
}

// CopiesState reports whether the user's init is a migration that the launcher carries out. terraform's own copies every
// workspace, also over the newer state of a root that has already moved.
func (b *Binding) CopiesState(line tfcli.CommandLine) bool {
	if line.Has(fromFlag, fromConfigFlag) {
		return true
	}
	return b.Declared != nil && asksForMigration(line) || b.movesToCloud(line)
}

// movesToCloud reports whether terraform would offer to migrate a declared root's workspaces to a cloud block.
func (b *Binding) movesToCloud(line tfcli.CommandLine) bool {
	if b.Declared == nil || b.Written().Type != tfcli.Cloud || line.Enabled("reconfigure") || line.Disabled("backend") {
		return false
	}
	record := b.t.Store.Record()
	return record.Found && record.Type != tfcli.Cloud || !record.Found && b.hasDefaultState()
}

func asksForMigration(line tfcli.CommandLine) bool {
	return line.Enabled("migrate-state") || line.Enabled("force-copy")
}

// Sources returns the states that a migration may start from. A recorded one comes before the guessed ones.
func (b *Binding) Sources(line tfcli.CommandLine) ([]Source, error) {
	switch {
	case !asksForMigration(line) && !b.movesToCloud(line):
		return nil, fmt.Errorf("%w: -from and -from-config need -migrate-state", ErrMigration)
	case line.Typed().Enabled("reconfigure"), line.Disabled("backend"):
		return nil, fmt.Errorf("%w: -reconfigure and -backend=false exclude a migration. Remove them", ErrMigration)
	case b.Declared == nil && !line.Has(fromFlag):
		return nil, fmt.Errorf("%w: -from-config needs -from", ErrMigration)
	}
	wanted, err := b.wanted(withoutMigration(line))
	if err != nil {
		return nil, err
	}
	if named := line.Only(fromFlag); len(named) > 0 {
		source, err := b.namedSource(named[len(named)-1].Value, wanted)
		return []Source{source}, err
	}
	var sources []Source
	if recorded, hasLeft := b.recordedSource(wanted); hasLeft {
		sources = append(sources, recorded)
	}
	others := b.note().Bypassed
	if len(others) == 0 {
		others = b.otherStates(wanted)
	}
	for _, other := range others {
		sources = append(sources, b.source(Guessed, other, Workspace(b.t)))
	}
	return sources, nil
}

func withoutMigration(line tfcli.CommandLine) tfcli.CommandLine {
	return line.Without("migrate-state", "force-copy", fromFlag, fromConfigFlag)
}

// wanted returns the backend that the user's init arrives at, with absolute paths.
func (b *Binding) wanted(line tfcli.CommandLine) (tfcli.Backend, error) {
	f := b.facts(line, true)
	d, err := decide(f)
	if err != nil {
		return tfcli.Backend{}, b.explain(err)
	}
	return f.outcome(d).In(b.Dir), nil
}

func (b *Binding) source(origin Origin, backend tfcli.Backend, workspace string) Source {
	c := b.context()
	c.Workspace = workspace
	return Source{Origin: origin, Address: stateaddr.Of(backend, c), backend: backend, workspace: workspace}
}

// namedSource reaches an address with the credentials and the server of the new backend, if that is of the same type.
func (b *Binding) namedSource(reference string, wanted tfcli.Backend) (Source, error) {
	old, workspace, err := stateaddr.Reach(reference, b.Checkout)
	if err != nil {
		return Source{}, fmt.Errorf("-from: %w", err)
	}
	source := b.source(Named, inheritAccess(old, wanted), workspace)
	_, source.Address.Location, _ = strings.Cut(reference, ":") // -from-config may yet complete the settings
	return source, nil
}

func inheritAccess(old, other tfcli.Backend) tfcli.Backend {
	switch {
	case old.IsHosted() && other.IsHosted():
		return old.With(tfcli.Settings{"hostname": other.Config["hostname"], "token": other.Config["token"]})
	case old.Type != other.Type, old.Type == tfcli.Local:
		return old
	}
	ofOtherState := tfcli.Settings{"lock_address": nil, "unlock_address": nil, "table_name": nil}
	return other.With(ofOtherState).With(old.Config)
}

// recordedSource returns the state that the root has last used in this checkout, and whether it now has another.
func (b *Binding) recordedSource(wanted tfcli.Backend) (source Source, hasLeft bool) {
	record := b.t.Store.Record()
	workspace := Workspace(b.t)
	if hasRun := b.note().Dir != ""; hasRun && b.Declared != nil {
		workspace = cmp.Or(readSelections(b.t).own, usedUndeclared(b.t), workspace)
	}
	keepsWorkspace := workspace == Workspace(b.t)
	source = b.source(Recorded, record.In(filepath.Join(b.Checkout, cmp.Or(b.note().Dir, b.t.Show(b.Dir)))), workspace)
	if !record.Found {
		return source, !keepsWorkspace
	}
	if source.Address.IsKnown() {
		return source, !source.Address.Same(b.source(Recorded, wanted, Workspace(b.t)).Address)
	}
	keepsSettings := record.Type == wanted.Type && record.Config.Includes(withoutCredentials(wanted.Config))
	return source, !keepsSettings || !keepsWorkspace
}

// CheckOwner refuses to copy a state that another root has. Both would then manage the same resources.
func (b *Binding) CheckOwner(source Source) error { return b.ownedBy(b.owner(source), source) }

// CheckAllOwners is CheckOwner before a copy, which is worth asking Bazel too.
func (b *Binding) CheckAllOwners(ctx context.Context, source Source) error {
	if err := b.CheckOwner(source); err != nil {
		return err
	}
	owner, err := b.queriedOwner(ctx, source)
	if err != nil {
		b.t.Say("Warning: cannot tell whether a root that a macro declares has %s: %v", source.Address, err)
	}
	return b.ownedBy(owner, source)
}

func (b *Binding) ownedBy(owner string, source Source) error {
	if owner == "" {
		return nil
	}
	return fmt.Errorf("%w: %s has %s.\nTo leave it there, and use the present backend of %s as it is: bazel run %[4]s -- init -reconfigure\n"+
		"If it is the state of %[4]s, first delete %[2]s or give it another address", ErrOtherOwner, owner, source.Address, b.t.Label)
}

// ExplainChange returns the ways on for a root whose automatic init has stopped for a changed backend.
func (b *Binding) ExplainChange() (advice string, err error) {
	source, _ := b.recordedSource(b.Effective().In(b.Dir))
	if err := b.CheckOwner(source); err != nil {
		return "", err
	}
	from := ""
	if source.Address.IsKnown() {
		from = " from " + source.Address.String()
	}
	return fmt.Sprintf("To copy the state%s: bazel run %s -- init -migrate-state\n"+
		"If it is already copied, or belongs to another root module: bazel run %[2]s -- init -reconfigure", from, b.t.Label), nil
}

// Ambiguous returns the error for several guessed sources.
func (b *Binding) Ambiguous(sources []Source) error {
	var commands []string
	for _, source := range sources {
		commands = append(commands, stateaddr.MigrationAdvice(b.t.Label, source.Address, b.Address()))
	}
	return fmt.Errorf("%w: several states could be that of %s. Choose one:\n%s", ErrBypassedState, b.t.Label, strings.Join(commands, "\n"))
}

// Release makes the next init leave the recorded backend without migrating anything, and returns its command line. Settings that an
// earlier init has added are kept.
func (b *Binding) Release(line tfcli.CommandLine) (tfcli.CommandLine, error) {
	b.keepsLocalState = true
	line = withoutMigration(line)
	if b.Declared != nil {
		if err := fsutil.Save(b.t.Store.Binding("workspace"), Workspace(b.t)); err != nil {
			return line, err
		}
		return line, os.RemoveAll(b.t.Store.Data(tfcli.RecordFile))
	}
	d, err := decide(b.facts(line, true))
	keepsRecord := err == nil && d.record.Found && b.agreesWith(d.record.Backend)
	if keepsRecord && !line.Has("backend-config") {
		return line, nil
	}
	if b.Written().Type != tfcli.Cloud { // which refuses the flag
		line = line.With(tfcli.Switch("reconfigure"))
	}
	return line, os.RemoveAll(b.t.Store.Data(tfcli.RecordFile))
}

// fromConfig returns -from-config as flags for the init of the old backend.
func fromConfig(line tfcli.CommandLine, caller string) []tfcli.Flag {
	flags := slices.Clone(line.Only(fromConfigFlag))
	for i, f := range flags {
		if isFile := !strings.Contains(f.Value, "="); isFile {
			f.Value = fsutil.Absolute(caller, f.Value)
		}
		flags[i] = tfcli.Option("backend-config", f.Value)
	}
	return flags
}

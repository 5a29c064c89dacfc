// Package migration copies the state of one workspace to a root's backend, in the place of `terraform init -migrate-state`.
package migration

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"

	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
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
	Guessed                // see backend.OtherStates and PlainSources
)

// Source is a state that a migration may copy.
type Source struct {
	Origin  Origin
	Address stateaddr.Address

	backend   tfcli.Backend // with absolute paths
	workspace string
}

// IsRequested reports whether the user's init is a migration that the launcher carries out. terraform's own copies every
// workspace, also over the newer state of a root that has already moved.
func IsRequested(b *backend.Binding, line tfcli.CommandLine) bool {
	if line.Has(fromFlag, fromConfigFlag) {
		return true
	}
	if b.Declared != nil {
		return asksForMigration(line) || movesToCloud(b, line)
	}
	return b.Replacement == nil && backend.NewInit(b).MigratesPastPlain(line) // with a backend attribute, the next plan stops
}

// movesToCloud reports whether terraform would offer to migrate a declared root's workspaces to a cloud block.
func movesToCloud(b *backend.Binding, line tfcli.CommandLine) bool {
	if b.Declared == nil || b.Written().Type != tfcli.Cloud || line.Enabled("reconfigure") || line.Disabled("backend") {
		return false
	}
	record := b.Target.Store.Initialized()
	if !record.Found {
		plain := backend.PlainRecord(b.Target)
		return b.HasDefaultState() || plain.Found && plain.Type != tfcli.Cloud
	}
	return record.Type != tfcli.Cloud
}

func asksForMigration(line tfcli.CommandLine) bool {
	return line.Enabled("migrate-state") || line.Enabled("force-copy")
}

// Sources returns the states that a migration may start from. A recorded one comes before the guessed ones.
func Sources(b *backend.Binding, line tfcli.CommandLine) ([]Source, error) {
	switch {
	case !asksForMigration(line) && !movesToCloud(b, line):
		return nil, fmt.Errorf("%w: -from and -from-config need -migrate-state", backend.ErrMigration)
	case line.Typed().Enabled("reconfigure"), line.Disabled("backend"):
		return nil, fmt.Errorf("%w: -reconfigure and -backend=false exclude a migration. Remove them", backend.ErrMigration)
	case b.Declared == nil && line.Has(fromConfigFlag) && !line.Has(fromFlag):
		return nil, fmt.Errorf("%w: -from-config needs -from", backend.ErrMigration)
	}
	wanted, err := backend.NewInit(b).Predict(WithoutFlags(line), true)
	if err != nil {
		return nil, err
	}
	if named := line.Only(fromFlag); len(named) > 0 {
		source, err := namedSource(b, named[len(named)-1].Value, wanted)
		return []Source{source}, err
	}
	var sources []Source
	if recorded, hasLeft := recordedSource(b, wanted); hasLeft {
		sources = append(sources, recorded)
	}
	others := backend.OwnNote(b.Target).Bypassed
	if len(others) == 0 {
		others = backend.OtherStates(b, wanted)
	}
	for _, other := range others {
		sources = append(sources, NewSource(b, Guessed, other, backend.Workspace(b.Target)))
	}
	return sources, nil
}

// WithoutFlags returns the init that follows a migration.
func WithoutFlags(line tfcli.CommandLine) tfcli.CommandLine {
	return line.Without("migrate-state", "force-copy", fromFlag, fromConfigFlag)
}

// NewSource returns a workspace of a backend whose paths are absolute.
func NewSource(b *backend.Binding, origin Origin, old tfcli.Backend, workspace string) Source {
	return Source{Origin: origin, Address: b.AddressOf(old, workspace), backend: old, workspace: workspace}
}

// namedSource reaches an address with the credentials and the server of the new backend, if that is of the same type.
func namedSource(b *backend.Binding, reference string, wanted tfcli.Backend) (Source, error) {
	old, workspace, err := stateaddr.Reach(reference, b.Checkout)
	if err != nil {
		return Source{}, fmt.Errorf("-from: %w", err)
	}
	source := NewSource(b, Named, inheritAccess(old, wanted), workspace)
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
func recordedSource(b *backend.Binding, wanted tfcli.Backend) (source Source, hasLeft bool) {
	record := b.Target.Store.Initialized()
	workspace := backend.LastWorkspace(b.Target)
	source = NewSource(b, Recorded, record.In(filepath.Join(b.Checkout, cmp.Or(backend.OwnNote(b.Target).Dir, b.Target.Show(b.Dir)))), workspace)
	if !record.Found {
		return source, workspace != backend.Workspace(b.Target)
	}
	return source, source.differsFrom(b, wanted)
}

// differsFrom reports whether the source is another state than the one that the root has with a backend.
func (s Source) differsFrom(b *backend.Binding, wanted tfcli.Backend) bool {
	workspace := backend.Workspace(b.Target)
	if s.Address.IsKnown() {
		return !s.Address.Same(b.AddressOf(wanted, workspace))
	}
	keepsSettings := s.backend.Type == wanted.Type && s.backend.Config.Includes(backend.WithoutCredentials(wanted.Config))
	return !keepsSettings || s.workspace != workspace
}

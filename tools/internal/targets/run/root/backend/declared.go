package backend

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/digest"
	"rules_tf_mirror/tools/internal/format/hclfile"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// Declaration has backend_files and backend_config.
type Declaration struct {
	Files    []string
	Settings tfcli.Settings // of both
	Digest   string
}

func readDeclaration(t *target.Root) *Declaration {
	if !t.IsDeclared() {
		return nil
	}
	d := &Declaration{Files: t.BackendPaths}
	var contents []string
	for _, file := range d.Files {
		d.Settings = d.Settings.With(tfcli.SettingsOf(hclfile.ReadValues(file)))
		contents = append(contents, digest.File(file))
	}
	d.Settings = d.Settings.With(t.BackendConfig)
	d.Digest = digest.Of(contents, t.BackendConfig)
	return d
}

// CheckDeclaration stops a declared root whose settings terraform would ignore, or whose command names another state.
func (s Setup) CheckDeclaration(t *target.Root, line tfcli.CommandLine) error {
	if s.Declared == nil {
		return nil
	}
	hasSettings := len(s.Declared.Files)+len(s.Declared.Settings) > 0
	hasBackend := s.Replacement != nil || s.Block != nil && s.Block.Type != tfcli.Cloud
	if hasSettings && !hasBackend {
		return fmt.Errorf("backend_files and backend_config of %s add to a backend block, and the module has none.\n"+
			"Add one, such as `terraform { backend \"s3\" {} }`. With a cloud block, use the workspace attribute", t.Label)
	}
	namesStateFile := line.HasOption("state") || line.PlansOrApplies() && line.Has("state-out")
	if namesStateFile && !t.IsUpstream {
		return fmt.Errorf("%w: -state and -state-out would bypass the backend of %s. Remove them", ErrContradiction, t.Label)
	}
	return nil
}

// contradiction names the -backend-config settings that a declared root refuses.
type contradiction []string

func (contradiction) Error() string { return "contradicting settings" }

var errNoBackend = errors.New("init would skip the backend")

// decideDeclared takes the settings from the attributes at every init. The record only tells whether the state's address
// has changed, at which init stops.
func (f factors) decideDeclared(d decision) (decision, error) {
	if names := f.contradictions(); len(names) > 0 {
		if !f.isUpstream {
			return d, contradiction(names)
		}
		d.overrides = tfcli.Settings{}
		for _, name := range names {
			d.overrides[name] = f.Effective().Config[name] // null restores the default
		}
	}
	if f.line.Disabled("backend") && !f.byHand {
		return d, errNoBackend
	}
	d.note.Follows = false
	d = f.relocate(d)
	if f.Written().Type == tfcli.Cloud {
		return f.decideCloud(d), nil
	}
	if f.isImplicit() { // it takes no settings
		return d, nil
	}
	d.files = f.Declared.Files
	d.settings = f.declaredSettings()
	d.note.Attribute = unknownAttributes
	keepsState := d.record.Found && f.address(d.record.Backend).Same(f.address(f.outcome(d)))
	if keepsState { // other settings, such as credentials, may change freely
		d.flags = []tfcli.Flag{tfcli.Switch("reconfigure")}
	}
	return f.chooseSource(d)
}

// decideCloud keeps init from migrating to a cloud block, which it does for all workspaces of the recorded or the implicit backend, and
// without a flag. It migrates nothing from one cloud block to another.
func (f factors) decideCloud(d decision) decision {
	if !d.record.Found && f.hasDefaultState || f.line.Enabled("reconfigure") {
		return d.withRecord(f.Effective())
	}
	return d
}

// declaredSettings returns the settings of the attributes. Local paths are included, as they are for the working directory.
func (s Setup) declaredSettings() tfcli.Settings {
	effective := s.Effective()
	if effective.Type == tfcli.Local || s.Replacement != nil {
		return effective.Config
	}
	return s.Declared.Settings
}

// contradictions returns the given settings that differ from an attribute, or that move the state. The shell may supply
// what the address lacks, such as a bucket or an endpoint.
func (f factors) contradictions() (names []string) {
	declared := f.declaredSettings()
	for _, name := range slices.Sorted(maps.Keys(f.given)) {
		given := tfcli.Settings{name: f.given[name]}
		differs := declared[name] != nil && !declared.Includes(given)
		if differs || f.moves(name) {
			names = append(names, name)
		}
	}
	return names
}

// moves reports whether a given setting changes an address that is known without it.
func (f factors) moves(name string) bool {
	with := f.address(f.wanted())
	without := f.address(f.wanted().With(tfcli.Settings{name: f.Effective().Config[name]}))
	namesServer := without.Server != "" || without.Tenant != "" || f.Effective().Config[name] != nil
	changesServer := namesServer && without.Differs(with)
	return without.IsKnown() && (without.Location != with.Location || changesServer)
}

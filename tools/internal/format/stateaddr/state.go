package stateaddr

import (
	"slices"
	"strings"

	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/tfcli"
)

// ShellOrganization stands for the organization that TF_CLOUD_ORGANIZATION names at run time.
const ShellOrganization = "$TF_CLOUD_ORGANIZATION"

// State is a backend with all its settings. It is zero if they are computed.
type State struct {
	Type     string
	Settings map[string]cty.Value
	Address  Address
}

// Locate returns a state whose address is unknown if it depends on an unknown setting.
func Locate(backend string, settings map[string]cty.Value, c Context) State {
	assuming := func(text string) Address {
		known, _ := cty.Transform(cty.ObjectVal(settings), func(_ cty.Path, value cty.Value) (cty.Value, error) {
			if !value.IsKnown() && (value.Type() == cty.String || value.Type() == cty.DynamicPseudoType) {
				return cty.StringVal(text), nil
			}
			return value, nil
		})
		return Of(tfcli.Backend{Type: backend, Config: tfcli.SettingsOf(known.AsValueMap())}, c)
	}
	s := State{Type: backend, Settings: settings, Address: assuming("one")}
	if !cty.ObjectVal(settings).IsWhollyKnown() && !s.Address.Same(assuming("other")) {
		s.Address = Address{}
	}
	return s
}

// Backend returns the type and the settings.
func (s State) Backend() tfcli.Backend {
	return tfcli.Backend{Type: s.Type, Config: tfcli.SettingsOf(s.Settings)}
}

// Settings by which backends name a state, and the place of many states. None holds a credential.
var (
	namingSettings  = []string{"key", "name", "path", "prefix", "schema_name", "secret_suffix"}
	placingSettings = []string{"bucket", "container_name", "namespace", "storage_account_name", "table_name", "workspace_key_prefix"}
)

// IsLocating reports whether a backend's setting chooses a state on a server, and has no say in which server gets the credentials.
func IsLocating(setting string) bool {
	isHost := setting == "storage_account_name"
	return !isHost && (slices.Contains(namingSettings, setting) || slices.Contains(placingSettings, setting) || setting == "workspace_dir")
}

// OutlinedSettings returns the settings that the location of an outline consists of, with the workspace if it is not the default one.
func OutlinedSettings(a Address) tfcli.Settings {
	settings := tfcli.Settings{}
	name := ""
	for part := range strings.SplitSeq(a.Location, ",") {
		if setting, value, _ := strings.Cut(part, "="); isOutlined(setting) {
			name = setting
			settings[name] = value
		} else if name != "" { // the value has a comma
			settings[name] = settings.Text(name) + "," + part
		}
	}
	return settings
}

func isOutlined(setting string) bool {
	return slices.Contains(namingSettings, setting) || slices.Contains(placingSettings, setting) || setting == "workspace"
}

// Outline returns the address, to compare it with that of the same root at another time. If the shell completes the backend, or the
// backend is not understood, the location consists of the settings that the code has, such as "key=db/prod".
func (s State) Outline() Address {
	if s.Address.IsKnown() || s.Address.Backend == "" {
		return s.Address
	}
	settings := tfcli.SettingsOf(s.Settings)
	spell := func(names []string) (parts []string) {
		for _, name := range names {
			if value := settings.Text(name); value != "" {
				parts = append(parts, name+"="+value)
			}
		}
		return parts
	}
	parts := spell(namingSettings)
	if s.Address.Workspace != tfcli.DefaultWorkspace {
		parts = append(parts, "workspace="+s.Address.Workspace)
	}
	if len(parts) == 0 {
		return s.Address
	}
	location := strings.Join(append(spell(placingSettings), parts...), ",")
	return Address{Backend: s.Type, Location: location, Workspace: s.Address.Workspace}
}

// IsOutline reports whether an address that Outline has returned lacks a part of the location, so that no backend can be derived from it.
func IsOutline(a Address) bool {
	setting, _, isSpelled := strings.Cut(a.Location, "=")
	isSettings := isSpelled && isOutlined(setting)
	organization, _, _ := strings.Cut(a.Location, "/")
	return !a.IsKnown() || isSettings || strings.EqualFold(organization, ShellOrganization)
}

// IsDetermined reports whether the code alone gives the address.
func (s State) IsDetermined() bool {
	organization, _, _ := strings.Cut(s.Address.Location, "/")
	lacksServer := s.Type == "consul" && s.Address.Server == ""
	return s.Address.IsKnown() && !strings.EqualFold(organization, ShellOrganization) && !lacksServer
}

// IsTagged reports whether a hosted backend leaves the choice of the workspace to the user.
func (s State) IsTagged() bool {
	_, hasWorkspaces := s.Settings["workspaces"]
	return hasWorkspaces && !s.Address.IsKnown()
}

// IsPartial reports whether init needs further settings to locate the state.
func (s State) IsPartial() bool {
	if s.Type == "" || s.Type == tfcli.Cloud || s.Address.IsKnown() || s.IsTagged() { // a cloud block takes no backend files
		return false
	}
	return len(s.Settings) == 0 || slices.Contains([]string{"azurerm", "consul", "gcs", tfcli.Remote, "s3"}, s.Type)
}

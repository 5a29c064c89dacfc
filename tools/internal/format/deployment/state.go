package deployment

import (
	"slices"

	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
)

// ShellOrganization stands for the organization that TF_CLOUD_ORGANIZATION names at run time.
const ShellOrganization = "$TF_CLOUD_ORGANIZATION"

// State is a backend with all its settings. It is zero if they are computed.
type State struct {
	Type     string
	Settings map[string]cty.Value
	Address  stateaddr.Address
}

// Locate returns a state whose address is unknown if it depends on an unknown setting.
func Locate(backend string, settings map[string]cty.Value, c stateaddr.Context) State {
	assuming := func(text string) stateaddr.Address {
		known, _ := cty.Transform(cty.ObjectVal(settings), func(_ cty.Path, value cty.Value) (cty.Value, error) {
			if !value.IsKnown() && (value.Type() == cty.String || value.Type() == cty.DynamicPseudoType) {
				return cty.StringVal(text), nil
			}
			return value, nil
		})
		return stateaddr.Of(tfcli.Backend{Type: backend, Config: tfcli.SettingsOf(known.AsValueMap())}, c)
	}
	s := State{Type: backend, Settings: settings, Address: assuming("one")}
	if !cty.ObjectVal(settings).IsWhollyKnown() && !s.Address.Same(assuming("other")) {
		s.Address = stateaddr.Address{}
	}
	return s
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

// Index finds roots by their state.
type Index map[string][]*Evaluated // by location

// Add adds a root, unless its state is unknown.
func (x Index) Add(e *Evaluated) {
	if a := e.State.Address; a.IsKnown() {
		x[a.Location] = append(x[a.Location], e)
	}
}

// Find returns the labels of the roots that have a state.
func (x Index) Find(a stateaddr.Address) (labels []string) {
	for _, e := range x[a.Location] {
		if e.State.Address.Same(a) {
			labels = append(labels, e.Label)
		}
	}
	return labels
}

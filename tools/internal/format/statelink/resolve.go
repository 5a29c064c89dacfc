// Package statelink finds out which root modules read the states of others, and orders them.
package statelink

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/partial"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Root is a root module or a Terragrunt unit, with values for its variables.
type Root struct {
	Label      string // any name that is unique
	State      stateaddr.State
	References []config.Reference
	Context    stateaddr.Context // of its references

	// Resolve uses neither of these.
	OtherStates []stateaddr.State // that it may have instead, as with a file for -backend-config
	Partial     partial.Members   // of the unknown settings of State
}

// Link says that one root reads the state of another.
type Link struct{ Reader, Upstream string }

func (l Link) String() string { return l.Reader + " reads " + l.Upstream }

// Unresolved is a reference that does not lead to exactly one root.
type Unresolved struct {
	config.Reference
	Reader    string
	IsStatic  bool // the state that it names is known
	Why       string
	Locations []string // of the states that it may name; they have no credentials
}

// service is an organization of HCP Terraform, or of a similar host.
type service struct{ host, organization string }

// Resolve returns the distinct links among roots, and the other references. A root's references to itself are neither.
func Resolve(roots []Root) (links []Link, unresolved []Unresolved) {
	index, services := stateaddr.Index{}, []service(nil)
	for _, e := range roots {
		index.Add(e.Label, e.State.Address)
		if s, ok := serviceOf(e.State); ok && !slices.Contains(services, s) {
			services = append(services, s)
		}
	}
	seen := map[Link]bool{}
	for _, e := range roots {
		for _, r := range e.References {
			addresses := addressesOf(r, e.Context, services)
			var labels []string
			for _, a := range addresses {
				labels = append(labels, index.Find(a)...)
			}
			slices.Sort(labels)
			labels = slices.Compact(labels)
			u := Unresolved{Reference: r, Reader: e.Label, IsStatic: len(addresses) > 0}
			u.Locations = xslices.Map(addresses, func(a stateaddr.Address) string { return a.Location })
			switch {
			case slices.Contains(labels, e.Label):
				continue
			case len(labels) == 1:
				if l := (Link{e.Label, labels[0]}); !seen[l] {
					seen[l] = true
					links = append(links, l)
				}
				continue
			case len(labels) > 1:
				u.IsStatic = false
				u.Why = "names the state of several roots, " + strings.Join(labels, " and ")
			case u.IsStatic:
				u.Why = "names a state that no root is known to have"
			default:
				u.Why = "names a state that cannot be determined before planning"
			}
			unresolved = append(unresolved, u)
		}
	}
	return links, unresolved
}

func serviceOf(s stateaddr.State) (service, bool) {
	organization, _, _ := strings.Cut(s.Address.Location, "/")
	return service{s.Address.Server, organization}, tfcli.Backend{Type: s.Type}.IsHosted() && s.Address.IsKnown()
}

// addressesOf returns the states that a reference may name, none if that is unknown.
func addressesOf(r config.Reference, c stateaddr.Context, services []service) (addresses []stateaddr.Address) {
	workspace, isKnown := text(r.Arguments, "workspace")
	if !isKnown {
		return nil
	}
	c.Workspace = workspace
	if r.Type == config.TFEOutputs {
		organization, isKnown := text(r.Arguments, "organization")
		if !isKnown || workspace == "" {
			return nil
		}
		return hostedAddresses(organization, c, services)
	}
	backend, _ := text(r.Arguments, "backend")
	settings, isKnown := settingsOf(r)
	if !isKnown {
		return nil
	}
	if a := stateaddr.Locate(backend, settings, c).Address; a.IsKnown() {
		addresses = append(addresses, a)
	}
	return addresses
}

// settingsOf returns the config argument of a reference.
func settingsOf(r config.Reference) (_ map[string]cty.Value, isKnown bool) {
	settings, isSet := r.Arguments["config"]
	if !isSet {
		return nil, true
	}
	isObject := settings.Type().IsObjectType() || settings.Type().IsMapType()
	if !settings.IsKnown() || settings.IsNull() || !isObject {
		return nil, false
	}
	return settings.AsValueMap(), true
}

// hostedAddresses tries the services of all roots, since a provider block chooses the host and the default organization.
func hostedAddresses(organization string, c stateaddr.Context, services []service) (addresses []stateaddr.Address) {
	const shell = stateaddr.ShellOrganization
	for _, s := range append([]service{{organization: cmp.Or(organization, shell)}}, services...) {
		if organization == "" || strings.EqualFold(s.organization, organization) || strings.EqualFold(s.organization, shell) {
			backend := tfcli.Backend{Type: tfcli.Cloud, Config: tfcli.Settings{"hostname": s.host, "organization": s.organization}}
			addresses = append(addresses, stateaddr.Of(backend, c))
		}
	}
	return addresses
}

// text returns a string argument, which is empty if it is absent or null.
func text(arguments map[string]cty.Value, name string) (value string, isKnown bool) {
	argument, isSet := arguments[name]
	switch {
	case !isSet, argument.IsNull():
		return "", true
	case !argument.IsKnown(), argument.Type() != cty.String:
		return "", false
	}
	return argument.AsString(), true
}

// Describe returns a sentence for each block, with the roots in which it is unresolved. None has a value, which may be secret.
// list joins the labels of roots.
func Describe(unresolved []Unresolved, list func(labels []string) string) (lines []string) {
	readers := map[string][]string{}
	for _, u := range unresolved {
		line := fmt.Sprintf("%s:%d: %s %s", u.File, u.Line, u.Address(), u.Why)
		readers[line] = xslices.AppendNew(readers[line], u.Reader)
	}
	for _, line := range slices.Sorted(maps.Keys(readers)) {
		lines = append(lines, fmt.Sprintf("%s (in %s)", line, list(readers[line])))
	}
	return lines
}

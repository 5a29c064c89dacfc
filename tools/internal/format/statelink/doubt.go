package statelink

import (
	"maps"
	"slices"
	"strings"

	"github.com/zclconf/go-cty/cty"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// Candidates finds the roots that an unresolved reference may mean: those whose state is not known to differ. For example, a script may
// pass the bucket with -backend-config, and then only the keys can be compared.
type Candidates struct {
	byName   map[stateName][]string
	ofKind   map[string][]string // all roots, by the kind of their backend
	nameless map[string][]string // likewise, those whose name is unknown
}

// stateName is the setting that tells the states of one kind of backend apart, such as the key in s3. Either part is empty if it is unknown.
type stateName struct{ kind, name string }

// Group is a list of roots that many references may share.
type Group struct {
	Name   string // unique
	Labels []string
}

// NewCandidates indexes some roots.
func NewCandidates(roots []Root) Candidates {
	c := Candidates{map[stateName][]string{}, map[string][]string{}, map[string][]string{}}
	for _, r := range roots {
		n := nameOf(r.State)
		c.ofKind[n.kind] = append(c.ofKind[n.kind], r.Label)
		if n.name == "" {
			c.nameless[n.kind] = append(c.nameless[n.kind], r.Label)
		} else {
			c.byName[n] = append(c.byName[n], r.Label)
		}
	}
	return c
}

// Of returns the roots whose state has the name in a reference, and the groups of those that it may mean besides. c is the context of the
// reader.
func (all Candidates) Of(r config.Reference, c stateaddr.Context) (namesakes []string, others []Group) {
	n := nameOf(stateOf(r, c))
	switch {
	case n.kind == "":
		for _, kind := range slices.Sorted(maps.Keys(all.ofKind)) {
			others = append(others, Group{"all " + kind, all.ofKind[kind]})
		}
		return nil, others
	case n.name == "":
		others = []Group{{"all " + n.kind, all.ofKind[n.kind]}}
	default:
		others = []Group{{"nameless " + n.kind, all.nameless[n.kind]}}
	}
	return all.byName[n], append(others, Group{"all ", all.ofKind[""]})
}

// stateOf returns the state that a reference names, without its workspace. A root stands for all its workspaces.
func stateOf(r config.Reference, c stateaddr.Context) stateaddr.State {
	if r.Type == config.TFEOutputs {
		name, _ := text(r.Arguments, "workspace")
		workspaces := cty.ObjectVal(map[string]cty.Value{"name": cty.StringVal(name)})
		return stateaddr.State{Type: tfcli.Cloud, Settings: map[string]cty.Value{"workspaces": workspaces}}
	}
	backend, _ := text(r.Arguments, "backend")
	settings, isKnown := settingsOf(r)
	if !isKnown {
		return stateaddr.State{Type: backend}
	}
	return stateaddr.Locate(backend, settings, c)
}

// namingSetting has the setting that names a state, by the type of the backend.
var namingSetting = map[string]string{
	"azurerm": "key", "consul": "path", "cos": "key", "gcs": "prefix", "http": "address", "kubernetes": "secret_suffix", "oci": "key",
	"oss": "key", "pg": "schema_name", "s3": "key",
}

// workspaceInKey matches what the s3, azurerm and consul backends add to the name of a state for a workspace.
var workspaceInKey = lazyregexp.New(`^env:/[^/]*/|-?env:[^/]*$`)

func nameOf(s stateaddr.State) stateName {
	switch {
	case s.Type == tfcli.Local:
		return stateName{s.Type, s.Address.Location}
	case s.Backend().IsHosted():
		return stateName{tfcli.Cloud, strings.ToLower(s.Backend().Config.Object("workspaces").Text("name"))}
	}
	name, _ := text(s.Settings, namingSetting[s.Type])
	return stateName{s.Type, strings.Trim(workspaceInKey.ReplaceAllString(name, ""), "/")}
}

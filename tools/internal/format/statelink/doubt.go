package statelink

import (
	"cmp"
	"fmt"
	"maps"
	"path"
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
	byName   map[stateName][]candidate
	ofKind   map[string][]string // all roots, by the kind of their backend
	nameless map[string][]string // likewise, those whose name is unknown
	found    map[search]Group    // a cache
}

// stateName is the setting that tells the states of one kind of backend apart, such as the key in s3. An unknown part is empty.
type stateName struct{ kind, name string }

// place has the settings that say where such names are, each empty if it is unknown.
type place [len(placingSettings)]string

var placingSettings = [...]string{"bucket", "container_name", "storage_account_name", "workspace_key_prefix"}

type candidate struct {
	label string
	place place
}

type search struct {
	name  stateName
	place place
}

// Group is a list of roots that many references may share.
type Group struct {
	Name   string // unique
	Labels []string
}

// NewCandidates indexes some roots.
func NewCandidates(roots []Root) Candidates {
	c := Candidates{map[stateName][]candidate{}, map[string][]string{}, map[string][]string{}, map[search]Group{}}
	for _, r := range roots {
		kind, isNamed := nameOf(r.State).kind, false
		for _, s := range append([]stateaddr.State{r.State}, r.OtherStates...) {
			n, prefix := nameOf(s), settingOf(s, "workspace_key_prefix")
			if n.name == "" {
				continue
			}
			isNamed, c.byName[n] = true, append(c.byName[n], candidate{r.Label, placeOf(s)})
			if n.name = path.Join(cmp.Or(prefix, "env:"), anyWorkspace, n.name); s.Type == "s3" {
				c.byName[n] = append(c.byName[n], candidate{r.Label, placeOf(s)})
			}
		}
		if c.ofKind[kind] = append(c.ofKind[kind], r.Label); !isNamed {
			c.nameless[kind] = append(c.nameless[kind], r.Label)
		}
	}
	return c
}

// anyWorkspace stands for the element of an s3 key that names a workspace.
const anyWorkspace = "*"

// Of returns the roots whose state has the name in a reference, and the groups of those that it may mean besides. c is the context of the
// reader.
func (all Candidates) Of(r config.Reference, c stateaddr.Context) (namesakes Group, others []Group) {
	state := stateOf(r, c)
	n := nameOf(state)
	switch {
	case n.kind == "":
		for _, kind := range slices.Sorted(maps.Keys(all.ofKind)) {
			others = append(others, Group{"all " + kind, all.ofKind[kind]})
		}
		return Group{}, others
	case n.name == "":
		others = []Group{{"all " + n.kind, all.ofKind[n.kind]}}
	default:
		namesakes, others = all.namesakes(search{n, placeOf(state)}), []Group{{"nameless " + n.kind, all.nameless[n.kind]}}
	}
	return namesakes, append(others, Group{"all ", all.ofKind[""]})
}

func (all Candidates) namesakes(s search) Group {
	group, isKnown := all.found[s]
	if isKnown {
		return group
	}
	candidates, elements := all.byName[s.name], strings.Split(s.name.name, "/")
	for i := range elements { // the reference may spell out the key of a workspace
		name := path.Join(slices.Concat(elements[:i], []string{anyWorkspace}, elements[i+1:])...)
		candidates = slices.Concat(candidates, all.byName[stateName{s.name.kind, name}])
	}
	for _, c := range candidates {
		if !c.place.differs(s.place) {
			group.Labels = append(group.Labels, c.label)
		}
	}
	slices.Sort(group.Labels)
	all.found[s] = Group{fmt.Sprint("named ", len(all.found)), slices.Compact(group.Labels)}
	return all.found[s]
}

func placeOf(s stateaddr.State) (p place) {
	for i, name := range placingSettings {
		p[i] = settingOf(s, name)
	}
	return p
}

func (p place) differs(other place) bool {
	for i := range p {
		if p[i] != "" && other[i] != "" && p[i] != other[i] {
			return true
		}
	}
	return false
}

// settingOf returns a string, or "" if it is unknown.
func settingOf(s stateaddr.State, name string) string {
	value, _ := text(s.Settings, name)
	return value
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

// workspaceInKey matches what the azurerm and consul backends add to the name of a state for a workspace.
var workspaceInKey = lazyregexp.New(`-?env:[^/]*$`)

func nameOf(s stateaddr.State) stateName {
	switch {
	case s.Type == tfcli.Local:
		return stateName{s.Type, s.Address.Location}
	case s.Backend().IsHosted():
		return stateName{tfcli.Cloud, strings.ToLower(s.Backend().Config.Object("workspaces").Text("name"))}
	}
	name := settingOf(s, namingSetting[s.Type])
	return stateName{s.Type, strings.Trim(workspaceInKey.ReplaceAllString(name, ""), "/")}
}

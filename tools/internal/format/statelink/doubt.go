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
	"rules_tf_mirror/tools/internal/format/partial"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// Candidates finds the roots that an unresolved reference may mean: those whose state is not known to differ. For example, a script may
// pass the bucket with -backend-config, and then only the keys can be compared.
type Candidates struct {
	byName   map[stateName][]candidate
	named    map[string][]candidate // the same, by the kind of their backend
	inPart   map[string][]candidate // likewise, those whose name is known in part
	nameless map[string][]string    // likewise, those whose name is unknown
	ofKind   map[string][]string    // all roots
	found    map[search]Group       // a cache
}

// stateName is the setting that tells the states of one kind of backend apart, such as the key in s3. An unknown part is empty.
type stateName struct{ kind, name string }

// place has the settings that say where such names are, each empty if it is unknown.
type place [len(placingSettings)]string

var placingSettings = [...]string{"bucket", "container_name", "storage_account_name", "workspace_key_prefix"}

type candidate struct {
	label string
	place place
	name  partial.Text

	workspacePrefix string // of the keys of its other workspaces in s3; empty for any other backend
}

type search struct {
	kind, names string
	place       place
}

// Group is a list of roots that many references may share.
type Group struct {
	Name   string // unique
	Labels []string
}

// NewCandidates indexes some roots.
func NewCandidates(roots []Root) Candidates {
	c := Candidates{
		byName: map[stateName][]candidate{}, named: map[string][]candidate{}, inPart: map[string][]candidate{},
		nameless: map[string][]string{}, ofKind: map[string][]string{}, found: map[search]Group{},
	}
	for _, r := range roots {
		kind, isNamed := nameOf(r.State).kind, false
		for _, s := range r.states() {
			n := nameOf(s)
			if n.name == "" {
				continue
			}
			found := newCandidate(r.Label, s, partial.Text{n.name})
			isNamed, c.byName[n], c.named[kind] = true, append(c.byName[n], found), append(c.named[kind], found)
			if n.name = path.Join(found.workspacePrefix, anyWorkspace, n.name); found.workspacePrefix != "" {
				c.byName[n] = append(c.byName[n], found)
			}
		}
		for _, name := range partialNames(kind, r.Partial[namingSetting[kind]]) {
			isNamed, c.inPart[kind] = true, append(c.inPart[kind], newCandidate(r.Label, r.State, name))
		}
		if c.ofKind[kind] = append(c.ofKind[kind], r.Label); !isNamed {
			c.nameless[kind] = append(c.nameless[kind], r.Label)
		}
	}
	return c
}

func (r Root) states() []stateaddr.State { return append([]stateaddr.State{r.State}, r.OtherStates...) }

func newCandidate(label string, s stateaddr.State, name partial.Text) candidate {
	c := candidate{label: label, place: placeOf(s), name: name}
	if s.Type == "s3" {
		c.workspacePrefix = cmp.Or(settingOf(s, "workspace_key_prefix"), "env:")
	}
	return c
}

// anyWorkspace stands for the element of an s3 key that names a workspace.
const anyWorkspace = "*"

// Of returns the roots whose state may have the name in a reference, and the groups of those that it may mean besides. c is the context of
// the reader.
func (all Candidates) Of(r config.Reference, c stateaddr.Context) (namesakes Group, others []Group) {
	state := stateOf(r, c)
	n := nameOf(state)
	names := []partial.Text{{n.name}}
	if n.name == "" && r.Type == config.TFEOutputs {
		names = partialNames(n.kind, r.Partial["workspace"])
	} else if n.name == "" {
		names = partialNames(n.kind, r.Partial["config."+namingSetting[n.kind]])
	}
	switch {
	case n.kind == "":
		for _, kind := range slices.Sorted(maps.Keys(all.ofKind)) {
			others = append(others, Group{"all " + kind, all.ofKind[kind]})
		}
		return Group{}, others
	case len(names) == 0:
		others = []Group{{"all " + n.kind, all.ofKind[n.kind]}}
	default:
		namesakes, others = all.namesakes(n.kind, names, placeOf(state)), []Group{{"nameless " + n.kind, all.nameless[n.kind]}}
	}
	return namesakes, append(others, Group{"all ", all.ofKind[""]})
}

func (all Candidates) namesakes(kind string, names []partial.Text, at place) Group {
	s := search{kind, fmt.Sprintf("%q", names), at}
	group, isKnown := all.found[s]
	if isKnown {
		return group
	}
	for _, name := range names {
		mayHaveName := func(c candidate) bool { return c.mayHave(name) }
		candidates := xslices.Filter(all.inPart[kind], mayHaveName)
		if name.IsComplete() {
			candidates = append(candidates, all.withName(stateName{kind, name.Start()})...)
		} else {
			candidates = append(candidates, xslices.Filter(all.named[kind], mayHaveName)...)
		}
		for _, c := range candidates {
			if !c.place.differs(at) {
				group.Labels = append(group.Labels, c.label)
			}
		}
	}
	slices.Sort(group.Labels)
	all.found[s] = Group{fmt.Sprint("named ", len(all.found)), slices.Compact(group.Labels)}
	return all.found[s]
}

func (all Candidates) withName(n stateName) []candidate {
	candidates, elements := all.byName[n], strings.Split(n.name, "/")
	for i := range elements { // the reference may spell out the key of a workspace
		name := path.Join(slices.Concat(elements[:i], []string{anyWorkspace}, elements[i+1:])...)
		candidates = slices.Concat(candidates, all.byName[stateName{n.kind, name}])
	}
	return candidates
}

// mayHave reports whether a name may be that of the candidate's state, in any workspace.
func (c candidate) mayHave(name partial.Text) bool {
	slash := partial.Text{"/"} // which a backend drops from "${var.prefix}/net" if the variable is empty
	forms := []partial.Text{c.name, slash.Then(c.name), c.name.Then(slash)}
	if c.workspacePrefix != "" {
		// The name of a workspace has no slash. It lies in a gap, or is spelled out.
		for workspace := range strings.SplitSeq(strings.Join(name, "")+"/"+strings.Join(name, "/")+"/", "/") {
			forms = append(forms, partial.Text{c.workspacePrefix + "/" + workspace + "/"}.Then(c.name))
		}
	}
	return slices.ContainsFunc(forms, name.MayEqual)
}

// partialNames returns the texts of a naming setting as nameOf spells names. It returns none if one of them may be any name.
func partialNames(kind string, texts []partial.Text) (names []partial.Text) {
	for _, text := range texts {
		name := slices.Clone(text)
		for i := range name {
			if kind == tfcli.Cloud {
				name[i] = strings.ToLower(name[i])
			}
		}
		if i := slices.IndexFunc(name, workspaceInKey.MatchString); i >= 0 && !strings.Contains(strings.Join(name[i+1:], ""), "/") {
			name = append(name[:i], workspaceInKey.ReplaceAllString(name[i], ""))
		}
		name[0] = strings.TrimLeft(name.Start(), "/")
		if name[len(name)-1] = strings.TrimRight(name.End(), "/"); strings.Join(name, "") == "" {
			return nil
		}
		names = append(names, name)
	}
	return names
}

// HasStatesOf reports whether a root has each state that another had. If a script completes both backends, equal settings are enough.
func (r Root) HasStatesOf(former Root) bool {
	named := xslices.Filter(former.states(), func(s stateaddr.State) bool { return s.Address.IsKnown() || nameOf(s).name != "" })
	isLost := func(old stateaddr.State) bool {
		return !slices.ContainsFunc(r.states(), func(s stateaddr.State) bool {
			if s.Address.IsKnown() || old.Address.IsKnown() {
				return s.Address.Same(old.Address)
			}
			return nameOf(s) == nameOf(old) && placeOf(s) == placeOf(old)
		})
	}
	return len(named) > 0 && !slices.ContainsFunc(named, isLost)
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
	"oss": "key", "pg": "schema_name", "s3": "key", tfcli.Cloud: "workspaces.name",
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

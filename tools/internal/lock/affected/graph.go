package affected

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/statelink"
	"rules_tf_mirror/tools/internal/lock/affected/changeset"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// graph has the dependencies between deployed directories, by their names.
type graph struct {
	known   statelink.Order // the links that are in no cycle
	order   statelink.Order // those, and the guesses that close no cycle
	cyclic  []statelink.Link
	links   []statelink.Link             // a reader follows its upstream
	guesses []statelink.Link             // likewise, unless that would close a cycle. They select nothing by themselves
	reads   map[string][]string          // the upstreams of the links that read a state or outputs, by reader
	readers map[string][]string          // those whose plan may change with a directory, or with a group
	doubts  map[string][]string          // warnings, by the directory whose dependency is unknown
	groups  map[string][]statelink.Group // of the states that each directory may read
}

// groupPrefix begins the name of a group: a node that all its members lead to. With an edge for each pair of a member and a reader, the
// graph would be quadratic. No directory has such a name.
const groupPrefix = "\x00"

func newGraph(top string, all []*deployed) graph {
	g := graph{readers: map[string][]string{}, doubts: map[string][]string{}, groups: map[string][]statelink.Group{}}
	g.reads = map[string][]string{}
	g.addStates(all)
	names := xslices.Map(all, func(d *deployed) string { return d.name })
	isDeployed := xslices.Set(names)
	units := statelink.Group{Name: "units"}
	for _, d := range all {
		if d.program == fact.Terragrunt {
			units.Labels = append(units.Labels, d.name)
		}
	}
	for _, d := range all {
		for _, dependency := range d.dependencies {
			if dependency.Unknown.IsSet() {
				g.doubts[d.name] = append(g.doubts[d.name], fmt.Sprintf("%s:%d: the path of a dependency cannot be computed",
					fsutil.Relative(top, dependency.File), dependency.Line))
				g.addGroup(d.name, units)
				continue
			}
			for _, upstream := range unitsAt(fsutil.Relative(top, fsutil.RealPath(dependency.Text)), isDeployed, names) {
				g.add(statelink.Link{Reader: d.name, Upstream: upstream}, dependency.ReadsOutputs)
			}
		}
	}
	g.known, g.order = statelink.Order{}, statelink.Order{}
	g.cyclic = g.known.Extend(g.links)
	for name, upstreams := range g.known {
		g.order[name] = slices.Clone(upstreams)
	}
	g.order.Extend(g.guesses)
	return g
}

// knownReads returns the directories whose state or outputs one is known to read.
func (g graph) knownReads(name string) []string { return buildtree.Sorted(g.reads[name]) }

// neighbors returns the fields Upstream, Unordered and Likely of a survey.Directory.
func (g graph) neighbors(name string) (upstream, unordered, likely []string) {
	possible := slices.Concat(g.order[name], g.reads[name])
	for _, group := range g.groups[name] {
		possible = append(possible, group.Labels...)
	}
	upstream = buildtree.Sorted(g.known[name])
	others := func(all []string) []string {
		isOther := func(other string) bool { return other != name && !slices.Contains(upstream, other) }
		return buildtree.Sorted(xslices.Filter(all, isOther))
	}
	return upstream, others(possible), others(g.order[name])
}

// unitsAt returns the units that the path of a dependency means: a directory, its file, or a stack. all is sorted.
func unitsAt(name string, isDeployed map[string]bool, all []string) []string {
	if strings.HasSuffix(name, ".hcl") || strings.HasSuffix(name, ".hcl.json") {
		name = path.Dir(name)
	}
	if isDeployed[name] {
		return []string{name}
	}
	return changeset.Below(all, name)
}

// addStates adds the links of terraform_remote_state and tfe_outputs.
func (g *graph) addStates(all []*deployed) {
	roots := xslices.Map(all, func(d *deployed) statelink.Root { return d.Root })
	links, unresolved := statelink.Resolve(roots)
	for _, l := range links {
		g.add(l, true)
	}
	candidates, contexts := statelink.NewCandidates(roots), map[string]stateaddr.Context{}
	for _, r := range roots {
		contexts[r.Label] = r.Context
	}
	isGuessed := g.guessWithoutScripts(all)
	for _, u := range unresolved {
		namesakes, groups := candidates.Of(u.Reference, contexts[u.Reader])
		isInDoubt := false
		for _, group := range append(groups, namesakes) {
			g.addGroup(u.Reader, group)
			isInDoubt = isInDoubt || len(group.Labels) > 1 || len(group.Labels) == 1 && group.Labels[0] != u.Reader
		}
		if upstream := nearestOf(namesakes.Labels, u.Reader); upstream != "" {
			g.guesses = append(g.guesses, statelink.Link{Reader: u.Reader, Upstream: upstream})
		} else if isInDoubt && !isGuessed[u.Reader] {
			g.doubts[u.Reader] = append(g.doubts[u.Reader], fmt.Sprintf("%s:%d: data.%s.%s %s", u.File, u.Line, u.Type, u.Name, u.Why))
		}
	}
}

// guessWithoutScripts adds the links that hold if no script overrides a variable. It returns the readers whose references are then all
// resolved.
func (g *graph) guessWithoutScripts(all []*deployed) (isResolved map[string]bool) {
	isResolved = map[string]bool{}
	links, unresolved := statelink.Resolve(xslices.Map(all, func(d *deployed) statelink.Root {
		root := d.Root
		root.References, isResolved[d.name] = d.likely, len(d.likely) > 0
		return root
	}))
	for _, u := range unresolved {
		isResolved[u.Reader] = false
	}
	g.guesses = append(g.guesses, links...)
	return isResolved
}

// nearestOf returns the one other directory in a sorted list that shares the longest path with a reader, or "". If a script gives dev and
// prod their buckets, their keys may be equal, and dev/app most likely reads dev/network.
func nearestOf(sorted []string, reader string) string {
	for dir := range parents(reader) {
		near := sorted
		if dir != "." {
			near = changeset.Below(sorted, dir)
		}
		if len(near) > 2 {
			return ""
		}
		if others := xslices.Filter(near, func(name string) bool { return name != reader }); len(others) == 1 {
			return others[0]
		} else if len(others) > 1 {
			return ""
		}
	}
	return ""
}

func (g *graph) add(l statelink.Link, readsOutputs bool) {
	if l.Reader == l.Upstream {
		return
	}
	g.links = append(g.links, l)
	if readsOutputs {
		g.reads[l.Reader] = append(g.reads[l.Reader], l.Upstream)
		g.readers[l.Upstream] = append(g.readers[l.Upstream], l.Reader)
	}
}

// addGroup notes that a directory may read the state of any member of a group.
func (g *graph) addGroup(reader string, group statelink.Group) {
	name := groupPrefix + group.Name
	g.groups[reader] = append(g.groups[reader], group)
	if len(g.readers[name]) == 0 {
		for _, member := range group.Labels {
			g.readers[member] = append(g.readers[member], name)
		}
	}
	g.readers[name] = append(g.readers[name], reader)
}

// withReaders completes some reasons with the directories that read a selected state, transitively.
func (g graph) withReaders(reasons map[string]string, all []*deployed) map[string]string {
	var queue []string
	for _, d := range all {
		if reasons[d.name] != "" {
			queue = append(queue, d.name)
		}
	}
	for ; len(queue) > 0; queue = queue[1:] {
		upstream := queue[0]
		for _, reader := range g.readers[upstream] {
			switch {
			case reasons[reader] != "":
				continue
			case strings.HasPrefix(reader, groupPrefix):
				reasons[reader] = "it may read the state of " + upstream
			case strings.HasPrefix(upstream, groupPrefix):
				reasons[reader] = reasons[upstream]
			default:
				reasons[reader] = "it reads the state of " + upstream
			}
			queue = append(queue, reader)
		}
	}
	return reasons
}

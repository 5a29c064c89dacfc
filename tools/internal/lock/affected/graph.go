package affected

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/statelink"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/lock/affected/changeset"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// graph has the dependencies between deployed directories, by their names.
type graph struct {
	links   []statelink.Link             // a reader follows its upstream
	guesses []statelink.Link             // likewise, unless that would close a cycle. They select nothing by themselves
	reads   map[string][]string          // the upstreams of the links that read a state or outputs, by reader
	readers map[node][]node              // those whose plan may change with a directory, or with a group
	doubts  map[string][]string          // warnings, by the directory whose dependency is unknown
	groups  map[string][]statelink.Group // of the states that each directory may read

	known  statelink.Order  // the links that are in no cycle
	cyclic []statelink.Link // the other links
	order  statelink.Order  // known, and the guesses that close no cycle
}

// node is a directory, or a group that all its members lead to. With an edge for each pair of a member and a reader, the graph would be
// quadratic.
type node struct {
	name    string
	isGroup bool
}

func newGraph(top string, all []*deployed) graph {
	g := graph{
		reads: map[string][]string{}, readers: map[node][]node{}, doubts: map[string][]string{}, groups: map[string][]statelink.Group{},
	}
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
				g.addGroup(d.name, possibleUnits(top, dependency, units))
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

// possibleUnits returns the units that the known parts of a dependency's path allow: a directory, its file, or a stack.
func possibleUnits(top string, dependency terragrunt.Dependency, units statelink.Group) statelink.Group {
	mayBeAny := func(g terragrunt.Guess) bool { return strings.Contains(g.Dir+g.Glob, ".hcl") || !fsutil.Exists(g.Dir) }
	if len(dependency.Guesses) == 0 || slices.ContainsFunc(dependency.Guesses, mayBeAny) {
		return units
	}
	guesses := xslices.Map(dependency.Guesses, func(g terragrunt.Guess) terragrunt.Guess {
		return terragrunt.Guess{Dir: fsutil.RealPath(g.Dir), Glob: g.Glob}
	})
	mayMean := func(name string) bool {
		dirs := withParents(path.Join(top, name))
		return slices.ContainsFunc(guesses, func(g terragrunt.Guess) bool { return slices.ContainsFunc(dirs, g.Matches) })
	}
	if possible := xslices.Filter(units.Labels, mayMean); len(possible) > 0 {
		return statelink.Group{Name: fmt.Sprintf("units %q", guesses), Labels: possible}
	}
	return units // the unknown part leads upward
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
			g.doubts[u.Reader] = append(g.doubts[u.Reader], fmt.Sprintf("%s:%d: %s %s", u.File, u.Line, u.Address(), u.Why))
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
		g.readers[node{name: l.Upstream}] = append(g.readers[node{name: l.Upstream}], node{name: l.Reader})
	}
}

// addGroup notes that a directory may read the state of any member of a group.
func (g *graph) addGroup(reader string, group statelink.Group) {
	through := node{name: group.Name, isGroup: true}
	g.groups[reader] = append(g.groups[reader], group)
	if len(g.readers[through]) == 0 {
		for _, member := range group.Labels {
			g.readers[node{name: member}] = append(g.readers[node{name: member}], through)
		}
	}
	g.readers[through] = append(g.readers[through], node{name: reader})
}

// withReaders completes some reasons with the directories that read a selected state, transitively.
func (g graph) withReaders(reasons map[string]string, all []*deployed) map[string]string {
	var queue []node
	for _, d := range all {
		if reasons[d.name] != "" {
			queue = append(queue, node{name: d.name})
		}
	}
	members := map[node]string{} // a selected one of each group
	for ; len(queue) > 0; queue = queue[1:] {
		upstream := queue[0]
		for _, reader := range g.readers[upstream] {
			switch {
			case reader.isGroup && members[reader] == "":
				members[reader] = upstream.name
			case reader.isGroup || reasons[reader.name] != "":
				continue
			case upstream.isGroup:
				reasons[reader.name] = "it may read the state of " + members[upstream]
			default:
				reasons[reader.name] = "it reads the state of " + upstream.name
			}
			queue = append(queue, reader)
		}
	}
	return reasons
}

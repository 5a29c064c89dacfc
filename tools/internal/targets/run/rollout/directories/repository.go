package directories

import (
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/survey"
	"rules_tf_mirror/tools/internal/support/xslices"
	"rules_tf_mirror/tools/internal/targets/run/rollout/graph"
	"rules_tf_mirror/tools/internal/targets/run/rollout/schedule"
	"rules_tf_mirror/tools/internal/targets/run/rollout/summary"
)

// repository is a survey with an index.
type repository struct {
	survey.Survey
	byName     map[string]*survey.Directory
	names      []string       // sorted
	reads      graph.Upstream // by directory, those whose state or outputs it may read
	knownReads graph.Upstream // those of them that are certain
}

func newRepository(s survey.Survey) repository {
	all := repository{Survey: s, byName: map[string]*survey.Directory{}, reads: graph.Upstream{}, knownReads: graph.Upstream{}}
	for i, d := range s.Directories {
		all.byName[d.Name] = &s.Directories[i]
		all.names = append(all.names, d.Name)
		all.knownReads[d.Name] = d.Reads
		all.reads[d.Name] = slices.Concat(d.Reads, d.Unordered)
	}
	slices.Sort(all.names)
	return all
}

// isInScope reports whether the pipeline deploys a directory. One with a root target belongs to that target's pipeline.
func isInScope(d survey.Directory) bool { return d.IsInRoot && len(d.Targets) == 0 }

func isUnit(d survey.Directory) bool { return d.Program == fact.Terragrunt }

func (all repository) scope() []survey.Directory { return xslices.Filter(all.Directories, isInScope) }

// order returns schedule.Rollout.Upstream and Unordered.
//
// If the job completes the backends, as with a bucket in -backend-config, no dependency is certain, so a directory also follows its likely
// upstream. A wrong guess must neither let a failure in dev skip prod, nor initialize the directory of another pipeline.
func (all repository) order() (upstream graph.Upstream, unordered map[string][]string) {
	upstream, unordered = graph.Upstream{}, map[string][]string{}
	for _, d := range all.Directories {
		isPeer := func(name string) bool {
			return isInScope(*all.byName[name]) && all.byName[name].IsProduction == d.IsProduction
		}
		upstream[d.Name] = slices.Concat(d.Upstream, xslices.Filter(d.Likely, isPeer))
		if isInScope(d) && len(d.Unordered) > 0 {
			unordered[d.Name] = d.Unordered
		}
	}
	return upstream, unordered
}

// roots returns the directories of the scope that have a reason, in the order of their dependencies.
func (all repository) roots(reasons map[string]string, upstream graph.Upstream) (roots []*schedule.Root) {
	nearest := map[string][]string{} // by directory, itself if it is selected, and otherwise the selected ones that it follows
	for _, d := range all.Directories {
		after := []string{}
		for _, name := range upstream[d.Name] {
			after = append(after, nearest[name]...)
		}
		slices.Sort(after)
		if nearest[d.Name] = slices.Compact(after); reasons[d.Name] == "" || !isInScope(d) {
			continue
		}
		result := summary.Result{Label: d.Name, After: nearest[d.Name], Reason: reasons[d.Name], Backend: d.Backend}
		roots = append(roots, &schedule.Root{Result: result, Stage: stageOf(d)})
		nearest[d.Name] = []string{d.Name}
	}
	return roots
}

func stageOf(d survey.Directory) schedule.Stage {
	switch {
	case !d.IsProduction:
		return schedule.Ordinary
	case d.IsOwn:
		return schedule.Hotfix
	}
	return schedule.Production
}

// outside returns the directories beyond the scope whose states it is known to read, sorted.
func (all repository) outside() (names []string) {
	for _, d := range all.scope() {
		names = append(names, xslices.Filter(d.Reads, func(name string) bool { return !isInScope(*all.byName[name]) })...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// stacks returns the directories of the stack files whose units the scope contains or may depend on, sorted.
func (all repository) stacks() (dirs []string) {
	needs := map[string][]string{}
	for _, d := range all.Directories {
		needs[d.Name] = slices.Concat(d.Upstream, d.Unordered)
	}
	for _, name := range xslices.Reachable(needs, xslices.Map(all.scope(), func(d survey.Directory) string { return d.Name })...) {
		if stack := all.byName[name].Stack; stack != "" {
			dirs = append(dirs, stack)
		}
	}
	slices.Sort(dirs)
	return slices.Compact(dirs)
}

// unitsReadBy returns the units that a unit reads, directly or not. Terragrunt runs commands in their directories on its behalf.
func (all repository) unitsReadBy(d survey.Directory, reads graph.Upstream) []string {
	if !isUnit(d) {
		return nil
	}
	return xslices.Filter(reads.Transitive(d.Name), func(name string) bool { return name != d.Name && isUnit(*all.byName[name]) })
}

// below returns the deployed directories inside another.
func (all repository) below(dir string) []string {
	if dir == "." {
		return xslices.Filter(all.names, func(name string) bool { return name != dir })
	}
	start, _ := slices.BinarySearch(all.names, dir+"/")
	end := start
	for end < len(all.names) && strings.HasPrefix(all.names[end], dir+"/") {
		end++
	}
	return all.names[start:end]
}

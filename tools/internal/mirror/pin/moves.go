package pin

import (
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/dirmove"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/wantedby"
)

// Renames has the present name of each renamed rule, by its former name.
type Renames map[string]string

// FindRenames pairs the rules of a package that are gone with new ones, where each has no other partner with as similar a name.
func FindRenames(gone, added []string) Renames {
	renames := Renames{}
	for _, old := range gone {
		if now := mostSimilar(old, added); now != "" && mostSimilar(now, gone) == old {
			renames[old] = now
		}
	}
	return renames
}

// mostSimilar returns the one of others that shares the longest beginning and end with name, or "" if several do.
func mostSimilar(name string, others []string) (found string) {
	best := -1
	for _, other := range others {
		switch shared := dirmove.SharedEnds(name, other); {
		case shared > best:
			best = shared
			found = other
		case shared == best:
			found = ""
		}
	}
	return found
}

// NamesResemble reports whether one name looks like a variant of another, as prod does of production. Three quarters of the shorter one
// must begin or end the other.
func NamesResemble(a, b string) bool { return 4*dirmove.SharedEnds(a, b) >= 3*min(len(a), len(b)) }

// Unlisted returns the targets that are going to list their versions, and have no list to start from.
func Unlisted(targets []*Target, lists map[string]Lists) []*Target {
	return filter(targets, func(t *Target) bool { return t.Listed && lists[t.Label].isAbsent() })
}

// Restore returns, by label, what the Unlisted targets listed in an earlier revision. A target without a rule may have had another
// name there: a regenerated tf_module is named after its directory.
func Restore(targets []*Target, now, earlier map[string]Lists) map[string]Lists {
	type group struct {
		pkg    string
		isRoot bool
	}
	restored := map[string]Lists{}
	restore := func(label, former string) {
		lists := earlier[former]
		lists.Former = former
		lists.IsRecalled = true
		restored[label] = lists
	}
	added, gone := map[group][]string{}, map[group][]string{}
	byLabel := map[string]*Target{}
	for _, t := range Unlisted(targets, now) {
		if lists := earlier[t.Label]; !lists.isAbsent() && lists.IsRoot == t.IsRoot {
			restore(t.Label, t.Label)
		} else if t.mayHaveHadOtherName(now) {
			g := group{packageOf(t.Label), t.IsRoot}
			added[g] = append(added[g], t.Label)
			byLabel[t.Label] = t
		}
	}
	for label, lists := range earlier {
		_, hasRule := now[label]
		if !hasRule && !lists.isAbsent() && restored[label].isAbsent() {
			g := group{packageOf(label), lists.IsRoot}
			gone[g] = append(gone[g], label)
		}
	}
	for g, labels := range added {
		for range 2 { // the second round pairs two that are left
			for old, label := range FindRenames(gone[g], labels) {
				if byLabel[label].mayContinue(old) {
					restore(label, old)
					gone[g] = without(gone[g], only(old))
					labels = without(labels, only(label))
				}
			}
		}
	}
	return restored
}

// mayHaveHadOtherName reports whether a target is being regenerated. A root that joins the rules of a package is new, unless package
// buildgen has found the one that it continues.
func (t *Target) mayHaveHadOtherName(now map[string]Lists) bool {
	if _, hasRule := now[t.Label]; hasRule {
		return false
	}
	_, hasModuleRule := now[t.directory().Label]
	return !hasModuleRule || t.isOnlyRoot()
}

// mayContinue reports whether a target can be a rule of its package that is gone. An environment with files of its own is not just any
// that is left over.
func (t *Target) mayContinue(label string) bool {
	pkg := packageOf(label)
	return !t.HasOwnFiles || NamesResemble(strings.TrimPrefix(label, pkg), strings.TrimPrefix(t.Label, pkg))
}

// Directories returns those of the targets' configurations and BUILD files.
func Directories(targets []*Target) []string {
	dirs := map[string]bool{}
	for _, t := range targets {
		if t.Dir != "" {
			dirs[t.Dir] = true
		}
		if t.Label != "" {
			dirs[DirectoryOf(t.Label)] = true
		}
	}
	return slices.Sorted(maps.Keys(dirs))
}

// Directories returns those that mirror_json names, each with a text that has its files and what they require. The text of one that
// only holds pins is empty.
func (f Files) Directories() map[string]string {
	lines := map[string][]string{}
	for _, item := range f.MirrorJSON.Items {
		source := parseItem(item, f.Tool).Source
		for _, reason := range item.WantedBy {
			switch reason.Kind {
			case wantedby.Pin:
				dir := DirectoryOf(reason.Place)
				lines[dir] = slices.Clip(lines[dir])
			case wantedby.Required:
				dir := f.directoryOf(reason)
				lines[dir] = append(lines[dir], strings.Join([]string{path.Base(reason.Place), reason.Detail, source}, " "))
			case wantedby.State:
			}
		}
	}
	dirs := map[string]string{}
	for dir := range lines {
		slices.Sort(lines[dir])
		dirs[dir] = strings.Join(slices.Compact(lines[dir]), "\n")
	}
	return dirs
}

// DirectoriesAfter is Directories once mirror_json has gathered the targets.
func (f Files) DirectoriesAfter(targets []*Target) map[string]string {
	var configs []*config.Directory
	for _, t := range filter(targets, (*Target).isGathered) {
		configs = append(configs, t.Config)
	}
	f.MirrorJSON = mirrorjson.File{Items: mirrorjson.Required(config.Merge(configs, f.Tool))}
	return f.Directories()
}

// Package returns the name of a directory's package.
func Package(dir string) string {
	if dir == "." {
		return ""
	}
	return dir
}

// DirectoryOf returns the directory of a label's package, or a directory itself.
func DirectoryOf(holder string) string {
	label, isLabel := strings.CutPrefix(holder, "//")
	if !isLabel {
		return holder
	}
	pkg, _, _ := strings.Cut(label, ":")
	return path.Clean(pkg)
}

// packageOf returns a label up to and with its colon.
func packageOf(label string) string { return label[:strings.LastIndex(label, ":")+1] }

// presentHolder returns the present form of a label or a directory.
func presentHolder(moves dirmove.Moves, old string) string {
	now, isMoved := moves[DirectoryOf(old)]
	switch {
	case !isMoved:
		return old
	case strings.HasPrefix(old, "//"):
		return "//" + Package(now) + ":" + strings.TrimPrefix(old, packageOf(old))
	}
	return now
}

package pin

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/wantedby"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/support/printable"
)

// Report compares the chosen versions with the working tree or with a commit.
type Report struct {
	Input
	Versions Versions
	Tools    Tools
	entries  []Entry
	locked   versionSets
}

// HasStaleLists reports whether the lists of any target have another version than it uses.
func (rp Report) HasStaleLists() bool {
	return slices.ContainsFunc(rp.Targets, func(t *Target) bool {
		return t.Listed && slices.ContainsFunc(rp.Versions[t], func(use Use) bool {
			listed := rp.Now.listed(t, use)
			if use.IsRecalled { // once mirror_json names the use, sync cannot tell that it has been away
				return true
			}
			return len(listed) > 0 && len(without(only(use.Version), listed)) > 0
		})
	})
}

// Missing returns the provider entries that the targets need and the mirror lacks.
func (rp Report) Missing(retained []string) (missing []string) {
	for _, t := range filter(rp.Targets, func(t *Target) bool { return t.IsGenerated }) {
		for _, use := range rp.Versions[t] {
			if use.Kind == Provider && !rp.canMirror(use.Source, use.Version) {
				missing = append(missing, strings.TrimSuffix(Short(use.Source, rp.Now.Tool)+":"+cmp.Or(use.Version, use.Constraint), ":"))
			}
		}
	}
	for _, entry := range retained {
		if r := ParseProvider(entry, rp.Now.Tool); !rp.canMirror(r.Source, r.Constraint) {
			missing = append(missing, entry)
		}
	}
	slices.Sort(missing)
	return slices.Compact(missing)
}

func (rp Report) canMirror(source, version string) bool {
	if rp.HandWritten {
		return rp.locked.has(source, version)
	}
	return version != ""
}

// EditedRequirements describes what the files require according to a mirror, and did not according to the stored mirror_json.
func (rp Report) EditedRequirements(m Mirror) (lines []string) {
	for item, reason := range rp.newReasons(m) {
		name := strings.TrimSpace(item.Entry + module.Shown(item.Module) + " " + item.Version)
		lines = append(lines, path.Join(rp.Now.MirrorDir, reason.Place)+": requires "+name)
	}
	return slices.Compact(lines)
}

// VanishedDirectories returns the selected directories that have requirements in the stored mirror_json, and none in a mirror.
func (rp Report) VanishedDirectories(m Mirror) []string {
	requiring := func(f mirrorjson.File) map[string]bool {
		dirs := map[string]bool{}
		for _, item := range f.Select(mirrorjson.Item.IsRequired) {
			for _, reason := range item.WantedBy {
				dirs[rp.Now.directoryOf(reason)] = true
			}
		}
		return dirs
	}
	had, has := requiring(rp.Now.MirrorJSON), requiring(m.File)
	return filter(slices.Sorted(maps.Keys(had)), func(dir string) bool { return !has[dir] && rp.Upgrade.selectsByName(only(dir)) })
}

// IsEditedElsewhere reports whether --root selects some directories, and the stored mirror_json has what their files require.
func (rp Report) IsEditedElsewhere(m Mirror) bool {
	isEdited := map[string]bool{}
	for _, reason := range rp.newReasons(m) {
		isEdited[rp.Now.directoryOf(reason)] = true
	}
	isAffected := func(t *Target) bool { return isEdited[t.LockDir()] && rp.Upgrade.Selects(t) }
	return rp.Upgrade.isScoped() && !rp.HandWritten && !slices.ContainsFunc(rp.Targets, isAffected) && len(rp.VanishedDirectories(m)) == 0
}

// newReasons yields the reasons for a mirror's required entries that the stored mirror_json lacks.
func (rp Report) newReasons(m Mirror) iter.Seq2[mirrorjson.Item, wantedby.Reason] {
	return func(yield func(mirrorjson.Item, wantedby.Reason) bool) {
		for _, item := range m.File.Select(mirrorjson.Item.IsRequired) {
			r := parseItem(item, rp.Now.Tool)
			for _, reason := range item.WantedBy {
				if !rp.Now.reasons[entryReason{r, reason.ByDirectory()}] && !yield(item, reason) {
					return
				}
			}
		}
	}
}

// FirstPin is a version that a root without a pin has taken, where it could have had another. The root may be new, or may have been
// removed and restored.
type FirstPin struct {
	Root        string   `json:"root"`
	Source      string   `json:"source"`
	Version     string   `json:"version"`
	IsInherited bool     `json:"inherited"`        // from its module
	Others      []string `json:"others"`           // the locked versions that its constraints allow too
	Former      string   `json:"former,omitempty"` // the version that it had in the last commit, if that is another one

	origin     Origin
	isRecalled bool
}

// Line describes the pin for people.
func (f FirstPin) Line(tool provider.Tool) string {
	const lockFile = "its .terraform.lock.hcl"
	origins := map[Origin]string{LockFile: lockFile, Untracked: lockFile, Inherited: "its module", Published: "the registry"}
	var notes []string
	if f.isRecalled {
		origins[f.origin] = "an earlier commit"
		notes = append(notes, "it was locked here before")
	}
	if f.Former != "" {
		notes = append(notes, "it had "+f.Former+" in the last commit")
	}
	if len(f.Others) > 0 {
		notes = append(notes, "also locked: "+strings.Join(f.Others, ", "))
	}
	return printable.Line(fmt.Sprintf("%s has no locked version of %s, and gets %s from %s (%s)",
		f.Root, Short(f.Source, tool), f.Version, cmp.Or(origins[f.origin], "the repository"), strings.Join(notes, "; ")))
}

// NewRoots returns the roots that have no rule, and continue none.
func (rp Report) NewRoots() []*Target {
	return filter(rp.Targets, func(t *Target) bool { return t.IsRoot && !rp.Now.knowsRule(t) })
}

// FirstPins returns the versions that roots have taken from others if the workspace has locked several that they allow, and those that
// differ from what a new root had in the last commit. committed has those lists, by label.
func (rp Report) FirstPins(committed map[string]Lists) []FirstPin {
	all := []FirstPin{}
	for _, t := range filter(rp.Targets, (*Target).hasState) {
		var former Lists
		if !rp.Now.knowsRule(t) {
			former = committed[t.Label]
		}
		isUnannounced := func(use Use) bool { // a lock file gives a root that returns an old version that it never had
			return use.isFirst() || use.IsRecalled || former.HasVersions() && use.Old == use.Version
		}
		for _, use := range filter(rp.Versions[t], isUnannounced) {
			if first := rp.firstPin(t, use, former); first.Former != "" || len(first.Others) > 0 || use.IsRecalled {
				all = append(all, first)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b FirstPin) int { return cmp.Compare(a.Root, b.Root) })
	return all
}

// firstPin describes a use that had no version.
func (rp Report) firstPin(t *Target, use Use, former Lists) FirstPin {
	first := FirstPin{
		Root: t.Name(), Source: use.Source, Version: use.Version, IsInherited: use.origin == Inherited, Others: []string{}, origin: use.origin,
		isRecalled: use.IsRecalled,
	}
	if isBorrowed := use.origin == Inherited || use.origin == Workspace; isBorrowed {
		first.Others = append(first.Others, without(filter(rp.locked[use.Source], use.Allows), only(use.Version))...)
		slices.SortFunc(first.Others, compareVersions)
	}
	if versions, _ := former.Versions(use.Requirement, rp.Now.Tool); !slices.Contains(versions, use.Version) {
		first.Former = highest(versions)
	}
	return first
}

// MovedModules returns the directories without roots that have moved with their BUILD files, which no inventory records. Such a directory
// has a rule although mirror_json does not know it, and its files have the names and sources of exactly one that is gone. It only serves
// the report: the rule has the versions in any case.
func (rp Report) MovedModules() Moves {
	before := rp.Now.requiredSources(rp.Now.MirrorJSON.Items)
	isPresent, hasRoots := map[string]bool{}, map[string]bool{}
	for _, t := range rp.Targets {
		isPresent[t.Dir] = true
		if t.IsRoot {
			hasRoots[DirectoryOf(t.Label)] = true
		}
	}
	gone, added := map[string]string{}, map[string]string{}
	for dir, sources := range before {
		if hasMovedWithRoots := hasRoots[rp.Now.Moves[dir]]; !isPresent[dir] && !hasMovedWithRoots {
			gone[dir] = sources
		}
	}
	for _, t := range rp.Targets {
		isUnknown := before[t.Dir] == "" && !hasRoots[t.Dir]
		if len(gone) > 0 && isUnknown && !t.IsRoot && t.IsValid() && rp.Now.knowsRule(t) {
			added[t.Dir] = rp.Now.requiredSources(mirrorjson.Required(config.Merge([]*config.Directory{t.Config}, rp.Now.Tool)))[t.Dir]
		}
	}
	moves := Moves{}
	// When their parent moves, many modules require the same, and only their names tell them apart.
	moves.pair(gone, added, func(dir, sources string) string { return path.Base(dir) + "\n" + sources })
	moves.pair(gone, added, func(_, sources string) string { return sources })
	return moves
}

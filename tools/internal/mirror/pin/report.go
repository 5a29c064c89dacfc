package pin

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/tfversions"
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

// HasStaleLists reports whether any rule's list has to be rewritten: it has a source without the chosen version or commit, or a use has got
// its version back from a removed block.
func (rp Report) HasStaleLists() bool {
	return slices.ContainsFunc(rp.Consumers, func(c *Consumer) bool {
		return len(rp.staleBranches(c)) > 0 || c.Listed && slices.ContainsFunc(rp.Versions[c], func(use Use) bool {
			listed := rp.Now.listed(c, use)
			if use.IsRecalled { // once the block is current again, a later sync cannot tell that the use was removed
				return true
			}
			return len(listed) > 0 && len(without(only(use.Version), listed)) > 0
		})
	})
}

// staleBranches finds the Git branches that a consumer's rule lists under another package name than the consumer calls, as with another
// commit. It maps each listed name to the called name.
func (rp Report) staleBranches(c *Consumer) map[string]string {
	if !c.Listed || !c.IsValid() {
		return nil
	}
	stale, listed := map[string]string{}, rp.Now.Lists[c.Label].Modules
	for _, call := range c.resolvedCalls() {
		used := call.Found.Package
		i := slices.IndexFunc(listed, func(name string) bool { return module.WithoutCommit(name) == module.WithoutCommit(used) })
		if i >= 0 && !slices.Contains(listed, used) {
			stale[listed[i]] = used
		}
	}
	return stale
}

// ResetLists returns a warning for each version or commit in rules' lists that differs from the record, and that this run replaces. Either
// the list was edited or the record was restored, and the two cases look alike.
func (rp Report) ResetLists() (warnings []string) {
	type reset struct{ source, listed, recorded string }
	holders := map[reset][]string{} // labels
	for _, c := range filter(rp.Consumers, func(c *Consumer) bool { return c.Listed && !rp.Now.Lists[c.Label].IsRestored }) {
		for _, use := range rp.Versions[c] {
			listed, had := rp.Now.listed(c, use), use.Newest(rp.Now.pinned(c, use))
			lost := use.Newest(listed)
			if use.Kind == Provider { // a module's other versions may be those of other calls
				lost = cmp.Or(lost, highest(listed))
			}
			differs := lost != "" && had != "" && !slices.Contains(listed, had)
			if differs && !slices.Contains(listed, use.Version) {
				r := reset{Short(use.Source, rp.Now.Tool), lost, had}
				holders[r] = slices.Compact(append(holders[r], c.Label))
			}
		}
		for listed, used := range rp.staleBranches(c) {
			branch, commit := module.CutCommit(listed)
			r := reset{module.Shown(branch), cmp.Or(commit, revisionOf(rp.Now.Facts, branch)), rp.Now.commitOf(c, branch)}
			differs := r.listed != "" && r.recorded != "" && r.listed != r.recorded
			if differs && used != module.AtCommit(branch, r.listed) {
				holders[r] = append(holders[r], c.Label)
			}
		}
	}
	for r, labels := range holders {
		warnings = append(warnings, tfversions.ListDiffers(labels, r.source, r.listed, r.recorded).Error())
	}
	slices.Sort(warnings)
	return warnings
}

// Missing returns the sorted provider entries, such as acme/widget:1.0.0, that the mirror cannot supply (see canMirror). It looks at what
// units and generated rules need, and at retained, which has the entries that only states need.
func (rp Report) Missing(retained []string) (missing []string) {
	for _, c := range filter(rp.Consumers, func(c *Consumer) bool { return c.IsGenerated }) {
		for _, use := range rp.Versions[c] {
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

// canMirror reports whether the mirror will have a version of a provider. A hand-written mirror must have locked it already, while a
// generated mirror takes any version that is not empty.
func (rp Report) canMirror(source, version string) bool {
	if rp.HandWritten {
		return rp.locked.has(source, version)
	}
	return version != ""
}

// EditedRequirements returns sorted lines such as "prod/main.tf: requires acme/widget ~> 2.0", for the requirements in dirs that have no
// allowed version in their records.
func (rp Report) EditedRequirements(dirs []string) (lines []string) {
	add := func(file, source, constraint string) {
		lines = append(lines, strings.TrimSpace(file+": requires "+module.Shown(Short(source, rp.Now.Tool))+" "+constraint))
	}
	byDir := byLockDir(rp.Consumers)
	for _, dir := range dirs {
		for _, c := range filter(byDir[dir], (*Consumer).IsValid) {
			for _, use := range filter(rp.Versions[c], func(use Use) bool { return use.Newest(rp.Now.recorded(c, use)) == "" }) {
				for _, line := range rp.Now.Lines(c, use) {
					add(line.File, use.Source, line.Constraint)
				}
			}
			for _, call := range c.Config.Calls {
				if source := packageOfCall(call.Source, rp.Now.Tool); !hasVersions(source) && !rp.Now.has(c, source) {
					add(path.Join(rp.Now.MirrorDir, call.File), source, "")
				}
			}
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(lines)))
}

// FirstPin is a version that a root without a pin has taken, where it could have had another. The root may be new, or may have been
// removed and restored.
type FirstPin struct {
	Root        string   `json:"root"`
	Source      string   `json:"source"`
	Version     string   `json:"version"`
	IsInherited bool     `json:"inherited"`        // Version is that of the root's module
	Others      []string `json:"others"`           // the locked versions that its constraints allow too
	Former      string   `json:"former,omitempty"` // the version that it had in the last commit, if that is another one

	origin                  Origin
	isRecalled, isInstalled bool
}

// Line returns a sentence that says which version the root gets, where that version comes from, and which others it could have had.
func (f FirstPin) Line(tool provider.Tool) string {
	const lockFile = "its .terraform.lock.hcl"
	origins := map[Origin]string{LockFile: lockFile, Untracked: lockFile, Inherited: "its module", Published: "the registry"}
	var notes []string
	if f.isRecalled {
		origins[f.origin] = "its removed block"
		notes = append(notes, "it was locked here before")
	}
	if f.isInstalled {
		origins[f.origin] = "its last init"
		notes = append(notes, "CI may have deployed a newer one")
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

// FirstPins returns the versions that roots without a pin get, where a user might expect another version. That is so if the root borrows
// one of several allowed locked versions, had another version in the last commit, or takes the version from a removed block or its last
// init. head returns the last commit, or nil.
func (rp Report) FirstPins(head func() *State) []FirstPin {
	all := []FirstPin{}
	for _, c := range filter(rp.Consumers, (*Consumer).hasState) {
		for _, use := range rp.Versions[c] {
			var former []string
			isNewRoot := c.IsRoot && !rp.Now.knowsRule(c)
			if isNewRoot && head() != nil && head().knowsRule(c) {
				former = head().pinned(c, use)
			}
			// A restored root has no pin, but its directory's lock file may supply use.Old, although the root never had that version.
			hasReturned := len(former) > 0 && use.Old == use.Version
			if !use.isFirst() && !use.IsRecalled && !hasReturned {
				continue
			}
			if first := rp.firstPin(c, use, former); first.Former != "" || len(first.Others) > 0 || use.IsRecalled || first.isInstalled {
				all = append(all, first)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b FirstPin) int { return cmp.Compare(a.Root, b.Root) })
	return all
}

// firstPin returns the FirstPin for a use that had no version. former has the versions that the root had in the last commit.
func (rp Report) firstPin(c *Consumer, use Use, former []string) FirstPin {
	first := FirstPin{
		Root: c.Name(), Source: use.Source, Version: use.Version, IsInherited: use.origin == Inherited, Others: []string{}, origin: use.origin,
		isRecalled: use.IsRecalled, isInstalled: use.IsInstalled() && use.Exact() == "",
	}
	if isBorrowed := use.origin == Inherited || use.origin == Workspace; isBorrowed {
		first.Others = append(first.Others, without(filter(rp.locked[use.Source], use.Allows), only(use.Version))...)
		slices.SortFunc(first.Others, compareVersions)
	}
	if !slices.Contains(former, use.Version) {
		first.Former = highest(former)
	}
	return first
}

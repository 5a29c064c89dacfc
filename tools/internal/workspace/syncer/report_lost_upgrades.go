package syncer

import (
	"cmp"
	"encoding/json"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/resolution"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/shell"
)

// lostUpgradeNotes explains the downgrades since the base that only MODULE.bazel.lock asks for. Bazel's manual advises to resolve a
// conflict by restoring the branch's file, which undoes the base's upgrades. So the reader may be a colleague who does not use Terraform.
// A deliberate revert looks the same, and therefore the note fails no check.
func lostUpgradeNotes(g gathered, r *LockReport) []string {
	if g.Lock.Base == "" {
		return nil
	}
	sources := unexplainedDowngrades(g, r)
	if len(sources) == 0 {
		return nil
	}
	base, _ := git.At(g.dir, g.Lock.Base) // its lock file has been read
	name := filepath.Base(g.Lock.Lockfile)
	lines := []string{
		"Nothing in this change explains why Terraform returns to an older version of " + printable.Few(sources) + ".",
		"A conflict in " + name + " may be the cause: keeping your branch's file undoes your colleagues' upgrades.",
		"If you do not intend the downgrade, first merge the base branch, unless your branch is up to date with it.",
		"Then take the base branch's file, and let Bazel lock your own changes again. Review the result, and commit it:",
		"    " + shell.Words("git", "checkout", base.Name, "--", ":/"+base.Path(name)), // whatever the working directory is
		"    bazel mod deps --lockfile_mode=update",
	}
	isUpgrade := func(c resolution.Change) bool { return c.Action == resolution.Upgraded || c.Action == resolution.Moved }
	if slices.ContainsFunc(r.Diff, isUpgrade) {
		lines = append(lines, "These commands can undo the upgrades in this report too. If you have made one yourself, repeat it afterwards.")
	}
	return lines
}

// unexplainedDowngrades returns the short names of the sources that the base's MODULE.bazel.lock alone would upgrade again.
func unexplainedDowngrades(g gathered, r *LockReport) (sources []string) {
	tool := g.Lock.Request.Tool
	isExplained := map[string]bool{}
	for _, c := range r.Diff {
		isInBuildFile := strings.HasPrefix(c.Root, "//") && pin.Cause(c.Cause) == pin.ByDowngrade
		if c.Action == resolution.Downgraded && (isInBuildFile || c.Rule == resolution.ByLockFile) {
			isExplained[c.Source] = true
		}
	}
	for _, c := range slices.Concat(r.Diff, droppedByMerge(r.Pending)) {
		isUnforced := pin.Cause(c.Cause) == pin.ByDowngrade || c.Action == resolution.Downgraded && c.Rule == resolution.BySource
		if !isUnforced || isExplained[c.Source] {
			continue
		}
		hasSamePins := reflect.DeepEqual(pinsOf(r.base.MirrorJSON, c.Source, tool), pinsOf(g.mirror.file, c.Source, tool))
		if hasSamePins && isChangeOfFact(c, r.base.Facts, g.facts) {
			sources = append(sources, module.Shown(pin.Short(c.Source, tool)))
		}
	}
	return distinct(sources)
}

// droppedByMerge returns the downgrades that the merge at HEAD has committed. Diff lacks them, because it has what a lock would choose,
// and a lock restores the upgrades of a merge.
func droppedByMerge(pending []resolution.Change) (downgrades []resolution.Change) {
	for _, c := range pending {
		if c.Action == resolution.Upgraded && pin.Cause(c.Cause) == pin.ByMerge {
			downgrades = append(downgrades, resolution.Change{Source: c.Source, Old: c.New, New: c.Old, Cause: string(pin.ByDowngrade)})
		}
	}
	return downgrades
}

// isChangeOfFact reports whether one lock file entry has the old version of a change before, and the new version now.
func isChangeOfFact(c resolution.Change, before, now fact.Facts) bool {
	if c.Rule == resolution.BySource {
		had, _, _ := before.ModulePackage(c.Source) // locking reports a malformed fact
		has, _, _ := now.ModulePackage(c.Source)
		return had.Commit == c.Old && has.Commit == c.New
	}
	selected := func(facts fact.Facts, key string) string {
		var selection fact.Selection
		_ = json.Unmarshal(facts[key], &selection) // a missing fact selects nothing
		return selection.Version
	}
	for key := range before {
		about := fact.ParseKey(key)
		isSelection := about.Topic == fact.SelectionTopic && about.Source == c.Source
		if isSelection && selected(before, key) == c.Old && selected(now, key) == c.New {
			return true
		}
	}
	return false
}

// pinsOf returns the items of mirror_json that keep a version or a commit of one source for some directories.
func pinsOf(file mirrorjson.File, source string, tool provider.Tool) (pins []mirrorjson.Item) {
	for _, item := range file.Items {
		if item.IsPin() && cmp.Or(item.Module, pin.ParseProvider(item.Entry, tool).Source) == source {
			pins = append(pins, item)
		}
	}
	return pins
}

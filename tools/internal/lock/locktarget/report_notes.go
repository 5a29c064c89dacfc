package locktarget

import (
	"context"
	"fmt"
	"maps"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/resolution"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/shortcommand"
)

// largeProviders are the types of the providers that unpack to hundreds of megabytes. Locking downloads no package, so it judges by type,
// as the Starlark rules do.
var largeProviders = []string{"alicloud", "aws", "awscc", "azapi", "azurerm", "google", "google-beta", "oci"}

// manyVersions is the number of versions of a large provider from which a note recommends on_demand. Two are normal while an upgrade is on
// its way from dev to prod.
const manyVersions = 3

const idleUpgradeNote = "--upgrade edits no constraint, exact version or Git ref. --outdated lists the releases that need such an edit, " +
	"and --edit upgrades exact versions and tags."

// notes returns the hints that a writing run prints after its result, such as what to commit after the first run, or why --upgrade has
// changed nothing. Each follows from a change or a flag, so a plain run does not repeat it once the change is committed.
func notes(ctx context.Context, g gathered, c choice, report *LockReport) (lines []string) {
	if !g.writes {
		return nil
	}
	lines = append(otherToolNotes(g, c.plan, report), templateNotes(g, report.Facts)...)
	if isIdleUpgrade(c.plan.Upgrade, report) {
		lines = append(lines, idleUpgradeNote)
	}
	if c.plan.HandWritten {
		return lines
	}
	if g.Prune && c.lacksDirectories() {
		lines = append(lines, "nothing is pruned while a configuration cannot be read or locked")
	}
	tool := g.Verify.Request.Tool
	before := providerVersions(pin.EntriesOf(g.Verify.Request, g.facts))
	after := map[string][]string{}
	hasFailed := len(report.Problems) > 0
	for _, row := range report.Rows {
		if row.Error == nil {
			after[row.Source] = append(after[row.Source], row.Version)
		}
		hasFailed = hasFailed || row.Error != nil
	}
	for _, source := range slices.Sorted(maps.Keys(providerVersions(pin.EntriesOf(c.manifest, nil)))) {
		count := len(after[source])
		if slices.Contains(largeProviders, path.Base(source)) && count >= manyVersions && count > len(before[source]) && !hub.IsShort() {
			lines = append(lines, fmt.Sprintf("with_mirror unpacks all %d versions of %s. To fetch only what each directory needs, "+
				"add to .bazelrc:", count, pin.Short(source, tool)), "    build --@rules_tf_mirror//tf:on_demand")
		}
	}
	switch {
	case g.DryRun, hasFailed:
	case report.IsFirst && c.diff != "":
		lines = append(lines, nextSteps(g, "these files")...)
	case g.mirror.file.IsFormer() && len(c.edits) > 0:
		lines = append(lines, fmt.Sprintf("Each directory now has its versions in a %s file. Commit those files together with %s and %s.",
			tfversions.FileName, g.mirror.name, filepath.Base(g.Verify.Lockfile)))
	case len(g.mirror.text) == 0 && !g.mirror.isOutdated(c): // the workspace needs no such file
	case !c.plan.Upgrade.IsRequested() && !report.IsMerging && awaitsFirstCommit(ctx, g):
		lines = append(lines,
			nextSteps(g, filepath.Base(g.Verify.Lockfile)+", "+g.mirror.name+", the "+tfversions.FileName+" files and your other changes")...)
	}
	return lines
}

// awaitsFirstCommit reports whether an earlier run has written the first mirror_json, which the last commit still lacks. That run may have
// failed for one directory, and then it has not said what comes next.
func awaitsFirstCommit(ctx context.Context, g gathered) bool {
	head, _ := git.At(g.dir, "HEAD")
	if head == nil || g.isHandWritten() {
		return false
	}
	head.IsOffline = true
	text, _ := head.Read(ctx, g.mirror.name) // there may be no commit, or no such file
	committed, err := mirrorjson.Parse(text)
	isAsInstalled := err == nil && !committed.IsGenerated() && g.mirror.file.IsGenerated()
	return (len(text) == 0 || isAsInstalled) && canCommitLockfile(ctx, g)
}

// isIdleUpgrade reports whether --upgrade has asked for the newest releases, without --like, and the report has no change, held-back
// release or problem. That is always the outcome if the configuration has only exact versions.
func isIdleUpgrade(u pin.Upgrade, report *LockReport) bool {
	asksForNewest := u.All || slices.Contains(slices.Collect(maps.Values(u.Sources)), "")
	hasResult := len(report.Pending)+len(report.HeldBack)+len(report.Waiting)+len(report.Problems) > 0
	return asksForNewest && len(u.Like) == 0 && !hasResult
}

// otherToolNotes returns a line for each Terraform version other than the default, with the directories that run it. It does so only in the
// first run, or if the locked versions of Terraform change.
func otherToolNotes(g gathered, plan *pin.Plan, report *LockReport) (lines []string) {
	tool := string(g.Verify.Request.Tool)
	isOfTool := func(change resolution.Change) bool { return change.Kind == pin.Tool && change.Source == tool }
	if !report.IsFirst && !slices.ContainsFunc(report.Pending, isOfTool) {
		return nil
	}
	dirs := plan.Tools.WithOtherTool()
	for _, version := range slices.Sorted(maps.Keys(dirs)) {
		lines = append(lines, fmt.Sprintf("%s %s runs in %s", tool, version, abridged(dirs[version])))
	}
	return lines
}

// providerVersions returns the distinct versions of the provider entries, by source.
func providerVersions(entries []pin.Entry) map[string][]string {
	versions := map[string][]string{}
	for _, e := range entries {
		if e.Kind == pin.Provider {
			versions[e.Source] = distinct(versions[e.Source], []string{e.Version})
		}
	}
	return versions
}

// nextSteps returns the lines that end a first run: commit toCommit, and then run init with the command that suits the workspace.
func nextSteps(g gathered, toCommit string) []string {
	place, program := "the directory of a root module", string(g.Verify.Request.Tool)
	if units := matchedUnits(g); len(units) > len(g.rules.units.Generated) {
		place, program = "the directory of a unit", "terragrunt"
	} else if len(units) > 0 { // their directories do not exist yet
		place, program = "the directory of a stack file", "terragrunt stack run"
	}
	command := program + " init"
	// The installer writes no terragrunt script for a repository without units, and the plain program ignores the lock file.
	if found, _ := exec.LookPath(strings.Fields(program)[0]); !hub.IsShort() || !shortcommand.Is(found) {
		command = "bazel run " + hub.Label("with_mirror") + " -- " + command
	}
	return []string{"Commit " + toCommit + ". Next, in " + place + ", run:", "    " + command}
}

package locktarget

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/format/toolfile"
	"rules_tf_mirror/tools/internal/format/toolversion"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/textfile"
)

// checkToolChoices compares version files and Terragrunt's terraform_binary with the tool and version that with_mirror runs. stops are
// errors: a deployed directory that the wrapper would refuse to run, or a version file at the top that names another minor release. Other
// disagreements, and unreadable version files, are warnings.
func checkToolChoices(g gathered, plan *pin.Plan, recorded fact.Facts) (stops, warnings []string) {
	tool, versions := string(g.Verify.Request.Tool), selectableVersions(g, recorded)
	needs := toolNeeds(g, plan)
	if len(versions) > 0 {
		all := slices.Collect(maps.Values(needs))
		versionOf := func(n toolversion.Needs) string { return n.Select(versions).Version }
		for dir, n := range needs {
			if stop := n.Stop(versions); stop != nil {
				if files := n.Shields(stop, all, versions, versionOf); len(files) > 0 {
					stop.Advice[0] += ". To keep their versions, also write " + strings.Join(files, ", ")
				}
				stops = append(stops, describeStop(stop))
				delete(needs, dir) // the wrapper refuses to run there, so no further warning applies
			}
		}
	}
	files, contradicting := overruledVersionFiles(g, slices.Sorted(maps.Keys(needs)), cmp.Or(versions...))
	stops = append(stops, describeContradicting(contradicting, cmp.Or(versions...))...)
	if len(files) > 0 {
		warnings = append(warnings, fmt.Sprintf("tf.download chooses %s, whatever these files request: %s.\n"+
			"  Make them agree with MODULE.bazel, or delete them", strings.TrimSpace(tool+" "+cmp.Or(versions...)), abridged(files)))
	}
	if files, wanted := unmetVersionFiles(needs, versions); len(files) > 0 {
		advice := otherVersionsAdvice(g, wanted)
		if slices.ContainsFunc(wanted, func(version string) bool { return toolversion.IsUpgrade(version, versions[0]) }) {
			advice += "\n  " + toolversion.UpgradeAdvice
		}
		warnings = append(warnings, fmt.Sprintf("no locked version satisfies these files, so with_mirror runs another: %s.\n  %s\n"+
			"  Then run: %s\n  If a file is outdated, delete it", abridged(files), advice, hub.LockCommand()))
	}
	warnings = append(warnings, unreadFileWarnings(g, needs, versions)...)
	if places := refusedBinaries(g); len(places) > 0 {
		warnings = append(warnings, fmt.Sprintf("with_mirror refuses to run a Terragrunt unit unless its terraform_binary names %s itself: %s.\n"+
			"  Remove that attribute, or pass Terragrunt --tf-path. To choose Terraform or OpenTofu, set use_tofu of tf.download",
			tool, abridged(places)))
	}
	return distinct(stops), append(warnings, overruledTerragrunt(g)...)
}

// topVersionFileStops returns an error message if the version file at the top of the workspace names another minor release than
// tf.download. Sync needs this part of checkToolChoices, since no later command refuses such a file.
func topVersionFileStops(g gathered, plan *pin.Plan, facts fact.Facts) []string {
	version := cmp.Or(selectableVersions(g, facts)...)
	_, contradicting := overruledVersionFiles(g, slices.Sorted(maps.Keys(toolNeeds(g, plan))), version)
	return describeContradicting(contradicting, version)
}

// describeContradicting returns an error message, with advice, for each version file that names another minor release than version, which
// is the default of tf.download.
func describeContradicting(contradicting []toolfile.Choice, version string) (stops []string) {
	for _, c := range contradicting {
		stops = append(stops, describeStop(&toolversion.Stop{
			Cause: fmt.Sprintf("%s specifies another minor release than version of tf.download, which runs %s %s",
				describeChoice(c), c.Tool, version),
			Advice: []string{
				"To run the file's release, edit version of tf.download in MODULE.bazel, then run: " + hub.LockCommand(),
				fmt.Sprintf("Otherwise write %s in the file, or delete it", version),
			},
		}))
	}
	return stops
}

// describeStop formats a stop as its cause, followed by an indented line for each piece of advice.
func describeStop(stop *toolversion.Stop) string {
	text := printable.Line(stop.Cause) + "."
	for _, line := range stop.Advice {
		text += "\n  " + printable.Line(line)
	}
	return text
}

// overruledTerragrunt warns of the version files of the workspace and of its units that exclude terragrunt_version.
func overruledTerragrunt(g gathered) []string {
	tools := g.Verify.Request.Tools
	i := slices.IndexFunc(tools, func(tool fact.Tool) bool { return tool.Name == fact.Terragrunt })
	if i < 0 {
		return nil
	}
	choices, _ := toolfile.TerragruntAtTop(g.dir) // a file that cannot be read names no version
	units := matchedUnits(g)
	for _, dir := range slices.AppendSeq(units, maps.Keys(dirsAbove(units))) {
		found, _ := toolfile.TerragruntInDir(g.dir, dir)
		choices = append(choices, found...)
	}
	var files []string
	for _, c := range choices {
		if c.Excludes(tools[i].Version) {
			files = append(files, describeChoice(c))
		}
	}
	if len(files) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("tf.download chooses terragrunt %s, whatever these files request: %s.\n"+
		"  Edit terragrunt_version in MODULE.bazel (%s or later), then run: %s\n  If the files are outdated, edit them instead",
		tools[i].Version, abridged(files), fact.OldestTerragrunt, hub.LockCommand())}
}

// describeChoice returns a text such as "prod/.terraform-version (terraform 1.9.5)".
func describeChoice(c toolfile.Choice) string {
	return fmt.Sprintf("%s (%s %s)", c.File, c.Tool, c.Version)
}

// unmetVersionFiles returns a description of each version file that excludes the release which its directory selects among versions. wanted
// has, for each, the element of other_versions that would satisfy the directory.
func unmetVersionFiles(needs map[string]toolversion.Needs, versions []string) (files, wanted []string) {
	if len(versions) == 0 {
		return nil, nil
	}
	for _, n := range needs {
		if version := n.Select(versions).Version; n.File.Excludes(version) {
			files = append(files, describeChoice(n.File))
			wanted = append(wanted, n.Wanted(version))
		}
	}
	return files, wanted
}

// unreadFileWarnings returns one warning that lists the version files which cannot be read or understood, or nil. The views need it too,
// because they show a directory with such a file as if it had asked for no version.
func unreadFileWarnings(g gathered, needs map[string]toolversion.Needs, versions []string) []string {
	problems := unreadVersionFiles(g, needs)
	if len(problems) == 0 || len(versions) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("these version files select nothing, so with_mirror may run another version: %s.\n"+
		"  Write a version such as %s in each, or delete it", abridged(problems), versions[0])}
}

// unreadVersionFiles returns a line for each version file that cannot be read or understood, at the top or nearest to a directory. It
// accepts "min-required" if the directories below the file have exact required_version constraints.
func unreadVersionFiles(g gathered, needs map[string]toolversion.Needs) []string {
	choices, err := toolfile.AtTop(g.dir)
	problems, isExact := []error{err}, withExactRequirements(needs)
	isSettled := func(c toolfile.Choice, key string) bool { return c.Version == toolfile.MinRequired && isExact[key] }
	for _, c := range choices {
		if c.Tool == g.Verify.Request.Tool && !isSettled(c, "") {
			problems = append(problems, c.Check())
		}
	}
	for _, n := range needs {
		if !isSettled(n.File, n.File.File) {
			problems = append(problems, n.Unread)
		}
	}
	if all := errors.Join(problems...); all != nil {
		return strings.Split(all.Error(), "\n")
	}
	return nil
}

// withExactRequirements reports for each version file whether some directory below it has an exact required_version, and every deployed
// directory below it has one. The empty name stands for the file at the top.
func withExactRequirements(needs map[string]toolversion.Needs) map[string]bool {
	isExact := map[string]bool{}
	for _, n := range needs {
		if soFar, isSeen := isExact[n.File.File]; n.IsDeployed || n.RequiresOneVersion() {
			isExact[n.File.File] = n.RequiresOneVersion() && (soFar || !isSeen)
		}
	}
	return isExact
}

// overruledVersionFiles returns descriptions of the nearest version files of dirs that have no effect: a file that names the other tool, or
// that is at or above the top and excludes the default version. version is empty for tf.local.
//
// A file at the top with another minor release is returned as contradicting instead, because a bot or a colleague who edits it expects the
// root modules to follow. A file above the top may be meant for other projects of the repository.
func overruledVersionFiles(g gathered, dirs []string, version string) (files []string, contradicting []toolfile.Choice) {
	isOurs := func(c toolfile.Choice) bool { return c.Tool == g.Verify.Request.Tool }
	for _, choices := range nearestChoices(g.dir, dirs) {
		c := choices[max(0, slices.IndexFunc(choices, isOurs))] // a file may install both tools
		dir, _ := toolfile.DirOf(c.File)
		switch isAtOrAboveTop := dir == "." || path.Base(dir) == ".."; {
		case isOurs(c) && dir == "." && toolversion.NamesOtherMinor(c, version):
			contradicting = append(contradicting, c)
		case !isOurs(c), isAtOrAboveTop && c.Excludes(version):
			files = append(files, describeChoice(c))
		}
	}
	return files, contradicting
}

// nearestChoices searches upward from each of dirs for the nearest directory with version files, as version managers do. It returns one
// list for each directory that it finds, with the tools and versions that the files there request.
func nearestChoices(top string, dirs []string) (found [][]toolfile.Choice) {
	isVisited := map[string]bool{}
	for _, dir := range dirs {
		for ; !isVisited[dir]; dir = path.Dir(dir) {
			isVisited[dir] = true
			choices, _ := toolfile.InDir(top, dir) // see unreadVersionFiles
			if dir == "." {
				choices, _ = toolfile.AtTop(top)
			}
			if len(choices) > 0 {
				found = append(found, choices)
				break
			}
		}
	}
	return found
}

// refusedBinaries returns the FILE:LINE of each unit's terraform_binary that is not known to name the workspace's tool. with_mirror refuses
// to run such a unit.
func refusedBinaries(g gathered) (places []string) {
	tree, units := g.rules.tree, matchedUnits(g)
	if len(units) == 0 || !mentionsBinary(tree) {
		return nil
	}
	evaluator := terragrunt.NewEvaluator(g.dir, nil)
	evaluator.LookupEnv = nil
	for _, dir := range units {
		if binary, isOther := evaluator.OtherBinary(tree.Abs(dir), g.Verify.Request.Tool); isOther {
			places = append(places, fmt.Sprintf("%s:%d", g.relative(binary.File), binary.Line))
		}
	}
	return places
}

// mentionsBinary reports whether any .hcl or .hcl.json file in tree contains "terraform_binary". This cheap test spares most workspaces a
// further evaluation of all units.
func mentionsBinary(tree *buildtree.Tree) bool {
	for _, d := range tree.All {
		for _, name := range d.Files {
			if !strings.HasSuffix(strings.TrimSuffix(name, ".json"), ".hcl") {
				continue
			}
			if text, _ := textfile.Read(tree.Abs(path.Join(d.Path, name))); bytes.Contains(text, []byte("terraform_binary")) {
				return true
			}
		}
	}
	return false
}

package syncer

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/format/toolfile"
	"rules_tf_mirror/tools/internal/support/textfile"
	"rules_tf_mirror/tools/internal/workspace/buildtree"
)

// checkToolChoices warns of the files that ask for another tool or version than with_mirror runs.
func checkToolChoices(g gathered, recorded fact.Facts) (warnings []string) {
	facts := maps.Clone(g.facts)
	maps.Copy(facts, recorded)
	tool, version := string(g.Lock.Request.Tool), lockedToolVersion(g.Lock.Request, facts)
	if files := overruledVersionFiles(g, version, selectableVersions(g.Lock.Request, facts)); len(files) > 0 {
		warnings = append(warnings, fmt.Sprintf("with_mirror runs %s in every directory, whatever these files ask for: %s.\n"+
			"  Make them agree with tf.download in MODULE.bazel. Or add a version to its other_versions, and select that with "+
			"--@rules_tf_mirror//tf:version=VERSION", strings.TrimSpace(tool+" "+version), abridged(files)))
	}
	if places := overruledBinaries(g); len(places) > 0 {
		warnings = append(warnings, fmt.Sprintf("under with_mirror, Terragrunt runs the mirror's %s in place of terraform_binary: %s.\n"+
			"  Remove that attribute, or choose the tool with use_tofu of tf.download in MODULE.bazel", tool, abridged(places)))
	}
	return warnings
}

// overruledVersionFiles describes the nearest version file of each directory, if it excludes the default version of the tool and all
// others. version is empty for tf.local.
func overruledVersionFiles(g gathered, version string, others []string) (files []string) {
	dirs := matchedUnits(g)
	for _, t := range g.scope.targets {
		if t.Gathered && t.Label == "" { // a rule may choose its own version, which sync checks
			dirs = append(dirs, t.LockDir())
		}
	}
	isOurs := func(c toolfile.Choice) bool { return c.Tool == g.Lock.Request.Tool }
	for _, choices := range nearestChoices(g.dir, dirs) {
		c := choices[max(0, slices.IndexFunc(choices, isOurs))] // a file may install both tools
		allows := func(version string) bool { return !c.Excludes(version) }
		if fits := allows(version) || slices.ContainsFunc(others, allows); !fits || !isOurs(c) {
			files = append(files, fmt.Sprintf("%s (%s %s)", c.File, c.Tool, c.Version))
		}
	}
	return files
}

// nearestChoices searches upward from each directory, as version managers do, and returns the choices of each directory that it finds.
func nearestChoices(top string, dirs []string) (found [][]toolfile.Choice) {
	isVisited := map[string]bool{}
	for _, dir := range dirs {
		for ; !isVisited[dir]; dir = path.Dir(dir) {
			isVisited[dir] = true
			choices, _ := toolfile.InDir(top, dir) // the version manager reports a file that it cannot read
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

// overruledBinaries describes each terraform_binary of a unit that is not simply the name of the tool.
func overruledBinaries(g gathered) (places []string) {
	tree, units := g.rules.tree, matchedUnits(g)
	if len(units) == 0 || !mentionsBinary(tree) {
		return nil
	}
	evaluator := terragrunt.NewEvaluator(g.dir, nil)
	for _, dir := range units {
		u, err := evaluator.Unit(tree.Abs(dir))
		if err != nil { // reading the units has reported it
			continue
		}
		if binary := cmp.Or(u.Binary.Text, u.Binary.Unknown); binary != "" && binary != string(g.Lock.Request.Tool) {
			places = append(places, fmt.Sprintf("%s:%d", g.relative(u.Binary.File), u.Binary.Line))
		}
	}
	return places
}

// mentionsBinary spares most workspaces a further evaluation of all units.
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

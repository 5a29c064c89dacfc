package review

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/bazel-contrib/bazel-gazelle/v2/rule"
	"github.com/hashicorp/go-version"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/format/toolfile"
	"rules_tf_mirror/tools/internal/format/toolversion"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/targets/sync/rootset"
)

// versionFiles are those of tfenv, tofuenv and tenv.
var versionFiles = map[provider.Tool]string{provider.Terraform: ".terraform-version", provider.OpenTofu: ".opentofu-version"}

// versionConflict is a constraint that excludes the version which a target runs.
type versionConflict struct {
	constraint, version string
	isVersionFile       bool
}

// versionChecker collects the places of each conflict.
type versionChecker struct {
	Options
	tree   *buildtree.Tree
	places map[versionConflict][]string
}

// checkToolVersions warns once of each constraint that excludes the version which a module or a root would run.
func checkToolVersions(t *buildtree.Tree, modules []*rootset.Dir, roots []*rootset.Root, o Options, findings *buildtree.Findings) {
	c := versionChecker{Options: o, tree: t, places: map[versionConflict][]string{}}
	for _, d := range modules {
		if d.IsValid() && !d.IsCustom {
			c.checkRequirements(d, d.Read, nil)
			c.checkVersionFile(d, path.Join(d.Path, versionFiles[t.Tool]), nil)
		}
	}
	for _, r := range roots {
		if r.Module.IsValid() && !r.Module.IsCustom {
			if r.Consumer.IsValid() { // it may have other versions of remote modules than its module
				c.checkRequirements(r.Module, r.Consumer.Config, r.Rule)
			}
			c.checkVersionFile(r.Module, c.nearestVersionFile(r.Module), r.Rule)
		}
	}
	for conflict, where := range c.places {
		cause := fmt.Sprintf("required_version %q excludes %s %s, so init fails", conflict.constraint, t.Tool, conflict.version)
		if conflict.isVersionFile {
			cause = fmt.Sprintf("the version is %q, but Bazel runs %s %s there", conflict.constraint, t.Tool, conflict.version)
		}
		cause += "."
		if advice := toolversion.WideningAdvice(t.Tool, conflict.constraint); len(advice) > 0 && !conflict.isVersionFile {
			cause += "\n    " + advice[0]
		}
		if advice := toolversion.TooOld(t.Tool, conflict.constraint); advice != "" {
			findings.Warn("%s: %s\n    %s", findings.List(where), cause, advice)
			continue
		}
		forAll := fmt.Sprintf("write in tf.download: version = %q", config.AsToolVersion(conflict.constraint))
		if o.IsToolLocal {
			forAll = "replace the binary of tf.local"
		}
		findings.Warn("%s: %s\n"+
			"    To change all directories, %[4]s\n"+
			"    To change only these, add %[3]q to the other_versions list of tf.download, "+
			"and write in each tf_module and tf_root_module: version = %[3]q\n"+
			"    Then run: %[5]s",
			findings.List(where), cause, config.AsToolVersion(conflict.constraint), forAll, hub.LockCommand())
	}
}

// versionOf returns the version of a module, or of its root with the rule own. It is empty if it is unknown.
func (c versionChecker) versionOf(d *rootset.Dir, own *rule.Rule) string {
	for _, r := range slices.Backward(append(slices.Clone(d.ModuleRules), own)) {
		if r != nil && r.Attr("version") != nil {
			return r.AttrString("version")
		}
	}
	if c.ToolVersion == nil {
		return ""
	}
	return c.ToolVersion()
}

func (c versionChecker) checkRequirements(d *rootset.Dir, read *config.Directory, own *rule.Rule) {
	check := func(required config.ToolRequirement, file string, line int, suffix string) {
		if version := c.versionOf(d, own); required.Excludes(c.tree.Tool, version) {
			conflict := versionConflict{constraint: required.Constraint, version: version}
			c.places[conflict] = append(c.places[conflict], fmt.Sprintf("%s:%d%s", path.Join(path.Dir(c.tree.MirrorJSON), file), line, suffix))
		}
	}
	for _, required := range read.ToolRequirements {
		check(required, required.File, required.Line, "")
	}
	for _, call := range read.Calls {
		if call.Found == nil {
			continue
		}
		for _, file := range slices.Sorted(maps.Keys(call.Found.RequiredVersions)) {
			required := config.ToolRequirement{Constraint: call.Found.RequiredVersions[file], File: file}
			check(required, call.File, call.Line, " ("+strings.TrimSpace("module "+module.Shown(call.Found.Source)+" "+call.Found.Version)+")")
		}
	}
}

// nearestVersionFile returns the file that selects the version in a directory. That at the top has become the version of tf.download.
func (c versionChecker) nearestVersionFile(d *rootset.Dir) string {
	dir := d.Path
	for dir != "." && !c.tree.HasFile(path.Join(dir, versionFiles[c.tree.Tool])) {
		dir = path.Dir(dir)
	}
	return path.Join(dir, versionFiles[c.tree.Tool])
}

// A version file may also have a keyword, such as latest or min-required, which names no version.
var versionInFile = lazyregexp.New(`^v?\d+\.\d+\.\d+|^[<>=!~]`)

func (c versionChecker) checkVersionFile(d *rootset.Dir, file string, own *rule.Rule) {
	if path.Dir(file) == "." || !c.tree.HasFile(file) {
		return
	}
	choices, _ := toolfile.InDir(c.tree.Abs("."), path.Dir(file)) // only advice depends on it
	i := slices.IndexFunc(choices, func(choice toolfile.Choice) bool { return choice.File == file })
	if i < 0 {
		return
	}
	text := choices[i].Version
	wanted, err := version.NewConstraint(text)
	if err != nil || !versionInFile.MatchString(text) {
		return
	}
	if actual, err := version.NewVersion(c.versionOf(d, own)); err == nil && !wanted.Check(actual) {
		conflict := versionConflict{constraint: text, version: actual.Original(), isVersionFile: true}
		c.places[conflict] = append(c.places[conflict], file)
	}
}

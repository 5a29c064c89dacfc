package buildgen

import (
	"fmt"
	"path"
	"slices"

	"github.com/bazelbuild/bazel-gazelle/rule"
)

// checkToolVersions warns of each required_version that excludes the version which a module or a root would run.
func checkToolVersions(modules []*directory, roots []*root, o Options, findings *Findings) {
	type conflict struct{ constraint, version string }
	places := map[conflict][]string{}
	check := func(d *directory, own *rule.Rule) {
		if len(d.read.ToolRequirements) == 0 {
			return
		}
		var version string
		if o.ToolVersion != nil {
			version = o.ToolVersion()
		}
		for _, r := range append(slices.Clone(d.rules), own) {
			if r != nil && r.Attr("version") != nil {
				version = r.AttrString("version")
			}
		}
		for _, required := range d.read.ToolRequirements {
			if required.Excludes(o.Tool, version) {
				c := conflict{required.Constraint, version}
				places[c] = append(places[c], fmt.Sprintf("%s:%d", path.Join(path.Dir(o.MirrorJSON), required.File), required.Line))
			}
		}
	}
	for _, d := range modules {
		if d.isValid() && !d.custom {
			check(d, nil)
		}
	}
	for _, r := range roots {
		if r.module.isValid() && !r.module.custom {
			check(r.module, r.rule)
		}
	}
	for c, where := range places {
		findings.warn("%s: required_version %q excludes %s %s, so init fails. Change the constraint or the version of tf.download, or list "+
			"a version in its other_versions and set that as version of the tf_module and its roots",
			findings.list(where), c.constraint, o.Tool, c.version)
	}
}

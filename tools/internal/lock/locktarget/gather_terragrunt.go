package locktarget

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/lock/tgunits"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// readUnits reads the Terragrunt units that a directive enables and, if the run maintains a mirror_json, those under the required patterns.
func readUnits(ctx context.Context, co checkout, t *buildtree.Tree, required requirements, f *buildtree.Findings) (tgunits.Units, error) {
	o := tgunits.Options{Book: co.versions.roughBook(), Remote: co.remote(), SkipsTests: mayIgnoreTests(co.Verify.Request)}
	o.Templates, o.ReadTemplate = co.templates, co.templateReader(ctx)
	if !co.isHandWritten() {
		o.Patterns = required.patterns
	}
	return tgunits.Read(ctx, t, o, f)
}

// mayIgnoreTests reports whether the workspace may run a Terraform before 1.6, which reads no test files. The binary of tf.local counts as
// that old unless its version is stated.
func mayIgnoreTests(request *fact.Request) bool {
	local := fact.Tool{Name: string(request.Tool), Version: cmp.Or(request.ToolVersion, "< 1.6")}
	return request.LocalTool != "" && predatesTests(local) || slices.ContainsFunc(request.Tools, predatesTests)
}

// predatesTests reports whether tool is Terraform, with a version or constraint that allows only releases before 1.6.
func predatesTests(tool fact.Tool) bool {
	later, err := provider.ParseConstraint(tool.Version + ", >= 1.6")
	return tool.Name == string(provider.Terraform) && err == nil && !later.Satisfiable()
}

// markUnitLocks sets IsWritten for the units whose existing .terraform.lock.hcl is updated for lock_files; no file is created for a unit.
// If the target has only paths and no pattern, a check leaves those files alone, because earlier releases did not write them. A unit and
// the module in its directory, which modules has, share the file, so the flag also passes between them.
func markUnitLocks(co checkout, locks locksOf, units []*pin.Consumer, modules map[string]*pin.Consumer, required requirements) {
	for _, c := range units {
		isAsked := required.lockPatterns.Match(c.LockDir()) && c.IsMatched || co.writes && len(required.lockFiles) > 0
		locks[c].IsWritten = isAsked && len(c.Config.Locked) > 0 && !locks[c].IsIgnored
		if own := modules[c.LockDir()]; own != nil {
			locks[c].IsWritten = locks[c].IsWritten || locks[own].IsWritten
			locks[own].IsWritten = locks[own].IsWritten || locks[c].IsWritten && c.IsMatched
		}
	}
}

// unreachedUnits returns a warning if --upgrade is run by a lock target without mirror_json, in a workspace with Terragrunt units and a
// generated mirror_json. Such a target upgrades no unit. It is what sync leaves in a workspace that has only units.
func unreachedUnits(ctx context.Context, g gathered) []string {
	name := g.Verify.Request.MirrorJSON
	if !g.isHandWritten() || name == "" || !g.input.Upgrade.IsRequested() {
		return nil
	}
	text, _ := mirrorjson.Read(g.abs(name)) // the extension has reported an invalid file
	file, _ := mirrorjson.Parse(text)
	if !file.IsGenerated() || !hasUnits(ctx, g.checkout) {
		return nil
	}
	return []string{fmt.Sprintf("this target has no mirror_json, so it upgrades no %s of a Terragrunt unit. To change that, give it:\n"+
		"    mirror_json = %q,\n    requirements = [\"...\"],", lockFile, name)}
}

// withUnitEntries returns a copy of ofRoots, which maps each retained entry of the mirror to the root targets that need it. The copy also
// has the directories of the units whose .terraform.lock.hcl needs an entry.
func withUnitEntries(ofRoots map[string][]string, plan *pin.Plan) map[string][]string {
	all := map[string][]string{}
	maps.Copy(all, ofRoots)
	for _, c := range plan.Consumers {
		if c.IsUnit() {
			for _, entry := range plan.LockFiles.UnitEntries(c) {
				all[entry] = append(all[entry], c.LockDir())
			}
		}
	}
	return all
}

// hasUnits reports whether a workspace has Terragrunt units.
func hasUnits(ctx context.Context, co checkout) bool {
	tree, err := buildtree.Load(ctx, buildtree.Options{Dir: co.dir, Tool: co.Verify.Request.Tool}, &buildtree.Findings{})
	return err == nil && tgunits.Exist(tree)
}

package locktarget

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/source"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/shell"
)

// replacedOwnBuilds returns an error message for each provider that plain Terraform takes from a root module's terraform.d/plugins, while
// another package is locked. A team may have patched that build, so the registry's release must not run in its place.
func replacedOwnBuilds(g gathered, plan *pin.Plan, facts fact.Facts) (messages []string) {
	tool, isShared := g.Verify.Request.Tool, plan.SharedModules()
	for _, c := range plan.Consumers {
		if c.Config == nil || isShared[c.LockDir()] {
			continue
		}
		for _, dir := range distinct([]string{c.LockDir(), c.SourceDir(plan.Now.MirrorDir)}) { // Terragrunt copies both
			if dir == "" {
				continue
			}
			implied := source.ReadImpliedMirror(g.abs(dir), tool)
			for _, use := range plan.Versions[c] {
				if own := unlockedBuilds(implied, use, facts, tool); len(own) > 0 {
					messages = append(messages, describeOwnBuild(dir, use, own, usersIn(plan, c.LockDir(), use.Source), tool))
				}
			}
		}
	}
	return distinct(messages)
}

// unlockedBuilds returns the versions of a provider that a root module has in its terraform.d/plugins, and that the use allows. It returns
// nil if the locked package is among the builds there, or if the use has no locked package.
func unlockedBuilds(implied source.ImpliedMirror, use pin.Use, facts fact.Facts, tool provider.Tool) []string {
	if use.Kind != pin.Provider || facts[fact.VerifiedKeyOf(use.Source, use.Version)] == nil { // nothing is locked in their place
		return nil
	}
	a, _ := provider.ParseAddress(use.Source, tool) // both are in normal form
	v, _ := provider.ParseVersion(use.Version)
	if implied.HasLocked(a, v, facts) {
		return nil
	}
	return slices.DeleteFunc(implied.Versions(a), func(version string) bool { return !use.Allows(version) })
}

// usersIn returns the --root flags for the consumers of a directory that use a provider.
func usersIn(plan *pin.Plan, dir, source string) (flags []string) {
	for _, c := range plan.Consumers {
		if c.LockDir() == dir && plan.Versions[c].Find(source, "").Version != "" {
			flags = append(flags, c.RootFlag())
		}
	}
	return distinct(flags)
}

// describeOwnBuild returns the error message for a directory whose terraform.d/plugins has its own versions of a provider, with the ways to
// resolve that. roots are the --root flags for the command that it offers.
func describeOwnBuild(dir string, use pin.Use, versions, roots []string, tool provider.Tool) string {
	folder, name := path.Join(dir, source.ImpliedMirrorDir, use.Source), pin.Short(use.Source, tool)
	upgrade := hub.LockCommand("--upgrade="+name+":VERSION", shell.Words(roots...)) // a plain run would keep the locked release
	return fmt.Sprintf("%s has its own build of %s (%s), but the locked %s from another source would run instead.\n"+
		"  To lock your build, move it to a filesystem mirror under a version number of its own, and declare that mirror with tf.source.\n"+
		"  See docs/reference/sources.md#lock-a-provider-that-has-no-registry of rules_tf_mirror.\n"+
		"  Then run this, with that number as VERSION: %s\n"+
		"  If you want the locked release, delete that directory",
		folder, name, strings.Join(versions, ", "), use.Version, upgrade)
}

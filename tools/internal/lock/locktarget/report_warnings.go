package locktarget

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/mirrorjson"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/lock/buildfiles"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/mirror/trust"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/git"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/printable"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// abridged sorts texts, drops duplicates, and joins the first few, with a count of the rest.
func abridged(texts []string) string { return printable.Few(distinct(texts)) }

// unknownModules returns the calls whose modules could not be read, except those that unknownVersions reports.
func unknownModules(d *config.Directory) []config.Call {
	return slices.DeleteFunc(slices.Clone(d.Unknown), func(call config.Call) bool {
		return call.Source == "" && (call.Function != "" || slices.Contains(d.UnknownVersions, call))
	})
}

// unknownVersions returns a warning for each module call whose version depends on a variable that only the command, or a remote module,
// gets. It also warns of each call whose source or version depends on a function that is not evaluated.
func unknownVersions(plan *pin.Plan) (warnings []string) {
	for _, c := range plan.Consumers {
		if !c.IsValid() {
			continue
		}
		for _, call := range slices.Concat(c.Config.Unknown, c.Config.UnknownVersions) {
			if call.Function != "" {
				warnings = append(warnings, fmt.Sprintf("%s:%d: %s cannot be locked: %s",
					path.Join(plan.Now.MirrorDir, call.File), call.Line, call.Address, call.FunctionAdvice()))
			}
		}
	}
	for _, call := range plan.Checks.UnknownVersions() {
		if call.DependsOn != "" {
			warnings = append(warnings, fmt.Sprintf("%s:%d: %s", path.Join(plan.Now.MirrorDir, call.File), call.Line, call.NestedAdvice()))
			continue
		}
		if call.Function != "" {
			continue
		}
		effect := "its entries stay as they are, and init may download another version"
		if call.Source == "" {
			effect = "neither the module nor its providers are locked"
		}
		warnings = append(warnings, fmt.Sprintf("%s:%d: the version of %s is unknown, so %s. "+
			"Write the version there, or give its variable a default", path.Join(plan.Now.MirrorDir, call.File), call.Line, call.Address, effect))
	}
	return distinct(warnings)
}

// unwrittenMirror returns a warning if the mirror_json that tf.download names must be generated, this lock target does not write it, and
// the file is missing or no other target writes it.
func unwrittenMirror(ctx context.Context, g gathered) []string {
	name := g.Verify.Request.MirrorJSON
	if !g.isHandWritten() || name == "" || isHandWrittenFile(g.abs(name)) {
		return nil
	}
	if len(g.Verify.Request.OtherMirrorJSON)+len(g.scope.dependencyLocks) == 0 { // checkReadsSomething has found no need for the file
		return nil
	}
	if fsutil.Exists(g.abs(name)) && !lacksWriter(ctx, g.checkout, name) {
		return nil
	}
	return []string{fmt.Sprintf("this target does not write %s. To lock what your directories require, "+
		"give a tf_providers_lock in the top-level BUILD file:\n    mirror_json = %[1]q,\n    requirements = [\"...\"],", name)}
}

// isHandWrittenFile reports whether the mirror_json at filename has hand-written entries and no generated lines. It is also true for a file
// that cannot be parsed, and false for a missing or empty file.
func isHandWrittenFile(filename string) bool {
	text, _ := mirrorjson.Read(filename) // the extension reports an invalid file
	file, err := mirrorjson.Parse(text)
	return err != nil || len(file.Manual()) > 0 && !file.IsGenerated()
}

// lacksWriter reports whether no lock target in the BUILD files writes the mirror_json called name. It is false if they cannot be read.
func lacksWriter(ctx context.Context, co checkout, name string) bool {
	co.mirror.name = name
	r, err := loadRules(ctx, co, buildfiles.Options{IsCheck: true, OnlyPins: true})
	return err == nil && r.workspace.HasIdleLockTarget()
}

// unmatchedSigners returns a warning for each key in signers of tf.download that matches no required provider, and so may be misspelled. It
// does so only while mirror_json is empty, because the extension warns from then on.
func unmatchedSigners(g gathered, c choice) (warnings []string) {
	if g.isHandWritten() || g.mirror.file.IsGenerated() || len(g.mirror.file.Manual()) > 0 {
		return nil
	}
	request := g.Verify.Request
	sources := slices.Collect(maps.Keys(providerVersions(pin.EntriesOf(c.manifest, nil))))
	providers := provider.ValidAddresses(sources, request.Tool)
	policy, _ := trust.ParsePolicy(request.Policy, request.Tool) // verifying reports an invalid one
	for _, name := range policy.UnmatchedSigners(providers) {
		warnings = append(warnings, "tf.download: signers names "+name+", which matches no requirement")
	}
	return warnings
}

// ignoredLocks returns a warning if Git ignores any .terraform.lock.hcl that lock_files writes, because the check then fails in other
// checkouts.
func ignoredLocks(ctx context.Context, g gathered) []string {
	if len(g.scope.dependencyLocks) == 0 {
		return nil
	}
	names := xslices.Map(g.scope.dependencyLocks, g.relative)
	ignored, _ := git.Runner{Dir: g.dir}.Ignored(ctx, names...) // there may be no repository
	if len(ignored) == 0 {
		return nil
	}
	alternative := ""
	if g.hasFacts { // otherwise those files are the only lock
		alternative = ". Or remove lock_files, which leaves plain Terraform without the locked versions"
	}
	return []string{fmt.Sprintf("Git ignores files that lock_files = True writes, so --check fails in other checkouts: %s. "+
		"Remove %s from .gitignore and commit them%s", abridged(ignored), lockFile, alternative)}
}

// movedLocks returns a warning for each provider version that changes in a committed .terraform.lock.hcl because of a constraint, although
// no upgrade or merge has asked for that. written has the paths of the files that the run writes.
func movedLocks(g gathered, plan *pin.Plan, written []string) (warnings []string) {
	isWritten := xslices.Set(xslices.Map(written, g.relative))
	files, dirs := map[string][]string{}, map[string][]string{} // by move
	for _, c := range plan.Consumers {
		if c.IsRoot || c.DependencyLock.IsUntracked || !isWritten[lockFileName(c)] {
			continue
		}
		for source, version := range plan.Versions[c].LockVersions() {
			old, use := c.Config.Locked[source], plan.Versions[c].Find(source, "")
			if old == "" || old == version || use.Cause != pin.ByConstraint {
				continue
			}
			move := fmt.Sprintf("%s from %s to %s, because the configuration requires %q",
				pin.Short(source, plan.Now.Tool), old, version, use.Joint().Constraint)
			files[move], dirs[move] = append(files[move], lockFileName(c)), append(dirs[move], c.LockDir())
		}
	}
	for move, names := range files {
		subject := names[0] + ", which is committed, changes"
		if count := len(distinct(names)); count > 1 {
			subject = fmt.Sprintf("%d committed %s files change", count, lockFile)
		}
		warnings = append(warnings, fmt.Sprintf("%s %s. Plan %s before you commit this", subject, move, abridged(dirs[move])))
	}
	return distinct(warnings)
}

// sparseWarning returns a warning that the directories outside a sparse checkout keep their versions, or nil if absent is empty. They may
// need any package, so none leaves the mirror.
func sparseWarning(absent map[string]bool) []string {
	if len(absent) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("directories outside this sparse checkout, such as %s, keep their versions, "+
		"and no upgrade reaches them. "+
		"If the check in CI finds the locked versions out of date, run `git sparse-checkout disable`, then run: %s",
		slices.Sorted(maps.Keys(absent))[0], hub.LockCommand())}
}

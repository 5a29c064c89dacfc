package tgunits

import (
	"context"
	"fmt"
	"strings"

	"rules_tf_mirror/tools/internal/format/lockfile"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// warnOfUnread names, in one warning, the units that may need a provider which neither their source nor their lock file tells.
func warnOfUnread(ctx context.Context, t *buildtree.Tree, units []*unit, findings *buildtree.Findings) error {
	var lockFiles []string
	for _, u := range units {
		if u.isMatched && u.hasLockFile() {
			lockFiles = append(lockFiles, t.Abs(u.lockFile()))
		}
	}
	isUntracked, err := lockfile.Untracked(ctx, t.Top, lockFiles)
	if err != nil {
		return err
	}
	var names, computed, sourceless, generating []string
	var unknown, unknownButLocked []terragrunt.Reason
	for _, u := range units {
		if u.Settings().ListsProviders || u.evaluation.isKnown() {
			continue
		}
		isLocked := u.hasLockFile() && !isUntracked[t.Abs(u.lockFile())]
		if u.evaluation != nil && isLocked {
			unknownButLocked = append(unknownButLocked, u.evaluation.unknown...)
		} else if u.evaluation != nil {
			names = append(names, u.Path)
			unknown = append(unknown, u.evaluation.unknown...)
		}
		if isLocked || u.hasOtherRegistry || !isDeployed(u.Directory, u.file) {
			continue
		}
		if !u.isFound && !u.isOwnModule() || u.file.Source.IsVersionComputed {
			names = append(names, u.Path)
			if u.file.Err == nil && u.file.Source.Line == 0 {
				sourceless = append(sourceless, u.UnitFile())
			} else {
				computed = append(computed, u.UnitFile())
			}
		}
		for _, declaration := range u.included.declarations {
			names = append(names, u.Path)
			generating = append(generating, fmt.Sprintf("%s:%d", declaration.File, declaration.Line))
		}
	}
	warnOfUnknownButLocked(unknownButLocked, findings)
	if names = buildtree.Sorted(names); len(names) == 0 {
		return nil
	}
	var causes strings.Builder
	if len(computed) > 0 {
		fmt.Fprintf(&causes, "\n    Sources that cannot be read: %d, such as in %s", len(computed), computed[0])
	}
	if len(sourceless) > 0 {
		fmt.Fprintf(&causes, "\n    Units without a source, whose configuration may be included or generated: %d, such as %s",
			len(sourceless), sourceless[0])
	}
	if len(generating) > 0 {
		fmt.Fprintf(&causes, "\n    Generated required_providers: %s", findings.List(generating))
	}
	if len(unknown) > 0 {
		causes.WriteString(adviceForUnknown(unknown, findings) + "\n  Terragrunt downloads an unknown remote source itself.")
	}
	findings.Warn("Terragrunt units whose providers may be missing from the mirror: %d (%s).%s\n"+
		"  If a unit cannot be read, add each of its providers to %s as a plain string, \"NAMESPACE/TYPE:CONSTRAINT\".\n"+
		"  Copy the constraint from the unit's configuration. Under with_mirror, an init that lacks a provider prints that string.\n"+
		"  Then run: %s\n"+
		"  Finally, end this warning "+listingOfUnits+": # %s %s",
		len(names), findings.List(names), causes.String(), placeOfEntries(t), hub.LockCommand(),
		buildtree.Spell(buildtree.TerragruntDirective), buildtree.ListedValue)
	return nil
}

// adviceForUnknown lists the parts of units that cannot be locked, below their cures. Each line begins with a line break.
func adviceForUnknown(reasons []terragrunt.Reason, findings *buildtree.Findings) (advice string) {
	var logins, values []string
	for _, reason := range reasons {
		if reason.IsLogin {
			logins = append(logins, reason.Text)
		} else {
			values = append(values, reason.Text)
		}
	}
	if len(logins) > 0 {
		advice += "\n  Remove the login or token from these URLs. " + module.OwnCredentials + ":" + findings.Lines(logins)
	}
	if len(values) > 0 {
		advice += "\n  If you can, correct these, or put their values into committed files, unless they are secret:" + findings.Lines(values)
	}
	return advice
}

// warnOfUnknownButLocked names what is unknown in the units whose committed lock files tell their providers.
func warnOfUnknownButLocked(reasons []terragrunt.Reason, findings *buildtree.Findings) {
	if len(reasons) > 0 {
		findings.Warn("the providers of some Terragrunt units are locked already, from their committed %s, but other parts are not.\n"+
			"  Terragrunt downloads such a source unverified.%s\n"+
			"  Or end this warning "+listingOfUnits+":\n    # %s %s",
			buildtree.DependencyLock, adviceForUnknown(reasons, findings), buildtree.Spell(buildtree.TerragruntDirective), buildtree.ListedValue)
	}
}

// The directive covers all directories below it, so one above the units would also cost their neighbors the protection against typos.
const (
	priceOfListing = "  With that line, a typo in a unit in or below that directory drops its versions"
	listingOfUnits = "with a line in a BUILD.bazel in each such unit's own directory, or beside its stack file if it is generated.\n" +
		priceOfListing
)

// warnOfAutoincludes names the autoincludes of stacks that may need a source or a provider.
func warnOfAutoincludes(t *buildtree.Tree, autoincludes []terragrunt.Value, findings *buildtree.Findings) {
	places := xslices.Map(autoincludes, func(at terragrunt.Value) string { return describe(t, at, at.Unknown.Text) })
	if len(places) > 0 {
		findings.Warn("rules_tf_mirror does not evaluate a stack's autoinclude, so the sources and providers that these add are not locked:%s\n"+
			"  Move each source, generate block and include to the template, and pass what differs in values, as in ?ref=${values.ref}\n"+
			"  Move each unit or stack block to a terragrunt.stack.hcl. Keep its generated path, on which its state may depend.\n"+
			"  Dependencies and inputs can stay.", findings.Lines(places))
	}
}

// warnOfUnserved names the sources whose providers are locked, but which Terragrunt downloads all the same.
func warnOfUnserved(units []*unit, findings *buildtree.Findings) {
	var reasons []string
	for _, u := range units {
		if u.evaluation != nil && u.evaluation.unserved != "" && !u.hasOtherRegistry {
			reasons = append(reasons, u.evaluation.unserved)
		}
	}
	if len(reasons) > 0 {
		findings.Warn("these sources of Terragrunt units cannot be served from the mirror:%s", findings.Lines(reasons))
	}
}

// warnOfOtherRegistry names the units whose registry depends on the machine. Asking the public one would reveal a private name.
func warnOfOtherRegistry(units []*unit, findings *buildtree.Findings) {
	var names []string
	for _, u := range units {
		if u.hasOtherRegistry {
			names = append(names, u.Path)
		}
	}
	if len(names) > 0 {
		findings.Warn("%s names another registry, so the tfr:/// sources of these Terragrunt units are not locked: %s. "+
			"Write the host in each source: tfr://HOST/NAMESPACE/NAME/SYSTEM", terragrunt.RegistryVariable, findings.List(names))
	}
}

func placeOfEntries(t *buildtree.Tree) string {
	if t.MirrorJSON == "" {
		return "mirror of tf.download"
	}
	return t.MirrorJSON
}

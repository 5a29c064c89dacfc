package pinedit

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/shell"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// callName returns the name of a module block. The sources of all units have one name, and so have all templates.
func (r requirement) callName() string {
	return r.call.Address[strings.LastIndex(r.call.Address, ".")+1:]
}

// counterpartCalls returns the counterparts' calls of the module of a requirement, preferably those of the same name.
func (w wisher) counterpartCalls(r requirement) (all []requirement) {
	for _, c := range w.Plan.CounterpartsOf(r.consumer) {
		all = append(all, xslices.Filter(w.requirements(c), func(other requirement) bool {
			return other.Source == r.Source && other.git.Subdir == r.git.Subdir && !other.isRemote
		})...)
	}
	all = xslices.Prefer(all, func(other requirement) bool { return path.Base(other.call.Site) == path.Base(r.call.Site) })
	return xslices.Prefer(all, func(other requirement) bool { return other.address == r.address })
}

// whyUntried says why the counterparts may never have run the code that has a requirement, or returns "". Their new major version then
// proves nothing about it.
func (w wisher) whyUntried(r requirement) string {
	isSameCall := func(other requirement) bool { return other.callName() == r.callName() }
	switch {
	case !w.Plan.HasNamesake(r.consumer):
		return "no directory in --like clearly corresponds to this one"
	case r.Kind == pin.Module && !slices.ContainsFunc(w.counterpartCalls(r), isSameCall):
		return "the counterpart in --like has no call of this name"
	}
	return ""
}

// untried passes over a release that may be incompatible, with the command that takes it.
func (w wisher) untried(r requirement, version, why string) wish {
	command := hub.LockCommand(w.flagFor(r, version), shell.Word(r.consumer.RootFlag()), "--edit")
	return wish{passed: []passedOver{{version: version, reason: mayBeIncompatible + ", and " + why + ". To take it, run: " + command}}}
}

// promotedConstraint wants a constraint to allow the counterparts' version, or the oldest if they have several.
func (w wisher) promotedConstraint(r requirement) wish {
	tested := w.Plan.Tested(r.consumer, pin.Use{Requirement: r.Requirement, Call: r.call})
	if len(tested) == 0 {
		return wish{}
	}
	version, old := tested[0], r.use(w.Plan).Old
	isEdited := r.exact() == "" && old != "" && !r.Allows(old) // by the user, since the last lock
	own := cmp.Or(r.exact(), old, numberIn(r.Constraint))
	if slices.ContainsFunc(tested, r.Allows) || isNewer(old, version) || isNewer(own, version) || isEdited {
		return wish{} // the promotion says why it leaves a version
	}
	wanted := wishForVersion(r, version)
	if wanted.text != "" && !r.isRemote && !isCompatible(own, version) {
		if why := w.whyUntried(r); why != "" {
			return w.untried(r, version, why)
		}
	}
	return wanted
}

// promotedRef wants the counterparts' ref, or the oldest if they have several tags.
func (w wisher) promotedRef(r requirement) wish {
	others := w.counterpartCalls(r)
	if len(others) == 0 || slices.ContainsFunc(others, func(other requirement) bool { return other.git.Ref() == r.git.Ref() }) {
		return wish{}
	}
	oldest := slices.IndexFunc(others, func(candidate requirement) bool {
		return !slices.ContainsFunc(others, func(other requirement) bool {
			return other.git.Ref() != candidate.git.Ref() && !module.IsNewerRef(other.git.Ref(), candidate.git.Ref())
		})
	})
	if oldest < 0 {
		refs := xslices.Distinct(xslices.Map(others, func(other requirement) string { return other.Constraint }))
		return wish{obstacle: `the counterparts in --like disagree: "` + strings.Join(refs, `" or "`) + `". Narrow --like`}
	}
	theirs := others[oldest]
	wanted := wish{version: theirs.git.Ref(), model: theirs}
	if wanted.obstacle, wanted.failure = w.whyNotCopied(r, theirs); wanted.obstacle != "" || wanted.failure != nil {
		return wanted
	}
	isOrdered := module.IsNewerRef(theirs.git.Ref(), r.git.Ref())
	switch why := w.whyUntried(r); {
	case why == "", isOrdered && isCompatible(theirs.git.Ref(), r.git.Ref()):
		wanted.text = theirs.Constraint
	case isOrdered:
		return w.untried(r, theirs.git.Ref(), why)
	default:
		wanted.obstacle = fmt.Sprintf("the ref %s may be another major version, and %s. To take it, edit the ref by hand",
			theirs.git.Ref(), why)
	}
	return wanted
}

// whyNotCopied says why a promotion must not replace a ref with that of the counterpart, or returns "".
func (w wisher) whyNotCopied(own, theirs requirement) (string, error) {
	ref, other := own.git.Ref(), theirs.git.Ref()
	mayBeHotfix := strings.HasPrefix(ref, other+"-") // v1.2.0-rc1 precedes v1.2.0, but v1.2.0-hotfix follows it
	if module.IsNewerRef(ref, other) {
		return "it is newer than the ref of the counterpart in --like: " + other, nil
	}
	if other == "" {
		return "the counterpart in --like names no ref of this module", nil
	}
	switch isBranch, err := w.isBranch(theirs); {
	case err != nil:
		return "", err
	case isBranch:
		return fmt.Sprintf("the counterpart in --like follows the branch %s, and --edit copies no branch", other), nil
	case module.IsNewerRef(other, ref) && !mayBeHotfix, w.IsAdvice:
		return "", nil
	}
	isAncestor, err := w.isAncestor(ancestry{theirs.git.Package, own.commit(w.Plan), theirs.commit(w.Plan)})
	if isAncestor || err != nil {
		return "", err
	}
	return fmt.Sprintf("the counterpart in --like has %s, whose history lacks the directory's locked commit", other), nil
}

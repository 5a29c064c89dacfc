package pinedit

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
	"rules_tf_mirror/tools/internal/support/xslices"
)

// inQuery escapes what would end or change the value of an argument in a URL.
var inQuery = strings.NewReplacer("%", "%25", "+", "%2B", "&", "%26", "#", "%23", ";", "%3B")

var prereleaseSuffix = lazyregexp.New(`(?i)^-(alpha|beta|rc|pre|dev|snapshot|\d)`)

// variantOf returns the suffix of a tag if that may name a series, as -net does in a repository with several modules. It is empty for a
// suffix such as -rc1.
func variantOf(tag module.Tag) string {
	if !strings.HasPrefix(tag.Suffix, "-") || prereleaseSuffix.MatchString(tag.Suffix) {
		return ""
	}
	return tag.Suffix
}

func hasV(tag module.Tag) bool { return strings.HasPrefix(tag.Name, tag.Prefix+"v") }

// areOfTwoVariants reports whether the suffixes of two tags name different series, as in v1.1.0-db and v1.1.0-net. Those of v1.1.0-hotfix
// and v1.1.0-hotfix2 only count the fixes of one release.
func areOfTwoVariants(a, b module.Tag) bool {
	if variantOf(a) == "" || variantOf(b) == "" || a.Suffix == b.Suffix {
		return false
	}
	const counter = "-.0123456789"
	return !slices.Equal(a.Numbers, b.Numbers) || strings.TrimRight(a.Suffix, counter) != strings.TrimRight(b.Suffix, counter)
}

// isCommit reports whether the ref of a Git module is a commit. A ref of digits alone, such as 20260115, may be a tag instead.
func (r requirement) isCommit(p *pin.Plan) bool {
	_, mayBeTag := module.ParseTag(r.git.Ref())
	return module.IsCommit(r.git.Ref()) && (!mayBeTag || strings.HasPrefix(r.commit(p), r.git.Ref()))
}

// wishForTag returns the wish that replaces a tag with another one.
func wishForTag(r requirement, tag string) wish {
	if strings.HasPrefix(r.git.Ref(), "refs/tags/") {
		tag = "refs/tags/" + strings.TrimPrefix(tag, "refs/tags/")
	}
	if tag == r.git.Ref() {
		return wish{}
	}
	return wish{text: inQuery.Replace(tag), version: tag}
}

// upgradedTag wants the newest compatible one of the tags that --outdated lists for a ref. It passes over the newest of each other kind.
func (w wisher) upgradedTag(r requirement) (wanted wish) {
	own, isTag := module.ParseTag(r.git.Ref())
	if !isTag && !r.isCommit(w.Plan) {
		return wish{}
	}
	found := w.upstream(r.git.Package)
	if found.Err != nil && len(found.NewerTags) == 0 { // a deleted tag may have a successor
		return wish{failure: failureOf(r.git.Package, found.Err)}
	}
	tags := xslices.Map(found.NewerTags, func(name string) module.Tag { tag, _ := module.ParseTag(name); return tag })
	staysInVariant := variantOf(own) != "" && slices.ContainsFunc(tags, func(tag module.Tag) bool { return tag.Suffix == own.Suffix })
	var newest module.Tag
	left := map[string]passedOver{} // by series and reason. A commit has no version, so its nearest major version counts apart
	for _, tag := range tags {
		why := ""
		switch {
		case r.isCommit(w.Plan):
			why = "the module is called at a commit"
		case !isCompatible(tag.Name, own.Name):
			why = mayBeIncompatible
		case strings.HasPrefix(tag.Suffix, "-"):
			why = "its suffix may mark a prerelease"
		case staysInVariant:
			why = "it lacks the suffix " + own.Suffix
		case slices.Equal(tag.Numbers, newest.Numbers) && hasV(tag) != hasV(own): // a repository may have both 1.1.0 and v1.1.0
		case len(newest.Numbers) != len(own.Numbers), len(tag.Numbers) == len(own.Numbers), module.IsNewerRef(tag.Name, newest.Name):
			newest = tag // for v2.0, v2.1.3 does not replace v2.1, which has the team's precision
		}
		if why != "" {
			isNearest := r.isCommit(w.Plan) && isCompatible(tag.Name, tags[0].Name)
			left[fmt.Sprintln(tag.Prefix, tag.Suffix, why, isNearest)] = w.passOver(r, tag.Name, why)
		}
	}
	if newest.Name != "" {
		wanted = wishForTag(r, newest.Name)
		if variantOf(own) != "" || own.Suffix != "" && slices.Equal(own.Numbers, newest.Numbers) {
			if wanted.obstacle, wanted.failure = w.whyNotReleased(r, newest.Name); wanted.obstacle != "" || wanted.failure != nil {
				wanted.text = ""
			}
		}
	}
	for _, key := range slices.Sorted(maps.Keys(left)) {
		if isSuperseded := module.IsNewerRef(newest.Name, left[key].version); !isSuperseded {
			wanted.passed = append(wanted.passed, left[key])
		}
	}
	return wanted
}

// commitOfTag returns the package of a tag in the repository of a requirement, and its commit.
func (w wisher) commitOfTag(r requirement, tag string) (gitPackage, commit string, err error) {
	gitPackage = withRef(r.git.Package, inQuery.Replace(tag))
	found := w.upstream(gitPackage)
	if found.Err != nil {
		return "", "", failureOf(gitPackage, found.Err)
	}
	return gitPackage, found.Revision, nil
}

// whyNotReleased says why a tag must not replace one with a suffix, or returns "". Their numbers do not tell which has the later code:
// v1.2.0-rc1 precedes v1.2.0, but v1.2.0-hotfix follows it, and the series of v1.0.0-net may have begun after v1.5.0.
func (w wisher) whyNotReleased(r requirement, tag string) (string, error) {
	release, commit, err := w.commitOfTag(r, tag)
	if err != nil {
		return "", err
	}
	if isAncestor, err := w.isAncestor(ancestry{release, r.commit(w.Plan), commit}); isAncestor || err != nil {
		return "", err
	}
	return "the history of " + tag + " lacks the directory's locked commit", nil
}

// namedTag wants the tag that --upgrade names, if the ref is of its series. A commit is replaced with the commit of that tag.
func (w wisher) namedTag(r requirement, tag string) wish {
	switch isMeant, err := w.isOfSeries(r, tag); {
	case !isMeant || err != nil:
		return wish{failure: err}
	case !r.isCommit(w.Plan):
		return wishForTag(r, tag)
	}
	_, commit, err := w.commitOfTag(r, tag)
	if err != nil || commit == r.commit(w.Plan) {
		return wish{failure: err}
	}
	return wish{text: commit, version: tag}
}

// isOfSeries reports whether a named tag can replace a ref: a tag with the same prefix and variant, or the commit of that tag or of an
// earlier one.
func (w wisher) isOfSeries(r requirement, name string) (bool, error) {
	if r.isCommit(w.Plan) {
		found := w.upstream(r.git.Package)
		if found.Err != nil {
			return false, failureOf(r.git.Package, found.Err)
		}
		_, commit, err := w.commitOfTag(r, name)
		return slices.Contains(found.NewerTags, strings.TrimPrefix(name, "refs/tags/")) || commit == r.commit(w.Plan), err
	}
	own, isTag := module.ParseTag(r.git.Ref())
	tag, _ := module.ParseTag(name)
	if !isTag || own.Prefix != tag.Prefix || areOfTwoVariants(own, tag) {
		return false, nil
	}
	isBranch, err := w.isBranch(r)
	return !isBranch, err
}

func (w wisher) isBranch(r requirement) (bool, error) {
	if !r.git.MayBeBranch() || w.IsAdvice {
		return r.git.LooksLikeBranch(), nil
	}
	found := w.upstream(r.git.Package)
	if found.Kind == "" && fact.KindOf(found.Err) != fact.NotFound {
		return false, failureOf(r.git.Package, found.Err)
	}
	return found.Kind == module.Branch, nil
}

// namedBranches returns the packages whose refs may move, of the repositories that are named without a tag, since such a name stands for
// them too. It fails if no selected directory calls a named repository, or none at a ref that the named tag can replace.
func (w wisher) namedBranches() (branches []string, err error) {
	var selected []requirement
	for _, c := range xslices.Filter(w.Plan.Consumers, w.Plan.Upgrade.Selects) {
		selected = append(selected, w.requirements(c)...)
	}
	byName := func(a, b Name) int { return strings.Compare(a.Source+" "+a.Subdir, b.Source+" "+b.Subdir) }
	for _, name := range slices.SortedFunc(maps.Keys(w.Named), byName) {
		if _, isUpgraded := w.Sources[name.Source]; isUpgraded { // the upgrade checks a provider or a registry module
			continue
		}
		tag, shown := w.Named[name], module.Shown(strings.TrimSuffix(name.Source+"//"+name.Subdir, "//"))
		calls := xslices.Filter(selected, func(r requirement) bool { return slices.Contains(r.names(), name) })
		canTake := func(r requirement) bool {
			isMeant, err := w.isOfSeries(r, tag)
			return !r.isRemote && (isMeant || err != nil) // the wish has that failure
		}
		switch {
		case len(calls) == 0:
			return nil, fmt.Errorf("--upgrade: no selected root module or unit calls %s", shown)
		case tag == "":
			for _, r := range xslices.Filter(calls, w.movesByName) {
				branches = xslices.AppendNew(branches, r.git.Package)
			}
		case !slices.ContainsFunc(calls, canTake):
			return nil, fmt.Errorf("--upgrade: no selected root module or unit calls %s at a tag like %s, or at the commit of an earlier one. "+
				"--edit replaces no branch, and keeps a tag's prefix", shown, tag)
		}
	}
	return branches, nil
}

// movesByName reports whether naming a ref in an ordinary upgrade gives it the server's commit. That holds for a branch, and without --root
// also for a tag such as v1.
func (w wisher) movesByName(r requirement) bool {
	switch {
	case !r.git.MayBeBranch(), r.consumer.FollowsCallers():
		return false
	case len(w.Plan.Upgrade.Roots) == 0:
		return true
	}
	if _, mayBeTag := module.ParseTag(r.git.Ref()); !mayBeTag {
		return true
	}
	isBranch, _ := w.isBranch(r) // the wish has that failure
	return isBranch
}

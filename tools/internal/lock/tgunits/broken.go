package tgunits

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/filekind"
	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/lock/buildtree"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/hub"
	"rules_tf_mirror/tools/internal/support/textfile"
)

// findBroken returns Units.Broken.
func findBroken(t *buildtree.Tree, units []*unit, s stacks, stackDirs []*buildtree.Directory, o Options) (consumers []*pin.Consumer) {
	add := func(d *buildtree.Directory, err error) {
		if err == nil || d.Settings().ListsProviders {
			return
		}
		messages := []string{err.Error(), "Repair " + d.Path + ". If it is a template, leave it out with --root=-//" + d.Path}
		file := path.Join(d.Path, filekind.UnitFiles[0])
		consumers = append(consumers, pin.NewUnit(file, &config.Directory{Errors: messages}, pin.Unit{}, pin.Scope{}, pin.DependencyLock{}))
	}
	for _, u := range units {
		switch {
		case u.isFound, !isUnit(u.Directory):
		case u.hasLockFile(), u.mistake != nil: // so it has a consumer
		case o.hasRecorded(u.Path):
			add(u.Directory, u.checkSourceExists(t))
		default:
			add(u.Directory, cmp.Or(t.TerragruntFiles[u.UnitFile()].Err, u.file.Err))
		}
	}
	for _, d := range stackDirs {
		add(d, s.invalid[d.Path])
	}
	return consumers
}

// warnOfBroken names the units with a syntax error or a missing local source, which no listed provider would help. It returns the others.
func warnOfBroken(t *buildtree.Tree, units []*unit, o Options, findings *buildtree.Findings) (others []*unit) {
	var causes, exclusions []string
	hasLocked := false
	for _, u := range units {
		isInvalid := u.file.Err != nil && !errors.Is(u.file.Err, terragrunt.ErrUntracked)
		isMissingOutside := u.localSource != "" && !fsutil.IsWithin(t.Top, u.localSource) && !fsutil.Exists(u.localSource)
		switch {
		case u.Settings().ListsProviders, !isDeployed(u.Directory, u.file):
			others = append(others, u)
		case isInvalid && o.hasRecorded(u.Path): // readConsumers has made that an error
		case isInvalid:
			first, _, _ := strings.Cut(u.file.Err.Error(), "\n") // the others often follow from it
			causes = append(causes, first)
			exclusions = append(exclusions, u.exclusion(t))
		case strings.Contains(u.sourceAt.Text, "@"): // a URL without its scheme, which may have a password
			others = append(others, u)
		case isMissingOutside, !u.isFound && u.checkSourceExists(t) != nil:
			causes = append(causes, describe(t, u.sourceAt, "source: no such directory: "+fsutil.Relative(t.Top, u.localSource)))
			exclusions = append(exclusions, u.exclusion(t))
			hasLocked = hasLocked || o.hasRecorded(u.Path)
		default:
			others = append(others, u)
		}
	}
	advice := "Correct that, then run: " + hub.LockCommand()
	if !hasLocked {
		advice += "\n  If you never deploy such a unit, leave it unlocked with this in the top-level BUILD file:" + findings.Pasteable(exclusions)
	}
	if len(causes) > 0 {
		findings.Warn("some Terragrunt units cannot be read, so their providers may be missing from the mirror:%s\n  %s",
			findings.Lines(causes), advice)
	}
	return others
}

// exclusion returns the line for the top-level BUILD file that leaves a unit out. A module in the same directory stays, because other
// units may use it.
func (u *unit) exclusion(t *buildtree.Tree) string {
	switch {
	case u.generated != nil:
		return buildtree.ExclusionByName(u.Path)
	case len(u.Configuration) > 0:
		return buildtree.ExclusionByName(u.UnitFile())
	}
	return t.UnitExclusion(u.UnitFile(), buildtree.Exclude)
}

// firstMistake returns the first reason that a typo gives, unlike get_env or a remote template, which are unknown by design.
func firstMistake(reasons []terragrunt.Reason) error {
	if i := slices.IndexFunc(reasons, terragrunt.Reason.IsMistake); i >= 0 {
		return fmt.Errorf("%s\nThe unit keeps its versions. Correct the error, then run: %s\n"+
			"If Terragrunt can run it as it is, see docs/reference/terragrunt.md#typos of rules_tf_mirror",
			reasons[i].Text, hub.LockCommand())
	}
	return nil
}

// hiddenBy names what a mistake may hide. If the user has removed that instead, the mistake alone would not explain the failure.
func hiddenBy(mistake error, locked string) error {
	if mistake == nil || locked == "" {
		return nil
	}
	return fmt.Errorf("the locked %s may be hidden, because %w", locked, mistake)
}

// withOversized returns the recorded units, and the units and stacks with a file past a limit, so that those fail too. Unlike a syntax
// error, that is no sign of a template.
func withOversized(t *buildtree.Tree, units []*unit, s stacks, o Options) map[string]bool {
	all := map[string]bool{}
	maps.Copy(all, o.recorded)
	for _, u := range units {
		if isPastLimit(u.file.Err) && isDeployed(u.Directory, u.file) && !u.Settings().ListsProviders {
			all[u.UnitFile()] = true
		}
	}
	for dir, err := range s.invalid {
		if d := t.Dirs[dir]; d != nil && isPastLimit(err) && !d.Settings().ListsProviders {
			all[path.Join(dir, filekind.UnitFiles[0])] = true // it stands for the units of the stack, as in findBroken
		}
	}
	return all
}

func isPastLimit(err error) bool {
	_, isExceeded := errors.AsType[textfile.LimitError](err)
	return isExceeded
}

// noteMistakes fails the recorded units whose source a typo hides. They would run without being locked.
func noteMistakes(t *buildtree.Tree, units []*unit, s stacks, o Options) {
	hasBrokenCopy, givesSource := map[string]bool{}, map[string]bool{}
	for _, u := range units {
		givesSource[u.sourceAt.File] = givesSource[u.sourceAt.File] || u.isFound
	}
	for _, u := range slices.Backward(units) { // generated units come last
		isTemplate := s.isTemplate[u.Path] && !hasBrokenCopy[u.Path]
		if u.evaluation == nil || !o.hasRecorded(u.Path) || u.Settings().ListsProviders || isTemplate || u.hasSourceElsewhere(t) {
			continue
		}
		isMisplaced := !u.isFound && (u.localSource != "" || lacksParents(u.evaluation.unknown))
		isRightForOthers := isMisplaced && givesSource[t.Abs(u.UnitFile())] // which include or copy it
		if isRightForOthers || u.generated != nil && s.isInCatalog(path.Dir(u.generated.stack), u.evaluation.unknown) {
			continue
		}
		if u.mistake = firstMistake(u.evaluation.unknown); !u.isFound && !o.wasUnlocked(u.Path) {
			u.file.Err = cmp.Or(u.file.Err, u.mistake)
		}
		if u.mistake != nil && u.generated != nil {
			hasBrokenCopy[u.generated.template.Path] = true
		}
	}
}

// hasSourceElsewhere reports whether a local source exists outside the workspace, or may be missing from this checkout alone.
func (u *unit) hasSourceElsewhere(t *buildtree.Tree) bool {
	if !fsutil.IsWithin(t.Top, u.localSource) {
		return fsutil.Exists(u.localSource)
	}
	return !u.isFound && !fsutil.Exists(u.localSource) && u.checkSourceExists(t) == nil
}

// checkSourceExists fails for a local source that every checkout should have, and this one lacks.
func (u *unit) checkSourceExists(t *buildtree.Tree) error {
	if u.localSource == "" || !fsutil.IsWithin(t.Top, u.localSource) || fsutil.Exists(u.localSource) {
		return nil
	}
	dir := fsutil.Relative(t.Top, u.localSource)
	isGenerated := slices.Contains(strings.Split(dir, "/"), terragrunt.StackDir) ||
		u.generated != nil && fsutil.IsWithin(t.Abs(u.Path), u.localSource)
	if isGenerated || t.Absent[dir] || t.IsIgnored(dir) {
		return nil
	}
	return fmt.Errorf("%s: the source %s does not exist", u.UnitFile(), dir)
}

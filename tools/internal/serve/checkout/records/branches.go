package records

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/tfversions"
	"rules_tf_mirror/tools/internal/mirror/former"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/hub"
)

// ErrSwitchedRef fails a plan whose locked commit may lack what the directory has applied from another source. The plan would destroy that.
var ErrSwitchedRef = errors.New("a call has switched to a Git branch whose locked commit may be older than what it has applied")

// Call is a call of a remote module, the source of a unit, or the template of a generated directory.
type Call struct {
	Dir        string // the directory whose record has the call's version
	Source     module.Source
	IsTemplate bool
	// IsStateless marks a call in the tests of a module, which can destroy nothing, and cannot download the tip.
	IsStateless bool

	// These are as in former.Need. The zero values suit a source or a template.
	Site, Home string
	IsInUnit   bool
}

// Need returns the call as a requirement that can be looked up in a providers.json of the former format.
func (c Call) Need() former.Need {
	return former.Need{
		Kind: pin.Module, Source: c.Source.Package,
		Site: c.Site, Homes: []string{cmp.Or(c.Home, c.Dir)}, WithUnit: c.IsInUnit,
	}
}

// blocksIn returns the blocks of record that have the call's source, whether they are current or not.
func (c Call) blocksIn(record *tfversions.Record) tfversions.Blocks {
	return record.All().Of(c.Source.Package)
}

// IsRecorded reports whether the directory of a call has a current block for its source.
func (r *Reader) IsRecorded(c Call) bool {
	record, _ := r.Of(c.Dir, c.Need()) // Package reports an invalid file
	return slices.ContainsFunc(c.blocksIn(record), tfversions.Block.IsCurrent)
}

// Package returns the mirror's package for a call outside registries. For a Git ref that can move, the commit is the first of these: that
// of the directory's current block; the ref's plain package, if it serves all callers; the only commit, for a call in a test; the commit
// that the lock target would keep for a moved call. Any other source gets its plain package, whatever the record says.
//
// Both results are nil if the call is not locked. If the mirror lacks the directory's commit, the error is the reason for its refusal, or
// ErrLacking. For a ref that can move, Package also fails if the record is invalid. Without a current block, it may make the slow forecast,
// and return ErrUnrecorded as Ask does.
func (r *Reader) Package(c Call) (*stage.RemoteModule, error) {
	source := c.Source.Package
	plain, commits := r.packageOf(source, ""), r.commitsOf(source)
	if !pin.MayMove(source, r.tool) {
		return plain, nil
	}
	record, err := r.Of(c.Dir, c.Need())
	if err != nil {
		return nil, err
	}
	var commit string
	switch found := c.blocksIn(record); {
	case slices.ContainsFunc(found, tfversions.Block.IsCurrent):
		commit = found[0].Version
	case len(commits) == 0, plain != nil && r.isForAllCallers(c):
		return plain, nil
	case c.IsStateless && len(commits) == 1:
		commit = commits[0]
	default:
		if commit, err = r.broughtCommit(c); commit == "" {
			return nil, err
		}
	}
	if pkg := r.packageOf(source, commit); pkg != nil || commit == "" {
		return pkg, nil
	}
	refusal := func(name string) error {
		return stage.ModuleRefusal(r.mirror.RefusedModules, module.Source{Package: name}, "", r.tool)
	}
	return nil, cmp.Or(refusal(module.AtCommit(source, commit)), refusal(source), r.Lacking(source, commit))
}

// isForAllCallers reports whether the mirror's package with the plain name of a ref may serve a directory that has no block for it. That
// holds for a tag with only one locked commit, and for a hand-written entry, which is meant for the calls that the lock target cannot read.
// It holds too if the mirror has no entry for the source at all. With a providers.json of the former format, it also holds outside the
// checkout, because a copied directory had no file to take along.
func (r *Reader) isForAllCallers(c Call) bool {
	isTag := !c.Source.LooksLikeBranch() && len(r.commitsOf(c.Source.Package)) == 1
	return isTag || !r.mirror.IsOnlyGathered(c.Source.Package, "") || r.IsFormer() && !r.canAsk(c.Dir)
}

// broughtCommit returns the commit that the lock target would give a call without a current block, because the call has moved and brings
// its commit along. It returns "" if the call would get the branch's latest commit, which only Terraform can download, or if the lock
// target does not read the directory. It makes the slow forecast, and also returns "" if that fails, or if the directory is outside the
// checkout. Its error is that of Ask.
func (r *Reader) broughtCommit(c Call) (string, error) {
	if !r.canAsk(c.Dir) {
		return "", nil
	}
	source := c.Source.Package
	if f, _ := r.forecasts(c.Dir); !f.IsCovered || slices.Contains(f.NeedsTip, source) { // without a forecast, the tip is the safe choice
		return "", nil
	}
	commit, _, err := r.Ask(Question{Dir: c.Dir, Source: source, Fitting: r.commitsOf(source), Find: c.blocksIn})
	return commit, err
}

// commitsOf returns the distinct commits that the mirror has of a Git ref.
func (r *Reader) commitsOf(branch string) (commits []string) {
	for _, pkg := range r.mirror.Modules {
		if module.WithoutCommit(pkg.Source) == branch && !slices.Contains(commits, pkg.Package.Commit) {
			commits = append(commits, pkg.Package.Commit)
		}
	}
	return commits
}

// CheckBranches checks the calls that follow a Git branch of which the mirror has a commit. It skips calls outside the checkout, and may
// make the slow forecast. If plans is true, it returns ErrSwitchedRef for a call that has switched to the branch. For example, dev has
// applied ref=work, and returns to ref=main, which another call of dev follows. The locked commit of main may lack the merged work, and
// only the lock target gives dev the latest commit.
//
// Otherwise it returns a warning for the calls that get a commit although their directory has no block for it, and no hand-written entry
// covers them. If no commit can be selected for such a call, it returns ErrUnrecorded. After any other error in selecting one, such as an
// invalid record, it passes over the call without a warning.
func (r *Reader) CheckBranches(calls []Call, plans bool) (warning string, _ error) {
	var lines []string
	for _, c := range calls {
		source := c.Source.Package
		if !c.Source.LooksLikeBranch() || len(r.commitsOf(source)) == 0 || !r.canAsk(c.Dir) {
			continue
		}
		if plans && r.hasSwitched(c, calls) {
			return "", fmt.Errorf("%w: %s in %s.\nTo lock the branch's latest commit for this directory, run: %s\n%s",
				ErrSwitchedRef, module.Shown(source), c.Dir, hub.LockCommand(), AfterLocking())
		}
		if r.IsRecorded(c) || !r.mirror.IsOnlyGathered(source, "") {
			continue
		}
		pkg, err := r.Package(c)
		if errors.Is(err, ErrUnrecorded) { // a new unit may have been generated with the commit of its stack
			return "", err
		}
		line := fmt.Sprintf("%s has no commit of %s yet, and gets the one that locking would select", c.Dir, module.Shown(source))
		if pkg != nil && !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	if len(lines) == 0 {
		return "", nil
	}
	return fmt.Sprintf("%s.\n%s\n%s", strings.Join(lines, ".\n"), HowToRecord(), AfterLocking()), nil
}

// hasSwitched reports whether the lock target would give a call the branch's latest commit, while until then the call may get an older one:
// that of its directory, of its stack or of a hand-written entry. The forecast is slow, so hasSwitched asks for it only if the record
// suggests a switch. It returns false if the record does not, or if the forecast fails. calls are all calls of the directory.
func (r *Reader) hasSwitched(c Call, calls []Call) bool {
	record, _ := r.Of(c.Dir, c.Need()) // Package reports an invalid file
	gainsCall := func(b tfversions.Block) bool {
		isOtherRef := func(other tfversions.Block) bool {
			return other.IsCurrent() && other.Repository() == b.Repository() && other.Source != b.Source
		}
		wasLocal := !c.IsTemplate && slices.Contains(b.LocalCalls, cmp.Or(c.Site, tfversions.SourceSite))
		return wasLocal || len(b.Calls) > 0 && !b.Names(c.Site) && slices.ContainsFunc(record.Blocks, isOtherRef)
	}
	isLeft := func(b tfversions.Block) bool {
		isCalled := slices.ContainsFunc(calls, func(other Call) bool { return other.Source.Package == b.Source })
		return b.Kind == fact.OfModule && b.IsCurrent() && !isCalled
	}
	var mayHaveSwitched bool
	switch {
	case r.IsRecorded(c):
		mayHaveSwitched = slices.ContainsFunc(c.blocksIn(record), gainsCall)
	case r.mirror.IsOnlyGathered(c.Source.Package, ""):
		mayHaveSwitched = c.IsTemplate
	default:
		record, _ = r.Of(c.Dir)
		mayHaveSwitched = record != nil && (record.IsUnlocked || slices.ContainsFunc(record.Blocks, isLeft))
	}
	if !mayHaveSwitched {
		return false
	}
	f, _ := r.forecasts(c.Dir) // without a forecast, nothing shows a switch
	return slices.Contains(f.NeedsTip, c.Source.Package)
}

// HowToRecord returns the advice to run the lock target, which follows a warning about a missing block.
func HowToRecord() string {
	return "Unless a directive excludes the directory, run: " + hub.LockCommand()
}

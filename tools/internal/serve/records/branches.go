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
	"rules_tf_mirror/tools/internal/serve/stage"
	"rules_tf_mirror/tools/internal/support/hub"
)

// ErrSwitchedRef stops a plan with a commit that may lack what the directory has applied from another source. The plan would destroy that.
var ErrSwitchedRef = errors.New("a call has switched to a Git branch whose commit was locked for other directories")

// Call is a call of a remote module, the source of a unit, or the template of a generated directory.
type Call struct {
	Dir        string // whose record counts
	Source     module.Source
	IsTemplate bool

	// These are as in former.Need. The zero values suit a source or a template.
	Site, Home string
	IsInUnit   bool
}

// Need returns what a former providers.json is asked about the call.
func (c Call) Need() former.Need {
	return former.Need{
		Requirement: pin.Requirement{Kind: pin.Module, Source: c.Source.Package},
		Site:        c.Site, Homes: []string{cmp.Or(c.Home, c.Dir)}, WithUnit: c.IsInUnit,
	}
}

func (c Call) blocksIn(record *tfversions.Record) tfversions.Blocks {
	return record.All().Of(c.Source.Package)
}

// IsRecorded reports whether the directory of a call has a current block for its source.
func (r *Reader) IsRecorded(c Call) bool {
	record, _ := r.Of(c.Dir, c.Need()) // Package reports an invalid file
	return slices.ContainsFunc(c.blocksIn(record), tfversions.Block.IsCurrent)
}

// Package returns the package for a call outside registries. Both results are nil if it is not locked.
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
	case len(found) > 0 && (found[0].IsCurrent() || len(commits) > 0): // the next lock gives a call that returns its removed block
		commit = found[0].Version
	case len(commits) == 0, plain != nil && !r.mirror.IsOnlyGathered(source, ""):
		return plain, nil
	case len(commits) == 1:
		commit = commits[0]
	default:
		var inUse []string
		if commit, inUse, err = r.Ask(Question{Dir: c.Dir, Source: source, Fitting: commits, Find: c.blocksIn}); err != nil {
			return nil, err
		}
		if commit == "" && (plain == nil || !slices.Contains(inUse, plain.Package.Commit)) {
			commit = inUse[0]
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

func (r *Reader) commitsOf(branch string) (commits []string) {
	for _, pkg := range r.mirror.Modules {
		if module.WithoutCommit(pkg.Source) == branch && !slices.Contains(commits, pkg.Package.Commit) {
			commits = append(commits, pkg.Package.Commit)
		}
	}
	return commits
}

// CheckBranches judges those of all calls of a directory that have no block, and so get a commit that was locked for other directories.
// For example, dev has applied ref=work, and returns to ref=main. The locked commit of main may lack the merged work, and only locking
// gives dev the tip. So that stops a command that plans. For any other such call, the result is a warning.
func (r *Reader) CheckBranches(calls []Call, plans bool) (warning string, _ error) {
	var lines []string
	for _, c := range calls {
		source := c.Source.Package
		if !c.Source.LooksLikeBranch() || len(r.commitsOf(source)) == 0 || r.IsRecorded(c) && !(plans && r.hasJoinedOwnBranch(c)) {
			continue
		}
		isOpen := r.mirror.IsOnlyGathered(source, "") // a hand-written entry is for the calls that locking cannot read
		line := fmt.Sprintf("%s has no commit of %s, so it may get older code than it has applied", c.Dir, module.Shown(source))
		if plans && r.hasSwitched(c, calls, isOpen) {
			return "", fmt.Errorf("%w. %s.\nTo lock the branch's latest commit for this directory, run: %s\n%s",
				ErrSwitchedRef, line, hub.LockCommand(), AfterLocking())
		}
		if !isOpen || !r.canAsk(c.Dir) {
			continue
		}
		if r.OnlyLocked {
			if f, _ := r.forecasts(c.Dir); len(c.blocksIn(f.Record)) > 0 || slices.Contains(f.NeedsTip, source) {
				return "", fmt.Errorf("%w, which with_mirror --locked refuses. %s.\nTo select the commit, run: %s\n%s",
					ErrUnrecorded, line, hub.LockCommand(), AfterLocking())
			}
		}
		if !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}
	if len(lines) == 0 {
		return "", nil
	}
	return fmt.Sprintf("%s.\n%s\n%s", strings.Join(lines, ".\n"), HowToRecord(), AfterLocking()), nil
}

// hasJoinedOwnBranch reports whether a call has left another ref for a branch that other calls of its directory follow already.
func (r *Reader) hasJoinedOwnBranch(c Call) bool {
	record, _ := r.Of(c.Dir, c.Need())
	omitsCall := func(b tfversions.Block) bool { return len(b.Calls) > 0 && !b.Names(c.Site) }
	if !r.canAsk(c.Dir) || !slices.ContainsFunc(c.blocksIn(record), omitsCall) {
		return false
	}
	f, _ := r.forecasts(c.Dir)
	return slices.Contains(f.NeedsTip, c.Source.Package)
}

// hasSwitched reports whether the next lock would give an unrecorded call the tip. That is slow to ask, so the record is looked at first.
// It does not tell for a template, whose stack file may be marked instead. A former providers.json omits the calls in local modules.
func (r *Reader) hasSwitched(c Call, calls []Call, isOpen bool) bool {
	record, _ := r.Of(c.Dir)
	isLeft := func(b tfversions.Block) bool {
		isCalled := slices.ContainsFunc(calls, func(other Call) bool { return other.Source.Package == b.Source })
		return b.Kind == fact.OfModule && b.IsCurrent() && !isCalled
	}
	hasLeft := record != nil && (record.IsUnlocked || slices.ContainsFunc(record.Blocks, isLeft))
	if !r.canAsk(c.Dir) {
		return hasLeft && isOpen
	}
	if isDoubtful := isOpen && (c.IsTemplate || r.IsFormer()); !hasLeft && !isDoubtful {
		return false
	}
	f, err := r.forecasts(c.Dir)
	return slices.Contains(f.NeedsTip, c.Source.Package) || hasLeft && isOpen && (f.IsCovered || err != nil)
}

// HowToRecord follows a warning about a missing block.
func HowToRecord() string {
	return "Unless a directive excludes the directory, run: " + hub.LockCommand()
}

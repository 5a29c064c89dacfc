package tgcache

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/copies/inplace"
	"rules_tf_mirror/tools/internal/serve/copies/planmark"
	"rules_tf_mirror/tools/internal/serve/inuse"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/printable"
)

// A saved plan is applied only with the source that it was made with. Its mark names that source (see package planmark). For a plan
// without one, the copy has to tell: by its stamp, or for a stored source by the record in store.go.

// ErrPlanOutdated fails `apply FILE`, which would run the scripts and data files of another revision than the plan was made with.
var ErrPlanOutdated = errors.New("the locked source has changed")

const planAdvice = planmark.Advice + ". If the plan was made elsewhere with the new source, run `terragrunt init` first"

// savedPlan is the plan that a command applies in a copy.
type savedPlan struct {
	isApplied bool
	source    planmark.Package // zero if the plan has no mark, or was not found
}

// planOf returns the saved plan that the command would apply in the unit in dir, or the zero value if it applies none there. It runs before
// Terragrunt has copied the unit's files, which replace those in its working directory. So it reads the plan from --out-dir, or else from
// the unit's directory, or else from the copy.
func (c unitCopy) planOf(command Command, dir string) savedPlan {
	if command.Use != tfcli.AppliesPlan || !command.mayRun(dir) {
		return savedPlan{}
	}
	file := fsutil.Absolute(dir, command.planFile)
	if command.outDir != "" {
		file = filepath.Join(command.outDir, fsutil.Relative(command.WorkingDir, dir), "tfplan.tfplan")
	} else if !fsutil.IsWithin(dir, file) || !fsutil.Exists(file) {
		file = fsutil.Absolute(c.path(c.source.subdir), command.planFile)
	}
	return savedPlan{isApplied: true, source: planmark.Read(file).Source}
}

// hasCurrentPlan reports whether the applied plan has a mark, and that mark names the locked package.
func (c unitCopy) hasCurrentPlan() bool {
	planned := unitStamp{Content: c.plan.source.Content, Subdir: c.plan.source.Subdir}
	return planned.Content != "" && planned.isOf(c.source.pkg.Package)
}

// checkPlan returns ErrPlanOutdated if a saved plan is applied, and the copy's stamp names another package than the locked one. It returns
// nil if the plan's mark shows that it was made with the locked package, or if the stamp vouches for none.
func (c unitCopy) checkPlan() error {
	old := c.readStamp()
	if !c.plan.isApplied || c.hasCurrentPlan() || old.Content == "" || old.isOf(c.source.pkg.Package) {
		return nil
	}
	return fmt.Errorf("%w since this unit last ran: %s → %s.\n%s", ErrPlanOutdated, old.Source, c.source, planAdvice)
}

// checkMark returns ErrPlanOutdated if the plan's mark names another package than the locked one. A plan without a mark passes. Only Check
// uses it, because Fill also finds the old plans of units that Terragrunt leaves out.
func (c unitCopy) checkMark() error {
	if c.plan.source.Content == "" || c.hasCurrentPlan() {
		return nil
	}
	return errOtherSource(c.plan.source, c.source.String())
}

func errOtherSource(planned planmark.Package, found string) error {
	return fmt.Errorf("%w since the plan was saved: %s → %s.\n%s", ErrPlanOutdated, printable.Line(planned.Name), found, planmark.Advice)
}

// packedFiles returns those of the edited data files that may stay in a copy for which no stamp vouches, as after a CI artifact has lost
// its times. A plan may have packed them, and its apply would otherwise upload what the source has committed.
//
// They are the files with the content that the plan's mark records. In a copy of the locked Git source that has only lost its times, they
// also include the files that cannot have come with a download. Configuration and automatically loaded variable files are never among them.
func (c unitCopy) packedFiles(old unitStamp, edited []string) []string {
	var ofPlan inplace.Files
	if c.hasCurrentPlan() {
		ofPlan = inplace.Copy{Dir: c.top}.Matching(c.plan.source.Rewritten)
	}
	// Each download from Git leaves a .git, and only a clone can tell which files have come with it.
	hasLostTimes := c.isFromGit() && !c.source.isStored() && c.fits(old) && !c.isVouchedBy(old)
	isFilled, isClone := !fsutil.Exists(c.path(".git")), fsutil.Exists(c.path(".git/objects"))
	return slices.DeleteFunc(slices.Clone(edited), func(name string) bool {
		isUnchanged, isCommitted := c.clone[name]
		isLocalEdit := hasLostTimes && (isFilled || isClone && isCommitted && !isUnchanged)
		return c.isLoaded(name) || ofPlan[name] == "" && !isLocalEdit
	})
}

func (c unitCopy) isFromGit() bool { return strings.HasPrefix(c.source.pkg.Source, "git::") }

// checkRestoring returns ErrPlanOutdated if a saved plan is applied, and a refill would undo edits of data files on which that plan may
// depend. Edits of configuration and of the unit's files do not matter, and neither does a copy of another version.
//
// A plan that is marked with the locked package passes, unless the copy may have lost its times and its edits cannot be told from a
// download, as for a stored source or one that is not from Git. A mark lacks the edits that came after Terraform had ended, as from a hook.
func (c unitCopy) checkRestoring(old unitStamp, edited []string) error {
	edited = slices.DeleteFunc(without(edited, old.Own), c.isLoaded) // the plan has its own configuration
	mayHaveLostTimes := old.isOf(c.source.pkg.Package) && !c.isVouchedBy(old)
	canTellEdits := c.isFromGit() && !c.source.isStored() // see packedFiles
	isHarmless := c.hasCurrentPlan() && (!mayHaveLostTimes || canTellEdits)
	if !c.plan.isApplied || isHarmless || !c.hasVersion() || len(edited) == 0 {
		return nil
	}
	return fmt.Errorf("%w, or the plan has rewritten some of its files: %s.\nPlan again. If the copy comes from another job, keep the "+
		"modification times of its files, as tar does. If the plan was made in another copy, run `terragrunt init` first",
		ErrPlanOutdated, printable.Few(edited))
}

// putBack restores the data files that the applied plan has rewritten, such as a zip file that it has packed again, if a refill has set
// them aside since. It does so only for a plan that is marked with the locked package, and returns inuse.ErrApplying if there is a file to
// restore during another apply.
func (c unitCopy) putBack() error {
	if !c.hasCurrentPlan() || len(c.plan.source.Rewritten) == 0 {
		return nil
	}
	files := inplace.Copy{Dir: c.top}
	found := files.FindSetAside(c.readStamp().Files, c.plan.source.Rewritten, c.beside("replaced"))
	if len(found) == 0 {
		return nil
	}
	if err := inuse.Check(c.top); err != nil {
		return err
	}
	return files.PutBack(found)
}

// BeginPlan reads the stamp of the copy at top before a plan, and after Check. After the plan, finish returns the source for the plan's
// mark, with the data files that have been rewritten. finish is nil if no stamp vouches for the copy, or top is empty.
func (c Cache) BeginPlan(top string) (finish func() planmark.Package) {
	used := copyAt(top)
	used.cache = c
	s := used.readStamp()
	if top == "" || s.Content == "" || !used.isVouchedBy(s) {
		return nil
	}
	source := planmark.Package{Name: s.Source, Content: s.Content, Subdir: s.Subdir, Query: fsutil.Load(used.path(versionFile))}
	isOwn := func(name string) bool { return used.isState(name) || slices.Contains(s.Own, name) }
	return func() planmark.Package {
		files := inplace.Copy{Dir: top, IsConfiguration: used.isLoaded, IsOwn: isOwn}
		source.Rewritten = files.Rewritten(s.Files)
		return source
	}
}

// CheckPlan returns ErrPlanOutdated if the copy at top has another source than the plan's mark. It covers the copies that Check cannot
// compare with the locked source, and one that another command has refilled since. It may return planmark.ErrFilesMissing if the copy has
// the package's original in place of a file that the plan has rewritten. For a copy that no stamp vouches for, it compares only the hash of
// the query. A plan without a mark passes, and so does an empty top.
func CheckPlan(top string, plan planmark.Plan) error {
	planned := plan.Source
	if top == "" || planned.Content == "" {
		return nil
	}
	used := copyAt(top)
	s := used.readStamp()
	switch isVerified := used.isVouchedBy(s); {
	case isVerified && s.Content != planned.Content:
		return errOtherSource(planned, s.Source)
	case !isVerified && fsutil.Load(used.path(versionFile)) != planned.Query:
		return errOtherSource(planned, "a source that is not locked")
	case s.Content == planned.Content: // only the package's own files are wrong, since a hook may pack them again, with other bytes
		originals := maps.Clone(s.Files)
		maps.DeleteFunc(originals, func(name, _ string) bool { return planned.Rewritten[name] == "" })
		return plan.CheckRewritten("", top, inplace.Copy{Dir: top}.Matching(originals))
	}
	return nil
}

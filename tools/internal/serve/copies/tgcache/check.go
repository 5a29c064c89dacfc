package tgcache

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/serve/checkout/locate"
	"rules_tf_mirror/tools/internal/serve/copies/inplace"
	"rules_tf_mirror/tools/internal/serve/packages/stage"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/printable"
)

// ErrRefilled fails a command after a refill, because Terragrunt or a hook may have prepared the copy differently with the locked files.
var ErrRefilled = errors.New("the unit's copy differed from the locked source, and has been restored from the mirror")

// Check returns nil if Terraform may run in the copy at top, which Terragrunt has prepared for the unit in dir. dir is empty if the unit is
// unknown, and use is that of the user's command.
//
// Check first ends any hold of the former copy, which may restore a deleted state. If the copy differs from the locked source, it refills
// it, and may return ErrRefilled. It returns ErrNotLocked for a source that is not locked, which fails the command only under --locked. If
// that source is going to run, Check notes it as a trial. It returns ErrPlanOutdated for a saved plan of another source. checkUsed and
// check say which copies pass without a comparison.
func (c Cache) Check(ctx context.Context, dir, top string, use tfcli.Use) error {
	used := copyAt(top)
	used.cache = c
	if err := used.settle(ctx, used.dropHold); err != nil {
		return err
	}
	err := c.checkUsed(ctx, dir, used, use)
	if errors.Is(err, ErrNotLocked) && use.RunsModules() && !c.OnlyLocked {
		return cmp.Or(used.beginTrial(), err)
	}
	return err
}

// checkUsed is Check without the hold and the trial. It accepts a copy of the checkout's own files. In an outdated shell, or without a
// unit, it only returns ErrNotLocked for a download that no stamp or unit explains, and in such a shell only for a command that loads
// modules. Otherwise it checks the unit's generated directory against its template, and then calls check. It calls check even if the
// template is not locked, and the error of check comes first, unless that only says that a stored source is unknown.
func (c Cache) checkUsed(ctx context.Context, dir string, used unitCopy, use tfcli.Use) error {
	top := used.top
	var unit terragrunt.Unit
	if dir != "" {
		unit, _ = terragrunt.NewEvaluator(c.Checkout, nil).Unit(dir) // one that cannot be read has no locked source
	}
	if address, _ := unit.StoredSource(); unit.StoredFrom != "" && filepath.Base(top) == locate.Hash(address) { // of the checkout's own files
		return nil
	}
	switch {
	case c.Stale != nil && use.RunsModules() && isDownload(top) && !used.isVouchedBy(used.readStamp()):
		return notLocked("Terragrunt has downloaded it, and the mirror of this shell is outdated")
	case c.Stale != nil: // any lock's stamp must do, since a refill would take the copy back to the old lock
		return nil
	case dir == "" && isDownload(top):
		return notLocked("no unit of the checkout belongs to " + top)
	case dir == "":
		return nil
	}
	var unlocked error
	c.stored, unlocked = c.checkGenerated([]string{dir}, nil)
	if errors.Is(unlocked, errNoCommit) && use != tfcli.UsesConfiguration {
		unlocked = notLocked(unlocked.Error())
	}
	// A template that is not locked explains why its stored source is unknown, and has the cure.
	if err := c.check(ctx, unit, dir, top, use); err != nil && (unlocked == nil || !errors.Is(err, errNotStored)) {
		return fmt.Errorf("%s: %w", c.show(dir), err)
	}
	return unlocked
}

// check compares the copy at top with the unit's locked source, unless the source is local. It returns ErrNotLocked if Terragrunt has used
// another source than the unit specifies. It returns the error of sourceOf if the source is not locked. For a passive command, it checks no
// more. Otherwise it checks the saved plan that is applied, verifies the files unless the stamp is current, which may refill the copy, and
// restores the files that the plan has rewritten. For `plan -out` with a stored source, it also records that saved plans may be applied in
// this copy.
//
// If the locked commit cannot be served, a copy for which its stamp still vouches passes unverified, unless the command uses the
// configuration. Without that exception, the error is errNoCommit for a command that loads modules, and ErrNotLocked for any other command.
func (c Cache) check(ctx context.Context, unit terragrunt.Unit, dir, top string, use tfcli.Use) error {
	if _, _, isRemote := unit.RemoteSource(); !isRemote && !isDownload(top) {
		return nil
	}
	s, err := c.sourceOf(unit)
	found := c.copyOf(dir, unit, s, top)
	if s.urlHash != "" && (filepath.Base(top) != s.urlHash || !found.hasVersion()) {
		if unit.IsSourceAutoincluded {
			return notLocked("Terragrunt has not used the source in terragrunt.autoinclude.hcl, as with --source or a release before 1.1")
		}
		return notLocked("Terragrunt has not used the source that the unit specifies, as with --source")
	}
	if errors.Is(err, errNoCommit) && use != tfcli.UsesConfiguration && found.isVouchedBy(found.readStamp()) {
		return nil // as in a stale shell
	}
	if errors.Is(err, errNoCommit) && !use.RunsModules() {
		return notLocked(err.Error())
	}
	if err != nil || use.IsPassive() {
		return err
	}
	found.plan = savedPlan{isApplied: use == tfcli.AppliesPlan, source: c.Planned}
	err = cmp.Or(found.checkMark(), found.checkPlan())
	if err == nil && c.Line.Use() == tfcli.AppliesPlan { // not its init, which a left-out dependency gets too
		err = found.checkPlannedCopy()
	} else if c.Line.Command == "plan" && c.Line.Has("out") {
		err = found.acceptPlansIn(s.urlHash)
	}
	if err != nil {
		return err
	}
	found.form = found.foundForm()
	verify := func(found unitCopy, old unitStamp, fresh string) error { return found.verify(old, fresh, unit) }
	if err := found.unlessCurrent(ctx, verify); err != nil {
		return err
	}
	return found.putBack()
}

// isDownload reports whether the version file of the copy at top is that of a remote source. That of a local source has a longer hash. It
// is true whether Terragrunt or Fill has written the copy.
func isDownload(top string) bool {
	return len(fsutil.Load(filepath.Join(top, versionFile))) == len(locate.Hash(""))
}

// verify compares a copy that no stamp vouches for, such as Terragrunt's own download, with the locked package in fresh. If nothing
// differs, it stamps the copy. Otherwise it refills the copy, and returns the result of judgeRefill. Data files that a plan may have packed
// are no difference. If only configuration from an init-from-module hook differs, it stamps the copy too, but returns ErrNotLocked.
//
// It leaves the copy alone and returns an error if a refill could undo the work of an init-from-module hook, or edits on which a saved plan
// may depend.
func (c unitCopy) verify(old unitStamp, fresh string, unit terragrunt.Unit) error {
	pkg := inplace.Unpacked(fresh)
	c, unprepared := c.asPrepared(old, fresh, filepath.Dir(unit.File))
	difference := c.rules(fresh, slices.Sorted(maps.Keys(old.Files))).Compare(pkg.Files) // a second download removes no file of the first
	// Terragrunt may have just downloaded, so the stamp explains no edit.
	c.packed = c.packedFiles(unitStamp{}, difference.Edited)
	difference.Edited = without(difference.Edited, c.packed)
	names := difference.Names()
	if mayHaveDownloadHook(unit) { // it does not run again, and a plan without its work could destroy resources
		c.ofHook = c.touchedByHook(old, difference)
		names = without(names, c.ofHook)
		if edited := without(c.ofHook, difference.Extra); len(edited) > 0 {
			return keepEdits(unit, edited, names)
		}
	}
	c.log("compared the copy with the locked source", "source", c.source, "differences", printable.Few(names))
	if len(names) == 0 {
		if err := c.vouchFor(pkg, nil); err != nil || len(c.ofHook) == 0 {
			return err
		}
		return notLocked("the copy has more configuration, which an init-from-module hook may have added: " + printable.Few(c.ofHook))
	}
	edited := difference.Edited
	if isNew := !fsutil.Exists(c.path(c.source.subdir, stage.DataFolder)); isNew { // no plan was made here, as in a new checkout
		edited = slices.DeleteFunc(edited, c.isAsCloned)
	}
	if err := c.checkRestoring(old, edited); err != nil {
		return err
	}
	if unit.MayRemoveFiles { // Terragrunt may have removed those that the refill adds
		unprepared = append(unprepared, difference.Missing...)
	}
	verdict := c.judgeRefill(unit, old, fresh, names, unprepared)
	return cmp.Or(c.refill(old, fresh), verdict)
}

func without(names, unwanted []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(unwanted, name) })
}

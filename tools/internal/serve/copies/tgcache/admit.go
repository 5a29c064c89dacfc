package tgcache

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"rules_tf_mirror/tools/internal/format/terragrunt"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/hub"
)

// ErrNotInLastResult fails a command under Command.NeedsMirror.
var ErrNotInLastResult = errors.New("the last result of Bazel lacks the source, so Terragrunt would download it unverified")

func notInLastResult() error {
	return fmt.Errorf("%w.\nResolve any merge conflicts in your own files, then run: %s", ErrNotInLastResult, hub.LockCommand())
}

// admit returns why Terragrunt must not start, before any copy changes. Under --locked, for a command that loads modules, it refuses a
// remote --source, and generated units that are certain to run and differ from their locked templates. Except in an outdated shell, it may
// fetch and unpack templates for that, and for units with a stored source. It then joins the errors of admitUnit for all units. Its first
// result is the value for Cache.stored.
func (c Cache) admit(command Command, units map[string]terragrunt.Unit) (_ map[string]storedSources, err error) {
	isStrict := c.OnlyLocked && command.Use.RunsModules()
	if isStrict && mayBeRemote(terragrunt.Unit{Source: terragrunt.Value{Text: command.Source}}) {
		return nil, Refuse(notLocked("--source replaces it"))
	}
	var checked, stored []string
	for dir, unit := range units {
		if isStrict && command.Runs(dir) { // Check would come after the hooks of a moved template
			checked = append(checked, dir)
		} else if unit.IsStored() && unit.StoredFrom == "" {
			stored = append(stored, dir)
		}
	}
	if c.Stale == nil {
		if c.stored, err = c.checkGenerated(checked, stored); err != nil && len(checked) > 0 {
			return nil, Refuse(err)
		}
	}
	var stops []error
	for _, dir := range slices.Sorted(maps.Keys(units)) {
		if err := c.admitUnit(command, dir, units[dir]); err != nil {
			stops = append(stops, fmt.Errorf("%s: %w", c.show(dir), err))
		}
	}
	return c.stored, errors.Join(stops...)
}

// admitUnit returns why one unit keeps Terragrunt from starting. The reasons are a download that NeedsMirror forbids, a locked commit that
// cannot be served, a source that is not locked under --locked, and a saved plan that was made with another source. A command that loads no
// modules can fail only for the first reason. If it is uncertain whether the unit runs, as under --all, most of these are left to Check. In
// an outdated shell, admitStale decides after the first reason. The unit in which `apply FILE` runs passes even if its locked commit cannot
// be served.
func (c Cache) admitUnit(command Command, dir string, unit terragrunt.Unit) error {
	if command.NeedsMirror && c.downloadsLackingSource(command, dir, unit) {
		return notInLastResult()
	}
	if !command.Use.RunsModules() {
		return nil
	}
	s, err := c.sourceOf(unit)
	if c.Stale != nil {
		return c.admitStale(command, dir, unit, s)
	}
	if errors.Is(err, errNoCommit) && !command.IsForAll && command.Runs(dir) { // of many units, Check stops those that run
		if command.Use == tfcli.AppliesPlan {
			return nil
		}
		return err
	}
	if err != nil {
		// Of many units, Terragrunt may leave this one out. It reads a dependency's outputs from its remote_state, without the source.
		if c.OnlyLocked && !command.IsForAll && (command.Runs(dir) || !unit.HasRemoteState) && mayBeRemote(unit) {
			if c.mayUseSource(command, dir) {
				return Refuse(err)
			}
		}
		return nil
	}
	wanted, isKnown := c.wantedCopy(command, dir, unit, s)
	switch {
	case !isKnown, command.Use != tfcli.AppliesPlan, command.Source != "", !command.Runs(dir):
		return nil
	case s.isStored() && !command.IsForAll: // of many units, only Check learns which ones Terragrunt runs
		return wanted.checkPlannedCopy()
	}
	return wanted.checkPlan()
}

// downloadsLackingSource reports whether Terragrunt would download a unit's source that could be locked, but that the mirror lacks. It is
// false if the copy already has that source, or if the command does not need the source of this unit.
func (c Cache) downloadsLackingSource(command Command, dir string, unit terragrunt.Unit) bool {
	s, err := c.sourceOf(unit)
	if isLockable := s.urlHash != "" && mayBeRemote(unit); err == nil || !isLockable {
		return false
	}
	if wanted, isKnown := c.wantedCopy(command, dir, unit, s); isKnown && wanted.hasVersion() {
		return false
	}
	return (command.Runs(dir) || !unit.HasRemoteState) && c.mayUseSource(command, dir)
}

// admitStale is admitUnit in a shell whose mirror is outdated, and which therefore can fill no copy. It returns an error if Terragrunt
// would download the source of a unit that runs, and either --locked is set or the copy has a locked package, which a saved plan may need.
// The error is ErrStateAtRisk if the copy has a local state, and otherwise c.Stale. Under --source, or if the copy's place is unknown, it
// returns nil.
func (c Cache) admitStale(command Command, dir string, unit terragrunt.Unit, s source) error {
	wanted, isKnown := c.wantedCopy(command, dir, unit, s)
	if !isKnown || command.Source != "" || !command.Runs(dir) || wanted.hasVersion() {
		return nil
	}
	if c.OnlyLocked || wanted.readStamp().Content != "" {
		return cmp.Or(wanted.leaveUnfilled(c.Stale), c.Stale)
	}
	return nil
}

// mayBeRemote reports whether a unit's source is remote, or cannot be evaluated. It is false for a source in Terragrunt's store, which
// needs no download, and which Check judges.
func mayBeRemote(unit terragrunt.Unit) bool {
	source, _, _ := unit.RemoteSource()
	return source != "" && !unit.IsStored() || unit.Source.Unknown.IsSet()
}

// Refuse returns reason, followed by the note that --locked refuses such a source, and how to run it unverified.
func Refuse(reason error) error {
	return fmt.Errorf("%w\nwith_mirror --locked refuses it. If the source cannot be locked, pass --locked=false to run it unverified",
		reason)
}

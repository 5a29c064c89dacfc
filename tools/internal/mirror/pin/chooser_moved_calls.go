package pin

import (
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/config"
	"rules_tf_mirror/tools/internal/format/wantedby"
	"rules_tf_mirror/tools/internal/mirror/module"
)

// A team splits a state by moving a module block to another directory. Its resources have been applied with the version that the former
// directory had, so the shared version may be a downgrade.
//
// The rule: a block has moved if, since the last lock, exactly one directory has lost a block with that name and source, and exactly one
// has gained such a block. It keeps its version or its commit, and the calls inside its module keep their pins.
//
// mirror_json need not name every call of a module that a directory has already (State.namesSufficeFor). So a block that arrives beside
// such a call cannot be told from one that has long been there, and takes the version of its sibling.
//
// The guarantee: a copy of prod removes nothing, so it never gets dev's version. If several directories lose or gain the block, nothing
// says which went where, and the block counts as new. A directory that is gone as a whole needs --moved instead (Checks.CheckMoves).
//
// For example, dev has acme/net/aws 1.1.0, and prod has 1.0.0. module.net moves from dev to dev-network, and keeps 1.1.0 there.

// movedBlocks has the former directory of each moved block, by its present directory, its package and its address.
type movedBlocks map[place]*Target

// findMovedBlocks compares the blocks in the directories' own files with those that mirror_json names.
func findMovedBlocks(in Input, l libraries) movedBlocks {
	if in.HandWritten || in.Merge.isInProgress() { // the files of a merge may be those of either side
		return nil
	}
	recorded := in.Now.recordedBlocks()
	losers, winners := map[place][]*Target{}, map[place][]*Target{} // by package and address
	for _, t := range filter(in.Targets, (*Target).isGathered) {
		if t.HasRule() || t.IsUnit() || l.isCalled(t) {
			continue
		}
		had, has := recorded[t.Dir], ownBlocks(t, in.Now)
		hadSource := map[string]bool{}
		for _, block := range had {
			hadSource[block.source] = true
			// If the directory has a new call of the package, the block may have been renamed, or moved into a local module.
			isLost := !has[block] && !in.Now.hasUnrecordedCall(t, block.source, recorded)
			if isLost && (in.Merge == nil || in.Merge.Edited[t.Dir]) {
				losers[block] = append(losers[block], t)
			}
		}
		for block := range has {
			if !hadSource[block.source] {
				winners[block] = append(winners[block], t)
			}
		}
	}
	isPresent := map[string]bool{}
	for _, t := range in.Targets {
		isPresent[t.Dir] = true
	}
	for dir, had := range recorded {
		if isPresent[dir] || in.Absent[dir] {
			continue
		}
		for _, block := range had { // a directory that was renamed or split has lost its blocks too
			delete(losers, block)
		}
	}
	moved := movedBlocks{}
	for block, from := range losers {
		if to := winners[block]; len(from) == 1 && len(to) == 1 {
			moved[place{to[0].Dir, block.source, block.site}] = from[0]
		}
	}
	return moved
}

// recordedBlocks returns the package and the address of each call that mirror_json names, by the directory that has its file.
func (s *State) recordedBlocks() map[string][]place {
	blocks, isSeen := map[string][]place{}, map[place]bool{}
	for _, item := range s.MirrorJSON.Items {
		for _, reason := range item.WantedBy {
			if item.Module == "" || reason.Kind != wantedby.Required {
				continue
			}
			dir, block := s.Moves.Present(s.directoryOf(reason)), s.blockOf(item.Module, reason.Detail)
			if at := (place{dir, block.source, block.site}); !isSeen[at] {
				isSeen[at] = true
				blocks[dir] = append(blocks[dir], block)
			}
		}
	}
	return blocks
}

func (s *State) blockOf(source, address string) place {
	return place{source: module.WithoutCommit(packageOfCall(source, s.Tool)), site: address}
}

// ownBlocks returns the package and the address of each call that a directory's own files lead to.
func ownBlocks(t *Target, s *State) map[place]bool {
	blocks := map[place]bool{}
	for _, call := range t.Config.Calls {
		if !strings.Contains(call.Address, ".module.") {
			blocks[s.blockOf(call.Source, call.Address)] = true
		}
	}
	return blocks
}

// hasUnrecordedCall reports whether a target has a call of a package that mirror_json does not name for the target's own files.
func (s *State) hasUnrecordedCall(t *Target, source string, recorded map[string][]place) bool {
	return slices.ContainsFunc(t.Config.Calls, func(call config.RemoteCall) bool {
		block := s.blockOf(call.Source, call.Address)
		return block.source == source && !slices.Contains(recorded[t.Dir], block)
	})
}

// formerHome returns the directory from which the block that leads to a call has moved, or nil.
func (c chooser) formerHome(t *Target, call config.RemoteCall) *Target {
	if len(c.moved) == 0 {
		return nil
	}
	for call.Parent != nil {
		call = *call.Parent
	}
	block := c.Now.blockOf(call.Source, call.Address)
	return c.moved[place{t.Dir, block.source, block.site}]
}

// versionBeforeMove returns the version that a call of a registry module had in the former directory of its block, or "".
func (c chooser) versionBeforeMove(t *Target, use Use) string {
	from := c.formerHome(t, use.Call)
	if from == nil {
		return ""
	}
	if pinned := c.Now.firstPin(from.holders(), use); len(pinned) > 0 || use.Call.IsNested {
		return use.Newest(pinned)
	}
	// mirror_json may keep the name of a block that was deleted long ago, while another call of that directory has the same entry.
	named := c.Now.mentions[place{from.Dir, use.Source, use.Call.Address}]
	named = except(named, func(entry Requirement) bool {
		return slices.ContainsFunc(from.Config.Calls, func(call config.RemoteCall) bool {
			return ParseModule(call.Source, call.Version, c.Now.Tool) == entry
		})
	})
	return use.Newest(c.Now.versionsInOrder(named, use.Requirement))
}

// commitBeforeMove returns the pinned commit that a directory's moved blocks bring along, or "". A directory has one commit of a branch, so
// all its calls of the branch have to bring the same one.
func (c chooser) commitBeforeMove(t *Target, branch string) string {
	if len(c.moved) == 0 {
		return ""
	}
	var commits []string
	for _, call := range t.Config.Calls {
		if branchOf(call.Source, c.Now.Tool) != branch {
			continue
		}
		from := c.formerHome(t, call)
		// While the former directory calls the branch, mirror_json may keep the name of a block that was deleted long ago.
		if from == nil || from.calls(branch, c.Now.Tool) {
			return ""
		}
		commits = append(commits, c.Now.pinAt(place{holder: from.Dir, source: branch}))
	}
	if commits = slices.Compact(commits); len(commits) != 1 {
		return ""
	}
	return commits[0]
}

package syncer

import (
	"context"
	"slices"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/wantedby"
	"rules_tf_mirror/tools/internal/mirror/module"
	"rules_tf_mirror/tools/internal/mirror/pin"
)

// All callers of a Git branch share one locked commit. Suppose that dev tries a change with ref=work, and returns to ref=main after the
// merge. If main is already locked for prod, dev gets a commit from before the merge, and its next plan undoes the change.

// gitCall is a call of a Git module that mirror_json lists.
type gitCall struct {
	dir    string // that has the module block, or the unit
	source module.Source
}

// joinedBranch is a call that begins to follow a branch, and gets the commit that was already locked for other calls.
type joinedBranch struct {
	gitCall
	commit     string
	formerRefs []string // that the call replaces; none for a new call
	tip        string   // of the branch; empty if the server has not told
	whyNoTip   string
}

// findJoinedBranches compares a choice with some stored files. facts are the ones that the choice has been verified with.
func findJoinedBranches(before pin.Files, c choice, facts fact.Facts) (joined []joinedBranch) {
	after := pin.Files{Tool: before.Tool, MirrorJSON: c.File, MirrorDir: before.MirrorDir}
	had, has := gitCallsIn(before), gitCallsIn(after)
	edit := callEdit{lost: callsOnlyIn(had, has), gained: callsOnlyIn(has, had), targets: map[string]*pin.Target{}}
	for _, t := range c.plan.Targets {
		edit.targets[t.LockDir()] = t.Directory()
	}
	for _, call := range slices.Concat(edit.gained, edit.throughLocalModules(before)) {
		commit := lockedCommit(facts, call.source)
		if !call.source.MayBeBranch() || commit == "" || commit != lockedCommit(before.Facts, call.source) {
			continue
		}
		j := joinedBranch{gitCall: call, commit: commit}
		for _, old := range alikeIn(edit.lost, call) {
			hasOtherSuccessor := old.source.Subdir != call.source.Subdir && slices.ContainsFunc(edit.gained, func(now gitCall) bool {
				return now.dir == old.dir && isSameModule(now.source, old.source)
			})
			if isSameCode := lockedCommit(before.Facts, old.source) == commit; !hasOtherSuccessor && !isSameCode {
				j.formerRefs = distinct(j.formerRefs, []string{describeRef(old.source)})
			}
		}
		if len(j.formerRefs) > 0 || !edit.isRelocated(call) {
			joined = append(joined, j)
		}
	}
	return joined
}

// callEdit has the calls that a change removes and adds.
type callEdit struct {
	lost, gained []gitCall
	targets      map[string]*pin.Target // after the change, by directory
}

// isRelocated reports whether a new call may be an old call of the same branch: one whose directory has been renamed, or one that had
// another subdirectory of the repository.
func (e callEdit) isRelocated(call gitCall) bool {
	return slices.ContainsFunc(e.lost, func(old gitCall) bool {
		return old.source.Package == call.source.Package && (e.targets[old.dir] == nil || old.dir == call.dir)
	})
}

// throughLocalModules finds the directories that have replaced their own call with a local module, which calls the same Git module.
// mirror_json lists that call only under the local module.
func (e callEdit) throughLocalModules(before pin.Files) (calls []gitCall) {
	for _, old := range e.lost {
		t := e.targets[old.dir]
		if t == nil || t.Config == nil || len(alikeIn(e.gained, old)) > 0 {
			continue
		}
		for _, call := range t.Config.Calls {
			source, err := module.ParseSource(call.Source, before.Tool)
			if isOwn := call.Caller.Directory(before.MirrorDir) == old.dir; err == nil && !isOwn && isSameModule(source, old.source) {
				calls = append(calls, gitCall{old.dir, source})
			}
		}
	}
	return calls
}

func isSameModule(a, b module.Source) bool {
	return a.Repository() == b.Repository() && a.Subdir == b.Subdir
}

// gitCallsIn returns one call for each module block or unit.
func gitCallsIn(f pin.Files) (calls []gitCall) {
	for _, item := range f.MirrorJSON.Items {
		source, err := module.ParseSource(item.Module, f.Tool)
		if err != nil || source.Repository() == "" {
			continue
		}
		for _, reason := range item.WantedBy {
			if reason.Kind == wantedby.Required {
				calls = append(calls, gitCall{f.Moves.Present(reason.Directory(f.MirrorDir)), source})
			}
		}
	}
	return calls
}

// callsOnlyIn returns the calls that others lack. It ignores the names of module blocks, so a renamed block is the same call.
func callsOnlyIn(calls, others []gitCall) (only []gitCall) {
	key := func(call gitCall) [3]string { return [3]string{call.dir, call.source.Package, call.source.Subdir} }
	unmatched := map[[3]string]int{}
	for _, call := range others {
		unmatched[key(call)]++
	}
	for _, call := range calls {
		if unmatched[key(call)]--; unmatched[key(call)] < 0 {
			only = append(only, call)
		}
	}
	return only
}

// alikeIn returns the calls with the directory and the repository of a call. If some have its subdirectory too, it returns only those.
func alikeIn(calls []gitCall, call gitCall) []gitCall {
	var ofModule, ofRepository []gitCall
	for _, other := range calls {
		switch {
		case other.dir != call.dir, other.source.Repository() != call.source.Repository():
		case other.source.Subdir == call.source.Subdir:
			ofModule = append(ofModule, other)
		default:
			ofRepository = append(ofRepository, other)
		}
	}
	if len(ofModule) > 0 {
		return ofModule
	}
	return ofRepository
}

func lockedCommit(facts fact.Facts, source module.Source) string {
	p, _, _ := facts.ModulePackage(source.Package) // locking reports a malformed fact
	return p.Commit
}

func describeRef(source module.Source) string {
	if source.Ref() == "" {
		return "the default branch"
	}
	return "ref=" + source.Ref()
}

// laggingBranches returns the calls that a run adds to a locked branch, unless they get its tip. It asks once for each branch.
func laggingBranches(ctx context.Context, g gathered, c choice, facts fact.Facts) (lagging []joinedBranch) {
	before := g.files()
	before.Moves = g.movesSince(nil)
	joined := findJoinedBranches(before, c, facts)
	if c.command == syncCommand { // which has no notes about new calls
		joined = slices.DeleteFunc(joined, func(j joinedBranch) bool { return len(j.formerRefs) == 0 })
	}
	if len(joined) == 0 || g.Lock.Offline {
		return unconfirmed(joined, "The server was not asked")
	}
	o := module.Options{Tool: before.Tool, Direct: c.plan.DirectCalls(), Facts: facts, Source: g.Lock.Source}
	var sources []module.Source
	for _, j := range joined {
		sources = append(sources, j.source)
	}
	tips := module.LookUpTips(ctx, o, sources)
	for _, j := range joined {
		switch tip := tips[j.source.Package]; {
		case tip.Err != nil:
			lagging = append(lagging, unconfirmed([]joinedBranch{j}, "The server did not say")...)
		case tip.IsBranch && tip.Commit != j.commit:
			j.tip = tip.Commit
			lagging = append(lagging, j)
		}
	}
	return lagging
}

// unconfirmed judges by the names of the refs, if the server has not said which of them are branches.
func unconfirmed(joined []joinedBranch, why string) (likely []joinedBranch) {
	for _, j := range joined {
		if j.source.LooksLikeBranch() {
			j.whyNoTip = why
			likely = append(likely, j)
		}
	}
	return likely
}

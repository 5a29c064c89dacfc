package neighbors

import (
	"context"
	"path/filepath"
	"slices"

	"rules_tf_mirror/tools/internal/format/deployment"
	"rules_tf_mirror/tools/internal/format/deployment/committed"
	"rules_tf_mirror/tools/internal/format/stateaddr"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/root/backend"
	"rules_tf_mirror/tools/internal/run/root/target"
	"rules_tf_mirror/tools/internal/run/stage"
)

// Twin is a root with another module or other values that has the target's state, or may have it.
type Twin struct {
	Label       string
	IsCertain   bool // otherwise the shell or the selected workspace may tell the two apart
	IsElsewhere bool // despite its code, it is initialized with other settings in this checkout
	HasSwitched bool // it has another workspace selected
}

// FindTwin compares the target with all roots, itself among them. It prefers the likeliest twin, and returns nil if there is none.
func FindTwin(b *backend.Binding, roots []deployment.Deployment) (twin *Twin) {
	t := b.Target
	described, found := named(roots, t.Label)
	if !found {
		return nil
	}
	evaluator := deployment.NewEvaluator(t.Checkout, t.Tool)
	all := evaluator.EvaluateAll(roots)
	own := evaluator.Evaluate(described)
	ownTraits := traitsOf(t, own)
	actual := b.Address()
	runs := Runs(t)
	for _, other := range all {
		if other.Label == t.Label || other.State.Type != own.State.Type {
			continue
		}
		last, nearest, isCurrent := lastState(t, other, runs, actual.Workspace)
		otherTraits := traitsOf(t, other)
		usesItsCode := isCurrent || last == stateaddr.Address{}
		l := likeness{
			hasSameCode:   otherTraits.match(ownTraits, actual.Workspace),
			hasSameURL:    otherTraits.sharesURL(ownTraits) && usesItsCode,
			isDetermined:  own.State.IsDetermined() && other.State.IsDetermined(),
			isAsWritten:   actual.Location == own.State.Address.Location,
			isOnServer:    actual.Server == own.State.Address.Server,
			isCompleted:   t.Store.Record().Config.Includes(own.State.Backend().Config),
			isLeftToUser:  deployment.LeaveStateToUser(own.Deployment, other.Deployment),
			isInitialized: !other.State.Address.IsKnown() && isCurrent && nearest.Same(actual),
			isElsewhere:   (isCurrent || !other.FixesWorkspace()) && nearest.Differs(actual),
			hasSwitched:   last.Differs(nearest),
		}
		if !l.isPossible() || evaluator.AreAliases(own.Deployment, other.Deployment) || isLeftOver(t.Checkout, other.Label) {
			continue
		}
		if twin == nil || !l.isElsewhere {
			twin = &Twin{Label: other.Label, IsCertain: l.isCertain(), IsElsewhere: l.isElsewhere, HasSwitched: l.hasSwitched}
		}
		if twin.IsCertain {
			break
		}
	}
	return twin
}

// likeness is what the states of the target and another root have in common.
type likeness struct {
	hasSameCode   bool // as far as the code gives their addresses
	hasSameURL    bool // which is all of both, although no address shows it
	isDetermined  bool // the code gives all of both
	isAsWritten   bool // the target uses the location in its code
	isOnServer    bool // and the server
	isCompleted   bool // or it has the code's settings, and the user's besides
	isLeftToUser  bool // see deployment.LeaveStateToUser
	isInitialized bool // the other root's init in this checkout has led to the target's backend
	isElsewhere   bool // or to another one
	hasSwitched   bool // it has another workspace selected, which says nothing about who owns the target's
}

func (l likeness) isCertain() bool {
	if l.isLeftToUser || l.isElsewhere || l.hasSwitched {
		return false
	}
	hasSameAddress := l.hasSameCode && l.isDetermined && l.isAsWritten && l.isOnServer
	return l.isInitialized || hasSameAddress || l.hasSameURL && l.isCompleted
}

func (l likeness) isPossible() bool {
	usesCode := l.isAsWritten || l.isCompleted
	return l.isInitialized || l.hasSameCode && usesCode
}

// lastState returns the address that a root has last used in this checkout, or zero. nearest is the one that it would have after
// selecting a workspace, if it can. isCurrent says that they agree with the root's code.
func lastState(t *target.Root, root *deployment.Evaluated, runs []Run, workspace string) (last, nearest stateaddr.Address, isCurrent bool) {
	run := lastRun(t, root.Deployment, runs)
	if len(run.Backend.Config) == 0 {
		return last, nearest, false
	}
	last = run.address(t)
	nearest = last
	if !root.FixesWorkspace() {
		nearest = AddressIn(t, run.Dir, run.Backend, workspace)
	}
	return last, nearest, run.Backend.Config.Includes(root.State.Backend().Config)
}

// lastRun falls back on what the plain tool has recorded, which `cp -R` copies.
func lastRun(t *target.Root, root deployment.Deployment, runs []Run) (last Run) {
	if i := slices.IndexFunc(runs, func(r Run) bool { return r.Label == root.Label && r.Exists }); i >= 0 {
		return runs[i]
	}
	if last.Dir = filepath.Join(t.Checkout, root.Module); last.Dir != t.Source && !root.FixesWorkspace() {
		data := filepath.Join(last.Dir, stage.DataFolder)
		last.Backend = tfcli.ReadRecord(filepath.Join(data, tfcli.RecordFile)).Backend
		last.Workspace = backend.ReadSelection(filepath.Join(data, tfcli.SelectionFile))
	}
	return last
}

// address returns the state that the run would have in the target's shell. TF_WORKSPACE leaves no record, and reaches every root.
func (r Run) address(t *target.Root) stateaddr.Address {
	if selected := t.Shell.Get("TF_WORKSPACE"); selected != "" && !r.IsDeclared {
		r.Workspace = selected
	}
	return AddressIn(t, r.Dir, r.Backend, r.Workspace)
}

// IsAddedBeside reports whether a revision lacks the target, and has roots with its address, but fewer than there are now. They are
// counted, because the same change may have moved them. Git cannot tell a moved root from its copy, so that one counts as added too.
func IsAddedBeside(ctx context.Context, t *target.Root, revision string) (bool, error) {
	r, err := committed.Workspace{Dir: t.Checkout, Tool: t.Tool}.At(ctx, revision)
	if r == nil {
		return false, err
	}
	before, err := writtenAt(ctx, r)
	if err != nil {
		return false, err
	}
	if _, hadOwn := named(before, t.Label); hadOwn {
		return false, nil
	}
	evaluator := deployment.NewEvaluator(t.Checkout, t.Tool)
	was, err := r.Evaluate(ctx, before, evaluator)
	now := evaluator.EvaluateAll(Written(t.Checkout))
	own := slices.IndexFunc(now, func(e *deployment.Evaluated) bool { return e.Label == t.Label })
	if own < 0 {
		return false, err
	}
	ownTraits, workspace := traitsOf(t, now[own]), backend.Workspace(t)
	count := func(roots []*deployment.Evaluated) (n int) {
		for _, root := range roots {
			if other := traitsOf(t, root); other == ownTraits || other.match(ownTraits, workspace) {
				n++
			}
		}
		return n
	}
	return count(was) > 0 && count(now) > count(was), err
}

package neighbors

import (
	"context"
	"encoding/json"
	"path"
	"path/filepath"
	"slices"
	"sync"

	"rules_tf_mirror/tools/internal/format/bazellabel"
	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/targets/model/deployment"
	"rules_tf_mirror/tools/internal/targets/model/deployment/committed"
	"rules_tf_mirror/tools/internal/targets/model/inventory"
	"rules_tf_mirror/tools/internal/targets/run/root/backend"
	"rules_tf_mirror/tools/internal/targets/run/root/target"
)

// Recorded is what the inventory says about a target. For one that sync has seen as it is, no other BUILD file is read.
type Recorded struct {
	File    inventory.Inventory
	Invalid error                 // why the file cannot be used
	Own     *deployment.Evaluated // nil unless the target's BUILD file has it with a literal name, module and state

	target    *target.Root
	evaluator *deployment.Evaluator
	hasFile   bool
	survey    func() Survey
}

// Survey is the roots of a checkout.
type Survey struct {
	Found   []inventory.Entry   // as their rules have them
	Current inventory.Inventory // as sync would write it, if it changed no rule
}

// ReadRecorded reads the inventory and the target's own rule.
func ReadRecorded(ctx context.Context, t *target.Root) *Recorded {
	r := &Recorded{target: t, evaluator: deployment.NewEvaluator(t.Checkout, t.Tool)}
	r.File, r.hasFile, r.Invalid = inventory.Read(t.Checkout)
	if own, isWritten := Own(t); isWritten {
		r.Own = r.evaluator.EvaluateAll([]deployment.Deployment{own})[0]
	}
	r.survey = sync.OnceValue(func() Survey {
		if r.Own == nil || r.isSynced() {
			return Survey{Found: r.File.Roots, Current: r.File}
		}
		return r.compareOnce(ctx)
	})
	return r
}

func (r *Recorded) isSynced() bool {
	entry := r.File.Find(r.target.Label)
	return entry != nil && entry.Fits(inventory.EntryOf(r.Own))
}

// Current returns the inventory with the edits that sync has not seen yet.
func (r *Recorded) Current() inventory.Inventory { return r.survey().Current }

// StateFiles returns the local states that may be copies of the target's file: that of each root, and the same file in its directory.
func (r *Recorded) StateFiles(own string) (files []deployment.StateFile) {
	if r.Own == nil || !r.isSynced() {
		return r.evaluator.StateFiles(r.evaluator.EvaluateAll(Written(r.target.Checkout)))
	}
	for _, e := range r.File.Roots {
		if e.State.Backend != tfcli.Local {
			continue
		}
		files = append(files, deployment.StateFile{Label: e.Label, Path: e.State.Location})
		if fsutil.IsWithin(r.target.Package, own) {
			same := path.Join(bazellabel.Package(e.Label), fsutil.Relative(r.target.Package, own))
			files = append(files, deployment.StateFile{Label: e.Label, Path: same})
		}
	}
	return files
}

// compareOnce has only one process of a run of //tf:roots read the whole checkout.
func (r *Recorded) compareOnce(ctx context.Context) (s Survey) {
	if r.target.Shared == "" {
		return r.compare(ctx)
	}
	text, err := fsutil.Once(filepath.Join(r.target.Shared, "survey.json"), func() ([]byte, error) { return json.Marshal(r.compare(ctx)) })
	if err != nil || json.Unmarshal(text, &s) != nil {
		return r.compare(ctx)
	}
	return s
}

// compare makes sync's comparison in memory.
func (r *Recorded) compare(ctx context.Context) (s Survey) {
	t := r.target
	written := Written(t.Checkout)
	old := r.File
	if !r.hasFile {
		var err error
		if old, err = r.committedRules(ctx, written); err != nil {
			t.Say("Warning: the roots are not compared with those of the last commit: %v", err)
		}
	}
	var roots []inventory.Root
	var abandoned []string
	isSeen, hasNewRoot := map[string]bool{}, map[string]bool{}
	for _, root := range written {
		isSeen[root.Label] = true
		abandoned = append(abandoned, root.Abandoned...)
		if old.Find(root.Label) == nil {
			hasNewRoot[bazellabel.Package(root.Label)] = true
		}
	}
	written = slices.DeleteFunc(written, func(d deployment.Deployment) bool {
		return hasNewRoot[bazellabel.Package(d.Label)] && isLeftOver(t.Checkout, d.Label)
	})
	evaluated := r.evaluator.EvaluateAll(written)
	for _, root := range evaluated {
		s.Found = append(s.Found, inventory.EntryOf(root))
		roots = append(roots, inventory.Root{Entry: inventory.EntryOf(root), HasRule: true})
	}
	for _, e := range old.Roots {
		if !isSeen[e.Label] && mayExist(t.Checkout, e.Label) { // as a macro
			roots = append(roots, inventory.Root{Entry: e, IsUnread: true})
		}
	}
	outcome := inventory.Unsynced(roots)
	outcome.Abandoned = abandoned
	outcome.Shared = r.evaluator.FindShared(evaluated, nil)
	s.Current = inventory.CompareAll(old, roots).Record(outcome).Inventory
	return s
}

// mayExist reports whether the BUILD file of a label may declare it.
func mayExist(checkout, label string) bool {
	return backend.MayDeclare(fsutil.Load(fsutil.BuildFile(filepath.Join(checkout, bazellabel.Package(label)))), bazellabel.Name(label))
}

// committedRules returns the entries of the rules at HEAD, given those of the working tree. There are none outside Git.
func (r *Recorded) committedRules(ctx context.Context, written []deployment.Deployment) (inventory.Inventory, error) {
	describe := func(changed map[string][]byte, isFile func(string) bool) []deployment.Deployment {
		roots := slices.DeleteFunc(slices.Clone(written), func(d deployment.Deployment) bool {
			_, isChanged := changed[bazellabel.Package(d.Label)]
			return isChanged
		})
		for pkg, text := range changed {
			roots = append(roots, deployment.RootsIn(pkg, string(text), isFile)...)
		}
		return roots
	}
	rules, err := committed.Workspace{Dir: r.target.Checkout, Tool: r.target.Tool}.Rules(ctx, r.evaluator, describe)
	if rules == nil {
		return inventory.Inventory{}, err
	}
	return *rules, nil
}

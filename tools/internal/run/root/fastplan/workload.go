package fastplan

import (
	"os"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/support/fsutil"
)

// stateSizeNote is the file in a target's store with the size of its remote state at the last plan.
const stateSizeNote = "state-size.json"

// workload measures the root without starting a process.
func (p *Planner) workload() workload {
	w := workload{packageBytes: p.Runner.Providers.Sizes(), configurations: p.Config.ProviderConfigurations}
	if file := p.Backend.LocalState(); file == "" {
		fsutil.LoadJSON(p.Runner.Target.Store.Path(stateSizeNote), &w.stateBytes)
	} else if info, err := os.Stat(file); err == nil {
		w.stateBytes = info.Size()
	}
	return w
}

// checkStateSize repeats the decision once the state has been read. A fresh checkout has no note of a remote state's size.
func (p *Planner) checkStateSize(state tfcli.State) error {
	p.noteStateSize(state.Size())
	if p.mode() == always {
		return nil
	}
	return checkBenefit(p.workload())
}

// noteStateSize spares the next plan the download of a state that is too large. Zero stands for an unknown size.
func (p *Planner) noteStateSize(size int64) {
	if p.Backend.LocalState() == "" && size > 0 {
		_ = fsutil.SaveJSON(p.Runner.Target.Store.Path(stateSizeNote), size) // it only saves time
	}
}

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

// noteStateSize spares the next plan the download of a state that proves too large.
func (p *Planner) noteStateSize(plans []string) {
	if p.Backend.LocalState() != "" {
		return
	}
	for _, plan := range plans {
		_ = fsutil.SaveJSON(p.Runner.Target.Store.Path(stateSizeNote), tfcli.PlanStateSize(plan)) // it only saves time
	}
}

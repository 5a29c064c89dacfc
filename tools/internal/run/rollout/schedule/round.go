package schedule

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"rules_tf_mirror/tools/internal/format/tfcli"
	"rules_tf_mirror/tools/internal/run/rollout/summary"
	"rules_tf_mirror/tools/internal/support/printable"
)

const heartbeat = 15 * time.Second

// round is one concurrent pass over roots. It prints each root's output in one piece when the root finishes, and
// meanwhile which roots are running.
type round struct {
	*Rollout
	states   *stateCache
	finished map[*Root]chan struct{}
	stopped  chan struct{}

	mutex   sync.Mutex // guards Log and the fields below
	running map[string]bool
	done    int
}

func (r *Rollout) startRound(roots []*Root) *round {
	next := &round{
		Rollout: r, states: &stateCache{launchers: r.Launchers}, finished: map[*Root]chan struct{}{},
		stopped: make(chan struct{}), running: map[string]bool{},
	}
	for _, root := range roots {
		next.finished[root] = make(chan struct{})
	}
	go next.showRunning()
	return next
}

func (r *round) showRunning() {
	for ticks := time.Tick(heartbeat); ; {
		select {
		case <-r.stopped:
			return
		case <-ticks:
			if r.Quiet {
				continue
			}
			r.mutex.Lock()
			fmt.Fprintf(r.Log, "[%d/%d] running: %s\n", r.done, len(r.finished), strings.Join(slices.Sorted(maps.Keys(r.running)), " "))
			r.mutex.Unlock()
		}
	}
}

func (r *round) stop() { r.stopped <- struct{}{} }

func (r *round) start(root *Root) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.running[root.Label] = true
}

func (r *round) finish(root *Root, log string) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	delete(r.running, root.Label)
	close(r.finished[root])
	if r.done++; r.Quiet && root.Status != summary.Failed && root.Status != summary.Interrupted {
		return
	}
	fmt.Fprintf(r.Log, "[%d/%d] %s: %s\n", r.done, len(r.finished), root.Label, root.Status)
	r.printLog(log)
}

// await returns when the round no longer changes a root.
func (r *round) await(root *Root) {
	if done := r.finished[root]; done != nil {
		<-done
	}
}

func (r *Rollout) printLog(log string) {
	if log == "" {
		return
	}
	if !tfcli.Log(log).PrintsState() { // the only copy of a state must not be altered
		log = printable.Lines(log)
	}
	fmt.Fprintf(r.Log, "\n%s\n\n", log)
}

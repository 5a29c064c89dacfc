package rollout

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"rules_tf_mirror/tools/internal/printable"
)

const heartbeat = 15 * time.Second

// progress prints each root's output in one piece when it finishes, and meanwhile which roots are running.
type progress struct {
	*Rollout
	done, total int
	stopped     chan struct{}
}

func (r *Rollout) startProgress(total int) *progress {
	r.running = map[string]bool{}
	p := &progress{Rollout: r, total: total, stopped: make(chan struct{})}
	go func() {
		for ticks := time.Tick(heartbeat); ; {
			select {
			case <-p.stopped:
				return
			case <-ticks:
				if p.Quiet {
					continue
				}
				p.mutex.Lock()
				fmt.Fprintf(p.Log, "[%d/%d] running: %s\n", p.done, p.total, strings.Join(slices.Sorted(maps.Keys(p.running)), " "))
				p.mutex.Unlock()
			}
		}
	}()
	return p
}

func (p *progress) stop() { p.stopped <- struct{}{} }

func (p *progress) finish(root *Root, log string) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if p.done++; p.Quiet && root.Status != Failed && root.Status != Interrupted {
		return
	}
	fmt.Fprintf(p.Log, "[%d/%d] %s: %s\n", p.done, p.total, root.Label, root.Status)
	p.printLog(log)
}

func (r *Rollout) printLog(log string) {
	if log != "" {
		fmt.Fprintf(r.Log, "\n%s\n\n", printable.Lines(log))
	}
}

// track counts a root as running until the returned function is called.
func (r *Rollout) track(label string) func() {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.running[label] = true
	return func() {
		r.mutex.Lock()
		defer r.mutex.Unlock()
		delete(r.running, label)
	}
}

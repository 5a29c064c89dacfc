package schedule

// round is one concurrent pass over roots.
type round struct {
	*Rollout
	states   *stateCache
	finished map[*Root]chan struct{}
	display  *display
	trials   []trial // of a round that applies
}

func (r *Rollout) startRound(roots []*Root) *round {
	next := &round{
		Rollout: r, states: r.newStateCache(), finished: map[*Root]chan struct{}{},
		display: newDisplay(r.Log, len(roots), r.Quiet),
	}
	for _, root := range roots {
		next.finished[root] = make(chan struct{})
	}
	return next
}

func (r *round) stop() { r.display.stop() }

func (r *round) start(root *Root) { r.display.start(root.Label) }

func (r *round) finish(root *Root, log string) {
	r.display.finish(root, log)
	close(r.finished[root])
}

// await returns when the round no longer changes a root.
func (r *round) await(root *Root) {
	if done := r.finished[root]; done != nil {
		<-done
	}
}

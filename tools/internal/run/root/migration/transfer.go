package migration

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
)

// Decision is what becomes of an old state that is not empty.
type Decision int

// The decisions.
const (
	Copy          Decision = iota
	AlreadyCopied          // the new backend has the same content
	LeaveAlone             // the root has its resources, and the old state was only a guess
	Refuse                 // the new backend's state may be the newer one
)

// Decide never overwrites resources: a migration resets serial and lineage, so nothing tells which state is newer.
func Decide(origin Origin, old, present Snapshot) Decision {
	switch {
	case present.Equal(old):
		return AlreadyCopied
	case !present.HasResources():
		return Copy
	case origin == Guessed:
		return LeaveAlone
	}
	return Refuse
}

// Transfer copies a state. It reads it again, since a run may have ended while the user was asked.
//
// No command of terraform holds a lock for another, so a run may also start during the copy. The copy is then taken back.
func Transfer(ctx context.Context, from, to Remote, replaced Snapshot) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	ctx = context.WithoutCancel(ctx) // a killed command would keep its lock
	state, err := from.readUnlocked(ctx)
	if err != nil {
		return err
	}
	if err := to.Write(ctx, state, replaced); err != nil {
		return err
	}
	after, err := from.readUnlocked(ctx)
	if err == nil && after.Equal(state) {
		return nil
	}
	err = cmp.Or(err, errors.New("another run has changed the old state during the copy"))
	if errClear := to.clear(ctx); errClear != nil {
		return fmt.Errorf("%w.\nThe new state may be outdated. Delete it, and run this command again: %w", err, errClear)
	}
	return fmt.Errorf("%w.\nThe new state is empty again. Repeat this command when no other run uses the old one", err)
}

func (r Remote) readUnlocked(ctx context.Context) (Snapshot, error) {
	if err := r.checkUnlocked(ctx); err != nil {
		return Snapshot{}, err
	}
	return r.Read(ctx)
}

// clear replaces the state with an empty one.
func (r Remote) clear(ctx context.Context) error {
	written, err := r.Read(ctx)
	if err != nil {
		return err
	}
	text, err := json.Marshal(map[string]any{"version": 4, "lineage": written.Lineage, "serial": written.Serial + 1})
	if err != nil {
		return err
	}
	return r.Write(ctx, Snapshot{text: text}, written)
}

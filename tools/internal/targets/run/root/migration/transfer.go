package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
)

// ErrUnconfirmed says that a state has been copied, and that the old one may have changed meanwhile.
var ErrUnconfirmed = errors.New("the state is copied, but the copy may be outdated")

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
// No command of terraform holds a lock for another, so a run may also start during the copy. Both states are then kept, since
// a run may have written to either.
func Transfer(ctx context.Context, from, to Remote, replaced Snapshot) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	ctx = context.WithoutCancel(ctx) // a killed command would keep its lock
	state, err := from.readUnlocked(ctx)
	if err != nil {
		return err
	}
	if !replaced.IsEmpty() { // Write has to force the push, so terraform would not notice
		if present, err := to.Read(ctx); err != nil || !present.Equal(replaced) {
			return cmp.Or(err, errors.New("another run has changed the new state. Nothing was copied. Run this command again"))
		}
	}
	if err := to.Write(ctx, state, replaced); err != nil {
		return err
	}
	after, err := from.readUnlocked(ctx)
	if err == nil && after.Equal(state) {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrUnconfirmed, cmp.Or(err, errors.New("another run has changed the old state during the copy")))
}

// ChoiceAdvice returns the ways on for a root whose old and new states differ, and both have resources.
func ChoiceAdvice(label string) string {
	return fmt.Sprintf("To use the new state as it is: bazel run %s -- init -reconfigure\n"+
		"To replace it with the old one, save that with `state pull > old.tfstate` at the former code. Then, with the present code:\n"+
		"    bazel run %[1]s -- init -reconfigure\n"+
		"    bazel run %[1]s -- state pull > replaced.tfstate\n"+
		"    bazel run %[1]s -- state push -force old.tfstate\n"+
		"Import any resource that only replaced.tfstate has. Both files hold secrets, so delete them afterwards", label)
}

func (r Remote) readUnlocked(ctx context.Context) (Snapshot, error) {
	if err := r.checkUnlocked(ctx); err != nil {
		return Snapshot{}, err
	}
	return r.Read(ctx)
}

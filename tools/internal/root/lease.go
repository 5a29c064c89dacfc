package root

import (
	"context"
	"errors"
	"time"

	"github.com/gofrs/flock"
)

// lease coordinates the runs in one working directory, which may be of several targets. One run at a time prepares
// the directory. Any number then use it, and the backend's state lock arbitrates between them. A run that has to change
// a shared file waits until no other uses the directory.
type lease struct {
	preparing, using *flock.Flock
	held             []*flock.Flock
	// exclusive must be called before a shared file is changed.
	exclusive func() error
}

const lockRetry = 10 * time.Millisecond

func acquire(ctx context.Context, name string, waiting func()) (*lease, error) {
	lock := func(l *flock.Flock) error {
		notice := time.AfterFunc(time.Second, waiting)
		defer notice.Stop()
		_, err := l.TryLockContext(ctx, lockRetry)
		return err
	}
	l := &lease{preparing: flock.New(name + ".preparing"), using: flock.New(name + ".using")}
	l.exclusive = func() error { return lock(l.using) }
	if err := lock(l.preparing); err != nil {
		return nil, err
	}
	return l, nil
}

// share ends the preparation.
func (l *lease) share() error {
	return errors.Join(l.using.Unlock(), l.using.RLock(), l.preparing.Unlock())
}

// hold adds a lock for a file that terraform writes, possibly from other directories too. It must follow share.
func (l *lease) hold(ctx context.Context, name string, exclusive bool) error {
	lock := flock.New(name)
	l.held = append(l.held, lock)
	take := lock.TryRLockContext
	if exclusive {
		take = lock.TryLockContext
	}
	_, err := take(ctx, lockRetry)
	return err
}

func (l *lease) release() (err error) {
	for _, lock := range append(l.held, l.using, l.preparing) {
		err = errors.Join(err, lock.Close())
	}
	return err
}

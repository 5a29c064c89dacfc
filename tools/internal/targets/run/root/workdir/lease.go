package workdir

import (
	"context"
	"errors"
	"time"

	"github.com/gofrs/flock"
)

// Lease coordinates the runs in one working directory, which may be of several targets. One run at a time prepares
// the directory. Any number then use it, and the backend's state lock arbitrates between them. A run that has to change
// a shared file waits until no other uses the directory.
type Lease struct {
	preparing, using *flock.Flock
	held             []*flock.Flock
	wait             func(*flock.Flock) error
}

const lockRetry = 10 * time.Millisecond

// Acquire begins the preparation. name is the prefix of the lock files. waiting is called if another holds a lock for long.
func Acquire(ctx context.Context, name string, waiting func()) (*Lease, error) {
	l := &Lease{preparing: flock.New(name + ".preparing"), using: flock.New(name + ".using")}
	l.wait = func(file *flock.Flock) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		if isLocked, err := file.TryLock(); isLocked || err != nil { // on a busy machine, even this can take a second
			return err
		}
		notice := time.AfterFunc(time.Second, waiting)
		defer notice.Stop()
		_, err := file.TryLockContext(ctx, lockRetry)
		return err
	}
	if err := l.wait(l.preparing); err != nil {
		return nil, err
	}
	return l, nil
}

// Exclusive must be called before a shared file is changed.
func (l *Lease) Exclusive() error { return l.wait(l.using) }

// IsExclusive reports whether Exclusive has been called.
func (l *Lease) IsExclusive() bool { return l.using.Locked() }

// Share ends the preparation.
func (l *Lease) Share() error {
	if err := l.using.Unlock(); err != nil {
		return err
	}
	if err := l.using.RLock(); err != nil {
		return err
	}
	return l.preparing.Unlock()
}

// Hold adds a lock for a file that terraform writes, possibly from other directories too. It must follow Share.
func (l *Lease) Hold(ctx context.Context, name string, exclusive bool) error {
	file := flock.New(name)
	l.held = append(l.held, file)
	take := file.TryRLockContext
	if exclusive {
		take = file.TryLockContext
	}
	_, err := take(ctx, lockRetry)
	return err
}

// Release ends the lease.
func (l *Lease) Release() (err error) {
	for _, file := range append(l.held, l.using, l.preparing) {
		err = errors.Join(err, file.Close())
	}
	return err
}

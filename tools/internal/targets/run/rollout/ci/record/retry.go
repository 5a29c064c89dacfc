package record

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// attempts, with their pauses, take 15 seconds. A cancelled job has a minute to push its unsaved states.
const attempts = 5

// errMoved says that a ref has neither the object that a push expects nor the one that it brings.
var errMoved = errors.New("another job has changed the ref")

// retry repeats a command that contacts the server. Git's exit code does not tell an outage from a refusal, so both are repeated.
func (r Remote) retry(ctx context.Context, try func() error) error {
	pause := cmp.Or(r.Backoff, time.Second)
	for attempt := 1; ; attempt++ {
		err := try()
		if err == nil || errors.Is(err, errMoved) {
			return err
		}
		if attempt == attempts {
			return fmt.Errorf("%w (tried %d times)", err, attempts)
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(pause):
		}
		pause *= 2
	}
}

// update changes a ref. An empty object stands for a ref that does not exist.
type update struct {
	ref, from, to string
	isForced      bool // whatever object the ref has
}

// push makes all updates or none. It returns errMoved if a ref does not have the expected object.
func (r Remote) push(ctx context.Context, updates ...update) error {
	// The checkout's pre-push hook is for source code. That of Git LFS, which GitLab's runner installs, fails without git-lfs.
	command := []string{"push", "--quiet", "--no-verify", "--no-follow-tags", "--no-recurse-submodules"}
	if len(updates) > 1 {
		command = append(command, "--atomic")
	}
	var refs, refspecs []string
	for _, u := range updates {
		refspec := u.to + ":" + u.ref
		if u.isForced {
			refspec = "+" + refspec
		} else {
			command = append(command, "--force-with-lease="+u.ref+":"+u.from)
		}
		refs = append(refs, u.ref)
		refspecs = append(refspecs, refspec)
	}
	return r.retry(ctx, func() error {
		_, err := r.Git.Run(ctx, slices.Concat(command, []string{r.Name}, refspecs)...)
		if err == nil {
			return nil
		}
		now, errRead := r.listOnce(ctx, refs...)
		switch {
		case errRead != nil:
			return err
		case now[updates[0].ref] == updates[0].to: // only the response was lost
			return nil
		case slices.ContainsFunc(updates, func(u update) bool { return !u.isForced && now[u.ref] != u.from }):
			return errMoved
		}
		return err
	})
}

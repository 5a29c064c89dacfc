package record

import (
	"context"
	"errors"
)

// ApplyingRef exists from before an apply changes anything until all its states are in their backends or in refs. A job that is killed
// can report nothing, so the ref that it leaves is its report.
func (s Store) ApplyingRef() string { return "refs/applying/" + s.Name }

// IsApplying reports whether ApplyingRef exists.
func (s Store) IsApplying(ctx context.Context) (bool, error) {
	objects, err := s.list(ctx, s.ApplyingRef())
	return objects[s.ApplyingRef()] != "", err
}

// BeginApply pushes ApplyingRef, for the version that Swap has just written.
func (s Store) BeginApply(ctx context.Context, started Version) error {
	return s.push(ctx, update{ref: s.ApplyingRef(), to: started.Ref, isForced: true})
}

// EndApply deletes ApplyingRef, unless another apply has replaced it.
func (s Store) EndApply(ctx context.Context, started Version) error {
	err := s.push(ctx, update{ref: s.ApplyingRef(), from: started.Ref})
	if errors.Is(err, errMoved) {
		return nil
	}
	return err
}

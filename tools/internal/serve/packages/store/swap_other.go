//go:build !linux

package store

import "errors"

// exchange always fails here, so that the caller renames the directories one after the other.
func exchange(_, _ string) error { return errors.ErrUnsupported }

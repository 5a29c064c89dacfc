package backend

import (
	"errors"
)

// The reasons for which a run stops before it can use a wrong state.
var (
	ErrBypassedState     = errors.New("existing state would be bypassed")
	ErrContradiction     = errors.New("conflict with the declared state")
	ErrCopiedState       = errors.New("the state has a copy")
	ErrMigration         = errors.New("the state was not migrated")
	ErrMovedDirectory    = errors.New("another directory has taken the place of this one")
	ErrOtherOwner        = errors.New("the old state belongs to another root module")
	ErrSharedState       = errors.New("root modules share a state")
	ErrWorkspaceConflict = errors.New("conflicting workspace selections")
	ErrWorkspaceGone     = errors.New("the selected workspace does not exist")
)

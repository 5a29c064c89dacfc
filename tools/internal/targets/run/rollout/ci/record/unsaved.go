package record

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
)

// UnsavedFile is the name of an encrypted archive of unsaved states, in a commit and as an artifact.
const UnsavedFile = "unsaved.gpg"

const (
	unsavedPrefix = "refs/unsaved/"
	unsavedRef    = unsavedPrefix + "states" // which earlier workflows also write and obey
)

// InLogRef holds no archive. It says that a state is only in the log of a job.
const InLogRef = unsavedPrefix + "in-log"

// MarkInLog pushes InLogRef. It reuses the commit of a record, and so needs no space on the disk.
func (r Remote) MarkInLog(ctx context.Context, v Version) error {
	return r.push(ctx, update{ref: InLogRef, to: v.Ref, isForced: true})
}

// UnsavedRefs returns the refs that hold unsaved states, sorted.
func (r Remote) UnsavedRefs(ctx context.Context) ([]string, error) {
	objects, err := r.list(ctx, unsavedPrefix+"*")
	isOther := func(ref string) bool { return !strings.HasPrefix(ref, unsavedPrefix) } // a pattern also matches the end of a branch's name
	return slices.DeleteFunc(slices.Sorted(maps.Keys(objects)), isOther), err
}

// KeepUnsaved pushes an archive, and returns its ref. It never replaces another one.
func (r Remote) KeepUnsaved(ctx context.Context, archive []byte) (ref string, err error) {
	commit, err := r.commit(ctx, "Unsaved states", "", UnsavedFile, string(archive))
	if err != nil {
		return "", err
	}
	for _, ref = range []string{unsavedRef, unsavedPrefix + commit} {
		if err = r.push(ctx, update{ref: ref, to: commit}); !errors.Is(err, errMoved) {
			break
		}
	}
	return ref, err
}

// ReadUnsaved returns the archive in a ref.
func (r Remote) ReadUnsaved(ctx context.Context, ref string) ([]byte, error) {
	if err := r.fetch(ctx, ref); err != nil {
		return nil, err
	}
	archive, err := r.Git.Run(ctx, "cat-file", "blob", "FETCH_HEAD:"+UnsavedFile)
	return []byte(archive), err
}

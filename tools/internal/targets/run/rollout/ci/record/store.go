package record

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/support/lazyregexp"
)

// DefaultName names the record of a repository that has only one.
const DefaultName = "default"

const recordFile = "record.json"

// ErrOvertaken says that the record is no longer the one that was read.
var ErrOvertaken = errors.New("an apply has started since these plans were made")

var commitID = lazyregexp.New(`^([0-9a-f]{40}|[0-9a-f]{64})$`)

// Store keeps one record. Each version is a commit whose parent is the version before.
type Store struct {
	Remote
	Name string
}

// Version identifies what a Store has read. An object is empty if its ref does not exist.
type Version struct {
	Ref string `json:"ref,omitempty"`
	Tag string `json:"tag,omitempty"`
}

// Ref returns the ref of the record.
func (s Store) Ref() string { return "refs/applied/" + s.Name }

func (s Store) version(ctx context.Context) (Version, error) {
	objects, err := s.list(ctx, s.Ref(), tagRef)
	v := Version{Ref: objects[s.Ref()]}
	if s.Name == DefaultName && v.Ref == "" { // the first apply has taken the tag over
		v.Tag = objects[tagRef]
	}
	return v, err
}

// Read returns the record that the remote has now.
func (s Store) Read(ctx context.Context) (r LastApply, v Version, err error) {
	if v, err = s.version(ctx); err != nil {
		return r, v, fmt.Errorf("cannot read the record of what is applied: %w", err)
	}
	if v.Ref != "" {
		if r, err = s.readRef(ctx, v.Ref); err != nil {
			return r, v, fmt.Errorf("cannot read %s: %w", s.Ref(), err)
		}
	}
	if v.Tag != "" {
		if r, err = s.readTag(ctx, v.Tag); err != nil {
			return r, v, fmt.Errorf("cannot read %s: %w", tagRef, err)
		}
	}
	return r, v, nil
}

func (s Store) readRef(ctx context.Context, object string) (r LastApply, err error) {
	if err := s.fetch(ctx, s.Ref()); err != nil {
		return r, err
	}
	text, err := s.Git.Run(ctx, "cat-file", "blob", object+":"+recordFile)
	if err == nil {
		err = json.Unmarshal([]byte(text), &r)
	}
	switch {
	case err != nil:
	case r.Schema > schema:
		return r, fmt.Errorf("it has schema %d, and this version knows %d. Upgrade rules_tf_mirror", r.Schema, schema)
	case r.Schema < 1 || !commitID.MatchString(r.Commit):
		err = fmt.Errorf("%s lacks a schema or a commit", recordFile)
	default:
		return r, nil
	}
	return r, fmt.Errorf("%w\nRestore an earlier commit of that ref. To plan every root without a record, delete it: git push origin :%s",
		err, s.Ref())
}

// Check returns ErrOvertaken unless the record still has a version.
func (s Store) Check(ctx context.Context, old Version) error {
	now, err := s.version(ctx)
	if err == nil && now != old {
		return ErrOvertaken
	}
	return err
}

// Swap replaces the record if it still has a version, and else returns ErrOvertaken. It deletes the tag in the same push, so that an
// earlier workflow refuses its pending plans and then plans every root.
func (s Store) Swap(ctx context.Context, old Version, r LastApply, subject string) (Version, error) {
	if err := s.Check(ctx, old); err != nil {
		return old, err
	}
	if old.Ref != "" {
		if err := s.fetch(ctx, s.Ref()); err != nil {
			return old, err
		}
	}
	commit, err := s.commit(ctx, subject, old.Ref, recordFile, string(fact.Encode(r)))
	if err != nil {
		return old, err
	}
	updates := []update{{ref: s.Ref(), from: old.Ref, to: commit}}
	if old.Tag != "" {
		updates = append(updates, update{ref: tagRef, from: old.Tag})
	}
	switch err := s.push(ctx, updates...); {
	case errors.Is(err, errMoved):
		return old, ErrOvertaken
	case err != nil:
		return old, fmt.Errorf("cannot write %s: %w\nCheck that the server is available, and that the job may push to the repository",
			s.Ref(), err)
	}
	return Version{Ref: commit}, nil
}

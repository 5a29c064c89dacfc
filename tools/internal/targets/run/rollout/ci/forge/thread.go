package forge

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"rules_tf_mirror/tools/internal/support/client"
)

type comment struct {
	ID     int64
	Body   string
	User   account // on GitHub
	Author account // on GitLab
}

// thread is the comments of a pull request.
type thread struct {
	api
	path       string // lists and adds comments
	editMethod string
	editPath   string // followed by the ID of a comment
	isOwn      func(comment) bool
}

// write updates the comment with a name, or adds it. A request that fails may still have added it, so each attempt searches first.
func (t thread) write(ctx context.Context, name, markdown string) error {
	const attempts, pause = 3, 2 * time.Second
	marker := fmt.Sprintf("<!-- rules_tf_mirror: %s -->", name)
	body := map[string]string{"body": marker + "\n" + markdown}
	for attempt := 1; ; attempt++ {
		existing, err := t.find(ctx, marker)
		if err != nil {
			return err
		}
		if existing != nil {
			_, err := t.call(ctx, t.editMethod, fmt.Sprintf("%s/%d", t.editPath, existing.ID), body, nil)
			return err
		}
		_, err = t.call(ctx, http.MethodPost, t.path, body, nil)
		if _, isOutage := errors.AsType[*client.Error](err); !isOutage || attempt == attempts {
			return err
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(pause):
		}
	}
}

// find returns the comment that starts with a marker, or nil. Another author's comment never counts, since that author could edit it again.
func (t thread) find(ctx context.Context, marker string) (*comment, error) {
	for page := 1; ; page++ {
		var comments []comment
		header, err := t.call(ctx, http.MethodGet, fmt.Sprintf("%s?per_page=100&page=%d", t.path, page), nil, &comments)
		if err != nil {
			return nil, err
		}
		for _, c := range comments {
			if t.isOwn(c) && strings.HasPrefix(c.Body, marker) {
				return &c, nil
			}
		}
		// A short page need not be the last. GitLab removes the notes that the token may not read after it has cut the page.
		if !strings.Contains(strings.Join(header.Values("Link"), ","), `rel="next"`) {
			return nil, nil
		}
	}
}

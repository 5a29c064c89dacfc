package forge

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"rules_tf_mirror/tools/internal/support/client"
)

// api is the REST API of a service.
type api struct{ url, token string }

// statusError is a response other than 2xx.
type statusError struct {
	request string
	status  int
}

func (e *statusError) Error() string { return e.request + ": " + client.StatusText(e.status) }

var httpClient = &http.Client{
	Timeout:       time.Minute,
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }, // the token stays on its host
}

// call sends a body as JSON, and decodes the response into result. Both may be nil.
func (a api) call(ctx context.Context, method, path string, body, result any) error {
	if a.token == "" {
		return fmt.Errorf("%s is not set", TokenVariable)
	}
	var content io.Reader
	if body != nil {
		text, err := json.Marshal(body)
		if err != nil {
			return err
		}
		content = bytes.NewReader(text)
	}
	request, err := http.NewRequestWithContext(ctx, method, a.url+path, content)
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+a.token)
	request.Header.Set("Content-Type", "application/json")
	response, err := httpClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode/100 != 2 {
		return &statusError{method + " " + path, response.StatusCode}
	}
	if result == nil {
		return nil
	}
	if err := json.NewDecoder(response.Body).Decode(result); err != nil {
		return fmt.Errorf("%s %s: invalid response: %w", method, path, err)
	}
	return nil
}

func (a api) get(ctx context.Context, path string, result any) error {
	return a.call(ctx, http.MethodGet, path, nil, result)
}

type account struct {
	ID          int64
	Login, Type string // on GitHub
}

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

// write updates the comment with a name, or adds it. Another author's comment never counts, since that author could edit it again.
func (t thread) write(ctx context.Context, name, markdown string) error {
	const pageSize = 100
	marker := fmt.Sprintf("<!-- rules_tf_mirror: %s -->\n", name)
	body := map[string]string{"body": marker + markdown}
	for page := 1; ; page++ {
		var comments []comment
		if err := t.get(ctx, fmt.Sprintf("%s?per_page=%d&page=%d", t.path, pageSize, page), &comments); err != nil {
			return err
		}
		for _, c := range comments {
			if t.isOwn(c) && strings.HasPrefix(c.Body, strings.TrimSpace(marker)) {
				return t.call(ctx, t.editMethod, fmt.Sprintf("%s/%d", t.editPath, c.ID), body, nil)
			}
		}
		if len(comments) < pageSize {
			return t.call(ctx, http.MethodPost, t.path, body, nil)
		}
	}
}

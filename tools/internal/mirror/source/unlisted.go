package source

import (
	"context"
	"errors"
	"net/http"
	"slices"
)

// statusError is a server's refusal of a request, as opposed to a malformed response.
type statusError struct {
	status int
	text   string
}

// Error returns the text.
func (e statusError) Error() string { return e.text }

// deniesUnlisted reports whether an error is a 403 or 404 for a platform that the version list omits. The tools ask only for their own
// platform, so registries answer for others as they like: one in an S3 bucket returns 403.
func (s *Set) deniesUnlisted(ctx context.Context, q question, err error) bool {
	refused, _ := errors.AsType[statusError](err)
	if refused.status != http.StatusForbidden && refused.status != http.StatusNotFound {
		return false
	}
	listing, err := s.Versions(ctx, q.address)
	if err != nil {
		return false
	}
	listed := listing.PlatformsOf(q.version)
	return len(listed) > 0 && !slices.Contains(listed, q.platform)
}

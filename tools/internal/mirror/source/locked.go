package source

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"rules_tf_mirror/tools/internal/format/cliconfig"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/client"
)

// LockedPackage is Package for a version whose checksums are recorded. The tools stop at a mirror that lacks a version, so that
// nobody else can supply it. With known checksums nobody can, and mirrors drop old versions.
func (s *Set) LockedPackage(ctx context.Context, a provider.Address, v provider.Version, p provider.Platform) (*Package, error) {
	return s.firstPackage(ctx, packageQuery{question: question{a, v, p}, isLocked: true})
}

// isDropped reports whether a source no longer has a version or its file.
func isDropped(err error) bool {
	if refused, ok := errors.AsType[*client.Error](err); ok {
		return refused.Status == http.StatusNotFound || refused.Status == http.StatusGone
	}
	return lacksPackage(err) || fact.KindOf(err) == fact.NoMatchingVersion
}

// isUnavailable reports whether a source has served no content, so that the next one may.
func isUnavailable(err error) bool {
	known, ok := errors.AsType[*fact.Error](err)
	return ok && (isDropped(err) || known.Kind == fact.Unreachable || known.Kind == fact.Unauthorized)
}

// hasMirror reports whether a provider may come from elsewhere than its registry.
func (s *Set) hasMirror(a provider.Address) bool {
	candidates, _ := s.candidates(a)
	return slices.ContainsFunc(candidates, func(c candidate) bool { return c.Kind != cliconfig.Direct })
}

// downloadFromAny tries each source of a package in order. Other content than the known one ends the search.
func (s *Set) downloadFromAny(ctx context.Context, known *Package, dir string, progress client.Progress) (*client.File, error) {
	q, sha256 := known.question, known.Fact.SHA256
	candidates, err := s.candidates(q.address)
	if err != nil {
		return nil, err
	}
	var failures []error
	for _, c := range candidates {
		file, err := downloadFrom(ctx, c, known, dir, progress)
		if !isUnavailable(err) {
			return file, err
		}
		if kind := fact.KindOf(err); kind != fact.NoPackage && kind != fact.NoMatchingVersion {
			failures = append(failures, s.withMirrorAdvice(q.address, c, err))
		}
	}
	if len(failures) > 0 {
		return nil, fact.Errorf(fact.KindOf(failures[0]), "%w", errors.Join(failures...))
	}
	text := fmt.Sprintf("%s was published with sha256 %s and is no longer available", q, sha256)
	if s.hasMirror(q.address) {
		return nil, fact.Errorf(fact.NotFound, "%s from any of its sources\n"+
			"Ask the mirror's operator to restore it, add a source that has it, or upgrade the provider", text)
	}
	return nil, fact.Errorf(fact.ContentChanged, "%s\n"+
		"Contact the publisher. Its entry in MODULE.bazel.lock remains usable while a cache has the package", text)
}

// downloadFrom asks one source where a package is now. The answer must name the same content.
func downloadFrom(ctx context.Context, from source, known *Package, dir string, progress client.Progress) (*client.File, error) {
	q := known.question
	now, err := from.locate(ctx, q)
	if err != nil {
		return nil, err
	}
	if now.Fact.SHA256 != known.Fact.SHA256 {
		return nil, fact.Errorf(fact.ContentChanged, "checksum mismatch for %s\nrecorded: sha256 %s\nnow:      sha256 %s\n"+
			"A published version must not change. Contact the publisher",
			q, known.Fact.SHA256, now.Fact.SHA256)
	}
	file, err := now.fetch(ctx, dir, known.Fact.SHA256, progress)
	return file, packageError(ctx, q, err)
}

package source

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"os"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/client"
)

// maxPackage is the size that a package may have.
const maxPackage = 8 << 30

// fetcher brings a package into dir. want is its SHA-256, empty to take any content. Errors are those of
// client.Download.
type fetcher func(ctx context.Context, dir, want string, progress client.Progress) (*client.File, error)

// fileRequest returns a request for what an answer names: a package, a signed list or a signature. The tool's version
// is not sent, and the token only if the file is on the server's own host and that asks for a login.
func (s *server) fileRequest(u *url.URL, publicOnly bool) client.Request {
	r := client.Request{
		URL: u, Header: http.Header{"User-Agent": {s.userAgent()}}, File: true, PublicOnly: publicOnly, Redirects: 10,
	}
	if client.SameOrigin(u, &url.URL{Scheme: "https", Host: s.host}) {
		r.Token = s.token.Reveal()
	}
	return r
}

// download returns how to fetch a package from a URL. OpenTofu tries as often.
func (s *server) download(u *url.URL, publicOnly bool) fetcher {
	r := s.fileRequest(u, publicOnly)
	r.Retries, r.MaxBytes = 2, maxPackage
	return func(ctx context.Context, dir, want string, progress client.Progress) (*client.File, error) {
		file, err := s.client.Download(ctx, r, dir, want, progress)
		return file, s.block.Hide(err)
	}
}

// copyFrom returns how to fetch a package from elsewhere than a URL. name is for messages.
func copyFrom(name string, open func(context.Context) (io.ReadCloser, error)) fetcher {
	return func(ctx context.Context, dir, want string, progress client.Progress) (*client.File, error) {
		content, err := open(ctx)
		if err != nil {
			return nil, err
		}
		defer content.Close()
		return client.Save(content, -1, name, dir, want, progress)
	}
}

// Recorded returns a package as Package does, from a recorded fact, without asking. A user with a host block gets it through
// that block, as from terraform, whatever URL is recorded.
func (s *Set) Recorded(a provider.Address, v provider.Version, p provider.Platform, f fact.Package) *Package {
	pkg := &Package{Fact: f, question: question{a, v, p}}
	hasLastingURL := f.DownloadURL != "" && !f.Ephemeral
	if u, err := url.Parse(f.DownloadURL); err == nil && hasLastingURL && len(s.ProviderBlocks(a)) == 0 {
		pkg.fetch = func(ctx context.Context, dir, want string, progress client.Progress) (*client.File, error) {
			// The address was checked before it was recorded, and Bazel requests it too. So nobody else named it.
			server := &server{session: s.configured().session}
			return server.download(u, false)(ctx, dir, want, progress)
		}
	}
	return pkg
}

// Download brings the package's zip into dir. It must have the SHA-256 of pkg.Fact. If its address is not known in
// full, or is dead, the sources are asked for it once more. An error of the local disk is no *fact.Error.
func (s *Set) Download(ctx context.Context, pkg *Package, dir string, progress client.Progress) (*client.File, error) {
	if pkg.fetch != nil {
		file, err := pkg.fetch(ctx, dir, pkg.Fact.SHA256, progress)
		named := packageError(ctx, pkg.question, err)
		// During an outage, a registry would only name the same address again.
		if hasAlternative := isDead(err) || isUnavailable(named) && s.hasMirror(pkg.question.address); !hasAlternative {
			return file, s.adviseMirror(pkg.question.address, named)
		}
	}
	return s.downloadFromAny(ctx, pkg, dir, progress)
}

// IsMissing reports whether the package's URL answers 404 or 410. Signed URLs reject HEAD, so this begins a download and abandons it.
func (p *Package) IsMissing(ctx context.Context) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	file, err := p.fetch(ctx, os.TempDir(), "", func(int64, int64) { cancel() })
	if err == nil {
		_ = os.Remove(file.Path) // what stays is in the temporary directory
		return false
	}
	return fact.KindOf(fileError(ctx, err)) == fact.NotFound
}

// isDead reports whether a new address may help.
func isDead(err error) bool {
	if refused, ok := errors.AsType[*client.Error](err); ok {
		switch refused.Status {
		case http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound, http.StatusGone:
			return true
		}
	}
	return false
}

// packageError names the package in the error of a fetcher.
func packageError(ctx context.Context, q question, err error) error {
	var known *fact.Error
	if _, ok := errors.AsType[*client.HashError](err); ok {
		return fact.Errorf(fact.WrongChecksum, "%s: %w\n"+
			"The download was discarded. If this persists, report the mismatch to the publisher", q, err)
	}
	if err = fileError(ctx, err); errors.As(err, &known) {
		return fact.Errorf(known.Kind, "%s: %w", q, err)
	}
	return err
}

// fileError gives a failed request for a file its kind. Other errors stay as they are.
func fileError(ctx context.Context, err error) error {
	var refused *client.Error
	switch {
	case err != nil && ctx.Err() != nil:
		return context.Cause(ctx)
	case !errors.As(err, &refused):
		return err
	}
	kind := fact.BadResponse
	switch status := refused.Status; {
	case status == 0, status >= 500, status == http.StatusTooManyRequests:
		kind = fact.Unreachable
	case status == http.StatusUnauthorized, status == http.StatusForbidden:
		kind = fact.Unauthorized
	case status == http.StatusNotFound, status == http.StatusGone:
		kind = fact.NotFound
	}
	return fact.Errorf(kind, "%w", err)
}

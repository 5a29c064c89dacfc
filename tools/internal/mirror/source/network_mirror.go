package source

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/client"
	"rules_tf_mirror/tools/internal/support/fsutil"
	"rules_tf_mirror/tools/internal/support/once"
	"rules_tf_mirror/tools/internal/support/printable"
)

// networkMirror asks a network mirror: <base><host>/<namespace>/<type>/index.json for versions and …/<version>.json for
// the archives of one version, which answers for all platforms at once.
//
// There is no signed list: what a mirror says about content is its own word. Bazel needs the SHA-256 of every
// package. If a mirror does not tell it, the archive is downloaded once and hashed.
type networkMirror struct {
	*session
	base      *url.URL
	block     *HostBlock // nil unless the CLI configuration names the mirror
	host      string     // of base, whose token counts
	name      string     // in messages
	documents once.Map[release, *versionDocument]
	hashing   chan struct{} // bounds the archives that are downloaded at once only to be hashed
}

// release is one version of a provider.
type release struct {
	address provider.Address
	version provider.Version
}

// versionDocument lists the archives of a version by platform.
type versionDocument struct {
	server   *server
	answer   *answer
	archives map[string]*archive // null is an error only for who wants that platform
}

type archive struct {
	URL    string   `json:"url"`
	Hashes []string `json:"hashes"`
}

func newNetworkMirror(s *session, base *url.URL, isUsersOwn bool) *networkMirror {
	m := &networkMirror{session: s, base: base, host: base.Host, hashing: make(chan struct{}, 4)}
	m.name = "the network mirror " + printable.ShownURL(base)
	if isUsersOwn {
		m.name, m.block = "the network mirror on "+base.Host, newHostBlock("", base)
	}
	if host, err := provider.ParseHost(base.Host); err == nil {
		m.host = host
	}
	return m
}

// get asks for a document of a provider.
func (m *networkMirror) get(ctx context.Context, a provider.Address, limit int64, parse func([]byte), name string) (
	*server, *answer, error,
) {
	if strings.Contains(a.Host, ":") { // the tools cannot ask a mirror for it either
		return nil, nil, fact.Errorf(fact.BadConfig, "%s cannot serve %s from a registry host with a port\n"+
			"Use another source for these providers, and set \"exclude\": [\"%s/*/*\"] on this one",
			m.name, a, a.DisplayHost())
	}
	token, err := m.config.Token(ctx, m.host)
	if err != nil {
		return nil, nil, err
	}
	s := &server{
		session: m.session, base: m.base, block: m.block, name: m.name, host: m.host, token: token, redirects: 5,
	}
	answer, err := s.getParsed(ctx, limit, parse, a.Host, a.Namespace, a.Type, name)
	return s, answer, err
}

func (m *networkMirror) versions(ctx context.Context, a provider.Address) (*Listing, error) {
	listing, invalid := &Listing{}, errEmpty
	parse := func(body []byte) {
		var index struct{ Versions map[string]json.RawMessage }
		if invalid = decode(body, &index); len(index.Versions) > maxVersions {
			invalid = errTooManyVersions
			return
		}
		listing.Versions = slices.Sorted(maps.Keys(index.Versions))
	}
	_, answer, err := m.get(ctx, a, maxList, parse, "index.json")
	if err != nil {
		return nil, err
	}
	if answer.Status == http.StatusNotFound {
		return nil, fact.Errorf(fact.NotFound, "%s has no %s (404 for %s)", m.name, a, answer.endpoint)
	}
	if err := m.check(answer, invalid); err != nil {
		return nil, err
	}
	return listing, nil
}

// check reports a wrong content type, on which the tools insist, or else the error of decoding the document.
func (m *networkMirror) check(a *answer, invalid error) error {
	if err := cmp.Or(checkContentType(a.Header.Get("Content-Type")), invalid); err != nil {
		return fact.Errorf(fact.BadResponse, "%s responded to %s with %w\n"+
			"Check that the URL is a network mirror. "+
			"To use a registry, put its hostname in the provider's source", m.name, a.endpoint, err)
	}
	return nil
}

// version asks for the document of a version. If there is none, no other source is asked, as in the tools.
func (m *networkMirror) version(ctx context.Context, r release) (*versionDocument, error) {
	return m.documents.Do(ctx, r, func(ctx context.Context) (*versionDocument, error) {
		s, answer, err := m.get(ctx, r.address, maxAnswer, nil, r.version.String()+".json")
		if err != nil {
			return nil, err
		}
		if answer.Status == http.StatusNotFound {
			return nil, fact.Errorf(fact.NoMatchingVersion, "%s has no version %s of %s (404 for %s)\n"+
				"As in terraform and tofu, other sources are not tried. "+
				"Choose a version that the mirror has, or set \"exclude\": [\"%s\"] on this source",
				m.name, r.version, r.address, answer.endpoint, r.address)
		}
		var document struct {
			Archives map[string]*archive `json:"archives"`
		}
		if err := m.check(answer, decode(answer.Body, &document)); err != nil {
			return nil, err
		}
		answer.Body = nil // it is kept for all platforms
		return &versionDocument{s, answer, document.Archives}, nil
	})
}

func (m *networkMirror) locate(ctx context.Context, q question) (*Package, error) {
	document, err := m.version(ctx, release{q.address, q.version})
	if err != nil {
		return nil, err
	}
	archive, ok := document.archives[q.platform.String()]
	if !ok {
		return nil, fact.Errorf(fact.NoPackage, "%s has no package of %s (see %s)", m.name, q, document.answer.endpoint)
	}
	pkg, err := m.readArchive(ctx, q, document, archive)
	_, isKnown := errors.AsType[*fact.Error](err)
	switch {
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case err != nil && !isKnown:
		return nil, fact.Errorf(fact.BadResponse, "%s responded to %s for %s with %w",
			m.name, document.answer.endpoint, q.platform, m.block.Hide(err))
	}
	return pkg, err
}

// readArchive checks an archive's entry. An error that is no *fact.Error continues the sentence "answers U with …".
func (m *networkMirror) readArchive(ctx context.Context, q question, d *versionDocument, archive *archive) (
	*Package, error,
) {
	if archive == nil {
		return nil, errors.New("null instead of an archive")
	}
	u, err := d.server.fileURL(ctx, d.answer, archive.URL)
	if err != nil {
		return nil, fmt.Errorf("a url %w", err)
	}
	var hashes []provider.Hash // that the tools compare; one match is enough for them
	var sha256 []string
	for _, text := range archive.Hashes {
		hash, err := provider.ParseHash(text)
		if err != nil {
			return nil, errors.New("a hash without a scheme; expected h1:… or zh:…")
		}
		if hash.Compared() {
			hashes = append(hashes, hash)
		}
		if hash.Scheme == provider.SchemeZip && provider.IsSHA256(hash.Value) {
			sha256 = append(sha256, hash.Value)
		}
	}
	pkg := &Package{question: q, Mirror: m.name, fetch: d.server.download(u, d.answer.Public)}
	switch {
	case len(archive.Hashes) == 0:
		pkg.Warnings = []string{fmt.Sprintf("%s: %s lists no hash; recording the hash of the package it currently serves", q, m.name)}
	case len(hashes) == 0:
		return nil, errors.New("no hash of a known scheme; expected h1:… or zh:…")
	}
	if len(sha256) != 1 {
		computed, err := m.hash(ctx, pkg, hashes)
		if err != nil {
			return nil, err
		}
		sha256 = []string{computed}
	}
	pkg.Fact, err = d.server.record(q, u, q.filename(), sha256[0]) // the archive's own name is free
	return pkg, err
}

// hash downloads an archive to a temporary folder and returns its SHA-256. One of the listed hashes must match, if
// there are any.
func (m *networkMirror) hash(ctx context.Context, pkg *Package, listed []provider.Hash) (string, error) {
	select {
	case m.hashing <- struct{}{}:
		defer func() { <-m.hashing }()
	case <-ctx.Done():
		return "", context.Cause(ctx)
	}
	dir, err := os.MkdirTemp("", "tfmirror-")
	if err != nil {
		return "", fact.Errorf(fact.Local, "cannot create a temporary directory to hash the archive: %w", err)
	}
	defer os.RemoveAll(dir)
	archive, err := pkg.fetch(ctx, dir, "", func(int64, int64) {})
	if err != nil {
		kind := fact.BadResponse // of a missing archive; with NotFound the next source would be asked
		if request, ok := errors.AsType[*client.Error](err); ok && request.Status != http.StatusNotFound {
			kind = fact.KindOf(fileError(ctx, err))
		}
		return "", fact.Errorf(kind, "%s lists no sha256, and downloading the archive to compute it failed: %w", m.name, err)
	}
	if len(listed) == 0 || slices.Contains(listed, provider.ZipHash(archive.SHA256)) {
		return archive.SHA256, nil
	}
	h1, err := provider.HashZip(archive.Path)
	if fsutil.IsDisk(err) {
		return "", fact.Errorf(fact.Local, "%w", err)
	}
	if err != nil {
		return "", errors.New("an archive that is not a zip file")
	}
	if !slices.Contains(listed, h1) {
		return "", fmt.Errorf("hashes that do not match the archive; found %s and %s",
			provider.ZipHash(archive.SHA256), h1)
	}
	return archive.SHA256, nil
}

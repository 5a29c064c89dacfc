package source

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"oras.land/oras-go/v2/content"
	"oras.land/oras-go/v2/errdef"
	"oras.land/oras-go/v2/registry/remote"
	"oras.land/oras-go/v2/registry/remote/auth"
	"oras.land/oras-go/v2/registry/remote/errcode"

	"rules_tf_mirror/tools/internal/format/cliconfig"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/client"
	"rules_tf_mirror/tools/internal/support/once"
)

// ociMirror reads providers from repositories of OCI registries, as OpenTofu's oci_mirror does.
//
// A template makes the repository's address of the provider's. Versions are its tags, with "_" for "+". A tag names an
// index manifest, which names an image manifest for each platform, whose one layer of type archive/zip is the package.
// The layer's digest is its SHA-256.
//
// Bazel's downloader does not know how to log in to an OCI registry, so packages are recorded as ephemeral: who misses
// one in a cache asks here again. Credentials are those of container tools.
type ociMirror struct {
	name    string // in messages
	method  cliconfig.Method
	clients once.Map[string, *auth.Client] // by the host of a repository
	session *session
	getenv  func(string) string
	indexes once.Map[release, *ocispec.Index]
}

const (
	providerArtifact = "application/vnd.opentofu.provider"
	packageArtifact  = "application/vnd.opentofu.provider-target"
	zipLayer         = "archive/zip"
	maxManifest      = 4 << 20 // bytes
)

func newOCIMirror(s *session, getenv func(string) string, m cliconfig.Method) *ociMirror {
	return &ociMirror{name: "the OCI mirror " + m.RepositoryTemplate, method: m, session: s, getenv: getenv}
}

func (m *ociMirror) repository(ctx context.Context, a provider.Address) (*remote.Repository, error) {
	reference, err := ociRepository(m.method, a)
	if err != nil {
		return nil, fact.Errorf(fact.BadConfig, "%s: %w", m.name, err)
	}
	requests, err := m.clients.Do(ctx, reference.Host(), func(context.Context) (*auth.Client, error) {
		transport := m.session.client.RoundTripper(reference.Host(), m.session.retries, m.session.timeout)
		c := &auth.Client{
			Client:     &http.Client{Transport: transport},
			Credential: containerCredential(m.getenv),
			Cache:      auth.NewCache(),
		}
		c.SetUserAgent(m.session.userAgent())
		return c, nil
	})
	return &remote.Repository{Client: requests, Reference: reference, MaxMetadataBytes: maxManifest}, err
}

// versions returns the tags that are versions. Others, such as "latest", are normal.
func (m *ociMirror) versions(ctx context.Context, a provider.Address) (*Listing, error) {
	repository, err := m.repository(ctx, a)
	if err != nil {
		return nil, err
	}
	listing := &Listing{}
	err = repository.Tags(ctx, "", func(tags []string) error {
		for _, tag := range tags {
			text := strings.ReplaceAll(tag, "_", "+")
			if _, err := provider.ParseVersion(text); err == nil {
				listing.Versions = append(listing.Versions, text)
			}
		}
		return nil
	})
	if err != nil {
		missing := fact.Errorf(fact.NotFound, "%s has no %s: no repository %s", m.name, a, repository.Reference)
		return nil, m.failure(ctx, err, missing)
	}
	return listing, nil
}

// index returns the manifest that the tag of a version names.
func (m *ociMirror) index(ctx context.Context, repository *remote.Repository, r release) (*ocispec.Index, error) {
	return m.indexes.Do(ctx, r, func(ctx context.Context) (*ocispec.Index, error) {
		tag := strings.ReplaceAll(r.version.String(), "+", "_")
		missing := fact.Errorf(fact.NoMatchingVersion, "%s has no version %s of %s: no tag %s in %s",
			m.name, r.version, r.address, tag, repository.Reference)
		descriptor, body, err := repository.Manifests().FetchReference(ctx, tag) // one GET, no HEAD
		if err != nil {
			return nil, m.failure(ctx, err, missing)
		}
		data, err := readManifest(body, descriptor)
		if err != nil {
			return nil, m.failure(ctx, err, missing)
		}
		index := &ocispec.Index{}
		if json.Unmarshal(data, index) != nil || index.ArtifactType != providerArtifact {
			return nil, fact.Errorf(fact.BadResponse, "%s: the tag %s of %s is not an index of type %s. "+
				"It may be a container image or a module", m.name, tag, repository.Reference, providerArtifact)
		}
		return index, nil
	})
}

// locate returns the layer that is the package of a platform.
func (m *ociMirror) locate(ctx context.Context, q question) (*Package, error) {
	repository, err := m.repository(ctx, q.address)
	if err != nil {
		return nil, err
	}
	index, err := m.index(ctx, repository, release{q.address, q.version})
	if err != nil {
		return nil, err
	}
	image, ok := chooseImage(index, q.platform)
	if !ok {
		return nil, fact.Errorf(fact.NoPackage, "%s has no package of %s", m.name, q)
	}
	missing := fact.Errorf(fact.BadResponse, "%s: %s is missing from %s, though its index lists it",
		m.name, q, repository.Reference)
	body, err := repository.Manifests().Fetch(ctx, image)
	if err != nil {
		return nil, m.failure(ctx, err, missing)
	}
	manifest, err := readManifest(body, image)
	if err != nil {
		return nil, m.failure(ctx, err, missing)
	}
	layer, err := chooseLayer(manifest)
	if err != nil {
		return nil, fact.Errorf(fact.BadResponse, "%s: the image of %s %w", m.name, q, err)
	}
	open := func(ctx context.Context) (io.ReadCloser, error) {
		body, err := repository.Blobs().Fetch(ctx, layer)
		if err != nil {
			return nil, m.failure(ctx, err, missing)
		}
		return &layerReader{body, m.name, io.LimitReader(body, min(layer.Size, maxPackage))}, nil
	}
	r := repository.Reference
	return &Package{question: q, Mirror: m.name, fetch: copyFrom(m.name, open), Fact: fact.Package{
		DownloadURL: fmt.Sprintf("https://%s/v2/%s/blobs/%s", r.Host(), r.Repository, layer.Digest),
		Filename:    q.filename(),
		SHA256:      layer.Digest.Encoded(),
		Ephemeral:   true,
	}}, nil
}

// layerReader reads no more of a layer than its descriptor says. Its errors are those of the network.
type layerReader struct {
	io.Closer
	name    string
	content io.Reader
}

func (r *layerReader) Read(p []byte) (int, error) {
	n, err := r.content.Read(p)
	if err != nil && err != io.EOF {
		err = fact.Errorf(fact.Unreachable, "%s: the download ended early: %w", r.name, err)
	}
	return n, err
}

// readManifest reads a manifest and checks its digest.
func readManifest(body io.ReadCloser, d ocispec.Descriptor) ([]byte, error) {
	defer body.Close()
	if d.Size > maxManifest { // whoever wrote the descriptor decides how much memory is taken
		return nil, fmt.Errorf("a manifest of %d bytes exceeds the limit of %d", d.Size, maxManifest)
	}
	return content.ReadAll(body, d)
}

// failure gives an error of the client its kind. missing is for what the registry does not have.
func (m *ociMirror) failure(ctx context.Context, err error, missing *fact.Error) error {
	var request *client.Error
	status := 0
	if response, ok := errors.AsType[*errcode.ErrorResponse](err); ok {
		status = response.StatusCode
	}
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case errors.Is(err, errdef.ErrNotFound) || status == http.StatusNotFound:
		return missing
	case errors.Is(err, auth.ErrBasicCredentialNotFound), status == http.StatusUnauthorized,
		status == http.StatusForbidden:
		return fact.Errorf(fact.Unauthorized, "%s requires authentication, and no valid credentials are stored for its host\n"+
			"Log in with `docker login HOST` or `podman login HOST`%s", m.name, m.session.client.FirewallAdvice(status))
	case status != 0:
		return fact.Errorf(fact.Unreachable, "%s responded with %s", m.name, client.StatusText(status))
	case errors.As(err, &request):
		return fact.Errorf(fact.Unreachable, "%s: %w", m.name, request)
	}
	// Go puts the URL before its errors. That of a blob may be signed.
	for wrapped := (*url.Error)(nil); errors.As(err, &wrapped); {
		err = wrapped.Err
	}
	return fact.Errorf(fact.Unreachable, "no valid response from %s: %w", m.name, err)
}

// chooseImage returns the image of a platform. Images for a certain release of an operating system are passed over, as
// OpenTofu does.
func chooseImage(index *ocispec.Index, p provider.Platform) (image ocispec.Descriptor, ok bool) {
	for _, d := range index.Manifests {
		if d.ArtifactType == packageArtifact && d.Platform != nil && d.Platform.OSVersion == "" &&
			d.Platform.OS == p.OS && d.Platform.Architecture == p.Arch {
			return d, true
		}
	}
	return ocispec.Descriptor{}, false
}

// chooseLayer returns the layer with the zip. The error continues the sentence "the image …".
func chooseLayer(manifest []byte) (ocispec.Descriptor, error) {
	var image ocispec.Manifest
	if json.Unmarshal(manifest, &image) == nil {
		for _, d := range image.Layers {
			if d.MediaType == zipLayer && d.Digest.Validate() == nil && d.Digest.Algorithm() == "sha256" {
				return d, nil
			}
		}
	}
	return ocispec.Descriptor{}, fmt.Errorf("has no layer of type %s with a sha256", zipLayer)
}

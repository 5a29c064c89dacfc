package source

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/opentofu/svchost"

	"rules_tf_mirror/tools/internal/format/cliconfig"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/client"
	"rules_tf_mirror/tools/internal/support/printable"
)

// registryKind is a kind of registry that a host may have.
type registryKind struct{ key, name, path string }

// The key stands in discovery documents, and the path is that of the public registries.
var (
	providerRegistry = registryKind{"providers.v1", "provider registry", "/v1/providers/"}
	moduleRegistry   = registryKind{"modules.v1", "module registry", "/v1/modules/"}
)

// service is where a registry of a host is.
type service struct {
	base       *url.URL
	publicOnly bool       // the answer of a public host named base
	block      *HostBlock // nil unless a host block named base
	withheld   string     // why the host's token must not be sent there; empty: it may be
}

func discoveryURL(host string) *url.URL {
	return &url.URL{Scheme: "https", Host: host, Path: "/.well-known/terraform.json"}
}

// The limits of discovery. They are those of terraform since 1.15, but for the time: up to 1.14 it waited for 11
// seconds, and some hosts start from cold.
const (
	discoveryTimeout   = 11 * time.Second
	discoveryRetries   = 3
	discoveryRedirects = 3
)

// discover asks a host for a registry.
func (s *session) discover(
	ctx context.Context, host string, token cliconfig.Token, wanted registryKind,
) (service, error) {
	name := "host " + svchost.ForDisplay(host)
	agent := "HashiCorp Terraform/" + s.version + " (+https://www.terraform.io)"
	if s.tool == provider.OpenTofu {
		agent = "OpenTofu/" + s.version
	}
	u := discoveryURL(host)
	response, err := s.client.Get(ctx, client.Request{
		URL:       u,
		Header:    http.Header{"Accept": {"application/json"}, "User-Agent": {agent + s.addition}},
		Token:     token.Reveal(),
		Timeout:   max(discoveryTimeout, s.timeout),
		Retries:   discoveryRetries,
		Redirects: discoveryRedirects,
		MaxBytes:  maxAnswer,
	})
	if err != nil {
		return service{}, requestError(ctx, err)
	}
	switch response.Status {
	case http.StatusOK:
	case http.StatusNotFound:
		return service{}, noRegistry(host, describeAddress(u, response), wanted)
	case http.StatusUnauthorized, http.StatusForbidden:
		server := &server{session: s, name: name, host: host, token: token}
		return service{}, server.refusal(&answer{response, describeAddress(u, response)})
	default:
		return service{}, fact.Errorf(fact.NoRegistry, "%s responded to service discovery with %s; expected 200",
			name, client.StatusText(response.Status))
	}
	services, err := parseDiscovery(response.Header.Get("Content-Type"), response.Body)
	if err != nil {
		return service{}, fact.Errorf(fact.NoRegistry, "%s responded to service discovery with %w", name, err)
	}
	base, err := findService(response.FinalURL, services, wanted)
	switch {
	case errors.As(err, new(noService)):
		return service{}, noRegistry(host, describeAddress(u, response), wanted)
	case err != nil:
		return service{}, fact.Errorf(fact.NoRegistry, "%s %w", name, err)
	}
	return service{base: base, publicOnly: response.Public, withheld: withhold(response, u, base)}, nil
}

// withhold decides whether the host's token may go to the service that its discovery document names. What the host
// itself says over TLS counts, on whatever host the service is. After a redirect somebody else speaks, and the token
// stays on the host. Over plain http anybody may have answered, and could name a path of the host that others read.
func withhold(response *client.Response, asked, base *url.URL) string {
	reason := ""
	switch {
	case response.PlainHTTP:
		reason = "through plain http, which is unauthenticated"
	case response.LeftOrigin && !client.SameOrigin(asked, base):
		reason = "to another host, and names a service at " + printable.ShownURL(base)
	default:
		return ""
	}
	host := svchost.ForDisplay(asked.Host)
	return fmt.Sprintf("service discovery of host %s is redirected %s. "+
		"If this is intended, declare the service in a host block %q of the CLI configuration", host, reason, host)
}

// noRegistry explains a host without the service. document is its discovery document.
func noRegistry(host, document string, wanted registryKind) error {
	if host == "github.com" && wanted == providerRegistry {
		return fact.Errorf(fact.NoRegistry, "host github.com offers no provider registry\n"+
			"A source is the address of a provider in a registry, such as hashicorp/random, not that of a repository")
	}
	return fact.Errorf(fact.NoRegistry, "host %s offers no %s\n%s is missing or does not declare %s. Check the hostname in the source",
		svchost.ForDisplay(host), wanted.name, document, wanted.key)
}

// parseDiscovery reads a discovery document, which must be exactly one object.
func parseDiscovery(contentType string, body []byte) (services map[string]any, err error) {
	if err := checkContentType(contentType); err != nil {
		return nil, err
	}
	if json.Unmarshal(body, &services) != nil {
		return nil, errors.New("a value that is not a JSON object")
	}
	return services, nil
}

// noService says that a discovery document lacks a registry.
type noService registryKind

func (n noService) Error() string { return "offers no " + n.name }

// findService returns the URL of a registry. Relative ones start at document. The error continues the
// sentence "host X …".
func findService(document *url.URL, services map[string]any, wanted registryKind) (*url.URL, error) {
	text, ok := services[wanted.key].(string)
	if !ok {
		return nil, noService(wanted)
	}
	base, err := parseReference(document, text)
	if err != nil {
		return nil, fmt.Errorf("names a %s %w", wanted.key, err)
	}
	base.RawQuery, base.ForceQuery = "", false // is lost when endpoints are resolved, and may be a secret
	return base, nil
}

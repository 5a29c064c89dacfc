package source

import (
	"errors"
	"fmt"
	"net/url"
	"strings"

	"rules_tf_mirror/tools/internal/format/cliconfig"
	"rules_tf_mirror/tools/internal/format/fact"
	"rules_tf_mirror/tools/internal/format/provider"
	"rules_tf_mirror/tools/internal/support/client"
)

// readSources checks `installation` and `sources` of a request. There are none if the CLI configuration names them.
func readSources(r *fact.Request) ([]cliconfig.Method, error) {
	switch {
	case r.Installation != "" && r.Installation != "direct" && r.Installation != "config":
		return nil, fmt.Errorf("\"installation\" is %q; use \"direct\" or \"config\", or omit it", r.Installation)
	case r.Installation == "config" && len(r.Sources) > 0:
		return nil, errors.New("\"sources\" and \"installation\": \"config\" are mutually exclusive; remove one")
	case r.Installation == "config":
		return nil, nil
	case len(r.Sources) == 0:
		return []cliconfig.Method{{Kind: cliconfig.Direct}}, nil
	}
	var methods []cliconfig.Method
	for i, source := range r.Sources {
		m, err := cliconfig.NewMethod(source, r.Tool)
		if err != nil {
			return nil, fmt.Errorf("sources[%d]: %w", i, err)
		}
		if m.URL != nil {
			m.URL = directory(m.URL) // unlike in the CLI configuration
		}
		methods = append(methods, m)
	}
	return methods, nil
}

// readHosts checks `hosts` of a request, which replaces discovery. A registry gets the token of its host only if it
// is on that host: else whoever edits the tag could have the token sent anywhere.
func readHosts(r *fact.Request) (map[string]service, error) {
	services := map[string]service{}
	for name, offered := range r.Hosts {
		host, err := provider.ParseHost(name)
		if err != nil {
			return nil, fmt.Errorf("hosts: invalid hostname %q; write it as in a source, without https://", name)
		}
		base, err := parseReference(discoveryURL(host), offered.ProvidersV1)
		if err != nil {
			return nil, fmt.Errorf(`hosts: host %q has a "providers.v1" %w; write for example `+
				`"https://%s/v1/providers/"`, name, err, name)
		}
		s := service{base: directory(base)}
		if !client.SameOrigin(base, discoveryURL(host)) {
			s.withheld = fmt.Sprintf("the tag sets %s as the registry of host %s, but a token is sent only to its own host. "+
				"Declare that registry in a host block of the CLI configuration instead", base.Host, host)
		}
		services[host] = s
	}
	return services, nil
}

// directory returns a base URL with a slash at its end. Without one, the last segment would be replaced.
func directory(u *url.URL) *url.URL {
	if strings.HasSuffix(u.Path, "/") {
		return u
	}
	return u.JoinPath("/")
}

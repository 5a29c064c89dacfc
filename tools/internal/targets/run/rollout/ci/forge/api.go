package forge

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"

	"rules_tf_mirror/tools/internal/support/client"
)

// api is the REST API of a service.
type api struct {
	url, token string
	authority  string // a PEM file that is trusted besides the system's authorities, or empty
}

// statusError is a refusal. An outage is a *client.Error.
type statusError struct {
	request string
	status  int
}

func (e *statusError) Error() string { return e.request + ": " + client.StatusText(e.status) }

// statusOf returns the status of a refusal, and else 0.
func statusOf(err error) int {
	if refusal, ok := errors.AsType[*statusError](err); ok {
		return refusal.status
	}
	return 0
}

// authenticated adds a token to the requests for one origin. Package client would withhold it from a self-managed server without TLS.
type authenticated struct {
	*http.Transport
	origin *url.URL
	token  string
}

func (t authenticated) RoundTrip(r *http.Request) (*http.Response, error) {
	if client.SameOrigin(r.URL, t.origin) {
		r = r.Clone(r.Context())
		r.Header.Set("Authorization", "Bearer "+t.token)
	}
	return t.Transport.RoundTrip(r)
}

// transport ignores an authority that it cannot read. If the server needs it, the request fails and says so.
func (a api) transport() *http.Transport {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.DisableKeepAlives = true // it serves one call
	certificates, err := os.ReadFile(a.authority)
	if err != nil {
		return transport
	}
	if roots, err := x509.SystemCertPool(); err == nil && roots.AppendCertsFromPEM(certificates) {
		transport.TLSClientConfig = &tls.Config{RootCAs: roots}
	}
	return transport
}

// send repeats a request after an outage, unless it is a POST, which could then take effect twice.
func (a api) send(r *http.Request) (*http.Response, error) {
	retries := 4
	if r.Method == http.MethodPost {
		retries = 0
	}
	c := client.New(client.Options{RoundTripper: authenticated{a.transport(), r.URL, a.token}})
	return c.RoundTripper(r.URL.Host, retries, 0).RoundTrip(r)
}

// call sends a body as JSON, and decodes the response into result. Both may be nil.
func (a api) call(ctx context.Context, method, path string, body, result any) (http.Header, error) {
	if a.token == "" {
		return nil, fmt.Errorf("%s is not set", TokenVariable)
	}
	var content io.Reader
	if body != nil {
		text, err := json.Marshal(body)
		if err != nil {
			return nil, err
		}
		content = bytes.NewReader(text)
	}
	request, err := http.NewRequestWithContext(ctx, method, a.url+path, content)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := a.send(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode/100 != 2 {
		return nil, &statusError{method + " " + path, response.StatusCode}
	}
	if result != nil {
		if err := json.NewDecoder(response.Body).Decode(result); err != nil {
			return nil, fmt.Errorf("%s %s: invalid response: %w", method, path, err)
		}
	}
	return response.Header, nil
}

func (a api) get(ctx context.Context, path string, result any) error {
	_, err := a.call(ctx, http.MethodGet, path, nil, result)
	return err
}

type account struct {
	ID          int64
	Login, Type string // on GitHub
}

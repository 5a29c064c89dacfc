package client

import (
	"context"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
)

// TestInternalAddresses: which hosts are internal without asking anybody.
func TestInternalAddresses(t *testing.T) {
	t.Parallel()
	for host := range strings.FieldsSeq(`127.0.0.1 127.9.9.9 127.1 2130706433 0x7f000001 0177.0.0.1 127.0.0.1. 0.0.0.0
		0.1.2.3 10.0.0.1 172.16.0.1 172.31.255.255 192.168.1.1 169.254.169.254 100.100.100.200 192.0.0.192 168.63.129.16
		198.18.0.1 240.0.0.1 fec0::1 64:ff9b:1::a00:1 2002:7f00:1::1
		224.0.0.1 ::1 :: fe80::1 fe80::1%eth0 fd00:ec2::254 fc00::1 ff02::1 ::ffff:127.0.0.1 ::ffff:10.0.0.1
		64:ff9b::a9fe:a9fe localhost LOCALHOST localhost. a.localhost`) {
		if !isInternal(literalAddress(host)) {
			t.Errorf("%s is not internal", host)
		}
	}
	for host := range strings.FieldsSeq(`1.1.1.1 172.32.0.1 192.169.0.1 2606:4700::1111 ::ffff:1.1.1.1 64:ff9b::101:101
		h.example localhost.example 10.example`) {
		if isInternal(literalAddress(host)) {
			t.Errorf("%s is internal", host)
		}
	}
}

// TestInternalTargets: neither an answer nor a redirect of a public host leads to an internal address. One of an
// internal host may.
func TestInternalTargets(t *testing.T) {
	t.Parallel()
	c, i := connect(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
		if to := r.URL.Query().Get("to"); to != "" {
			w.Header().Set("Location", to)
			w.WriteHeader(302)
		}
	})
	for _, test := range []struct {
		url             string
		publicOnly      bool
		refused, public bool
	}{
		{"http://127.0.0.1/", false, false, false},
		{"http://10.0.0.1/", false, false, false},
		{"http://127.0.0.1/", true, true, false},
		{"http://[::1]/", true, true, false},
		{"http://localhost/", true, true, false},
		{"http://cdn.example/", true, false, true},
		{"https://h.example/?to=http://169.254.169.254/", false, true, false},
		{"https://h.example/?to=http://cdn.example/?to=http://10.0.0.1/", false, true, false},
		{"https://h.example/?to=http://cdn.example/", false, false, true},
		{"http://localhost/?to=http://127.0.0.1/", false, false, false},
	} {
		before := len(i.requests)
		r := request(t, test.url)
		r.PublicOnly = test.publicOnly
		response, err := c.Get(t.Context(), r)
		if (err != nil) != test.refused || err == nil && response.Public != test.public {
			t.Errorf("%s: %+v, %v, want refused %t", test.url, response, err, test.refused)
		}
		if test.refused {
			failure(t, err, "internal")
			if last := i.requests[before:]; len(last) > 0 && last[len(last)-1].URL.Query().Get("to") == "" {
				t.Errorf("%s was asked", test.url)
			}
		}
	}
}

// TestConnections: the address that is connected to counts, not what a name resolved to, or which connection is open.
func TestConnections(t *testing.T) {
	t.Parallel()
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { requests.Add(1) }))
	t.Cleanup(server.Close)
	local := parse(t, server.URL) // of 127.0.0.1
	c := New(Options{Getenv: environ()})
	for _, pool := range []http.RoundTripper{c.anywhere, c.public} { // all names lead to that server
		transport := pool.(*http.Transport)
		dial := transport.DialContext
		transport.DialContext = func(ctx context.Context, network, _ string) (net.Conn, error) {
			return dial(ctx, network, local.Host)
		}
	}
	// The user may name a local server, and leaves an open connection.
	r := Request{URL: &url.URL{Scheme: "http", Host: "rebound.example", Path: "/"}, MaxBytes: 1}
	if response, err := c.Get(t.Context(), r); err != nil || response.Public {
		t.Errorf("Get = %+v, %v, want an answer that is not public", response, err)
	}
	r.PublicOnly = true
	_, err := c.Get(t.Context(), r)
	failure(t, err, "internal")
	if n := requests.Load(); n != 1 {
		t.Errorf("%d requests, want 1", n)
	}
	if err := refuseInternal("tcp", "1.1.1.1:443", nil); err != nil {
		t.Error(err)
	}
}

// TestCheckPublic resolves names, unless a proxy does.
func TestCheckPublic(t *testing.T) {
	t.Parallel()
	rewrites, err := ParseRewrites("f", []byte(`rewrite h.example/moved/(.*) inside.example/$1
rewrite inside.example/same/(.*) inside.example/$1
block blocked.example`))
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		url, proxy string
		refused    bool
	}{
		{"https://h.example/", "", false},
		{"https://inside.example/", "", true},
		{"https://inside.example/", "http://proxy:3128", false},
		{"https://both.example/", "", true},
		{"https://absent.example/", "", false},
		{"https://10.0.0.1/", "", true},
		{"https://h.example/moved/a", "", false}, // the user says so
		{"https://inside.example/same/a", "", true},
		{"https://blocked.example/", "", false},
	} {
		c := New(Options{Getenv: environ("HTTPS_PROXY", test.proxy), Rewrites: rewrites})
		c.lookup = func(_ context.Context, _, host string) ([]netip.Addr, error) {
			var addresses []netip.Addr
			for text := range strings.FieldsSeq(map[string]string{
				"inside.example": "10.0.0.1", "both.example": "1.1.1.1 10.0.0.1", "h.example": "1.1.1.1",
			}[host]) {
				addresses = append(addresses, netip.MustParseAddr(text))
			}
			return addresses, nil
		}
		if err := c.CheckPublic(t.Context(), parse(t, test.url)); (err != nil) != test.refused {
			t.Errorf("%s, proxy %q: %v", test.url, test.proxy, err)
		}
	}
}

// TestProxied: a request through a proxy may name what the proxy is to resolve.
func TestProxied(t *testing.T) {
	t.Parallel()
	var asked atomic.Value
	proxy := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		asked.Store(r.URL.String())
	}))
	t.Cleanup(proxy.Close)
	c := New(Options{Getenv: environ("HTTP_PROXY", proxy.URL)})
	r := request(t, "http://inside.example/a")
	r.PublicOnly = true
	if _, err := c.Get(t.Context(), r); err != nil || asked.Load() != "http://inside.example/a" {
		t.Errorf("the proxy was asked for %v: %v", asked.Load(), err)
	}
}

// TestAuthority: a certificate of an unknown authority is not asked for again, and the error says what may help.
func TestAuthority(t *testing.T) {
	t.Parallel()
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.StartTLS()
	t.Cleanup(server.Close)
	_, err := New(Options{Getenv: environ()}).Get(t.Context(), request(t, server.URL))
	if e := failure(t, err, "certificate", "\nTo trust a private certificate authority"); e.Attempts != 1 {
		t.Errorf("%d attempts, want 1", e.Attempts)
	}
}

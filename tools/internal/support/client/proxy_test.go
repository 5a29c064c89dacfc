package client

import (
	"errors"
	"net/http"
	"net/url"
	"strings"
	"testing"
)

type refusing struct{}

func (refusing) RoundTrip(*http.Request) (*http.Response, error) {
	return nil, errors.New("connection refused")
}

func TestJVMProxyIsNamed(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		jvmProxy, variable string
		isNamed            bool
	}{{"proxy.example:3128", "", true}, {"proxy.example:3128", "other.example:1", false}, {"", "", false}} {
		environ := map[string]string{"https_proxy": test.variable}
		c := New(Options{JVMProxy: test.jvmProxy, Getenv: func(name string) string { return environ[name] }})
		c.anywhere, c.lookup = refusing{}, nil
		_, err := c.Get(t.Context(), Request{URL: &url.URL{Scheme: "https", Host: "h.example"}})
		if err == nil || strings.Contains(err.Error(), "HTTPS_PROXY="+test.jvmProxy) != test.isNamed {
			t.Errorf("%+v: %v", test, err)
		}
	}
}

type answering int

func (status answering) RoundTrip(*http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: int(status), Body: http.NoBody}, nil
}

func TestFirewallGetsAdviceOnProxy(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		status             answering
		jvmProxy, variable string
		isNamed            bool
	}{{403, "proxy.example:3128", "", true}, {403, "", "", true}, {403, "", "other.example:1", false}, {401, "", "", false}} {
		environ := map[string]string{"https_proxy": test.variable}
		c := New(Options{JVMProxy: test.jvmProxy, Getenv: func(name string) string { return environ[name] }})
		c.anywhere, c.lookup = test.status, nil
		_, err := c.Get(t.Context(), Request{URL: &url.URL{Scheme: "https", Host: "h.example"}, File: true})
		if err == nil || strings.Contains(err.Error(), "HTTPS_PROXY") != test.isNamed || !strings.Contains(err.Error(), test.jvmProxy) {
			t.Errorf("%+v: %v", test, err)
		}
	}
}

package client

import (
	"context"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"
)

// internet is a server for all hosts that is reached without a network. So it works in the virtual time of synctest,
// where waits cost nothing.
type internet struct {
	connections chan net.Conn
	handler     http.HandlerFunc

	running  sync.WaitGroup
	mu       sync.Mutex
	requests []*http.Request
	times    []time.Duration // since the start
	start    time.Time
}

func (i *internet) Accept() (net.Conn, error) {
	if c, ok := <-i.connections; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}
func (i *internet) Close() error   { return nil }
func (i *internet) Addr() net.Addr { return &net.TCPAddr{} }

func (i *internet) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	i.mu.Lock()
	i.running.Add(1)
	defer i.running.Done()
	i.requests = append(i.requests, r)
	i.times = append(i.times, time.Since(i.start))
	i.mu.Unlock()
	i.handler(w, r)
}

// connect returns a client whose requests are answered by handler.
func connect(t *testing.T, o Options, handler http.HandlerFunc) (*Client, *internet) {
	i := &internet{connections: make(chan net.Conn), handler: handler, start: time.Now()}
	server := &http.Server{Handler: i, ErrorLog: log.New(io.Discard, "", 0)}
	go server.Serve(i)
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		near, far := net.Pipe()
		select {
		case i.connections <- far:
			return near, nil
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	transport := &http.Transport{DialContext: dial, DialTLSContext: dial, MaxIdleConnsPerHost: maxWaiting}
	t.Cleanup(func() {
		close(i.connections)
		transport.CloseIdleConnections()
		server.Close()
		i.mu.Lock() // so that all running ones are counted
		_ = i.requests
		i.mu.Unlock()
		i.running.Wait()
	})
	o.RoundTripper = transport
	if o.Getenv == nil {
		o.Getenv = environ()
	}
	return New(o), i
}

// environ returns the variables of pairs of name and value.
func environ(pairs ...string) func(string) string {
	return func(name string) string {
		for i := 0; i < len(pairs); i += 2 {
			if pairs[i] == name {
				return pairs[i+1]
			}
		}
		return ""
	}
}

func parse(t *testing.T, text string) *url.URL {
	t.Helper()
	u, err := url.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return u
}

func request(t *testing.T, text string) Request {
	return Request{URL: parse(t, text), Timeout: 10 * time.Second, Retries: 1, Redirects: 10, MaxBytes: 1 << 10}
}

// failure returns err as an *Error whose text contains all parts and no secret.
func failure(t *testing.T, err error, parts ...string) *Error {
	t.Helper()
	var e *Error
	if !errors.As(err, &e) {
		t.Fatalf("error %v, want an *Error", err)
	}
	for _, part := range parts {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("error %q, want %q in it", err, part)
		}
	}
	if strings.Contains(err.Error(), "SECRET") || strings.Contains(e.URL, "SECRET") {
		t.Errorf("error %q of %s holds a secret", err, e.URL)
	}
	return e
}

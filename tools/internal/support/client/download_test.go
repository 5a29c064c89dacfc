package client

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"rules_tf_mirror/tools/internal/support/debuglog/debuglogtest"
)

var (
	content = bytes.Repeat([]byte("package "), 20_000)
	sum     = sha256.Sum256(content)
	hash    = hex.EncodeToString(sum[:])
)

func serve(w http.ResponseWriter, _ *http.Request) { w.Write(content) }

func compress(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Encoding", "gzip")
	z := gzip.NewWriter(w)
	z.Write(content)
	z.Close()
}

func status(code int) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(code) }
}

// drip sends n bytes per second for some seconds, and then the rest.
func drip(n, seconds int) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		for i := 0; i < seconds && r.Context().Err() == nil; i++ {
			w.Write(content[i*n : (i+1)*n])
			w.(http.Flusher).Flush()
			time.Sleep(time.Second)
		}
		w.Write(content[seconds*n:])
	}
}

// TestDownload: a file is there if and only if its content is the wanted one.
func TestDownload(t *testing.T) {
	debuglogtest.Forbid(t, "SECRET")
	for _, test := range []struct {
		name     string
		handler  http.HandlerFunc
		want     string
		message  string // empty: success
		requests int
	}{
		{"good", serve, hash, "", 1},
		{"unknown hash", serve, "", "", 1},
		{"gzip", compress, hash, "", 1},
		{"206", func(w http.ResponseWriter, r *http.Request) { w.WriteHeader(206); serve(w, r) }, hash, "", 1},
		{"slow for a long time", drip(1050, 150), hash, "", 1},
		{"too slow", drip(200, 600), hash, "(tried 3 times): less than 1 KiB per second", 3},
		{"wrong content", serve, strings.Repeat("0", 64), "found:    sha256 " + hash, 1},
		{"too long", func(w http.ResponseWriter, r *http.Request) {
			serve(w, r)
			serve(w, r)
		}, "", "size limit", 1},
		{"declared too long", func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Length", "200001")
		}, "", "size limit", 1},
		{"cut off", func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Length", strconv.Itoa(len(content)))
			w.Write(content[:len(content)/2])
			panic(http.ErrAbortHandler)
		}, "", "(tried 3 times): unexpected EOF", 3},
		{"login page", func(w http.ResponseWriter, _ *http.Request) { w.Write([]byte("\n<html>SECRET")) }, hash, "a login page", 1},
		{"204", status(204), "", "https://h.example/p.zip returned 204 No Content", 1},
		{"403", status(403), "", "\nIf the host requires authentication, add it to your netrc file: machine h.example login", 1},
		{"503", status(503), "", "h.example returned 503 Service Unavailable (tried 3 times)", 3},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				c, i := connect(t, Options{}, test.handler)
				dir := t.TempDir()
				r := Request{URL: parse(t, "https://h.example/p.zip?SECRET"), File: true, Retries: 2, MaxBytes: 200_000}
				received := int64(-1)
				file, err := c.Download(t.Context(), r, dir, test.want, func(n, _ int64) { received = n })
				if len(i.requests) != test.requests {
					t.Errorf("%d requests, want %d", len(i.requests), test.requests)
				}
				if test.message != "" {
					text := fmt.Sprint(err)
					if !strings.Contains(text, test.message) || strings.Contains(text, "SECRET") {
						t.Errorf("error %s, want %q", text, test.message)
					}
					if files, _ := os.ReadDir(dir); file != nil || len(files) != 0 {
						t.Errorf("left behind: %v", files)
					}
					return
				}
				if err != nil || file.SHA256 != hash || file.Bytes != int64(len(content)) || received != file.Bytes {
					t.Fatalf("Download = %+v, %v after %d bytes", file, err, received)
				}
				if got, _ := os.ReadFile(file.Path); !bytes.Equal(got, content) {
					t.Errorf("the file has %d other bytes", len(got))
				}
			})
		})
	}
}

// TestNoDirectory: a failure of the local disk is not one of the network, and is not tried again.
func TestNoDirectory(t *testing.T) {
	t.Parallel()
	c, i := connect(t, Options{}, serve)
	absent := filepath.Join(t.TempDir(), "absent")
	r := request(t, "https://h.example/")
	r.MaxBytes = 200_000
	_, err := c.Download(t.Context(), r, absent, "", func(int64, int64) {})
	var network *Error
	if !errors.Is(err, fs.ErrNotExist) || errors.As(err, &network) || len(i.requests) != 1 {
		t.Errorf("error %v after %d requests", err, len(i.requests))
	}
}

// TestLimit: no more than the limit gets into memory, declared or not, compressed or not.
func TestLimit(t *testing.T) {
	t.Parallel()
	declared := func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Length", strconv.Itoa(len(content)))
		serve(w, r)
	}
	for name, handler := range map[string]http.HandlerFunc{"plain": serve, "gzip": compress, "declared": declared} {
		c, i := connect(t, Options{}, handler)
		_, err := c.Get(t.Context(), request(t, "https://h.example/"))
		failure(t, err, "size limit")
		if len(i.requests) != 1 {
			t.Errorf("%s: %d requests, want 1", name, len(i.requests))
		}
	}
	// Of a long page about a failure the beginning is enough.
	c, _ := connect(t, Options{}, func(w http.ResponseWriter, r *http.Request) { w.WriteHeader(404); serve(w, r) })
	response, err := c.Get(t.Context(), request(t, "https://h.example/"))
	if err != nil || response.Status != 404 || len(response.Body) > 1024 {
		t.Errorf("Get = %+v, %v", response, err)
	}
}

// TestRoundTripper: requests of another client pass the same gates, retries and rules.
func TestRoundTripper(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, i := connect(t, Options{}, nil)
		i.handler = func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			switch {
			case r.URL.Path == "/busy" && len(i.requests) == 1:
				w.Header().Set("Retry-After", "20")
				w.WriteHeader(429)
			case r.URL.Path == "/trouble":
				w.WriteHeader(500)
			case r.URL.Path == "/inside":
				http.Redirect(w, r, "http://127.0.0.1/", http.StatusFound)
			case r.URL.Path == "/away": // Go alone would send login and Referer to a subdomain
				http.Redirect(w, r, "https://sub.h.example/", http.StatusTemporaryRedirect)
			case r.URL.Path == "/slow":
				w.Write([]byte("half"))
				w.(http.Flusher).Flush()
				<-r.Context().Done()
			default:
				fmt.Fprint(w, string(body), r.Header.Get("Authorization"), r.Header.Get("Referer"))
			}
		}
		others := &http.Client{Transport: c.RoundTripper("h.example", 1, 10*time.Second)}
		for _, test := range []struct {
			path, want, message string
			took                time.Duration // at least, and less than a second and a half more
		}{
			{"/", "question login", "", 0},
			{"/busy", "question login", "", 20 * time.Second},
			{"/away", "", "", 0},
			{"/trouble", "", "h.example returned 500 Internal Server Error (tried 2 times)", time.Second * 3 / 4},
			{"/inside", "", "internal", 0},
			{"/slow", "half", "less than 1 KiB per second", time.Minute},
		} {
			i.requests = nil
			start := time.Now()
			var question io.Reader
			if strings.HasPrefix(test.want, "question") {
				question = strings.NewReader("question ")
			}
			r, _ := http.NewRequestWithContext(t.Context(), "POST", "https://h.example"+test.path, question)
			r.Header.Set("Authorization", "login")
			response, err := others.Do(r)
			var body []byte
			if err == nil {
				body, err = io.ReadAll(response.Body)
				response.Body.Close()
			}
			if string(body) != test.want || (err == nil) != (test.message == "") {
				t.Errorf("%s: answer %q, %v, want %q", test.path, body, err, test.want)
			}
			if !strings.Contains(fmt.Sprint(err), test.message) {
				t.Errorf("%s: error %v, want %q", test.path, err, test.message)
			}
			if took := time.Since(start); took < test.took || took > test.took+1500*time.Millisecond {
				t.Errorf("%s took %v, want %v", test.path, took, test.took)
			}
		}
	})
}

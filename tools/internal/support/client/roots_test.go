package client

import (
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"testing"
)

// The variable comes from Getenv here, so Go itself does not see it: as on macOS and Windows.
func TestCertificateFile(t *testing.T) {
	t.Parallel()
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {}))
	defer server.Close()
	file := filepath.Join(t.TempDir(), "ca.pem")
	block := &pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}
	if err := os.WriteFile(file, pem.EncodeToMemory(block), 0o644); err != nil {
		t.Fatal(err)
	}
	address, err := url.Parse(server.URL)
	if err != nil {
		t.Fatal(err)
	}
	for path, trusted := range map[string]bool{file: true, "": false, file + ".missing": false} {
		c := New(Options{Getenv: func(name string) string { return map[string]string{"SSL_CERT_FILE": path}[name] }})
		_, err := c.Get(t.Context(), Request{URL: address, MaxBytes: 1})
		if (err == nil) != trusted {
			t.Errorf("SSL_CERT_FILE=%q: %v", path, err)
		}
	}
}

package client

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"os"
)

// trustFile makes a transport accept the authorities of a PEM file, SSL_CERT_FILE, besides those of the system. On Linux
// Go reads that variable itself, on macOS and Windows it does not; see go.mod. A file that cannot be read changes nothing.
func trustFile(transport *http.Transport, path string) {
	if path == "" {
		return
	}
	authorities, err := os.ReadFile(path)
	if err != nil {
		return
	}
	roots, err := x509.SystemCertPool()
	if err != nil {
		return
	}
	roots.AppendCertsFromPEM(authorities)
	if transport.TLSClientConfig == nil {
		transport.TLSClientConfig = &tls.Config{}
	}
	transport.TLSClientConfig.RootCAs = roots
}

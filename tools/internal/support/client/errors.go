package client

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"rules_tf_mirror/tools/internal/support/printable"
)

// Error says that a request got no usable answer.
type Error struct {
	URL      string // of the last request, after redirects, without what may be secret
	Host     string // of that request, with port if it has one
	Attempts int
	Status   int // of the last attempt; 0 if there was no answer
	Cause    error

	advice string // what may help, or empty
}

// failure makes the error for an answer, or for err if that is not nil.
func (a *answer) failure(err error) *Error {
	e := &Error{URL: printable.ShownURL(a.url), Host: a.url.Host, Attempts: a.task.attempts, Cause: err}
	var unknown x509.UnknownAuthorityError
	switch {
	case err == nil:
		e.Status = a.StatusCode
		if a.task.File && (e.Status == http.StatusUnauthorized || e.Status == http.StatusForbidden) {
			e.advice = a.loginAdvice()
		}
	case errors.Is(err, errTimeout) && a.task.Timeout > 0:
		e.advice = "Set TF_REGISTRY_CLIENT_TIMEOUT (in seconds) to raise the timeout"
	case errors.As(err, &unknown):
		e.advice = "To trust a private certificate authority, set SSL_CERT_FILE to its PEM file"
	}
	return e
}

// adviseProxy adds to the error of a host that has not responded that Bazel reaches it through a proxy.
func (c *Client) adviseProxy(e *Error) *Error {
	isUnanswered := e.Cause != nil && (!isFinal(e.Cause) || errors.Is(e.Cause, errSilent))
	if c.jvmProxy != "" && isUnanswered {
		e.advice = jvmProxyAdvice + c.jvmProxy
	}
	return e
}

const jvmProxyAdvice = "Bazel has a proxy in its JVM flags, which tfmirror does not use. Set it in the environment too: export HTTPS_PROXY="

// checkProxyLogin explains a proxy's demand for a login, and keeps the request from being retried. Go would report only the status text.
func checkProxyLogin(_ context.Context, proxy *url.URL, _ *http.Request, response *http.Response) error {
	switch {
	case response.StatusCode != http.StatusProxyAuthRequired:
		return nil
	case proxy.User != nil:
		return final("the proxy %s has rejected the login in HTTPS_PROXY (HTTP 407)", proxy.Host)
	}
	return final("the proxy requires a login (HTTP 407). Add it: export HTTPS_PROXY=%s://USER:PASSWORD@%s", proxy.Scheme, proxy.Host)
}

// FirewallAdvice returns a line to append to the error for a status, with its line break, or "". A firewall answers 403 to a
// request that should have gone through a proxy.
func (c *Client) FirewallAdvice(status int) string {
	switch {
	case status != http.StatusForbidden, c.hasProxy:
		return ""
	case c.jvmProxy != "":
		return "\n" + jvmProxyAdvice + c.jvmProxy
	}
	return "\nIf your network requires a proxy, set HTTPS_PROXY. tfmirror does not use a proxy in Bazel's JVM flags"
}

// refusal makes the error for a file's unexpected status.
func (c *Client) refusal(a *answer) *Error {
	e := a.failure(nil)
	e.advice = strings.TrimSpace(e.advice + c.FirewallAdvice(e.Status))
	return e
}

// loginAdvice says which login was refused or missing.
func (a *answer) loginAdvice() string {
	switch {
	case a.tokenSent():
		return "The host rejected its token"
	case a.login != "":
		return "The host rejected the credentials in its netrc entry"
	case a.leftOrigin:
		return "The request was redirected to this host. Credentials are not forwarded across redirects"
	}
	return "If the host requires authentication, add it to your netrc file: machine " + a.url.Host +
		" login NAME password PASSWORD\nOtherwise, check for an outage or a proxy that blocks the request"
}

// Error says what failed, where, how often it was tried, and what may help.
func (e *Error) Error() string {
	text := e.URL + " returned " + StatusText(e.Status)
	switch {
	case e.Cause != nil && e.Attempts == 0:
		text = "cannot send a request to " + e.Host
	case e.Cause != nil:
		text = "no valid response from " + e.Host
	case e.Status == http.StatusTooManyRequests || e.Status >= 500: // whatever the path is
		text = e.Host + " returned " + StatusText(e.Status)
	}
	if e.Attempts > 1 && !errors.Is(e.Cause, errSilent) { // all requests to a silent host say the same
		text += fmt.Sprintf(" (tried %d times)", e.Attempts)
	}
	if e.Cause != nil {
		text += ": " + describe(e.Cause)
	}
	return strings.TrimSpace(text + "\n" + e.advice)
}

// describe returns the text of a cause, which may hold text from outside, such as the names in a certificate.
func describe(err error) string {
	f, isKnown := errors.AsType[finalError](err)
	switch {
	case isKnown:
		return string(f)
	case strings.Contains(err.Error(), "malformed "): // Go quotes what arrived
		return "malformed HTTP response"
	}
	return printable.Short(err.Error(), 400)
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Cause }

// IsBusy reports whether the failure is one that the client retries. A host that accepts no connection is left out, because its name or
// the proxy may be wrong.
func (e *Error) IsBusy() bool {
	if e.Cause == nil {
		return e.Status == http.StatusTooManyRequests || isTemporaryStatus(e.Status)
	}
	if op, ok := errors.AsType[*net.OpError](e.Cause); ok {
		return op.Op == "read" || op.Op == "write"
	}
	broken := []error{errBusy, errSilent, errTimeout, errLate, errSlow, io.EOF, io.ErrUnexpectedEOF}
	return e.Attempts > 1 && !isFinal(e.Cause) || slices.ContainsFunc(broken, func(cause error) bool { return errors.Is(e.Cause, cause) })
}

// HashError says that other bytes than the wanted ones arrived. They are kept nowhere.
type HashError struct {
	From      string // URL or name of the source
	Want, Got string // SHA-256, lower-case hex
	Bytes     int64
}

// Error prints both hashes.
func (e *HashError) Error() string {
	return fmt.Sprintf("checksum mismatch for %s\nexpected: sha256 %s\nfound:    sha256 %s (%d bytes)",
		e.From, e.Want, e.Got, e.Bytes)
}

// finalError is a failure that another attempt cannot mend.
type finalError string

func (e finalError) Error() string { return string(e) }

func final(format string, args ...any) error { return finalError(fmt.Sprintf(format, args...)) }

func tooLarge(limit int64) error {
	return final("the response exceeds the size limit of %g MiB", float64(limit)/(1<<20))
}

var (
	errTimeout  = errors.New("timed out before the response was complete")
	errLate     = errors.New("timed out waiting for a response; TF_REGISTRY_CLIENT_TIMEOUT raises the limit")
	errSlow     = errors.New("less than 1 KiB per second was received for a minute")
	errSilent   = final("the host is not responding; TF_REGISTRY_CLIENT_TIMEOUT raises the limit")
	errBusy     = final("the host returned 429 Too Many Requests; try again later")
	errPage     = final("received HTML or XML instead of the file. Check for a login page or an intercepting proxy")
	errInternal = final("its address is internal; a public host may not direct requests to a private network")
)

// isFinal reports whether another attempt cannot mend an error.
func isFinal(err error) bool {
	var f finalError
	var certificate *tls.CertificateVerificationError
	return errors.As(err, &f) || errors.As(err, &certificate)
}

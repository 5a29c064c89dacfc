package client

import (
	"encoding/base64"
	"net/netip"
	"net/url"
)

// login returns the Authorization header for a URL, empty for none. refused says that the host of a file has answered
// 401.
func (c *Client) login(t *task, to target, refused bool) (string, error) {
	same := SameOrigin(to.url, t.URL)
	switch {
	case to.user != nil:
		password, _ := to.user.Password()
		return basic(to.user.Username(), password), nil
	case same && t.Token != "" && (!t.File || refused):
		return bearer(t.Token), nil
	case same && !t.File && !t.Netrc:
		return t.original.Header.Get("Authorization"), nil // of a RoundTripper's caller
	case t.File && !t.streams && !refused:
		return "", nil // of all files, terraform sends netrc entries only for packages
	}
	entries, err := c.netrc()
	return entries.authorization(to), err
}

func basic(user, password string) string {
	return "Basic " + base64.StdEncoding.EncodeToString([]byte(user+":"+password))
}

func bearer(token string) string { return "Bearer " + token }

// tokenSent reports whether the last request had the token.
func (a *answer) tokenSent() bool { return a.login != "" && a.login == bearer(a.task.Token) }

// isConfidential reports whether a login may travel to a URL: over TLS, or in clear text to this machine.
func isConfidential(u *url.URL) bool {
	address, err := netip.ParseAddr(u.Hostname())
	return u.Scheme == "https" || u.Hostname() == "localhost" || err == nil && address.Unmap().IsLoopback()
}

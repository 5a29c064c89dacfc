package client

import (
	"context"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"rules_tf_mirror/tools/internal/support/printable"
)

// route returns the connections that a request may use. With publicOnly it must reach a public address. A proxy
// resolves names and decides itself what may be reached.
func (c *Client) route(u *url.URL, publicOnly bool) (http.RoundTripper, error) {
	switch {
	case !publicOnly || !c.isDirect(u):
		return c.anywhere, nil
	case isInternal(literalAddress(u.Hostname())):
		return nil, errInternal
	}
	return c.public, nil
}

// isDirect reports whether requests to a URL pass no proxy.
func (c *Client) isDirect(u *url.URL) bool {
	proxy, _ := c.proxy(u)
	return proxy == nil
}

// CheckPublic returns an error if Bazel would reach an internal address at u. It is for what an answer of a public host
// names. A name that does not resolve passes, and so does what Bazel gets from another host or through a proxy.
func (c *Client) CheckPublic(ctx context.Context, u *url.URL) error {
	targets, _ := c.rewrites.apply(u) // if the configuration blocks the URL, Bazel says so when it needs it
	for _, to := range targets {
		if to.elsewhere || !c.isDirect(to.url) {
			continue
		}
		addresses := []netip.Addr{literalAddress(to.url.Hostname())}
		if c.lookup != nil && !addresses[0].IsValid() {
			addresses, _ = c.lookup(ctx, "ip", to.url.Hostname())
		}
		if slices.ContainsFunc(addresses, isInternal) {
			return &Error{URL: printable.ShownURL(to.url), Host: to.url.Host, Cause: errInternal}
		}
	}
	return nil
}

// literalAddress returns the address of a host that is no name to look up, else the zero Addr. Some resolvers, Java's
// among them, read 127.1 and 2130706433 as 127.0.0.1. So what ends in a number counts as loopback. No public name does.
func literalAddress(host string) netip.Addr {
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	if a, err := netip.ParseAddr(host); err == nil {
		return a
	}
	last := host[strings.LastIndexByte(host, '.')+1:]
	if _, err := strconv.ParseUint(last, 0, 64); err == nil || last == "localhost" {
		return netip.IPv6Loopback()
	}
	return netip.Addr{}
}

var (
	nat64 = netip.MustParsePrefix("64:ff9b::/96") // the last four bytes are an IPv4 address
	// moreInternal are networks for which netip has no method. The metadata services of most clouds are link-local or
	// private; those of Alibaba, Oracle and Azure are here.
	moreInternal = []netip.Prefix{
		netip.MustParsePrefix("0.0.0.0/8"),
		netip.MustParsePrefix("100.64.0.0/10"),
		netip.MustParsePrefix("192.0.0.0/24"),
		netip.MustParsePrefix("198.18.0.0/15"),
		netip.MustParsePrefix("240.0.0.0/4"),
		netip.MustParsePrefix("fec0::/10"),      // the private networks of old
		netip.MustParsePrefix("64:ff9b:1::/48"), // a network's own translation to IPv4
		netip.MustParsePrefix("2002::/16"),      // 6to4, which nobody serves from
		netip.MustParsePrefix("168.63.129.16/32"),
	}
)

// isInternal reports whether an address belongs to this machine, its network, or a metadata service.
func isInternal(a netip.Addr) bool {
	a = a.Unmap().WithZone("")
	if nat64.Contains(a) {
		bytes := a.As16()
		a = netip.AddrFrom4([4]byte(bytes[12:]))
	}
	return a.IsLoopback() || a.IsPrivate() || a.IsLinkLocalUnicast() || a.IsMulticast() || a.IsUnspecified() ||
		slices.ContainsFunc(moreInternal, func(p netip.Prefix) bool { return p.Contains(a) })
}

// refuseInternal looks at the address that is about to be connected to, so no trick with names gets around it.
func refuseInternal(_, address string, _ syscall.RawConn) error {
	if a, err := netip.ParseAddrPort(address); err != nil || isInternal(a.Addr()) {
		return errInternal
	}
	return nil
}

package limit

import (
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

// ClientIdentifier identifies the client that sent a request. The zero value trusts no proxy. It is safe for concurrent use.
type ClientIdentifier struct {
	// Proxies are the networks of the proxies whose X-Forwarded-For is trusted.
	Proxies []netip.Prefix

	// LoopbackToo applies the limits to loopback clients, which are otherwise exempt.
	LoopbackToo bool

	lastWarning atomic.Pointer[time.Time] // see WarnIfUntrustedProxy
}

// Identify returns the client whose limits apply to r. It runs for every request, so it has a fast path for the common case of a
// loopback client and no trusted proxies.
func (c *ClientIdentifier) Identify(r *http.Request) ClientSource {
	mayExempt := !c.LoopbackToo && len(c.Proxies) == 0
	if mayExempt && isLoopback(r.RemoteAddr) && forItself(r) {
		return ClientSource{Exempt: true}
	}

	addr, local := c.ClientAddress(r)
	from := ClientSourceOf(addr)
	from.Exempt = local && !c.LoopbackToo
	return from
}

// warnEvery is how often WarnIfUntrustedProxy repeats its warning.
const warnEvery = time.Hour

// sharedSpace is the address range of RFC 6598, which clouds and container networks use as a private range.
var sharedSpace = netip.MustParsePrefix("100.64.0.0/10")

// WarnIfUntrustedProxy logs a warning if r seems to come through a local or private-network proxy that is not in Proxies. All
// clients of such a proxy share the limits of one address. Requests from public addresses cause no warning, because anybody can
// send the forwarding headers.
func (c *ClientIdentifier) WarnIfUntrustedProxy(r *http.Request, log *slog.Logger) {
	if !isForwarded(r) && (!isLoopback(r.RemoteAddr) || !throughProxy(r)) {
		return
	}
	port, err := netip.ParseAddrPort(r.RemoteAddr)
	if err != nil {
		return
	}

	addr := port.Addr().Unmap().WithZone("")
	isPublic := addr.IsGlobalUnicast() && !addr.IsPrivate() && !sharedSpace.Contains(addr)
	if isPublic || c.trusted(addr) {
		return
	}

	last := c.lastWarning.Load()
	due := last == nil || time.Since(*last) >= warnEvery
	if due && c.lastWarning.CompareAndSwap(last, new(time.Now())) {
		log.Warn("requests seem to come through a proxy that is not trusted, and all its clients share the limits of one address: "+
			"if it is yours, add it to trusted-proxies, and have it set X-Forwarded-For",
			"trusted_proxies", netip.PrefixFrom(addr, addr.BitLen()).String())
	}
}

// ClientAddress returns the client address whose limits apply to r. The result "local" is true if a program on this machine sent
// the request.
//
// Behind trusted proxies, the client is the rightmost address in X-Forwarded-For that is not a trusted proxy. Addresses further
// left are ignored, because the client can forge them. Requests whose address cannot be parsed share the zero address and its
// limits. Requests from a unix socket also get the zero address, but are local.
func (c *ClientIdentifier) ClientAddress(r *http.Request) (addr netip.Addr, local bool) {
	port, err := netip.ParseAddrPort(r.RemoteAddr)
	if err != nil {
		return netip.Addr{}, r.RemoteAddr == "@" || r.RemoteAddr == "" // a unix socket
	}

	addr = port.Addr().Unmap().WithZone("")
	if len(c.Proxies) == 0 || !c.trusted(addr) {
		return addr, addr.IsLoopback() && forItself(r)
	}

	hops := r.Header["X-Forwarded-For"]
	for i := len(hops) - 1; i >= 0; i-- {
		list := hops[i]
		for list != "" {
			var hop string
			if cut := strings.LastIndexByte(list, ','); cut >= 0 {
				list, hop = list[:cut], list[cut+1:]
			} else {
				list, hop = "", list
			}

			seen, ok := parseHop(strings.TrimSpace(hop))
			if !ok {
				return netip.Addr{}, false
			}
			addr = seen
			if !c.trusted(addr) {
				return addr, false
			}
		}
	}
	return addr, false
}

func (c *ClientIdentifier) trusted(addr netip.Addr) bool {
	return slices.ContainsFunc(c.Proxies, func(p netip.Prefix) bool { return p.Contains(addr) })
}

// parseHop reads an address as proxies write it, with or without a port.
func parseHop(s string) (netip.Addr, bool) {
	if a, err := netip.ParseAddr(s); err == nil {
		return a.Unmap().WithZone(""), true
	}
	if p, err := netip.ParseAddrPort(s); err == nil {
		return p.Addr().Unmap().WithZone(""), true
	}
	return netip.Addr{}, false
}

// forItself reports whether a request from a loopback address was sent by a local program on its own behalf. It returns false if
// the sender is a proxy, or a browser that runs a web page.
func forItself(r *http.Request) bool { return !IsFromWebPage(r) && !throughProxy(r) }

// throughProxy reports whether a request to a loopback address seems to come through a proxy.
func throughProxy(r *http.Request) bool { return !IsLoopbackHost(r.Host) || isForwarded(r) }

func isForwarded(r *http.Request) bool {
	return len(r.Header["X-Forwarded-For"]) > 0 || len(r.Header["Forwarded"]) > 0
}

// IsFromWebPage reports whether a web page made the request, judging by the headers that browsers send to loopback addresses. A
// page can evade this check with DNS rebinding: see IsLoopbackHost.
func IsFromWebPage(r *http.Request) bool {
	return len(r.Header["Origin"]) > 0 || len(r.Header["Sec-Fetch-Site"]) > 0
}

// IsLoopbackHost reports whether a Host header is localhost or a loopback address. This check detects DNS rebinding, in which a
// web page points its own host name at 127.0.0.1. The browser then still sends the page's host name as Host.
func IsLoopbackHost(host string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	addr, err := netip.ParseAddr(strings.Trim(host, "[]"))
	return err == nil && addr.IsLoopback() || strings.EqualFold(host, "localhost")
}

// isLoopback reports whether a host:port string starts with a loopback address. It runs for every request, so it does no parsing
// and recognises only the usual spellings.
func isLoopback(remote string) bool {
	return strings.HasPrefix(remote, "127.") || strings.HasPrefix(remote, "[::1]:")
}

// ClientSource identifies a client for rate limits and budgets.
type ClientSource struct {
	Address netip.Prefix // an IPv4 address, or the /64 of an IPv6 address
	Site    netip.Prefix // the /48 of an IPv6 address; an invalid Prefix for an IPv4 address
	Exempt  bool         // exempt from per-address limits
}

// ClientSourceOf returns the ClientSource for an IP address. All invalid addresses share one ClientSource.
func ClientSourceOf(a netip.Addr) (s ClientSource) {
	if a.Is6() {
		s.Address, _ = a.Prefix(64)
		s.Site, _ = a.Prefix(48)
	} else {
		s.Address, _ = a.Prefix(32)
	}
	return s
}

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

// Clients tells which client has sent a request. The zero value trusts no proxy. It is safe for concurrent use.
type Clients struct {
	// Proxies are the networks of the proxies whose X-Forwarded-For is trusted.
	Proxies []netip.Prefix

	// LoopbackToo applies the limits to programs on this machine, too.
	LoopbackToo bool

	lastWarning atomic.Pointer[time.Time] // see WarnOfProxy
}

// Source returns the source for which r is counted. Every request calls it, so it parses little in the usual
// case: a program on this machine, and no trusted proxies.
func (c *Clients) Source(r *http.Request) Source {
	mayExempt := !c.LoopbackToo && len(c.Proxies) == 0
	if mayExempt && isLoopback(r.RemoteAddr) && forItself(r) {
		return Source{Exempt: true}
	}

	addr, local := c.Address(r)
	from := SourceOf(addr)
	from.Exempt = local && !c.LoopbackToo
	return from
}

// warnEvery is how often WarnOfProxy repeats its warning.
const warnEvery = time.Hour

// sharedSpace is the range of RFC 6598, which clouds and container networks use like a private one.
var sharedSpace = netip.MustParsePrefix("100.64.0.0/10")

// WarnOfProxy logs that a proxy on this machine or on a private network is not among the trusted proxies. All clients of that
// proxy share the limits of one address. A public address gets no warning, because anybody can send the headers.
func (c *Clients) WarnOfProxy(r *http.Request, log *slog.Logger) {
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

// Address returns the address for which a request is counted. local reports whether a program on this
// machine sent it.
//
// Behind trusted proxies, it is the last address in X-Forwarded-For that is not a trusted proxy's. The client
// may have written anything to the left of it. Requests whose address cannot be read share the zero address.
// They are counted too, except from a unix socket.
func (c *Clients) Address(r *http.Request) (addr netip.Addr, local bool) {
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

func (c *Clients) trusted(addr netip.Addr) bool {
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

// forItself reports whether a program on this machine made a request for itself. r must come from a loopback
// address. Other clients reach one through a proxy on this machine, or through a web page in a browser on it.
func forItself(r *http.Request) bool { return !FromPage(r) && !throughProxy(r) }

// throughProxy reports whether a request to a loopback address seems to come through a proxy.
func throughProxy(r *http.Request) bool { return !NamesLoopback(r.Host) || isForwarded(r) }

func isForwarded(r *http.Request) bool {
	return len(r.Header["X-Forwarded-For"]) > 0 || len(r.Header["Forwarded"]) > 0
}

// FromPage reports whether a web page made the request, according to the headers that browsers send to
// loopback addresses. A page can evade this check by making its own name point to this machine: see
// NamesLoopback.
func FromPage(r *http.Request) bool {
	return len(r.Header["Origin"]) > 0 || len(r.Header["Sec-Fetch-Site"]) > 0
}

// NamesLoopback reports whether a Host header names this machine by localhost or a loopback address. A web
// page can make its own name point to 127.0.0.1 (DNS rebinding). The browser then sends that name as Host.
func NamesLoopback(host string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	addr, err := netip.ParseAddr(strings.Trim(host, "[]"))
	return err == nil && addr.IsLoopback() || strings.EqualFold(host, "localhost")
}

// isLoopback reports whether the text of an address with a port begins like a loopback address. Every request
// needs it, so it parses nothing and knows only the usual spellings.
func isLoopback(remote string) bool {
	return strings.HasPrefix(remote, "127.") || strings.HasPrefix(remote, "[::1]:")
}

// Source is the client for which rates and budgets count a request.
type Source struct {
	Address netip.Prefix // an IPv4 address, or the /64 of an IPv6 address
	Site    netip.Prefix // the /48 of an IPv6 address; not valid for IPv4
	Exempt  bool         // not limited by address
}

// SourceOf returns the source for which the limits count requests from an address. All invalid addresses
// count as one source.
func SourceOf(a netip.Addr) (s Source) {
	if a.Is6() {
		s.Address, _ = a.Prefix(64)
		s.Site, _ = a.Prefix(48)
	} else {
		s.Address, _ = a.Prefix(32)
	}
	return s
}

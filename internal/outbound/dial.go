package outbound

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"time"
)

// This file chooses among a host name's IP addresses. A net.Dialer tries them one after another, so a single machine that is
// switched off would use up every request's timeout. DialAny instead overlaps the attempts, as in RFC 8305.

const (
	attemptDelay = 250 * time.Millisecond // how long to wait for one address before also dialling the next
	// avoidedDelay replaces attemptDelay if the next address has failed recently. It is longer, because such an address may
	// accept the connection first, and then fail the request again.
	avoidedDelay = 1500 * time.Millisecond
)

// Dial opens a connection. Only a TestMain may replace it. Tests use an in-memory network, as real sockets block virtual time.
var Dial = (*net.Dialer).DialContext

// LookupHost returns a host's addresses as IP:PORT, in order of preference. The resolver r may be nil. Tests replace LookupHost
// together with Dial.
var LookupHost = func(ctx context.Context, r *net.Resolver, host, port string) (addresses []string, _ error) {
	all, err := r.LookupIPAddr(ctx, host)
	for _, ip := range all {
		addresses = append(addresses, net.JoinHostPort(ip.String(), port))
	}
	return addresses, err
}

// LookupHostWithTimeout calls LookupHost with a timeout, and reports a failure as a dial error.
func LookupHostWithTimeout(ctx context.Context, r *net.Resolver, host, port string) ([]string, error) {
	dialError := func(err error) error { return &net.OpError{Op: "dial", Net: "tcp", Err: err} }
	done := SetTimeoutCause(ctx, dialError(&net.DNSError{Name: host, Err: "no response in time", IsTimeout: true}))
	defer done()

	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	addresses, err := LookupHost(ctx, r, host, port)
	if err != nil {
		return nil, dialError(err)
	}
	return addresses, nil
}

// NewDialContextFunc returns a function for http.Transport.DialContext that connects with d, racing the host's addresses. The
// dialer's timeout starts after the DNS lookup.
func NewDialContextFunc(d *net.Dialer) func(ctx context.Context, network, address string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		host, port, err := net.SplitHostPort(address)
		if err != nil || isOneMachine(host) {
			return Dial(d, ctx, network, address)
		}

		addresses, err := LookupHostWithTimeout(ctx, d.Resolver, host, port)
		if err != nil {
			return nil, err
		}

		ctx, cancel := context.WithTimeout(ctx, cmp.Or(d.Timeout, connectTimeout))
		defer cancel()
		return DialAny(ctx, addresses, func(ctx context.Context, address string) (net.Conn, error) {
			return Dial(d, ctx, network, address)
		})
	}
}

func isOneMachine(host string) bool {
	return host == "" || host == "localhost" || net.ParseIP(host) != nil
}

// DialFunc connects to one address, given as IP:PORT. The connection's RemoteAddr is that address. A DialFunc returns soon after
// ctx ends.
type DialFunc func(ctx context.Context, address string) (net.Conn, error)

// DialAny dials the addresses in overlapping attempts, and returns the first connection. If the request uses a failover
// transport, addresses that failed recently are tried last. If all attempts fail, DialAny returns the first attempt's error.
func DialAny(ctx context.Context, addresses []string, dial DialFunc) (net.Conn, error) {
	if len(addresses) == 0 {
		return nil, errors.New("the host name has no address in DNS")
	}
	state := tripOf(ctx)

	addresses = alternateFamilies(addresses)
	slices.SortStableFunc(addresses, func(a, b string) int {
		return cmp.Compare(slices.Index(state.avoided, a), slices.Index(state.avoided, b))
	})

	conn, err := dial.race(ctx, addresses, state.avoided)
	if err == nil {
		state.dialled.Store(new(conn.RemoteAddr().String()))
	}
	return conn, err
}

// alternateFamilies interleaves IPv6 and IPv4 addresses, so that a broken route for one family costs only one attemptDelay.
func alternateFamilies(addresses []string) (ordered []string) {
	var preferred, others []string
	for _, address := range addresses {
		if isIPv6(address) == isIPv6(addresses[0]) {
			preferred = append(preferred, address)
		} else {
			others = append(others, address)
		}
	}

	pairs := min(len(preferred), len(others))
	for i := range pairs {
		ordered = append(ordered, preferred[i], others[i])
	}
	return slices.Concat(ordered, preferred[pairs:], others[pairs:])
}

func isIPv6(address string) bool { return strings.HasPrefix(address, "[") }

// The method race dials the first address. If that attempt fails or stalls, it also dials the remaining addresses. It returns
// after all attempts have ended.
func (dial DialFunc) race(ctx context.Context, addresses, avoided []string) (net.Conn, error) {
	rest := addresses[1:]
	if len(rest) == 0 {
		return dial(ctx, addresses[0])
	}
	delay := attemptDelay
	if slices.Contains(avoided, rest[0]) {
		delay = avoidedDelay
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var first net.Conn
	var firstErr error
	done := make(chan struct{})
	go func() {
		defer close(done)
		first, firstErr = dial(ctx, addresses[0])
		if firstErr == nil {
			cancel()
		}
	}()

	select {
	case <-done:
	case <-time.After(delay):
	}
	if ctx.Err() == nil {
		if other, err := dial.race(ctx, rest, avoided); err == nil {
			cancel()
			<-done
			if firstErr == nil {
				first.Close()
			}
			return other, nil
		}
	}

	<-done
	return first, firstErr
}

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

// This file chooses among the addresses of a name. A net.Dialer tries them strictly in turn, so one machine that is switched
// off uses up the time of every request. Here the attempts overlap, as in RFC 8305.

const (
	attemptDelay = 250 * time.Millisecond  // how long an address may be silent before the next one is tried too
	avoidedDelay = 1500 * time.Millisecond // the same if the next one has failed recently: it may connect fast, and fail again
)

// Dial opens a connection. Only a TestMain replaces it, with a network in memory: real sockets stop virtual time.
var Dial = (*net.Dialer).DialContext

// Lookup returns the addresses of a host as IP:PORT, the preferred one first. r may be nil. It is replaced together with Dial.
var Lookup = func(ctx context.Context, r *net.Resolver, host, port string) (addresses []string, _ error) {
	all, err := r.LookupIPAddr(ctx, host)
	for _, ip := range all {
		addresses = append(addresses, net.JoinHostPort(ip.String(), port))
	}
	return addresses, err
}

// Resolve is Lookup with a timeout, for a dial.
func Resolve(ctx context.Context, r *net.Resolver, host, port string) ([]string, error) {
	dialError := func(err error) error { return &net.OpError{Op: "dial", Net: "tcp", Err: err} }
	done := Awaiting(ctx, dialError(&net.DNSError{Name: host, Err: "no response in time", IsTimeout: true}))
	defer done()

	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	addresses, err := Lookup(ctx, r, host, port)
	if err != nil {
		return nil, dialError(err)
	}
	return addresses, nil
}

// Using returns the DialContext of a transport that connects with d. The dialer's timeout starts after the DNS lookup.
func Using(d *net.Dialer) func(ctx context.Context, network, address string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		host, port, err := net.SplitHostPort(address)
		if err != nil || isOneMachine(host) {
			return Dial(d, ctx, network, address)
		}

		addresses, err := Resolve(ctx, d.Resolver, host, port)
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

// DialFunc connects to one IP:PORT. It returns soon after ctx ends. The connection's RemoteAddr is that address.
type DialFunc func(ctx context.Context, address string) (net.Conn, error)

// DialAny returns the first connection that dial makes to one of the addresses. Under Failover, those that have failed recently
// come last. If all fail, the error is that of the first that was tried.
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

// alternateFamilies returns IPv6 and IPv4 addresses by turns, so that a broken route for one family costs one delay.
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

// race dials the first address. If that fails or stays silent, it also races the rest. All attempts have ended when it returns.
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

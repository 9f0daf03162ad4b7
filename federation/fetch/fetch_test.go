package fetch

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"syscall"
	"testing"
	"time"

	"code.dny.dev/ssrf"
)

// serveDNSAnswer acts as a DNS server over TCP: it answers one query on c with an A record that holds the given address.
func serveDNSAnswer(c net.Conn, a netip.Addr) {
	defer c.Close()
	m := make([]byte, 512)
	if _, err := c.Read(m); err != nil {
		return
	}

	const questionAt = 2 + 12 // the question follows the length prefix and the header
	id := m[2:4]
	nameLength := bytes.IndexByte(m[questionAt:], 0) + 1
	question := m[questionAt : questionAt+nameLength+4] // name, type and class

	header := []byte{0x85, 0x80, 0, 1, 0, 1, 0, 0, 0, 0}     // a response with one question and one answer
	record := []byte{0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4} // same name, type A, class IN, TTL 0, 4 bytes
	response := slices.Concat(id, header, question, record, a.AsSlice())
	_, _ = c.Write(append([]byte{0, byte(len(response))}, response...))
}

// One name resolves first to a public address, then to private ones. The dialer must check the address on every dial.
func TestDialerRefusesDNSRebindingToPrivateAddress(t *testing.T) {
	t.Parallel()
	d := newDialer()
	allowed := errors.New("allowed; the test sends nothing")

	// Abort every dial before it connects, with the guard's error or, if the guard accepts the address, with "allowed".
	guard := d.Control
	d.Timeout = time.Minute

	d.Control = func(network, address string, c syscall.RawConn) error {
		return cmp.Or(guard(network, address, c), allowed)
	}

	for i, address := range []string{"93.184.215.14", "127.0.0.1", "10.0.0.1", "169.254.169.254"} {
		d.Resolver = &net.Resolver{
			PreferGo: true,
			Dial: func(context.Context, string, string) (net.Conn, error) {
				ours, theirs := net.Pipe()
				go serveDNSAnswer(theirs, netip.MustParseAddr(address))
				return ours, nil
			},
		}

		want := ssrf.ErrProhibitedIP
		if i == 0 {
			want = allowed
		}
		if _, err := d.Dial("tcp4", "registry.example.:443"); !errors.Is(err, want) {
			t.Errorf("name resolves to %s: got %v, want %v", address, err, want)
		}
	}
}

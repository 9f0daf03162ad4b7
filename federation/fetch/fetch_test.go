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

// answerWith is a name server for one question over TCP.
func answerWith(c net.Conn, a netip.Addr) {
	defer c.Close()
	m := make([]byte, 512)
	if _, err := c.Read(m); err != nil {
		return
	}
	question := m[14 : 14+bytes.IndexByte(m[14:], 0)+5]
	m = slices.Concat(m[2:4], []byte{0x85, 0x80, 0, 1, 0, 1, 0, 0, 0, 0}, question,
		[]byte{0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4}, a.AsSlice())
	_, _ = c.Write(append([]byte{0, byte(len(m))}, m...))
}

func TestDialerRefusesDNSRebindingToPrivateAddress(t *testing.T) {
	t.Parallel()
	d, allowed := newDialer(), errors.New("allowed; the test sends nothing")
	guard := d.Control
	d.Timeout, d.Control = time.Minute, func(network, address string, c syscall.RawConn) error {
		return cmp.Or(guard(network, address, c), allowed)
	}
	for i, address := range []string{"93.184.215.14", "127.0.0.1", "10.0.0.1", "169.254.169.254"} {
		d.Resolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
			ours, theirs := net.Pipe()
			go answerWith(theirs, netip.MustParseAddr(address))
			return ours, nil
		}}
		if _, err := d.Dial("tcp4", "registry.example.:443"); !errors.Is(err, []error{allowed, ssrf.ErrProhibitedIP}[min(i, 1)]) {
			t.Errorf("%s: %v", address, err)
		}
	}
}

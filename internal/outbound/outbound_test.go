package outbound

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/testkit/memnet"
)

// blackholeConn discards writes while the flag "dropping" is set, like a firewall that has lost its connection state.
type blackholeConn struct {
	net.Conn
	dropping *atomic.Bool
}

func (c blackholeConn) Write(p []byte) (int, error) {
	if c.dropping.Load() {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

func TestDeadConnectionIsReplacedAfterPingTimeout(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		server := &httptest.Server{Listener: memnet.Listen(), Config: &http.Server{Handler: http.NotFoundHandler()}, EnableHTTP2: true}
		server.StartTLS()
		defer server.Close()

		transport := NewTransport(&tls.Config{RootCAs: server.Client().Transport.(*http.Transport).TLSClientConfig.RootCAs, ServerName: "example.com"})
		defer transport.CloseIdleConnections()

		var dropping atomic.Bool
		transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
			c, err := memnet.Dial(ctx, network, address)

			// A connection that is opened after the firewall lost its state works normally.
			if err != nil || dropping.Load() {
				return c, err
			}
			return blackholeConn{c, &dropping}, nil
		}

		get := func() error {
			res, err := (&http.Client{Transport: transport, Timeout: time.Second}).Get(server.URL)
			if err != nil {
				return err
			}
			if res.ProtoMajor != 2 {
				t.Errorf("got %s, want HTTP/2", res.Proto)
			}
			return res.Body.Close()
		}

		if err := get(); err != nil {
			t.Fatal(err)
		}
		dropping.Store(true)
		if get() == nil {
			t.Fatal("a request has passed the firewall")
		}

		time.Sleep(pingAfter + pingTimeout)
		if err := get(); err != nil {
			t.Errorf("request after the ping timeout: got %v, want success on a new connection", err)
		}
	})
}

// RedactURL masks the user and password in a URL, but leaves an "@" in a path alone. RedactURLsInText does the same for every URL
// in a text.
func TestURLCredentialsAreRedacted(t *testing.T) {
	t.Parallel()
	tests := map[string]string{
		"https://anna:s3cr3t@zone.example/z": "https://xxxxx@zone.example/z",
		"https://s3cr3t@zone.example":        "https://xxxxx@zone.example",
		"https://anna:s3/cr@3t@zone.example": "https://xxxxx@zone.example",
		"anna:s3cr3t@zone.example":           "xxxxx@zone.example",
		"https://zone.example/@anna":         "https://zone.example/@anna",
		"/srv/anna@zone":                     "/srv/anna@zone",
	}

	for address, want := range tests {
		if got := RedactURL(address); got != want {
			t.Errorf("%s is shown as %s, want %s", address, got, want)
		}
	}

	const want = `http://a:1,https://xxxxx@b/@c of "ops@d"`
	if got := RedactURLsInText(`http://a:1,https://anna:s3@cr3t@b/@c of "ops@d"`); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

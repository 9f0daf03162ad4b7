package operatorcmd

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/adminrpc"
	"github.com/dcann/dcann/internal/outbound"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/registry/wire"
)

// scriptedNode is a fake admin socket that maps request URIs to response bodies. Each response takes two seconds.
type scriptedNode map[string]string

func (n scriptedNode) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	time.Sleep(2 * time.Second)
	if body, found := n[r.URL.RequestURI()]; found {
		_, _ = io.WriteString(w, body)
	} else {
		http.NotFound(w, r)
	}
}

func (n scriptedNode) client(t *testing.T, session *program.Session, timeout time.Duration) *admin {
	return &admin{app: session, Client: adminrpc.Client{Address: serveNode(t, n), Timeout: timeout}}
}

// serveNode serves n in memory, until the test ends.
func serveNode(t *testing.T, n http.Handler) (address string) {
	dial := outbound.Dial
	t.Cleanup(func() { outbound.Dial = dial })
	outbound.Dial = func(_ *net.Dialer, ctx context.Context, network, address string) (net.Conn, error) {
		return memnet.Dial(ctx, network, address)
	}
	return memnet.Serve(t, n).Listener.Addr().String()
}

func TestFullClusterCheckFailsOnlyForUnverifiableRecords(t *testing.T) {
	bad := scriptedNode{
		"/histories?after=":  `{"verified":5,"unverifiable":1,"firstBadEntry":"2026-07-02T00:00:00.000Z","next":"a"}`,
		"/histories?after=a": `{"verified":2,"unverifiable":1,"firstBadEntry":"2026-07-01T00:00:00.000Z"}`,
	}
	good := scriptedNode{
		"/histories?after=":  `{"verified":5,"next":"a"}`,
		"/histories?after=a": `{"verified":2,"unchecked":1}`,
	}

	for _, c := range []struct {
		node    scriptedNode
		timeout time.Duration
		fails   bool
		want    []string
	}{
		{bad, 0, true, []string{"unverifiable records: 2", "logged at 2026-07-01", "7 verified"}},
		{bad, 7 * time.Second, true, []string{"--timeout has passed", "unverifiable records: 1"}},
		{good, 0, false, []string{"7 verified", "1 unchecked"}},
		{good, 7 * time.Second, false, []string{"--timeout has passed", "5 verified", "all others are unchecked"}},
	} {
		c.node[wire.PathClock] = `{}`
		c.node[wire.PathCheck] = `{}`
		synctest.Test(t, func(t *testing.T) {
			var output strings.Builder
			session := &program.Session{Stdout: &output, Stderr: &output, Now: time.Now}
			op := c.node.client(t, session, c.timeout)
			err := runCheck(t.Context(), op, true)
			for _, want := range c.want {
				if (err != nil) != c.fails || !strings.Contains(fmt.Sprint(&output, err), want) {
					t.Errorf("got %v and %q, want an error: %t, and %q", err, &output, c.fails, want)
				}
			}
		})
	}
}

// Verifying a large registry's histories takes hours, and the operator of a damaged node needs the result immediately.
func TestFullClusterCheckSkipsHistoriesIfStateIsDamaged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := scriptedNode{
			wire.PathClock:      `{}`,
			wire.PathCheck:      `{"nodes":[{"name":"n1","hash":"ab","problem":"a row is damaged"}]}`,
			"/histories?after=": `{"verified":5}`,
		}
		var output strings.Builder
		session := &program.Session{Stdout: &output, Stderr: &output, Now: time.Now}
		err := runCheck(t.Context(), node.client(t, session, 0), true)

		for _, want := range []string{"NOT IN ORDER", "0 verified", "repair the cluster"} {
			if err == nil || !strings.Contains(output.String(), want) {
				t.Errorf("got %v and %q, want an error and %q", err, &output, want)
			}
		}
	})
}

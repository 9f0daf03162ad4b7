package lookup

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/labstack/echo/v5"

	serving "github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/registry/wire"
)

// A steady upload may take longer than wire.AnswerTimeout, over both HTTP/1 and HTTP/2. It may even exceed wire.BodyTimeout if
// the delay comes from the node reading slowly.
func TestSteadyUploadMayOutlastTimeouts(t *testing.T) {
	t.Parallel()

	// In each case, the pauses add up to twice the timeout under test.
	const piece, pieces = 16 << 10, 20
	for _, c := range []struct {
		what         string
		sender, node time.Duration // how long each side pauses between pieces
	}{
		{"a steady sender", 2 * wire.AnswerTimeout / pieces, 0},
		{"a slow node", 0, 2 * wire.BodyTimeout / pieces},
	} {
		for _, version := range []int{1, 2} {
			t.Run(fmt.Sprintf("%s, HTTP/%d", c.what, version), func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) {
					client := serveInMemory(t, version, readPieces(piece, c.node))
					res, err := client.Post("http://node", wire.TypeNDJSON, sendPieces(piece, pieces, c.sender))
					if err != nil {
						t.Fatal(err)
					}
					defer res.Body.Close()
					if text, err := io.ReadAll(res.Body); res.StatusCode != http.StatusOK || res.ProtoMajor != version || err != nil {
						t.Errorf("got %s %s: %s, %v, want 200 over HTTP/%d", res.Proto, res.Status, text, err, version)
					}
				})
			})
		}
	}
}

// sendPieces returns a body that arrives in count pieces, with a pause before each. Each piece has size bytes.
func sendPieces(size, count int, pause time.Duration) io.Reader {
	body, in := io.Pipe()
	go func() {
		for range count {
			time.Sleep(pause)
			if _, err := in.Write(make([]byte, size)); err != nil {
				return
			}
		}
		in.Close()
	}()
	return body
}

// readPieces returns a handler that reads the whole body, pausing after every size bytes. It responds with 408 if a read fails.
func readPieces(size int, pause time.Duration) http.HandlerFunc {
	config := Config{}.withDefaults()
	return func(w http.ResponseWriter, r *http.Request) {
		body := newTimedBody(echo.New().NewContext(r, w), &config)
		piece := make([]byte, size)
		for {
			switch _, err := io.ReadFull(body, piece); err {
			case nil:
				time.Sleep(pause)
			case io.EOF:
				return
			default:
				http.Error(w, err.Error(), http.StatusRequestTimeout)
				return
			}
		}
	}
}

// serveInMemory serves handler over an in-memory network, with a node's timeouts, and returns a client. Both use synctest's
// clock.
func serveInMemory(t *testing.T, version int, handler http.HandlerFunc) *http.Client {
	protocols := new(http.Protocols)
	protocols.SetHTTP1(version == 1)
	protocols.SetUnencryptedHTTP2(version == 2)
	server := serving.NewHTTPServer(handler, slog.New(slog.DiscardHandler))
	server.Protocols = protocols
	l := memnet.Listen()
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(l) })
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return memnet.Dial(ctx, network, l.Addr().String())
	}

	transport := &http.Transport{Protocols: protocols, DialContext: dial}
	t.Cleanup(func() {
		transport.CloseIdleConnections()
		_ = server.Close()
		serving.Wait()
	})
	return &http.Client{Transport: transport}
}

// Command echo is the baseline for the benchmarks (scripts/bench/README.md). It is a bare Echo handler that sends the same
// response as a node, headers included, without looking anything up. It fetches a sample response from the node once, at startup.
//
//	echo -node http://127.0.0.1:7400 -id did:dcann:xz:b… -listen 127.0.0.1:7499
//
// It responds to GET /1.0/identifiers/:did with that sample. It prints its address when it is ready, and exits on SIGTERM.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"net"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/testkit/probe"
)

// sample is a response recorded from a node.
type sample struct {
	status int
	header http.Header
	body   []byte
}

// hop holds the names of the headers that net/http adds by itself, both in the node and in this program.
var hop = []string{"Date", "Content-Length", "Connection", "Transfer-Encoding"}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "echo:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string) error {
	flags := flag.NewFlagSet("echo", flag.ExitOnError)
	node := flags.String("node", "", "base URL of the node whose answer is copied")
	id := flags.String("id", "", "the passport whose answer is copied")
	listen := flags.String("listen", "127.0.0.1:0", "address")
	if err := flags.Parse(args); err != nil {
		return err
	}

	resolved, err := fetch(ctx, *node+"/1.0/identifiers/"+*id)
	if err != nil {
		return err
	}
	e := echo.New()
	e.GET("/1.0/identifiers/:did", resolved.serve)

	listener, err := net.Listen("tcp", *listen)
	if err != nil {
		return err
	}
	server := &http.Server{Handler: e, ReadHeaderTimeout: 5 * time.Second}
	fmt.Println("http://" + listener.Addr().String())
	context.AfterFunc(ctx, func() { _ = server.Close() })
	err = server.Serve(listener)
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return err
}

// serve writes the sample in response to any request.
func (s *sample) serve(c *echo.Context) error {
	w := c.Response()
	maps.Copy(w.Header(), s.header)
	w.WriteHeader(s.status)
	_, err := w.Write(s.body)
	return err
}

func fetch(ctx context.Context, url string) (*sample, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	// The load generator sends the same header. Without it, Go would request gzip.
	request.Header.Set("Accept-Encoding", "identity")
	answer, body, err := probe.ReadResponse(http.DefaultClient.Do(request))
	if err != nil {
		return nil, err
	}
	if answer.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the node answered %d, expected 200: %.300s", answer.StatusCode, body)
	}

	header := answer.Header
	maps.DeleteFunc(header, func(name string, _ []string) bool { return slices.Contains(hop, name) })
	// Let net/http set Content-Length for a short body, as the node does. Setting it here would add a ninth entry to the header
	// map. That would make this handler slower than the node's, because a Go map is fastest with up to eight entries.
	const autoLengthBytes = 2048
	if len(answer.TransferEncoding) == 0 && len(body) > autoLengthBytes {
		header["Content-Length"] = []string{fmt.Sprint(len(body))}
	}
	return &sample{status: answer.StatusCode, header: header, body: body}, nil
}

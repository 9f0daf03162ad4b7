//go:build e2e && linux

package custody

import (
	"bytes"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"net/http/httputil"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// This file has the proxy in front of each vault, which can pause a request so that a fault hits at an exact point.

// moment is a point in the life of a request.
type moment string

const (
	arrived  moment = "before the gate has the request"
	halfway  moment = "when the gate has half of the request"
	sent     moment = "while the gate works on the request"
	answered moment = "before the answer arrives"
)

// A breakpoint pauses one of a command's requests at a given moment, and calls onHit. The command's own progress triggers the
// breakpoint, so no fault depends on the speed of the machine.
type breakpoint struct {
	wants  func(body []byte) bool // called for each mutating request, until it returns true
	moment moment
	onHit  func(client *proc.Process, at *gate, request string) (proceed bool)

	triggered atomic.Bool
	reached   chan func(*proc.Process)
}

// The method watch runs a command to completion, and calls a.onHit if the command reaches the breakpoint. It returns the
// command's log.
func (r *run) watch(cmd *exec.Cmd, a *breakpoint) string {
	var reached chan func(*proc.Process)
	if a != nil {
		reached = make(chan func(*proc.Process))
		a.reached = reached
	}

	for _, v := range r.vaults {
		v.breakpoint.Store(a)
	}
	p, err := proc.Launch(cmd)
	r.must(err)
	defer p.Close()

	hung := time.After(2 * testkit.WaitTimeout)
	for {
		select {
		case <-hung:
			r.fail(stuck, "a command does not end: %s", p.Describe())
		case onHit := <-reached:
			onHit(p)
		case <-p.Done():
			return p.CapturedOutput()
		}
	}
}

// hold asks the run's goroutine to call a.onHit, and reports whether the paused request may proceed.
func (a *breakpoint) hold(request *http.Request, at *gate) bool {
	proceed := make(chan bool, 1)
	select {
	case a.reached <- func(client *proc.Process) {
		defer close(proceed) // releases the paused request even if onHit fails the run
		proceed <- a.onHit(client, at, request.Method+" "+request.URL.Path)
	}:
		return <-proceed
	case <-request.Context().Done():
		return false
	}
}

// listen starts the vault's proxy, and returns its URL.
func (v *vault) listen(t *testing.T) string {
	proxy := &httputil.ReverseProxy{
		Rewrite:      func(*httputil.ProxyRequest) {},
		Transport:    v,
		ErrorLog:     log.New(io.Discard, "", 0),
		ErrorHandler: func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) },
	}
	server := httptest.NewServer(proxy)
	t.Cleanup(server.Close)
	return strings.Replace(server.URL, "127.0.0.1", "localhost", 1) + "/"
}

var errCut = errors.New("the run has cut the request off")

// RoundTrip forwards a request to the gate that is currently serving.
func (v *vault) RoundTrip(request *http.Request) (_ *http.Response, err error) {
	g := v.serving.Load()
	a := v.breakpoint.Load()
	request.URL.Scheme = "http"
	request.URL.Host = g.address
	if a == nil || request.Method == http.MethodGet || strings.HasSuffix(request.URL.Path, "/dcann/token") {
		return client.Transport.RoundTrip(request)
	}

	var body []byte
	if request.Body != nil {
		if body, err = io.ReadAll(request.Body); err != nil {
			return nil, err
		}
		request.Body = io.NopCloser(bytes.NewReader(body))
	}
	if !a.wants(body) || a.triggered.Swap(true) {
		return client.Transport.RoundTrip(request)
	}
	return a.intercept(request, body, g)
}

// intercept forwards the request up to the breakpoint's moment, and pauses there.
func (a *breakpoint) intercept(request *http.Request, body []byte, g *gate) (*http.Response, error) {
	switch {
	case a.moment == answered:
		answer, err := client.Transport.RoundTrip(request)
		if err == nil {
			_ = answer.Body.Close()
			a.hold(request, g)
		}
		return nil, errCut
	case a.moment == arrived || len(body) == 0 && a.moment == halfway:
		if !a.hold(request, g) {
			return nil, errCut
		}
		return client.Transport.RoundTrip(request)
	}

	// The breakpoint is hit once the transport has written the part of the request that precedes the pause.
	onHit := sync.OnceFunc(func() { a.hold(request, g) })
	traced := request.WithContext(httptrace.WithClientTrace(request.Context(),
		&httptrace.ClientTrace{WroteRequest: func(httptrace.WroteRequestInfo) { go onHit() }}))
	if a.moment == halfway {
		firstHalf := bytes.NewReader(body[:len(body)/2])
		traced.Body = io.NopCloser(io.MultiReader(firstHalf, readerFunc(onHit), iotest.ErrReader(errCut)))
	}
	if answer, err := client.Transport.RoundTrip(traced); err == nil {
		_ = answer.Body.Close()
	}

	onHit()
	return nil, errCut
}

// readerFunc is an empty reader that calls a function when it is read.
type readerFunc func()

func (f readerFunc) Read([]byte) (int, error) {
	f()
	return 0, io.EOF
}

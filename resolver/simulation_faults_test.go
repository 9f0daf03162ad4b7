package resolver_test

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
)

type faultKind string

const (
	noResponse  faultKind = "no response"
	frozen      faultKind = "frozen" // no response, and new connections get no TLS handshake
	bodyStall   faultKind = "stall in the body"
	reset       faultKind = "reset"
	slowBody    faultKind = "slow body"
	rateLimit   faultKind = "429"
	badGateway  faultKind = "502"
	proxy404    faultKind = "a proxy's 404"
	lagging     faultKind = "lagging"
	switchedOff faultKind = "switched off" // connections are reset and refused
)

var (
	outageKinds = []faultKind{noResponse, frozen, badGateway, proxy404, switchedOff}
	faultKinds  = slices.Concat(outageKinds, []faultKind{bodyStall, reset, slowBody, rateLimit, lagging})
)

const forever = 24 * time.Hour

// fault is one entry of a run's fault schedule.
type fault struct {
	kind faultKind
	// The field "servers" is a prefix of server names. "xz" selects a country, "xz1" selects one of its nodes, and "" selects all
	// servers, including the witness.
	servers     string
	from, until time.Time
	share       float64 // fraction of requests affected; if it is 1, new connections are affected too
	nth         int     // if not 0, only the nth request is affected
	retryAfter  int     // Retry-After of a 429 response, in seconds; the default is 1

	seen   int
	struck string // the first request that the fault affected
}

func (f *fault) String() string {
	return fmt.Sprintf("%s at %q from %s for %s, share %.1f, request %d; first struck %.60q",
		f.kind, f.servers, f.from.Format("04:05.0"), f.until.Sub(f.from), f.share, f.nth, f.struck)
}

func (f *fault) covers(server string) bool {
	return strings.HasPrefix(server, f.servers) && !time.Now().Before(f.from) && time.Now().Before(f.until)
}

// schedule adds a fault that affects all requests to the given servers, starting now.
func (n *network) schedule(kind faultKind, servers string, lasts time.Duration) {
	n.add(fault{kind: kind, servers: servers, from: time.Now(), until: time.Now().Add(lasts), share: 1})
}

func (n *network) add(f fault) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.faults = append(n.faults, &f)
}

// faultOf returns the fault that affects a request, or the zero fault if there is none.
func (n *network) faultOf(server string, r *http.Request) fault {
	n.mu.Lock()
	defer n.mu.Unlock()

	for _, f := range n.faults {
		if !f.covers(server) {
			continue
		}
		f.seen++
		if f.seen == f.nth || n.random.Float64() < f.share {
			f.struck = cmp.Or(f.struck, server+r.URL.Path)
			return *f
		}
	}
	return fault{}
}

func (n *network) has(kind faultKind, server string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.ContainsFunc(n.faults, func(f *fault) bool { return f.kind == kind && f.share == 1 && f.covers(server) })
}

// deliver writes a healthy server's response, altered by the fault. If the fault drops the response, the request hangs until the
// client cancels it, even after the fault has ended.
func (f fault) deliver(w http.ResponseWriter, r *http.Request, healthy *httptest.ResponseRecorder) {
	switch f.kind {
	case noResponse, frozen:
		<-r.Context().Done()
	case reset, switchedOff:
		panic(http.ErrAbortHandler)
	case rateLimit:
		w.Header().Set("Retry-After", fmt.Sprint(cmp.Or(f.retryAfter, 1)))
		rogue.WriteProblem(w, registry.Quota)
	case badGateway:
		http.Error(w, "no upstream", http.StatusBadGateway)
	case proxy404:
		http.NotFound(w, r)
	default:
		maps.Copy(w.Header(), healthy.Header())
		w.WriteHeader(healthy.Code)
		f.deliverBody(w, r, healthy.Body)
	}
}

func (f fault) deliverBody(w http.ResponseWriter, r *http.Request, body *bytes.Buffer) {
	if f.kind == bodyStall {
		w.Write(body.Next(body.Len() / 2))
		w.(http.Flusher).Flush()
		<-r.Context().Done()
		return
	}

	chunk := body.Len()/10 + 1
	for f.kind == slowBody && body.Len() > 0 && timeutil.Sleep(r.Context(), 500*time.Millisecond) {
		w.Write(body.Next(chunk))
		w.(http.Flusher).Flush()
	}
	w.Write(body.Bytes())
}

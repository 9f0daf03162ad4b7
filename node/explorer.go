package node

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/apps/explorer"
	"github.com/dcann/dcann/internal/plumbing/limit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
)

// explorerAnswers is how many records the explorer's resolver caches.
const explorerAnswers = 1000

// serveExplorer adds the explorer to a session's routes. With a root zone, it sees all countries as a foreign
// resolver does. Without one, it verifies this node's own proofs.
func (n *Node) serveExplorer(s *session) {
	c := explorer.Config{
		Trust:     ownLog{n, s},
		Zone:      func() *federation.Zone { return nil },
		Countries: func() []registry.Country { return []registry.Country{n.Country()} },
		Clients:   &limit.Clients{Proxies: n.config.TrustedProxies, LoopbackToo: n.config.LimitLoopback},
		Basis:     "this node itself, which is no protection against its operator",
	}
	if n.zone != nil {
		c.Trust = n.zone.Follower
		c.Zone = n.zone.Zone
		c.Countries = func() []registry.Country { return nil }
	}
	s.explored = resolver.New(c.Trust, resolver.Options{Cache: resolver.NewMemory(explorerAnswers), Backoff: true})
	c.Resolver = s.explored
	explorer.New(c).Mount(s.api)
}

// ownLog is the resolver.Trust of a node that follows no root zone, and its transport.
type ownLog struct {
	node    *Node
	session *session
}

// ownHost stands for this node in URLs. No request for it leaves the process.
const ownHost = "this-node.invalid"

func (o ownLog) Registry(ctx context.Context, country registry.Country) (resolver.Registry, error) {
	p := o.session.store.Log().Published()
	if p == nil {
		return resolver.Registry{}, &resolver.Error{Kind: resolver.Unreachable, Detail: "the registry has published no " +
			"checkpoint of its log"}
	}
	pinned, err := resolver.Pinned([]byte("log "+p.Key+"\nquorum none\n"), "http://"+ownHost)
	if err != nil {
		return resolver.Registry{}, err
	}
	r, err := pinned.Registry(ctx, country)
	if w := o.node.witnesses; w != nil && w.Names(p.Origin) {
		r.Signers = w
	}
	r.Transport = o
	return r, err
}

// RoundTrip does not enter the session again: the page that asks is in it, and a shutdown may be waiting for that page.
func (o ownLog) RoundTrip(r *http.Request) (_ *http.Response, err error) {
	if r.URL.Host != ownHost { // a request to a witness
		return o.node.transport.RoundTrip(r)
	}
	r = r.Clone(r.Context())
	r.RemoteAddr = "127.0.0.1:0"
	if r.Body == nil {
		r.Body = http.NoBody
	}
	defer r.Body.Close()
	w := &recorder{header: http.Header{}, status: http.StatusOK}
	defer func() {
		if aborted := recover(); aborted != nil { // a handler aborts by panicking, as under http.Server
			err = fmt.Errorf("the node aborted its response to the explorer: %v", aborted)
		}
	}()
	o.session.api.Handler().ServeHTTP(w, r)
	return &http.Response{StatusCode: w.status, Header: w.header, Body: io.NopCloser(&w.body), ContentLength: int64(w.body.Len()),
		Request: r}, nil
}

// recorder is an http.ResponseWriter that keeps the answer.
type recorder struct {
	header http.Header
	status int
	body   bytes.Buffer
}

func (r *recorder) Header() http.Header         { return r.header }
func (r *recorder) WriteHeader(status int)      { r.status = status }
func (r *recorder) Write(b []byte) (int, error) { return r.body.Write(b) }
func (r *recorder) Flush()                      {}

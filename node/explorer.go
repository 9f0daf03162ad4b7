package node

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/explorer"
	"github.com/dcann/dcann/resolver/explorer/apireference"
)

// This file sets up the explorer, a web page for looking up records. The page shows only results that a resolver (the verifying
// client library) has checked against a registry's signed log. The resolver needs that log's key. It gets the key from the root
// zone, or from this node if no root zone is configured.

// explorerAnswers is how many records the explorer's resolver caches.
const explorerAnswers = 1000

// serveExplorer mounts the explorer and the API reference on the API server of s. With a root zone, the explorer resolves
// the records of all countries. Without a root zone, it resolves only this registry's records.
func (n *Node) serveExplorer(s *session) {
	c := explorer.Config{
		Trust:       localTrustAndTransport{n, s},
		Zone:        func() *federation.Zone { return nil },
		Countries:   func() []registry.Country { return []registry.Country{n.Country()} },
		OnlyCountry: n.Country,
		IsOutdated:  func(id registry.ID, r *resolver.Result) bool { return isOutdated(s.store, id, r) },
		Clients:     &limit.ClientIdentifier{Proxies: n.config.TrustedProxies, LoopbackToo: n.config.LimitLoopback},
		TrustSource: "this node itself, which offers no protection against its operator",
	}
	if n.zone != nil {
		c.Trust = n.zone.Follower
		c.Zone = n.zone.Zone
		c.Countries = func() []registry.Country { return nil } // the root zone lists the countries
	}

	s.explored = resolver.New(c.Trust, resolver.Options{Cache: resolver.NewMemory(explorerAnswers), Backoff: true})
	c.Resolver = s.explored
	explorer.New(c).Mount(s.api)
	apireference.Mount(s.api, apireference.Node)
}

// isOutdated implements explorer.Config.IsOutdated.
func isOutdated(store *state.Store, id registry.ID, r *resolver.Result) bool {
	published := store.Log().CurrentPublication()
	if published == nil {
		return false
	}
	proved := r.Proof
	if own, ok := r.Proofs[id]; ok {
		proved = own
	}

	if proved.Origin == published.Origin {
		needed, err := store.Log().PublishedSizeNeededForBundle(id, proof.Query{})
		return err != nil || needed > uint64(proved.Size)
	}

	// The result is from another country, or from the log of an earlier timeline. It is outdated if this registry has the record,
	// unless the record has moved to another country.
	view, err := store.Record(id)
	return err == nil && view.Status != registry.Moved
}

// localTrustAndTransport lets the explorer resolve against this node when there is no root zone. As a resolver.Trust, it trusts
// the key of the node's own log. As an http.RoundTripper, it serves the resolver's requests in process.
type localTrustAndTransport struct {
	node    *Node
	session *session
}

// ownHost is a placeholder host name for this node. Requests for it never leave the process.
const ownHost = "this-node.invalid"

// Registry implements resolver.Trust.
func (o localTrustAndTransport) Registry(ctx context.Context, country registry.Country) (resolver.Registry, error) {
	p := o.session.store.Log().CurrentPublication()
	if p == nil {
		return resolver.Registry{}, &resolver.Error{Kind: resolver.Unreachable, Detail: "the registry has published no " +
			"checkpoint of its log"}
	}

	// Build a minimal trust file: it accepts this log's key, and requires no cosignatures of witnesses.
	pinned, err := resolver.Pinned([]byte("log "+p.Key+"\nquorum none\n"), "http://"+ownHost)
	if err != nil {
		return resolver.Registry{}, err
	}

	r, err := pinned.Registry(ctx, country)
	// If the operator's trust file (Config.Witnesses) names this log, verify against that file instead, so that the
	// witnesses' cosignatures are checked too.
	if w := o.node.witnesses; w != nil && w.Names(p.Origin) {
		r.Signers = w
	}
	r.Transport = o
	return r, err
}

// RoundTrip implements http.RoundTripper. It calls the session's API handler directly. The node's public handler would first
// acquire the session, which fails or waits during a shutdown. Acquiring the session is unnecessary, because the browser's
// request to the explorer already keeps it open.
func (o localTrustAndTransport) RoundTrip(r *http.Request) (_ *http.Response, err error) {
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

// recorder is an http.ResponseWriter that buffers the response.
type recorder struct {
	header http.Header
	status int
	body   bytes.Buffer
}

func (r *recorder) Header() http.Header         { return r.header }
func (r *recorder) WriteHeader(status int)      { r.status = status }
func (r *recorder) Write(b []byte) (int, error) { return r.body.Write(b) }
func (r *recorder) Flush()                      {}

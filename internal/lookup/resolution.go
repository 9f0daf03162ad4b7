package lookup

import (
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/requestlog"
	"github.com/dcann/dcann/internal/view"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// This file serves W3C DID Resolution. Resolving turns a DID into its document. Dereferencing turns a DID URL into a part of the
// document, such as one key, or into a redirect to a service.

// representations holds the Content-Type and two JSON-LD contexts for each representation. The field "context" is the context of
// a whole document, and "part" is the context of a key or a service that is sent alone.
var representations = [...]struct {
	contentType   []string
	context, part string
}{
	asResolution:   {[]string{wire.TypeResolution}, wire.ContextDID, ""},
	asDID:          {[]string{wire.TypeDID}, wire.ContextDID, wire.ContextDIDPart},
	asDIDJSON:      {[]string{wire.TypeDIDJSON}, "", ""},
	asDIDLD:        {[]string{wire.TypeDIDLD}, wire.ContextLD, wire.ContextLDPart},
	asDereferenced: {[]string{wire.TypeDereferenced}, wire.ContextDID, wire.ContextDIDPart},
}

var valueVaryAccept = []string{"Accept"}

// resolveHandlers serve the lookups that nodes and resolvers share: DID Resolution, records, JWK Sets and batches.
type resolveHandlers struct {
	*Resources
	records RecordSource
	cache   *cache // nil: nothing is cached
}

// The method identifier serves GET /1.0/identifiers/{did}: DID Resolution and dereferencing (W3C DID Resolution v1). It first
// tries the hot path, which handles a plain DID whose response is cached.
func (s *resolveHandlers) identifier(c *echo.Context) error {
	r := c.Request()
	target := identifierText(r)
	if as, ok := quickAccept(r.Header["Accept"]); ok && r.URL.RawQuery == "" {
		// TryBarrier fails if the data is not fresh enough. s.resolve then waits for newer data, or returns an error.
		if at, ok := s.records.TryBarrier(); ok {
			const fresh = false // without a query, the client cannot demand the newest data
			if a, ok := s.cached(registry.ID(target), as, fresh); ok {
				s.metrics.hits.Inc()
				return s.send(c, a, at)
			}
		}
	}
	return s.resolve(c, target, nil)
}

// postIdentifier serves POST /1.0/identifiers/{did}. It works like the GET handler, but also reads options from a JSON body. The
// request may lack a Content-Type, as in the specification's examples.
func (s *resolveHandlers) postIdentifier(c *echo.Context) error {
	r := c.Request()
	body, err := s.ReadBody(c, wire.MaxOptions, nil)
	if err != nil {
		return err
	}
	if len(body) > 0 && r.Header.Get("Content-Type") != "" {
		if err := CheckContentType(r, wire.TypeResolution, wire.TypeDereferenced, wire.TypeJSON); err != nil {
			return err
		}
	}
	return s.resolve(c, identifierText(r), body)
}

// identifierMissing serves /1.0/identifiers without a DID. It responds with the specification's INVALID_DID error.
func (s *resolveHandlers) identifierMissing(c *echo.Context) error { return s.resolve(c, "", nil) }

// identifierText returns the part of the path after wire.PathIdentifiers, decoded once. The result is a DID, or a whole DID URL
// that was encoded to fit into a path.
func identifierText(r *http.Request) string { return r.URL.Path[len(wire.PathIdentifiers):] }

// The method resolve parses and serves a request for a DID or DID URL. The body can hold options in addition to those in the
// query.
func (s *resolveHandlers) resolve(c *echo.Context, target string, body []byte) error {
	r := c.Request()
	req, rerr := parseResolution(target, r.URL.RawQuery, body, r.Header["Accept"])
	if rerr != nil {
		// If the error is "not found", the response gets freshness headers.
		return s.records.AsOf().SetHeadersIfNotFound(c, rerr)
	}

	if req.plainJSON {
		labelAsJSON(ResponseOf(c))
	}
	// A request with min_index may wait for that index, so do not log it as slow. describeRequest handles a min_index in the
	// query, but does not see one in the body.
	if req.fresh.MinIndex.Number() > 0 {
		requestlog.SuppressSlowRequestLog(ResponseOf(c).ResponseWriter)
	}

	err := s.answer(c, req)
	if err == nil {
		return nil
	}
	if rerr, ours := errors.AsType[*resolutionError](err); ours {
		return req.refusal(rerr)
	}

	// Use the error format of DID Resolution where the specification has a code for the error. The specification has no code for
	// a DID of another country, a timeout or a rate limit. Those errors are sent as problem documents (RFC 9457): see
	// problemBody.
	switch registry.KindOf(err) {
	case registry.NotFound:
		return req.refusal(refused(wire.DIDNotFound, err.Error()))
	case registry.Internal:
		return req.refusal(&resolutionError{code: wire.InternalError, cause: err})
	}
	c.Set(failedResolutionKey, req)
	return err
}

// labelAsJSON makes application/json the media type of a successful response.
func labelAsJSON(w *echo.Response) {
	w.Before(func() {
		if w.Status == http.StatusOK {
			w.Header()["Content-Type"] = ValueJSON
		}
	})
}

// The method answer sends the response to a valid request, from the cache if possible.
func (s *resolveHandlers) answer(c *echo.Context, req *resolution) (err error) {
	defer recoverAsError(&err)
	at, err := s.records.ReadBarrier(c.Request().Context(), req.fresh)
	if err != nil {
		return err
	}

	fresh := req.noCache || req.fresh.Consistency == wire.Linearizable
	if req.cacheable() {
		if a, ok := s.cached(req.id, req.as, fresh); ok {
			s.metrics.hits.Inc()
			return s.send(c, a, at)
		}
	}

	v, err := s.records.View(c.Request(), Query{ID: req.id, Version: req.versionID, Time: req.versionTime, Fresh: fresh,
		Hint: req.hint, ForDocument: true, HidesStaleness: !req.redirects(), NoMetadata: req.isBare()})
	if err != nil {
		return at.SetHeadersIfNotFound(c, err)
	}
	v.ByTime = req.versionTime != 0
	if v.Status == registry.Moved {
		return movedAway(v)
	}

	now := s.records.Now()
	if v.Status != registry.Active { // the status of the requested version
		return s.send(c, deactivated(req, v, now), at)
	}
	if req.partial() {
		err := s.dereference(c, req, v, at, now)
		at = s.proved(at, v.Proof) // a resolver takes the freshness headers from its proof
		return at.SetHeadersIfNotFound(c, err)
	}

	buffer := takeRenderBuffer()
	defer buffer.release()
	a := renderResolution(buffer[:0], req.as, v, now)
	if req.cacheable() {
		s.metrics.misses.Inc()
		if s.shouldCache(req.id, req.as) {
			s.putCached(req.id, req.as, a)
		}
	}
	return s.send(c, a, at)
}

// movedAway returns the error for a passport that has moved. Its kind is Misdirected.
func movedAway(v *view.Record) error {
	return &registry.Error{Kind: registry.Misdirected, Country: v.To, Detail: fmt.Sprintf("%s has moved to country %s", v.ID, v.To)}
}

// renderResolution renders the document of v. It appends to body, which is empty.
func renderResolution(body []byte, as representation, v *view.Record, now registry.Millis) *rendered {
	form := &representations[as]
	switch as {
	case asResolution:
		body = appendDocument(append(body, `{"didDocument":`...), v, form.context, "")
		body = append(body, `,"didResolutionMetadata":{"contentType":"`+wire.TypeDID+`"},"didDocumentMetadata":`...)
		body = append(appendDocumentMetadata(body, v, now), '}')
	case asDereferenced:
		body = dereferenced(appendDocument(body, v, form.context, ""), v, now)
	default:
		body = appendDocument(body, v, form.context, "")
	}
	return newRenderedDocument(form.contentType, body, v, now)
}

// newRenderedDocument calls newRendered for v's DID document, or a part of it. On a node, it also adds the Dcann-Incomplete
// header. (A resolver derives that header from its proof.) The ETag covers the header, because a 304 cannot remove a header from
// a client's cache.
func newRenderedDocument(contentType []string, body []byte, v *view.Record, now registry.Millis) *rendered {
	a := newRendered(http.StatusOK, contentType, valueVaryAccept, body, v, now)
	if why := MissingServiceReason(v); why != "" && v.Proof == nil {
		a.incomplete = []string{string(why)}
		a.etag = []string{etagOf(slices.Concat(body, []byte(why)), nil)}
	}
	return a
}

// RenderResolutionResult returns the result of DID Resolution for v, as a server would send it at the given time.
func RenderResolutionResult(v *view.Record, now registry.Millis) []byte {
	if v.Status != registry.Active {
		return deactivated(new(resolution), v, now).body
	}
	return renderResolution(nil, asResolution, v, now).body
}

// The function deactivated returns the 410 response for a deactivated or erased record, whichever media type was requested.
func deactivated(req *resolution, v *view.Record, now registry.Millis) *rendered {
	as := asResolution
	body := append([]byte(nil), `{"didDocument":null,"didResolutionMetadata":{},"didDocumentMetadata":`...)
	if req.dereferences() {
		as = asDereferenced
		body = append(body[:0], `{"dereferencingMetadata":{},"contentStream":null,"contentMetadata":`...)
	}
	body = append(appendDocumentMetadata(body, v, now), '}')
	return newRendered(http.StatusGone, representations[as].contentType, valueVaryAccept, body, v, now)
}

// render returns the body of an error of DID Resolution (wire.ResolutionError), and its media type.
func (e *resolutionError) render() (contentType string, body []byte, err error) {
	metadata := wire.ResolutionMetadata{Error: e.code.Error(e.detail)}
	if e.dereferences {
		body, err = wire.Encode(wire.Dereferencing{Metadata: metadata})
		return wire.TypeDereferenced, body, err
	}
	body, err = wire.Encode(wire.Resolution{Metadata: metadata})
	return wire.TypeResolution, body, err
}

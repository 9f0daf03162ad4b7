package api

import (
	"errors"
	"net/http"

	"github.com/labstack/echo/v4"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
	"github.com/dcann/dcann/registry/wire"
)

// representations holds the Content-Type of each representation, and its JSON-LD contexts: one for a
// document, and one for a part that stands alone.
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

// identifier answers GET /1.0/identifiers/{did}: DID Resolution and dereferencing (W3C DID Resolution v1). It
// begins with the hot path: a plain DID whose answer is in the cache.
func (s *Server) identifier(c echo.Context) error {
	r := c.Request()
	target := identifierText(r)
	if r.URL.RawQuery == "" {
		if as, ok := quickAccept(r.Header["Accept"]); ok && s.cluster.Bounded() == nil { // otherwise resolve decides
			at := s.asOf()
			if a, ok := s.cached(registry.ID(target), as); ok {
				s.metrics.hits.Inc()
				return s.send(c, a, at)
			}
		}
	}
	return s.resolve(c, target, nil)
}

// postIdentifier answers POST /1.0/identifiers/{did}. It does what identifier does, with options from a JSON
// body. The request may lack a Content-Type, as in the specification's examples.
func (s *Server) postIdentifier(c echo.Context) error {
	r := c.Request()
	body, err := s.readBody(c, wire.MaxOptions, nil)
	if err != nil {
		return err
	}
	if len(body) > 0 && r.Header.Get("Content-Type") != "" {
		if err := expectType(r, wire.TypeResolution, wire.TypeDereferenced, wire.TypeJSON); err != nil {
			return err
		}
	}
	return s.resolve(c, identifierText(r), body)
}

// identifierMissing answers the path that has neither a DID nor the slash before it.
func (s *Server) identifierMissing(c echo.Context) error { return s.resolve(c, "", nil) }

// identifierText returns the rest of the path after the prefix, decoded once. It is a DID, or a whole DID URL
// that was encoded to fit into a path.
func identifierText(r *http.Request) string { return r.URL.Path[len(wire.PathIdentifiers):] }

// resolve answers a DID or a DID URL. body holds options in addition to the ones in the query.
func (s *Server) resolve(c echo.Context, target string, body []byte) error {
	r := c.Request()
	req, rerr := parseResolution(target, r.URL.RawQuery, body, r.Header["Accept"])
	if rerr != nil {
		return s.asOf().failed(c, rerr)
	}
	err := s.answer(c, req)
	if err == nil {
		return nil
	}
	if rerr, ours := errors.AsType[*resolutionError](err); ours {
		return req.refusal(rerr)
	}
	// An error for which DID Resolution has a code is told in its format. Other errors are not: another
	// country, a time-out, a quota.
	switch registry.KindOf(err) {
	case registry.NotFound:
		return req.refusal(refused(wire.DIDNotFound, err.Error()))
	case registry.Internal:
		return req.refusal(&resolutionError{code: wire.InternalError, cause: err})
	}
	return err
}

func (s *Server) answer(c echo.Context, req *resolution) (err error) {
	defer recovered(&err)
	at, err := s.gate(c.Request().Context(), req.fresh)
	if err != nil {
		return err
	}
	if req.plain() {
		if a, ok := s.cached(req.id, req.as); ok {
			s.metrics.hits.Inc()
			return s.send(c, a, at)
		}
	}
	v, err := s.viewFor(req)
	if err != nil {
		return at.failed(c, err)
	}
	now := s.now()
	if v.Status != registry.Active { // at the version that was asked for
		return s.send(c, deactivated(req, v, now), at)
	}
	if req.partial() {
		return at.failed(c, s.dereference(c, req, v, at, now))
	}
	a := renderResolution(req.as, v, now)
	if req.plain() {
		s.metrics.misses.Inc()
		if s.worthKeeping(req.id, req.as) {
			s.keep(req.id, req.as, a)
		}
	}
	return s.send(c, a, at)
}

func (s *Server) viewFor(req *resolution) (*state.View, error) {
	if err := s.checkHome(req.id); err != nil {
		return nil, err
	}
	switch {
	case req.versionID != "":
		return s.state.RecordAtVersion(req.id, req.versionID)
	case req.versionTime != 0:
		return s.state.RecordAtTime(req.id, req.versionTime)
	}
	return s.state.Record(req.id)
}

// Resolution returns the result of DID Resolution for a view, as a node sends it. So a document that was made
// from a proof is the same as the node's.
func Resolution(v *state.View, now registry.Millis) []byte {
	if v.Created == 0 { // a proof of erasure has no times
		return []byte(`{"didDocument":null,"didResolutionMetadata":{},"didDocumentMetadata":{"deactivated":true}}`)
	}
	if v.Status != registry.Active {
		return deactivated(new(resolution), v, now).body
	}
	return renderResolution(asResolution, v, now).body
}

// renderResolution renders the document of v.
func renderResolution(as representation, v *state.View, now registry.Millis) *rendered {
	form := &representations[as]
	body := make([]byte, 0, sizeHint(v))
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
	return newRendered(http.StatusOK, form.contentType, valueVaryAccept, body, v, now)
}

// deactivated returns the answer for a record that no longer has a document. It is 410, whatever the client
// asked for.
func deactivated(req *resolution, v *state.View, now registry.Millis) *rendered {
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
	told := e.code.Error(e.detail)
	if e.dereferences {
		body, err = wire.Encode(wire.Dereferencing{Metadata: wire.ResolutionMetadata{Error: told}})
		return wire.TypeDereferenced, body, err
	}
	body, err = wire.Encode(wire.Resolution{Metadata: wire.ResolutionMetadata{Error: told}})
	return wire.TypeResolution, body, err
}

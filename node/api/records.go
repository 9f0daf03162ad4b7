package api

import (
	"net/http"
	"net/url"

	"github.com/labstack/echo/v4"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
)

// record answers GET /v1/records/{did}.
func (s *Server) record(c echo.Context) error {
	did, err := didParam(c)
	if err != nil {
		return err
	}
	_, fresh, err := readQuery(c.Request())
	if err != nil {
		return err
	}
	at, err := s.gate(c.Request().Context(), fresh)
	if err != nil {
		return err
	}
	a, err := s.recordAnswer(did)
	if err != nil {
		return at.failed(c, err)
	}
	return s.send(c, a, at)
}

// recordAnswer returns the rendered record whose identifier is did. The error's kind is Invalid, NotFound,
// Misdirected or Unavailable.
func (s *Server) recordAnswer(did string) (*rendered, error) {
	if a, ok := s.cached(registry.ID(did), asRecord); ok {
		s.metrics.hits.Inc()
		return a, nil
	}
	id, err := registry.ParseID(did)
	if err != nil {
		return nil, err
	}
	v, err := s.view(id)
	if err != nil {
		return nil, err
	}
	s.metrics.misses.Inc()
	now := s.now()
	a := newRendered(http.StatusOK, valueJSON, nil, appendRecord(make([]byte, 0, sizeHint(v)), v, now), v, now)
	if s.worthKeeping(id, asRecord) {
		s.keep(id, asRecord, a)
	}
	return a, nil
}

// sizeHint returns about how long the text of v will be, so that rendering allocates only once.
func sizeHint(v *state.View) int {
	return 640 + len(v.RecordJSON) + 300*len(v.Keys) + 640*len(v.Strands)
}

// view returns the newest state of id if id belongs to this country. The error's kind is NotFound,
// Misdirected or Unavailable.
func (s *Server) view(id registry.ID) (*state.View, error) {
	if err := s.checkHome(id); err != nil {
		return nil, err
	}
	return s.state.Record(id)
}

// checkHome refuses an identifier that belongs to another country, and names that country (DESIGN 3, 12). The
// error's kind is Misdirected, or Unavailable if there is no policy yet.
func (s *Server) checkHome(id registry.ID) error {
	p := s.state.Policy()
	if p == nil {
		return s.noPolicy()
	}
	return s.state.Home().Check(id, p.Country)
}

// idParam returns the identifier in the path. The error's kind is Invalid.
func idParam(c echo.Context) (registry.ID, error) {
	did, err := didParam(c)
	if err != nil {
		return "", err
	}
	return registry.ParseID(did)
}

// didParam returns the identifier in the path, decoded.
func didParam(c echo.Context) (string, error) {
	did := c.Param("did")
	if c.Request().URL.RawPath == "" {
		return did, nil // echo routed by the decoded path
	}
	plain, err := url.PathUnescape(did)
	if err != nil {
		return "", invalid("identifier in the path: %.80v", err)
	}
	return plain, nil
}

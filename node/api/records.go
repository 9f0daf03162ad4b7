package api

import (
	"net/http"
	"net/url"

	"github.com/labstack/echo/v4"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
	"github.com/dcann/dcann/registry/wire"
)

// record answers GET /v1/records/{did}.
func (s *resolveHandlers) record(c echo.Context) error {
	did, err := didParam(c)
	if err != nil {
		return err
	}
	q, fresh, err := readQuery(c.Request(), wire.ParamHint)
	if err != nil {
		return err
	}
	hint, err := parseHint(q)
	if err != nil {
		return err
	}
	at, err := s.records.readBarrier(c.Request().Context(), fresh)
	if err != nil {
		return err
	}
	a, err := s.recordAnswer(c.Request(), did, fresh.level == wire.Linearizable, hint)
	if err != nil {
		return at.failed(c, err)
	}
	return s.send(c, a, at)
}

// recordAnswer returns the rendered record whose identifier is did. The error's kind is Invalid, NotFound,
// Misdirected or Unavailable.
func (s *resolveHandlers) recordAnswer(r *http.Request, did string, fresh bool, hint registry.Country) (*rendered, error) {
	if a, ok := s.cached(registry.ID(did), asRecord, fresh); ok {
		s.metrics.hits.Inc()
		return a, nil
	}
	id, err := registry.ParseID(did)
	if err != nil {
		return nil, err
	}
	v, err := s.records.view(r, wanted{id: id, fresh: fresh, hint: hint})
	if err != nil {
		return nil, err
	}
	s.metrics.misses.Inc()
	now := s.records.now()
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
		return "", invalid("invalid identifier in the path: %.80v", err)
	}
	return plain, nil
}

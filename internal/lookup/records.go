package lookup

import (
	"net/http"
	"net/url"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/view"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// The method record serves GET /v1/records/{did}.
func (s *resolveHandlers) record(c *echo.Context) error {
	q, fresh, err := ParseReadQuery(c.Request(), wire.ParamHint)
	if err != nil {
		return err
	}
	return s.serveRecord(c, q, fresh, asRecord, renderRecord)
}

// recordRenderer renders a record in one representation, as of the given time. It appends the body to buffer, which is empty.
type recordRenderer func(buffer []byte, v *view.Record, now registry.Millis) (*rendered, error)

func renderRecord(buffer []byte, v *view.Record, now registry.Millis) (*rendered, error) {
	body := AppendRecord(buffer, v, now)
	return newRendered(http.StatusOK, ValueJSON, nil, body, v, now), nil
}

// serveRecord responds with the record named in the path, in the given representation. It first waits until the data meets the
// requested freshness. It then sends the cached response, or calls the "render" callback on a cache miss.
func (s *resolveHandlers) serveRecord(c *echo.Context, q url.Values, fresh RequiredFreshness, as representation, render recordRenderer) error {
	r := c.Request()
	did, err := didParam(c)
	if err != nil {
		return err
	}
	hint, err := parseHint(q)
	if err != nil {
		return err
	}

	at, err := s.records.ReadBarrier(r.Context(), fresh)
	if err != nil {
		return err
	}
	linearizable := fresh.Consistency == wire.Linearizable
	// The cache has only valid identifiers, so this lookup can use the identifier without parsing it.
	if a, ok := s.cached(registry.ID(did), as, linearizable); ok {
		s.metrics.hits.Inc()
		return s.send(c, a, at)
	}

	id, err := registry.ParseID(did)
	if err != nil {
		return err
	}
	v, err := s.records.View(r, Query{ID: id, Fresh: linearizable, Hint: hint, HidesStaleness: as != asRecord, KeysOnly: as != asRecord})
	if err != nil {
		return at.SetHeadersIfNotFound(c, err)
	}
	s.metrics.misses.Inc()

	buffer := takeRenderBuffer()
	defer buffer.release()
	a, err := render(buffer[:0], v, s.records.Now())
	if err != nil {
		return err
	}
	if s.shouldCache(id, as) {
		s.putCached(id, as, a)
	}
	return s.send(c, a, at)
}

// ParseIDParam returns the identifier in the path. The error's kind is Invalid.
func ParseIDParam(c *echo.Context) (registry.ID, error) {
	did, err := didParam(c)
	if err != nil {
		return "", err
	}
	return registry.ParseID(did)
}

// didParam returns the identifier in the path, decoded.
func didParam(c *echo.Context) (string, error) {
	did := c.Param("did")
	if c.Request().URL.RawPath == "" {
		return did, nil // the Echo router has already decoded the path
	}
	plain, err := url.PathUnescape(did)
	if err != nil {
		return "", InvalidRequestf("invalid identifier in the path: %.80v", err)
	}
	return plain, nil
}

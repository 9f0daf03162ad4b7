package api

import (
	"net/http"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// A strand is an entry of a passport that points to data in a vault. The signed record has only a digest of each strand. The
// strand itself, with its salt, is a separate SD-JWT disclosure.

// paramEarlier is the query parameter that adds the disclosures of the passport's earlier versions to the response. The holder
// needs these disclosures, because a key recovery can restore an earlier version.
const paramEarlier = "earlier"

// The method private handles POST /v1/records/{did}/private. It returns all strands of a passport to the holder, including the
// private ones. The body is a request signed by the holder (registry.Ask). The response is never cached.
func (s recordHandlers) private(c *echo.Context) error {
	id, err := lookup.ParseIDParam(c)
	if err != nil {
		return err
	}
	q, fresh, err := lookup.ParseReadQuery(c.Request(), paramEarlier)
	if err != nil {
		return err
	}
	earlier, err := lookup.ParseBool(q, paramEarlier, false)
	if err != nil {
		return err
	}

	ask, err := s.readAsk(c)
	if err != nil {
		return err
	}
	if ask.Iss != id {
		return lookup.InvalidRequestf("the signed request's issuer (iss) is %s: expected the identifier in the path, %s", ask.Iss, id)
	}

	at, err := s.ReadBarrier(c.Request().Context(), fresh)
	if err != nil {
		return err
	}
	if s.state.Policy() == nil {
		return s.noPolicy()
	}

	// Validate the request's age against this node's clock, not s.Now(). The result of s.Now() can be far ahead of the holder's
	// clock, because it follows the time of the newest entry, and entry times never decrease.
	v, err := s.state.RecordWithPrivateStrands(ask, registry.MillisOf(s.config.Clock.Now()))
	if err != nil {
		return at.SetHeadersIfNotFound(c, err)
	}
	if !earlier {
		v.Earlier = nil
	}

	h := c.Response().Header()
	lookup.SetCommonHeaders(h)
	at.SetHeaders(h)
	h.Set("Cache-Control", "private, no-store")
	return c.Blob(http.StatusOK, wire.TypeJSON, lookup.AppendPrivateRecord(nil, v, s.Now()))
}

// readAsk reads the signed request and verifies its signature. At most one verification per CPU runs at a time.
func (s recordHandlers) readAsk(c *echo.Context) (*registry.Ask, error) {
	body, err := s.readSigned(c, wire.TypeStatement, wire.MaxStatement, nil)
	if err != nil {
		return nil, err
	}
	s.parseTokens <- struct{}{}
	defer func() { <-s.parseTokens }()
	return registry.ParseAsk(jws.Normalize(body))
}

package lookup

import (
	_ "embed"
	"net/http"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/view"
	"github.com/dcann/dcann/registry/wire"
)

// termsPage documents the JSON-LD terms of wire.Namespace. The HTML "id" of each heading is the term itself, so that a term's IRI
// leads to its definition.
//
//go:embed ns.html
var termsPage []byte

// contextFile is the JSON-LD context document that defines the terms of wire.Namespace.
const contextFile = `{"@context":` + wire.ContextTerms + "}\n"

// static returns a handler that serves a fixed body.
func (s *resolveHandlers) static(mediaType string, text []byte) echo.HandlerFunc {
	// The body does not come from a record, so it gets an empty view, and no Vary header, expiry or freshness headers.
	a := newRendered(http.StatusOK, []string{mediaType}, nil, text, new(view.Record), 0)
	return func(c *echo.Context) error {
		SetCommonHeaders(c.Response().Header())
		return s.send(c, a, FreshnessHeaders{})
	}
}

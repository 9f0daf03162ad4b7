package api

import (
	_ "embed"
	"net/http"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry/wire"
)

// termsPage documents the JSON-LD terms of wire.Namespace. Each heading has its term as its HTML id, so that a term's IRI
// leads to its definition.
//
//go:embed ns.html
var termsPage []byte

// contextFile is the JSON-LD context of the terms, as a file.
const contextFile = `{"@context":` + wire.ContextTerms + "}\n"

// static returns a handler that serves a fixed body.
func (s *resolveHandlers) static(mediaType string, text []byte) echo.HandlerFunc {
	// The body is not from a record. So it has an empty view, no header Vary, no time, and no freshness headers (asOf).
	a := newRendered(http.StatusOK, []string{mediaType}, nil, text, new(state.View), 0)
	return func(c *echo.Context) error {
		setCommonHeaders(c.Response().Header())
		return s.send(c, a, asOf{})
	}
}

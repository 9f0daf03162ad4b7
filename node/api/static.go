package api

import (
	"bytes"
	_ "embed"
	"html/template"
	"net/http"

	"github.com/labstack/echo/v4"

	"github.com/dcann/dcann/registry/state"
	"github.com/dcann/dcann/registry/wire"
)

// termsPage documents the JSON-LD terms of wire.Namespace. Each heading has its term as its HTML id, so that a term's IRI
// leads to its definition.
//
//go:embed ns.html
var termsPage []byte

// indexTemplate is the answer to GET /. Its links are relative, because a proxy may put the server under a path.
//
//go:embed index.html
var indexTemplate string

// registerIndex registers the page at /, which leads to the explorer. role is "registry" or "resolver".
func (s *Server) registerIndex(role string) {
	content := struct{ Role, Contact string }{role, s.config.Contact}
	var page bytes.Buffer
	if err := template.Must(template.New("index").Parse(indexTemplate)).Execute(&page, content); err != nil {
		panic(err) // a bug in the embedded file
	}
	s.route([]string{http.MethodGet, http.MethodHead}, "/", s.resolves.static("text/html; charset=utf-8", page.Bytes()))
}

// contextFile is the JSON-LD context of the terms, as a file.
const contextFile = `{"@context":` + wire.ContextTerms + "}\n"

// static returns a handler that serves a fixed body.
func (s *resolveHandlers) static(mediaType string, text []byte) echo.HandlerFunc {
	// The body is not from a record. So it has an empty view, no header Vary, no time, and no freshness headers (asOf).
	a := newRendered(http.StatusOK, []string{mediaType}, nil, text, new(state.View), 0)
	return func(c echo.Context) error {
		setCommonHeaders(c.Response().Header())
		return s.send(c, a, asOf{})
	}
}

package lookup

import (
	"net/http"

	"github.com/labstack/echo/v5"
)

// This file lets other packages, such as the explorer, add routes to a Server.

// Handle adds a route for GET and HEAD, with the limits and metrics of all routes. A path that ends in * matches by prefix.
// An error of handle is sent as a problem document. Call Handle before the first request.
func (s *Server) Handle(path string, handle func(http.ResponseWriter, *http.Request) error) {
	s.customRoute(path, handle)
}

// HandleFiles is Handle for small files that are in memory anyway. A web page consists of many of them, so each counts
// as a twentieth of a request.
func (s *Server) HandleFiles(path string, handle func(http.ResponseWriter, *http.Request) error) {
	s.customRoute(path, handle).cost = fileCost
}

func (s *Server) customRoute(path string, handle func(http.ResponseWriter, *http.Request) error) *Route {
	return s.Route([]string{http.MethodGet, http.MethodHead}, path, func(c *echo.Context) error {
		c.Response().Header()["Cache-Control"] = ValueNoStore // unless handle sets another
		return handle(c.Response(), c.Request())
	})
}

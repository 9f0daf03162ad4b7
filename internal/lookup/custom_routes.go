package lookup

import (
	"net/http"

	"github.com/labstack/echo/v5"
)

// This file lets other packages, such as the explorer, add routes to a Server.

// Handle adds a GET and HEAD route, with the same limits and metrics as other routes. A path that ends in "*" matches by prefix.
// An error from the handler is sent as a problem document. Call Handle before the first request.
func (s *Server) Handle(path string, handle func(http.ResponseWriter, *http.Request) error) {
	s.customRoute(path, handle)
}

// HandleStaticFiles is like Handle, but serves small in-memory files. A web page loads many of them, so each costs only a
// twentieth of a request in the rate limit.
func (s *Server) HandleStaticFiles(path string, handle func(http.ResponseWriter, *http.Request) error) {
	s.customRoute(path, handle).cost = fileCost
}

func (s *Server) customRoute(path string, handle func(http.ResponseWriter, *http.Request) error) *Route {
	return s.AddRoute([]string{http.MethodGet, http.MethodHead}, path, func(c *echo.Context) error {
		c.Response().Header()["Cache-Control"] = ValueNoStore // the handler may override this header
		return handle(c.Response(), c.Request())
	})
}

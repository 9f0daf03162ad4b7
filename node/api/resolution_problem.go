package api

import (
	"net/http"
	"strings"

	"github.com/labstack/echo/v4"

	"github.com/dcann/dcann/node/internal/didproblem"
	"github.com/dcann/dcann/registry/wire"
)

// failedResolutionKey is the key in an echo.Context for the *resolution whose handler has returned a problem.
const failedResolutionKey = "failed resolution"

// problemBody returns the body for a problem. For a request of DID Resolution, it also has the members of the failed result.
func problemBody(c echo.Context, p wire.Problem) didproblem.Body {
	body := didproblem.Body{Problem: p}
	r := c.Request()
	if !strings.HasPrefix(r.URL.Path, wire.PathIdentifiers) || p.Status == http.StatusMethodNotAllowed {
		return body
	}

	req, isParsed := c.Get(failedResolutionKey).(*resolution)
	if !isParsed { // as after a rate limit
		req = new(resolution)
		_ = req.parse(identifierText(r), r.URL.RawQuery, nil, r.Header["Accept"]) // even an invalid request shows its function
	}

	if req.dereferences() {
		body.Dereferencing = didproblem.Dereferencing(p)
	} else {
		body.Resolution = didproblem.Resolution(p)
	}
	return body
}

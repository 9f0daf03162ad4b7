package lookup

import (
	"net/http"
	"strings"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/registry/wire"
)

// failedResolutionKey is the key in an *echo.Context for the *resolution whose handler has returned a problem.
const failedResolutionKey = "failed resolution"

// problemBody returns the body for a problem. For a request of DID Resolution, it also has the members of the failed result.
func problemBody(c *echo.Context, p wire.Problem) DIDProblem {
	body := DIDProblem{Problem: p}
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
		body.Dereferencing = DereferencingProblem(p)
	} else {
		body.Resolution = ResolutionProblem(p)
	}
	return body
}

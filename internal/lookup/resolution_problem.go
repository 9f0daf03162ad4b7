package lookup

import (
	"net/http"
	"strings"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/registry/wire"
)

// failedResolutionKey is the echo.Context key for the parsed *resolution of a request that failed with a problem document.
const failedResolutionKey = "failed resolution"

// problemBody returns the response body for a problem. For a DID Resolution request, it adds the members of a failed resolution
// or dereferencing result.
func problemBody(c *echo.Context, p wire.Problem) DIDProblem {
	body := DIDProblem{Problem: p}
	r := c.Request()
	if !strings.HasPrefix(r.URL.Path, wire.PathIdentifiers) || p.Status == http.StatusMethodNotAllowed {
		return body
	}

	req, isParsed := c.Get(failedResolutionKey).(*resolution)
	if !isParsed { // the request was rejected before it was parsed, for example by a rate limit
		req = new(resolution)
		_ = req.parse(identifierText(r), r.URL.RawQuery, nil, r.Header["Accept"]) // only needed for req.dereferences
	}

	if req.dereferences() {
		body.Dereferencing = NewFailedDIDDereferencing(p)
	} else {
		body.Resolution = NewFailedDIDResolution(p)
	}
	return body
}

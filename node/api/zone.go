package api

import (
	"errors"
	"io"
	"io/fs"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/registry"
)

// zoneFile answers GET /zone/… with a file of the root zone, the signed list of all countries' registries. A node keeps a copy
// of the zone, and serves it as a mirror.
func (s statusHandlers) zoneFile(c *echo.Context) error {
	r := c.Request()
	if _, err := query(r); err != nil {
		return err
	}

	from := s.limits.Source(r)
	// Each answer holds an open file. So it counts towards the client's limit on concurrent expensive responses (pages).
	if err := s.limits.pages.Take(from, 1); err != nil {
		return err
	}
	defer s.limits.pages.Give(from, 1)

	f, err := s.config.ZoneFile(r.Context(), c.Param("file"))
	if errors.Is(err, fs.ErrNotExist) {
		return registry.Errorf(registry.NotFound, "this node has no such root zone file, "+
			"or is not configured to fetch a root zone")
	}
	if err != nil {
		return err
	}
	defer f.Close()
	if err := checkPreconditions(r); err != nil {
		return err
	}

	w := newStream(c, s.config.WriteTimeout)
	setCommonHeaders(w.header())
	w.header()["Content-Type"] = valueJSON
	w.header()["Cache-Control"] = valueNoStore

	piece := make([]byte, requestBytes/2) // fits into the memory that every request reserves
	for {
		n, err := f.Read(piece)
		if err == io.EOF {
			return nil
		}
		if w.write(piece[:n]) != nil {
			return nil // the client has disconnected
		}
		if err != nil {
			return err
		}
	}
}

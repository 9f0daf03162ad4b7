package api

import (
	"errors"
	"io"
	"io/fs"

	"github.com/labstack/echo/v5"

	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/registry"
)

// zoneFile handles GET /zone/…, which returns a file of the root zone. A node keeps a copy of the zone, and serves it as a
// mirror.
func (s statusHandlers) zoneFile(c *echo.Context) error {
	r := c.Request()
	if _, err := lookup.ParseQuery(r); err != nil {
		return err
	}

	from := s.Limits.Identify(r)
	// Each response holds an open file, so it counts towards the client's limit on concurrent expensive responses (pages).
	if err := s.Limits.Pages.Acquire(from, 1); err != nil {
		return err
	}
	defer s.Limits.Pages.Release(from, 1)

	f, err := s.config.ZoneFile(r.Context(), c.Param("file"))
	if errors.Is(err, fs.ErrNotExist) {
		return registry.Errorf(registry.NotFound, "this node has no such root zone file, "+
			"or is not configured to fetch a root zone")
	}
	if err != nil {
		return err
	}
	defer f.Close()
	if err := lookup.CheckPreconditions(r); err != nil {
		return err
	}

	w := lookup.NewResponseStream(c, s.config.WriteTimeout)
	lookup.SetCommonHeaders(w.Header())
	w.Header()["Content-Type"] = lookup.ValueJSON
	w.Header()["Cache-Control"] = lookup.ValueNoStore

	chunk := make([]byte, lookup.RequestBytes/2) // the chunk fits into the memory that every request reserves
	for {
		n, err := f.Read(chunk)
		if err == io.EOF {
			return nil
		}
		if w.Write(chunk[:n]) != nil {
			return nil // the client has disconnected
		}
		if err != nil {
			return err
		}
	}
}

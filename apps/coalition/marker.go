package coalition

import (
	"encoding/json/v2"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/formatversion"
)

// markerFile records which periods may already have a published table. It is never restored from a backup, so it survives a
// rollback of the store. A table is served only after its period is recorded in the file.
type markerFile struct {
	V int `json:"v"`
	// Since is when the file was created. The file does not record tables that were published earlier.
	Since  time.Time `json:"since"`
	Period string    `json:"period,omitzero"` // the last published period
	End    time.Time `json:"end,omitzero"`    // the end of the last published period
}

// openMarker reads the marker file, or creates it.
func openMarker(path string, now time.Time) (*markerFile, error) {
	m := &markerFile{V: format, Since: now}
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return m, m.write(path)
	}
	if err != nil {
		return nil, err
	}
	if err := formatversion.CheckJSON("the coalition's marker", text, format); err != nil {
		return nil, err
	}

	if err := json.Unmarshal(text, m); err != nil {
		return nil, fmt.Errorf("%s is damaged, so delete it: %w", path, err)
	}
	return m, nil
}

func (m *markerFile) write(path string) error {
	text, err := json.Marshal(m)
	if err != nil {
		return err
	}
	return durable.Replace(path, text, 0o600)
}

// The method serve records a stored table's period in the marker file, and then makes the table public.
func (c *Coalition) serve(r *release) error {
	if m := *c.marker.Load(); r.End.After(m.End) {
		m.Period = r.Period
		m.End = r.End
		if err := m.write(c.Marker); err != nil {
			return errors.Join(errStore, err)
		}
		c.marker.Store(&m)
	}
	c.table.Store(r)
	return nil
}

package server

import (
	"crypto/sha256"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"

	"github.com/dcann/dcann/internal/durable"
)

// Marker is the file which records that a server has run (DESIGN.md, "A first start"). The zero value is never written.
type Marker struct {
	kind  string
	paths durable.Marker
}

// NewMarker returns the marker beside a server's key, or in systemd's directory for it. The name has a hash of identity, which is
// the organisation or the public key, so that a marker stops no other server.
func NewMarker(kind, identity, keyFile string, env map[string]string) Marker {
	name := fmt.Sprintf("started-%s-%.4x", kind, sha256.Sum256([]byte(identity)))
	m := Marker{kind: kind, paths: []string{filepath.Join(filepath.Dir(keyFile), name)}}
	if dir, _, _ := strings.Cut(env["STATE_DIRECTORY"], ":"); dir != "" {
		m.paths = append(m.paths, filepath.Join(dir, name))
	}
	return m
}

// Existing returns the paths at which the marker exists.
func (m Marker) Existing() []string { return m.paths.Existing() }

// Write is for a server in a real country, once its data exists.
func (m Marker) Write(log *slog.Logger) {
	text := "This " + m.kind + " has run. While this file exists, it does not start again without its data.\n"
	if err := m.paths.Write(text); err != nil { // as in a container
		log.Info("this server cannot leave a marker beside its key, so it may not notice the loss of its data", "error", err)
	}
}

package server

import (
	"crypto/sha256"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"github.com/dcann/dcann/internal/durable"
)

// Marker is the file which records that a server has run (DESIGN.md, "A first start"). The zero value is never written.
type Marker struct {
	kind  string
	paths []string // where it may be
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

// Find returns the path at which the marker exists, or "".
func (m Marker) Find() string {
	for _, path := range m.paths {
		if _, err := os.Lstat(path); err == nil {
			return path
		}
	}
	return ""
}

// Write is for a server in a real country, once its data exists.
func (m Marker) Write(log *slog.Logger) {
	if m.Find() != "" {
		return
	}

	var err error
	text := "This " + m.kind + " has run. While this file exists, it does not start again without its data.\n"
	for _, path := range m.paths {
		if err = durable.Replace(path, []byte(text), 0o644); err == nil {
			return
		}
	}
	if err != nil { // as in a container
		log.Info("this server cannot leave a marker beside its key, so it may not notice the loss of its data", "error", err)
	}
}

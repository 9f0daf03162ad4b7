package server

import (
	"crypto/sha256"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"

	"github.com/dcann/dcann/internal/durable"
)

// FirstStartMarker records that a server has run before (DESIGN.md, "A first start"). The zero value writes no file.
type FirstStartMarker struct {
	kind  string
	paths durable.MarkerFile
}

// NewFirstStartMarker returns a server's marker file, located beside the server's key or in systemd's state directory. The file
// name contains a hash of the server's identity (its organisation or public key), so that a new server does not mistake another
// server's marker for its own.
func NewFirstStartMarker(serverKind, orgIDOrPublicKey, keyFile string, env map[string]string) FirstStartMarker {
	name := fmt.Sprintf("started-%s-%.4x", serverKind, sha256.Sum256([]byte(orgIDOrPublicKey)))
	m := FirstStartMarker{kind: serverKind, paths: []string{filepath.Join(filepath.Dir(keyFile), name)}}
	if dir, _, _ := strings.Cut(env["STATE_DIRECTORY"], ":"); dir != "" {
		m.paths = append(m.paths, filepath.Join(dir, name))
	}
	return m
}

// ExistingPaths returns the paths at which the marker file exists.
func (m FirstStartMarker) ExistingPaths() []string { return m.paths.ExistingPaths() }

// Write creates the marker file, and logs any failure. A server in a real (non-test) country calls Write as soon as the server's
// data exists.
func (m FirstStartMarker) Write(log *slog.Logger) {
	text := "This " + m.kind + " has run. While this file exists, it does not start again without its data.\n"
	if err := m.paths.Write(text); err != nil { // writing can fail, for example in a container
		log.Info("this server cannot leave a marker beside its key, so it may not notice the loss of its data", "error", err)
	}
}

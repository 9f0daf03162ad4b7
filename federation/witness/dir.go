package witness

import (
	"bytes"
	"crypto/rand"
	"io"
	"os"
	"path/filepath"

	"github.com/dcann/dcann/internal/durable"
	"github.com/dcann/dcann/internal/vfsutil"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/wire"
)

// LogDir is the directory in which a witness or an auditor stores its data about one transparency log. The data include evidence
// files, each of which proves one kind of misbehaviour (a claim), such as a fork.
type LogDir string

// MakeLogDir durably creates a log's subdirectory of the data directory, if it is missing. The origin is the log's name.
func MakeLogDir(dataDir, logOrigin string) (LogDir, error) {
	dir := filepath.Join(dataDir, wire.OriginHash(logOrigin))
	return LogDir(dir), durable.MakeDir(dir, 0o700)
}

func (d LogDir) FilePath(fileName string) string { return filepath.Join(string(d), fileName) }

// FindEvidence returns the path of the evidence file for a claim of misbehaviour, and whether that file exists.
func (d LogDir) FindEvidence(claim audit.Claim) (path string, exists bool) {
	path = d.FilePath(string(claim) + ".evidence")
	_, err := os.Stat(path)
	return path, err == nil
}

// SaveEvidence durably writes an evidence file. The file holds e, followed by the log's leaves if they are needed to check the
// claim. Only the first evidence for each claim is kept, so a dishonest log can neither replace the evidence nor fill the disk.
// SaveEvidence is safe for concurrent use.
func (d LogDir) SaveEvidence(e audit.Evidence, leaves ...io.Reader) (path string, err error) {
	path, kept := d.FindEvidence(e.Claim)
	if kept {
		return path, nil
	}

	content := io.MultiReader(bytes.NewReader(e.Line()), io.MultiReader(leaves...))
	temporary := d.FilePath(rand.Text() + vfsutil.TemporarySuffix)
	return path, durable.WriteViaTempFile(temporary, path, content, 0o600)
}

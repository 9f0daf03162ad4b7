package lastbackup

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/dcann/dcann/internal/durable"
)

// ManifestPath is appended to the path of a node's backup route. GET returns the manifest, and POST with ?name=NAME&size=BYTES
// adds an entry.
const ManifestPath = "/files"

// maxManifest is the size in bytes at which the older half of a manifest is dropped. The remaining half covers a month of change
// files.
const maxManifest = 8 << 20

// Manifest lists every backup and change file that a node has served, one "NAME SIZE" line each. The backup command cannot
// decrypt the files that it stored earlier, so it checks their names and sizes against this list.
//
// The manifest is stored in the node's data directory, and is rolled back with the data. After a rollback, the manifest lacks the
// later files. A file that is missing from the manifest may therefore contain writes that the node has lost.
//
// A Manifest is safe for concurrent use.
type Manifest struct {
	mu   sync.Mutex
	path string
}

// OpenManifest returns the manifest in a data directory. It does no I/O.
func OpenManifest(dataDir string) *Manifest {
	return &Manifest{path: filepath.Join(dataDir, "backup-files")}
}

// AddFile appends an entry and syncs it to disk. The name must not contain whitespace.
func (m *Manifest) AddFile(fileName string, size uint64) error {
	m.mu.Lock()
	defer m.mu.Unlock()

	if err := m.trim(); err != nil {
		return err
	}
	file, err := os.OpenFile(m.path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}

	// Begin with a newline, so that a partly written earlier line cannot corrupt this one.
	_, err = fmt.Fprintf(file, "\n%s %d", fileName, size)
	return errors.Join(err, file.Sync(), file.Close())
}

func (m *Manifest) trim() error {
	if info, err := os.Stat(m.path); err != nil || info.Size() < maxManifest {
		return nil
	}

	text, err := m.Text()
	if err != nil {
		return err
	}
	_, newer, _ := bytes.Cut(text[len(text)/2:], []byte("\n"))
	return durable.Replace(m.path, newer, 0o600)
}

// Text returns the manifest's content, which ParseManifest can parse.
func (m *Manifest) Text() ([]byte, error) {
	text, err := os.ReadFile(m.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return text, err
}

// UnlistedNames returns the names that are not in the manifest. It returns nil if the manifest cannot be read.
func (m *Manifest) UnlistedNames(fileNames []string) []string {
	if len(fileNames) == 0 {
		return nil
	}
	text, err := m.Text()
	if err != nil {
		return nil
	}

	known := ParseManifest(text)
	return slices.DeleteFunc(fileNames, func(name string) bool { return known[name] != nil })
}

// FileSizes maps a file name to its recorded sizes. There can be several, because files at two backup destinations can share a name.
type FileSizes map[string][]int64

// ParseManifest parses a manifest, skipping malformed lines.
func ParseManifest(text []byte) FileSizes {
	sizes := FileSizes{}
	for line := range strings.SplitSeq(string(text), "\n") {
		name, number, _ := strings.Cut(line, " ")
		if size, err := strconv.ParseInt(number, 10, 64); err == nil {
			sizes[name] = append(sizes[name], size)
		}
	}
	return sizes
}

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

// ManifestPath follows the path of a node's backup route. GET returns the manifest, and POST adds ?name=NAME&size=BYTES.
const ManifestPath = "/files"

// maxManifest is the size in bytes at which the older half of a manifest is dropped. A half has a month of change files.
const maxManifest = 8 << 20

// Manifest has the name and the size of each backup and change file that a node has given out, in lines of "NAME SIZE". The backup
// command cannot decrypt its earlier files, so it compares them with these lines. The manifest lies beside the node's data, and
// is rolled back with them: a file that it lacks may have writes that the node has lost.
//
// A Manifest is safe for concurrent use.
type Manifest struct {
	mu   sync.Mutex
	path string
}

// OpenManifest returns the manifest in a data directory. It does no I/O.
func OpenManifest(data string) *Manifest { return &Manifest{path: filepath.Join(data, "backup-files")} }

// Add records a file, and syncs the record. The name must have no blank.
func (m *Manifest) Add(name string, size uint64) error {
	m.mu.Lock()
	defer m.mu.Unlock()

	if err := m.trim(); err != nil {
		return err
	}
	file, err := os.OpenFile(m.path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}

	_, err = fmt.Fprintf(file, "\n%s %d", name, size) // the newline comes first, so a torn line spoils no other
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

// Text returns the lines, for ParseManifest.
func (m *Manifest) Text() ([]byte, error) {
	text, err := os.ReadFile(m.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return text, err
}

// Unknown returns the names that the manifest lacks. It returns none if the manifest cannot be read.
func (m *Manifest) Unknown(names []string) []string {
	if len(names) == 0 {
		return nil
	}
	text, err := m.Text()
	if err != nil {
		return nil
	}

	known := ParseManifest(text)
	return slices.DeleteFunc(names, func(name string) bool { return known[name] != nil })
}

// Sizes has the recorded sizes of each name. Two destinations can get files of the same name.
type Sizes map[string][]int64

// ParseManifest skips lines that it cannot read.
func ParseManifest(text []byte) Sizes {
	sizes := Sizes{}
	for line := range strings.SplitSeq(string(text), "\n") {
		name, number, _ := strings.Cut(line, " ")
		if size, err := strconv.ParseInt(number, 10, 64); err == nil {
			sizes[name] = append(sizes[name], size)
		}
	}
	return sizes
}

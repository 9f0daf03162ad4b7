//go:build e2e && linux

package life

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// secret is a holder's key or strand path, which the test searches for on disk.
type secret struct {
	what   string
	erased time.Time // zero if the registry must keep the secret
}

// pattern is a fixed-length fragment of a secret in one encoding.
type pattern [patternLen]byte

const patternLen = 16

// secrets is the set of values that the test searches for in the nodes' files. It is safe for concurrent use.
type secrets struct {
	mu       sync.Mutex
	patterns map[pattern]secret
}

func newSecrets() *secrets { return &secrets{patterns: map[pattern]secret{}} }

// addKey adds a key to the search, as text and as raw bytes. The "erased" argument is the time of the key's erasure, or zero if
// the key must stay on disk.
func (s *secrets) addKey(id registry.ID, key jws.PublicKey, erased time.Time) {
	found := secret{"the key " + key.String() + " of " + string(id), erased}
	s.add(found, []byte(key.Multikey()))
	s.add(found, key.Ed25519())
}

func (s *secrets) addStrand(id registry.ID, d registry.Disclosure, erased time.Time) {
	s.add(secret{"the strand " + d.Strand.Path + " of " + string(id), erased}, []byte(d.Strand.Path))
}

// add adds the last patternLen bytes of value to the search: raw, in hex, and in base64 at each of the three alignments.
func (s *secrets) add(found secret, value []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()

	end := value[len(value)-patternLen:]
	s.patterns[pattern(end)] = found
	s.patterns[pattern(hex.AppendEncode(nil, end))] = found
	for offset := range 3 {
		s.patterns[pattern(base64.URLEncoding.AppendEncode(nil, end[offset:]))] = found
		s.patterns[pattern(base64.StdEncoding.AppendEncode(nil, end[offset:]))] = found
	}
}

// scanner searches files for the secrets that were known when it was made.
type scanner struct {
	patterns map[pattern]secret
	filter   [1 << filterBits]bool // a prefilter, so that most offsets need no map lookup
}

const filterBits = 20

func filterIndex(text []byte) uint64 {
	const spread = 0x9e3779b97f4a7c15 // Fibonacci hashing
	return binary.LittleEndian.Uint64(text) * spread >> (64 - filterBits)
}

func (s *secrets) scanner() *scanner {
	s.mu.Lock()
	defer s.mu.Unlock()

	result := &scanner{patterns: maps.Clone(s.patterns)}
	for p := range s.patterns {
		result.filter[filterIndex(p[:])] = true
	}
	return result
}

// scan returns the secrets found under dir, each with the first file that contains it. A node may be writing to dir meanwhile.
func (s *scanner) scan(dir string) (map[secret]string, error) {
	found := map[secret]string{}
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			err = s.scanFile(path, found)
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
	return found, err
}

func (s *scanner) scanFile(path string, found map[secret]string) error {
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}

	search := func(text []byte) {
		for ; len(text) >= patternLen; text = text[1:] {
			if !s.filter[filterIndex(text)] {
				continue
			}
			if match, ok := s.patterns[pattern(text)]; ok && found[match] == "" {
				found[match] = path
			}
		}
	}

	search(content)
	if bytes.HasSuffix(content, []byte(tableMagic)) {
		return eachRow(content, search)
	}
	return nil
}

// tableMagic is the last bytes of every complete Pebble SSTable.
const tableMagic = "\xf0\x9f\xaa\xb3\xf0\x9f\xaa\xb3"

// eachRow decompresses a table, and visits the key and the value of every version of every row.
func eachRow(table []byte, visit func([]byte)) error {
	readable, err := sstable.NewSimpleReadable(vfs.NewMemFile(table))
	if err != nil {
		return err
	}
	var options pebble.Options
	options.EnsureDefaults()
	reader, err := sstable.NewReader(context.Background(), readable, options.MakeReaderOptions())
	if err != nil {
		return err
	}
	defer reader.Close()

	rows, err := reader.NewIter(sstable.NoTransforms, nil, nil, sstable.AssertNoBlobHandles)
	if err != nil {
		return err
	}
	defer rows.Close()
	for row := rows.First(); row != nil; row = rows.Next() {
		value, _, err := row.Value(nil)
		if err != nil {
			return err
		}
		visit(row.K.UserKey)
		visit(value)
	}
	return rows.Error()
}

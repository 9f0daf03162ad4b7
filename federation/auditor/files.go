package auditor

// This file reads and writes the files leaves and audited. Every release of the auditor uses the same two.

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/dcann/dcann/federation/witness"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

const (
	leavesFile    = "leaves"
	auditedFile   = "audited"
	suspicionFile = "suspicion"
	stateDir      = "state"

	auditedFormat = "size %d root %s\n" // the file's first line; the signed target checkpoint follows
)

// errBadLeaves says that stored leaves are missing, malformed, or not the ones that were validated.
var errBadLeaves = errors.New("its log entries differ from the audited ones")

// logDirs returns the directories of all logs in a data directory.
func logDirs(data string) (dirs []witness.Dir, _ error) {
	entries, err := os.ReadDir(data)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, entry := range entries {
		if entry.IsDir() && len(entry.Name()) == len(wire.OriginHash("")) {
			dirs = append(dirs, witness.Dir(filepath.Join(data, entry.Name())))
		}
	}
	return dirs, err
}

// parseAudited parses the content of auditedFile.
func parseAudited(text string) (audited proof.Prefix, signed string, err error) {
	var root string
	if _, err := fmt.Sscanf(text, auditedFormat, &audited.Size, &root); err != nil {
		return audited, "", err
	}
	if err := audited.Root.UnmarshalJSON([]byte(`"` + root + `"`)); err != nil {
		return audited, "", err
	}
	_, signed, _ = strings.Cut(text, "\n")
	return audited, signed, nil
}

// originOf returns the first line of a checkpoint.
func originOf(signed string) string {
	origin, _, _ := strings.Cut(signed, "\n")
	return origin
}

// section returns a reader of the stored leaves with the indexes from..to-1.
func section(file io.ReaderAt, from, to int64) io.Reader {
	return io.NewSectionReader(file, from*merkle.LeafSize, (to-from)*merkle.LeafSize)
}

// readLeaves calls each with some thousands of the leaves from..to-1 at a time. Unless the system or each has failed, its
// error is errBadLeaves.
func readLeaves(file io.ReaderAt, from, to int64, each func([]merkle.Leaf) error) error {
	var eachErr error
	err := audit.ReadLeaves(section(file, from, to), to-from, func(leaves []merkle.Leaf) error {
		eachErr = each(leaves)
		return eachErr
	})

	_, ofSystem := errors.AsType[*fs.PathError](err)
	if err == nil || eachErr != nil || ofSystem {
		return err
	}
	return fmt.Errorf("%w: %v", errBadLeaves, err)
}

// readTile returns the first leaves of a tile.
func readTile(file io.ReaderAt, index int64, width int) (tile []merkle.Leaf, _ error) {
	first := index * tileWidth
	err := readLeaves(file, first, first+int64(width), func(leaves []merkle.Leaf) error {
		tile = append(tile, leaves...)
		return nil
	})
	return tile, err
}

// writeLeaves stores leaves from an index on. The caller syncs the file.
func writeLeaves(file io.WriterAt, index int64, leaves []merkle.Leaf) error {
	raw := make([]byte, 0, len(leaves)*merkle.LeafSize)
	for _, leaf := range leaves {
		raw = append(raw, leaf.Bytes()...)
	}
	_, err := file.WriteAt(raw, index*merkle.LeafSize)
	return err
}

// hashOfTile returns the hash that level 1 has for a full tile of leaves.
func hashOfTile(leaves []merkle.Leaf) merkle.Hash {
	tree, _ := merkle.Log{}.Append(leaves...)
	return tree.Root()
}

// hashIn returns the hash of the tile of leaves with this index, from the tile of level 1 that covers it.
func hashIn(upper []byte, index int64) merkle.Hash {
	const hashSize = int64(len(merkle.Hash{}))
	return merkle.Hash(upper[index%tileWidth*hashSize:])
}

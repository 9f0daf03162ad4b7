package auditor

// This file reads and writes the files "leaves" and "audited", whose formats are the same in all releases.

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

// errBadLeaves means that the stored leaves are missing or malformed, or differ from the leaves that were validated.
var errBadLeaves = errors.New("its log entries differ from the audited ones")

// logDirs returns the directories of all logs in a data directory.
func logDirs(data string) (dirs []witness.LogDir, _ error) {
	entries, err := os.ReadDir(data)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, entry := range entries {
		if entry.IsDir() && len(entry.Name()) == len(wire.OriginHash("")) {
			dirs = append(dirs, witness.LogDir(filepath.Join(data, entry.Name())))
		}
	}
	return dirs, err
}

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

// originOf returns the origin (log name) of a checkpoint, which is its first line.
func originOf(signed string) string {
	origin, _, _ := strings.Cut(signed, "\n")
	return origin
}

// The function section returns a reader of the stored leaves whose indexes are in [from, to).
func section(file io.ReaderAt, from, to int64) io.Reader {
	return io.NewSectionReader(file, from*merkle.LeafSize, (to-from)*merkle.LeafSize)
}

// readLeaves reads the leaves whose indexes are in [from, to), and passes them to the callback in batches of a few thousand. It
// returns I/O errors and the callback's errors unchanged. Any other error wraps errBadLeaves.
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

// readTile returns the first width leaves of the tile with the given index.
func readTile(file io.ReaderAt, index int64, width int) (tile []merkle.Leaf, _ error) {
	first := index * tileWidth
	err := readLeaves(file, first, first+int64(width), func(leaves []merkle.Leaf) error {
		tile = append(tile, leaves...)
		return nil
	})
	return tile, err
}

// writeLeaves writes leaves to the file, starting at the given leaf index. The caller must sync the file.
func writeLeaves(file io.WriterAt, index int64, leaves []merkle.Leaf) error {
	raw := make([]byte, 0, len(leaves)*merkle.LeafSize)
	for _, leaf := range leaves {
		raw = append(raw, leaf.Bytes()...)
	}
	_, err := file.WriteAt(raw, index*merkle.LeafSize)
	return err
}

// hashOfTile returns the Merkle root of a full tile of leaves, which is the tile's entry in level 1.
func hashOfTile(leaves []merkle.Leaf) merkle.Hash {
	tree, _ := merkle.Log{}.Append(leaves...)
	return tree.Root()
}

// hashIn returns the hash of the leaf tile with the given index, taken from the level-1 tile that covers it.
func hashIn(upper []byte, index int64) merkle.Hash {
	const hashSize = int64(len(merkle.Hash{}))
	return merkle.Hash(upper[index%tileWidth*hashSize:])
}

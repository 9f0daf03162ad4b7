package trees

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/registry/merkle"
)

// TileReader reads the tiles of the Merkle log. A tile is a block of up to 256 hashes at one level of the tree. TileReader
// implements merkle.Tiles.
type TileReader struct{ pebble.Reader }

func tileKey(level int, index int64) []byte {
	return binary.BigEndian.AppendUint64([]byte{local, spaceTile, byte(level)}, uint64(index))
}

// Tile implements merkle.Tiles. Each time a tile grows, its new hashes are stored in a new row. Tile concatenates those rows, and
// returns all hashes that the tile has so far.
func (r TileReader) Tile(t merkle.Tile) ([]byte, error) {
	from := tileKey(t.Level, t.Index)
	it, err := r.NewIter(&pebble.IterOptions{LowerBound: from, UpperBound: tileKey(t.Level, t.Index+1)})
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", t.Path(), err)
	}

	var hashes []byte
	for ok := it.First(); ok && err == nil; ok = it.Next() {
		// The key's last byte is the offset of the row's first hash in the tile. The rows must be contiguous.
		if at := int(it.Key()[len(from)]); at*len(merkle.Hash{}) != len(hashes) {
			err = fmt.Errorf("a stored block of log hashes (tile) has the wrong length: %d bytes before hash %d", len(hashes), at)
		}
		hashes = append(hashes, it.Value()...)
	}
	if err := errors.Join(err, it.Close()); err != nil {
		return nil, fmt.Errorf("read %s: %w", t.Path(), err)
	}
	return hashes, nil
}

// The type rows implements merkle.Rows. It iterates in key order over the Merkle map, which has one row for each subject, such as
// a record.
type rows struct{ it *pebble.Iterator }

func openRows(r pebble.Reader) (rows, error) {
	it, err := r.NewIter(bounds(spaceRow))
	return rows{it}, err
}

func (r rows) close() error { return r.it.Close() }

func (r rows) Seek(k merkle.Key) (merkle.Key, merkle.Row, error) {
	return r.row(r.it.SeekGE(append([]byte{local, spaceRow}, k[:]...)))
}

func (r rows) Next() (merkle.Key, merkle.Row, error) { return r.row(r.it.Next()) }

// The method row returns the row at the iterator's position. The argument ok is the result of the last seek or step.
func (r rows) row(ok bool) (k merkle.Key, row merkle.Row, err error) {
	if !ok {
		return k, nil, r.it.Error()
	}
	key := r.it.Key()
	if len(key) != 2+len(k) {
		return k, nil, fmt.Errorf("a stored row of the Merkle map has a key of the wrong length, %d bytes", len(key))
	}
	copy(k[:], key[2:])
	return k, r.it.Value(), nil
}

package trees

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/registry/merkle"
)

// Trees holds the Merkle log and map at one log size. It is immutable, and so safe for concurrent use. The zero value represents
// an empty log.
type Trees struct {
	Log merkle.Log
	Map merkle.Map // the map over all leaves of Log

	// PublishedSize is the log size of the last published checkpoint, or 0 if there is none. Proofs use the map as of that
	// checkpoint. Each map row therefore keeps two openings of its subject: the one at PublishedSize, and the newest one.
	PublishedSize int64
}

// The constant local is the first byte of every key in this package. It marks rows that the state hash ignores, so releases that
// predate the Merkle log can still run on a state that has these rows. Package state uses the same first byte, but only this
// package's keys have a capital letter as their second byte.
const local = 'l'

// The second byte of a key identifies the kind of row.
const (
	spaceHead   = 'H' // the log's size and the trees' roots
	spaceTile   = 'L' // blocks of the log's hashes
	spaceRow    = 'M' // the openings of each subject
	spaceBucket = 'B' // the hashes of the map's small subtrees, from which the top of the map is rebuilt
	spaceLink   = 'C' // intermediate values of hash chains, for proofs
)

// headSize is the size of the head row: the log's size and root, and the map's root.
const headSize = 8 + 32 + 32

var keyHead = []byte{local, spaceHead}

// Load reads the stored trees, and verifies them against the head row. It reads one hash per bucket, and a bucket has about ten
// subjects.
func Load(r pebble.Reader) (Trees, error) {
	value, closer, err := r.Get(keyHead)
	if errors.Is(err, pebble.ErrNotFound) {
		return Trees{}, nil
	}
	if err != nil {
		return Trees{}, fmt.Errorf("cannot read the log: %w", err)
	}
	head := slices.Clone(value)
	if err := closer.Close(); err != nil {
		return Trees{}, fmt.Errorf("cannot read the log: %w", err)
	}

	if len(head) != headSize {
		return Trees{}, fmt.Errorf("the stored Merkle log is damaged: its head row has %d bytes: expected %d",
			len(head), headSize)
	}
	size := int64(binary.BigEndian.Uint64(head))
	logRoot := merkle.Hash(head[8:])
	mapRoot := merkle.Hash(head[8+32:])

	var t Trees
	t.Log, err = merkle.OpenLog(size, TileReader{r})
	if err != nil {
		return Trees{}, err
	}
	if t.Log.Root() != logRoot {
		return Trees{}, fmt.Errorf("the stored Merkle log is inconsistent: its hashes give the root %s at size %d, "+
			"but the recorded root is %s",
			t.Log.Root(), size, logRoot)
	}

	t.Map, err = loadMap(r, size)
	if err != nil {
		return Trees{}, fmt.Errorf("cannot read the Merkle map: %w", err)
	}
	if t.Map.Root() != mapRoot {
		return Trees{}, fmt.Errorf("the stored Merkle map is inconsistent: its buckets hash to the root %s at size %d, "+
			"but the recorded root is %s",
			t.Map.Root(), size, mapRoot)
	}
	return t, nil
}

// AppendLeaves returns t with the given leaves appended, and adds the changed rows to the batch. The rows of t are read from r,
// so commit the batch before the next call. A seal among the leaves extends the log, but does not change the map.
func (t Trees) AppendLeaves(r pebble.Reader, batch *pebble.Batch, leaves []merkle.Leaf) (Trees, error) {
	next, err := t.add(r, batch, leaves, t.Log.Size()+int64(len(leaves)))
	if err != nil {
		return Trees{}, err
	}
	return next, next.save(batch)
}

// AppendAndSeal is like AppendLeaves, but then appends and returns a seal that covers all earlier leaves. The seal records the
// given time (in Unix milliseconds) and the given timeline number. That number changes with each restore.
func (t Trees) AppendAndSeal(r pebble.Reader, b *pebble.Batch, leaves []merkle.Leaf, timelineNumber uint64, unixMillis int64) (Trees, merkle.Leaf, error) {
	size := t.Log.Size() + int64(len(leaves)) + 1 // includes the seal, which does not change the map
	next, err := t.add(r, b, leaves, size)
	if err != nil {
		return Trees{}, merkle.Leaf{}, err
	}

	seal, err := merkle.NewSeal(next.Map.Root(), timelineNumber, unixMillis)
	if err != nil {
		return Trees{}, merkle.Leaf{}, err
	}
	if err := next.extend(b, seal); err != nil {
		return Trees{}, merkle.Leaf{}, err
	}
	return next, seal, next.save(b)
}

// add updates the map and appends leaves to the log. The new version of the map takes effect at the given log size.
func (t Trees) add(r pebble.Reader, b *pebble.Batch, leaves []merkle.Leaf, size int64) (Trees, error) {
	bySubject := sortedBySubject(leaves)
	rows, err := prefetch(r, t.Map, bySubject)
	if err != nil {
		return Trees{}, fmt.Errorf("cannot update the Merkle map: %w", err)
	}

	changes, err := t.changes(rows, b, bySubject, size)
	if err != nil {
		return Trees{}, fmt.Errorf("cannot update the Merkle map: %w", err)
	}
	t.Map, err = t.Map.Update(size, changes, rows, func(name []byte, h merkle.Hash) error {
		key := append([]byte{local, spaceBucket}, name...)
		if h == (merkle.Hash{}) { // the subtree is empty
			return b.Delete(key, nil)
		}
		return b.Set(key, h[:], nil)
	})
	if err != nil {
		return Trees{}, fmt.Errorf("cannot update the Merkle map: %w", err)
	}
	err = t.extend(b, leaves...)
	return t, err
}

// The method changes computes the new opening of each subject in bySubject, and adds the subject's row to b. Both bySubject and
// the result are sorted by subject.
func (t Trees) changes(rows *prefetchedRows, b *pebble.Batch, bySubject []merkle.Leaf, size int64) ([]merkle.SubjectChange, error) {
	changes := make([]merkle.SubjectChange, 0, len(bySubject))
	for len(bySubject) > 0 {
		subject := bySubject[0].Subject()
		row := rows.row(subject)
		opening := row.OpeningAt(t.Log.Size())
		for ; len(bySubject) > 0 && bySubject[0].Subject() == subject; bySubject = bySubject[1:] {
			if err := saveLink(b, opening, bySubject[0]); err != nil {
				return nil, err
			}
			opening = opening.AfterLeaf(bySubject[0])
		}

		changes = append(changes, merkle.SubjectChange{Key: subject, Opening: opening})
		key := append([]byte{local, spaceRow}, subject[:]...)
		if err := b.Set(key, row.WithOpening(size, opening, t.PublishedSize), nil); err != nil {
			return nil, err
		}
	}
	return changes, nil
}

// sortedBySubject returns the leaves other than seals, sorted by subject. Leaves of one subject keep their order.
func sortedBySubject(leaves []merkle.Leaf) []merkle.Leaf {
	bySubject := make([]merkle.Leaf, 0, len(leaves))
	for _, l := range leaves {
		if l.Type() != merkle.TypeSeal {
			bySubject = append(bySubject, l)
		}
	}
	slices.SortStableFunc(bySubject, func(a, b merkle.Leaf) int {
		x := a.Subject()
		y := b.Subject()
		return slices.Compare(x[:], y[:])
	})
	return bySubject
}

// extend appends leaves to the log.
func (t *Trees) extend(b *pebble.Batch, leaves ...merkle.Leaf) error {
	var pieces []merkle.TileSegment
	t.Log, pieces = t.Log.Append(leaves...)
	for _, p := range pieces {
		if err := b.Set(append(tileKey(p.Level, p.Index), byte(p.At)), p.Hashes, nil); err != nil {
			return fmt.Errorf("cannot extend the log: %w", err)
		}
	}
	return nil
}

// save adds the head row to b.
func (t Trees) save(b *pebble.Batch) error {
	logRoot := t.Log.Root()
	mapRoot := t.Map.Root()
	head := binary.BigEndian.AppendUint64(make([]byte, 0, headSize), uint64(t.Log.Size()))
	head = append(head, logRoot[:]...)
	head = append(head, mapRoot[:]...)
	return b.Set(keyHead, head, nil)
}

// The function bounds returns iterator options that cover all rows of one kind, such as spaceRow.
func bounds(space byte) *pebble.IterOptions {
	return &pebble.IterOptions{LowerBound: []byte{local, space}, UpperBound: []byte{local, space + 1}}
}

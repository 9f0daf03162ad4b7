package auditstore

import (
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/merkle"
)

// Update holds in-memory changes to some subjects until Store.CommitUpdate writes them. To abandon an Update, just drop it.
type Update struct {
	rows   loadedRows
	top    merkle.Map
	edited []merkle.Key  // the subjects edited since Update.top was computed
	batch  *pebble.Batch // holds the new hashes of changed buckets
}

// BeginUpdate starts an update that may edit the given subjects. It sorts the slice in place. The update uses about 2 KB
// of memory per subject. Any earlier update must have been committed or abandoned.
func (s *Store) BeginUpdate(subjects []merkle.Key) (*Update, error) {
	if err := s.db.resize(s.head.Subjects); err != nil {
		return nil, err
	}
	it, err := s.db.db.NewIter(rowsWith(subjectPrefix))
	if err != nil {
		return nil, s.db.classify(err)
	}
	defer it.Close()

	u := &Update{top: s.top, batch: s.db.db.NewBatch()}
	slices.SortFunc(subjects, compareKeys)
	for len(subjects) > 0 {
		first, last := s.top.BucketKeyRange(subjects[0])
		rows, err := readRows(it, first, last)
		if err != nil {
			return nil, s.db.classify(err)
		}
		u.rows.buckets = append(u.rows.buckets, bucket{last: last, rows: rows})

		for len(subjects) > 0 && compareKeys(subjects[0], last) <= 0 {
			subjects = subjects[1:]
		}
	}
	return u, nil
}

// Edit implements audit.Subjects. The key must be one of those passed to BeginUpdate. Setting the Opening to zero deletes the
// subject.
func (u *Update) Edit(subject merkle.Key) (*merkle.Opening, *audit.SubjectState) {
	r := u.rows.row(subject)
	r.changed = true
	u.edited = append(u.edited, subject)
	return &r.opening, &r.note
}

// ComputeMapRoot returns the map's root hash, including the edits so far. It also checks the stored bucket of each edited subject
// against the map. Until that check succeeds, the values that Edit has returned may be corrupt.
func (u *Update) ComputeMapRoot() (merkle.Hash, error) {
	slices.SortFunc(u.edited, compareKeys)
	u.edited = slices.Compact(u.edited)
	changes := make([]merkle.SubjectChange, len(u.edited))
	for i, k := range u.edited {
		changes[i] = merkle.SubjectChange{Key: k, Opening: u.rows.row(k).opening}
	}

	top, err := u.top.Update(0, changes, &u.rows, u.saveBucket)
	if err != nil {
		return merkle.Hash{}, damaged("%v", err)
	}

	for _, c := range changes {
		copy(u.rows.row(c.Key).inMap[:], merkle.Row(nil).WithOpening(0, c.Opening))
	}
	u.top = top
	u.edited = u.edited[:0]
	return top.Root(), nil
}

func (u *Update) saveBucket(name []byte, hash merkle.Hash) error {
	key := append([]byte{bucketPrefix}, name...)
	if hash == (merkle.Hash{}) {
		return u.batch.Delete(key, nil)
	}
	return u.batch.Set(key, hash[:], nil)
}

// CommitUpdate writes u, the new head, and the log's new tile hashes in one batch. It does not wait for the disk.
func (s *Store) CommitUpdate(u *Update, head LogPosition, newTileHashes []merkle.TileSegment) (err error) {
	head.mapRoot, err = u.ComputeMapRoot()
	if err != nil {
		return err
	}
	if err := s.db.wait(); err != nil {
		return err
	}
	if err := s.putTiles(u.batch, newTileHashes); err != nil {
		return err
	}

	head.Subjects = s.head.Subjects + u.putSubjects()
	put(u.batch, headKey, encodeHead(head))
	s.apply(u.batch)

	s.head = head
	s.top = u.top
	return nil
}

// putSubjects adds the changed subjects to the batch, and returns the net change in the number of subjects.
func (u *Update) putSubjects() (added int64) {
	value := make([]byte, 0, 64)
	for _, b := range u.rows.buckets {
		for i := range b.rows {
			r := &b.rows[i]
			if !r.changed {
				continue
			}
			if r.stored {
				added--
			}
			if r.opening.Count == 0 {
				_ = u.batch.Delete(subjectKey(r.key), nil) // only an indexed batch can fail
				continue
			}

			added++
			value = append(value[:0], r.inMap[sizeBytes:]...)
			put(u.batch, subjectKey(r.key), r.note.Append(value))
		}
	}
	return added
}

// putTiles appends the given segments to their tiles. Level 0 is not stored, because it can be computed from the leaves.
func (s *Store) putTiles(batch *pebble.Batch, pieces []merkle.TileSegment) error {
	for _, p := range pieces {
		if p.Level == 0 {
			continue
		}
		hashes, err := s.Tile(merkle.Tile{Level: p.Level, Index: p.Index, Width: p.At})
		if err != nil {
			return err
		}

		// Keep only the first p.At hashes. After a rewind, the tile may still end in hashes of the former log.
		kept := hashes[:p.At*len(merkle.Hash{})]
		put(batch, tileKey(p.Level, p.Index), append(kept, p.Hashes...))
	}
	return nil
}

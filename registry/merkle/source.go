package merkle

import "bytes"

type subject struct {
	key     Key
	opening Opening
	leaf    Hash // hash of the subject's leaf node
}

func subjectOf(k Key, o Opening) subject {
	value := o.ValueHash()
	return subject{k, o, leafOf(&k, &value)}
}

func compare(a, b *Key) int { return bytes.Compare(a[:], b[:]) }

// source reads a map's subjects from its rows, in ascending key order.
type source struct {
	rows Rows
	size int64 // the log size at which the rows are read

	next   []subject // subjects that were read but not yet consumed
	buffer []subject // backing storage for the field "next"
	scan   bool      // true while a full scan is in progress
}

// The method read fills s.next with the subjects of one bucket, whose prefix is p. It checks that the subjects match the bucket's
// hash.
func (s *source) read(p prefix, hash Hash) error {
	s.next = s.buffer[:0]
	k, row, err := s.rows.Seek(p.key)
	for ; err == nil && row != nil && p.covers(&k); k, row, err = s.rows.Next() {
		if err := s.addRow(k, row); err != nil {
			return err
		}
	}
	s.buffer = s.next
	if err == nil && hashOf(s.next) != hash {
		return errorf(Damaged, "the stored Merkle map is damaged: "+
			"the rows of bucket %x at log size %d do not match their recorded hash", p.name(), s.size)
	}
	return err
}

// The method change applies the given changes to the subjects that were just read.
func (s *source) change(changes []SubjectChange) {
	old := s.next
	// The changed list is built in s.next, after the old list. The variable "read" is the index at which it starts.
	read := len(s.next)
	for _, c := range changes {
		for ; len(old) > 0 && compare(&old[0].key, &c.Key) <= 0; old = old[1:] {
			if old[0].key != c.Key {
				s.next = append(s.next, old[0])
			}
		}
		s.add(c.Key, c.Opening)
	}

	s.buffer = append(s.next, old...)
	s.next = s.buffer[read:]
}

// add appends a subject, unless it has no leaves.
func (s *source) add(k Key, o Opening) {
	if o.Count > 0 {
		s.next = append(s.next, subjectOf(k, o))
	}
}

func (s *source) addRow(k Key, row Row) error {
	s.add(k, row.OpeningAt(s.size))
	return row.check(k)
}

func (s *source) startScan() error {
	k, row, err := s.rows.Seek(Key{})
	if err != nil || row == nil {
		return err
	}
	s.scan = true
	return s.addRow(k, row)
}

// peek counts the upcoming subjects whose keys begin with p, up to bucketSize+1. It reads more rows if necessary.
func (s *source) peek(p prefix) (n int, err error) {
	if s.scan && len(s.next) <= bucketSize {
		if err := s.fill(); err != nil {
			return 0, err
		}
	}
	for n <= bucketSize && n < len(s.next) && p.covers(&s.next[n].key) {
		n++
	}
	return n, nil
}

// fill reads rows until s.next holds enough subjects for many buckets, or there are no more rows.
func (s *source) fill() error {
	s.next = append(s.buffer[:0], s.next...)
	for len(s.next) < 64*bucketSize {
		k, row, err := s.rows.Next()
		if err != nil {
			return err
		}
		if row == nil {
			s.scan = false
			break
		}
		if err := s.addRow(k, row); err != nil {
			return err
		}
	}

	s.buffer = s.next
	return nil
}

package merkle

// BuildMap makes the map at a size of the log by one scan of all rows. It calls save for every bucket, in
// ascending order of names; save can be nil. It needs little more memory than the Map itself. The error's
// kind is Damaged for a row that is empty or has an incomplete version.
func BuildMap(size int64, rows Rows, save SaveBucket) (Map, error) {
	b := builder{source: source{rows: rows, size: size}, save: save}
	if err := b.all(); err != nil {
		return Map{}, err
	}
	top, err := b.build(prefix{}, Hash{})
	if err != nil {
		return Map{}, err
	}
	return Map{size, top}, nil
}

// LoadMap makes the map at a size of the log from the buckets that were saved. next returns them in ascending
// order of names, and a nil name at the end. So a node that starts reads one short row for about ten
// subjects. Compare the root with the one that is known. The error's kind is Damaged for buckets that are not
// those of one map.
func LoadMap(size int64, next func() (name []byte, h Hash, err error)) (Map, error) {
	l := loader{next: next}
	if err := l.advance(); err != nil {
		return Map{}, err
	}
	top, err := l.load(prefix{})
	if err == nil && !l.end {
		err = errorf(Damaged, "the stored Merkle map is damaged: bucket %x overlaps the one before, or is out of order", l.at.name())
	}
	if err != nil {
		return Map{}, err
	}
	return Map{size, top}, nil
}

// loader has the bucket that comes next.
type loader struct {
	next func() ([]byte, Hash, error)
	at   prefix
	hash Hash
	end  bool
}

func (l *loader) advance() error {
	name, h, err := l.next()
	if err != nil {
		return err
	}
	l.end = name == nil
	l.hash = h
	if l.end {
		return nil
	}

	var ok bool
	l.at, ok = prefixOf(name)
	if !ok || h == (Hash{}) {
		return errorf(Damaged, "the stored Merkle map is damaged: bucket %x has the impossible hash %x", name, h[:])
	}
	return nil
}

// load returns the tree of the next buckets, as far as they are below p.
func (l *loader) load(p prefix) (t tree, err error) {
	switch {
	case l.end || l.at.bits < p.bits || !p.covers(&l.at.key):
		return tree{}, nil
	case l.at.bits == p.bits:
		t.hash = l.hash
		return t, l.advance()
	}

	var below [2]tree
	for bit := range below {
		if below[bit], err = l.load(p.next(bit)); err != nil {
			return tree{}, err
		}
	}
	return join(p.bits, &below), nil
}

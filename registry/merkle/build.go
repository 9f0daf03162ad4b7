package merkle

// BuildMap builds the map for the given log size in one scan of all rows. If save is not nil, BuildMap calls it for every bucket,
// in ascending order of bucket names. BuildMap needs little more memory than the Map itself. The error's kind is Damaged for a
// row that is empty or has an incomplete version.
func BuildMap(logSize int64, rows Rows, save SaveBucketFunc) (Map, error) {
	b := builder{source: source{rows: rows, size: logSize}, save: save}
	if err := b.startScan(); err != nil {
		return Map{}, err
	}
	top, err := b.build(prefix{}, Hash{})
	if err != nil {
		return Map{}, err
	}
	return Map{logSize, top}, nil
}

// LoadMap rebuilds the map for the given log size from the saved bucket hashes. At startup, a node thus reads one hash for about
// every ten subjects, instead of every row. Successive calls of nextBucket must return the buckets sorted by name, and then a nil
// name. The caller must compare the result's root with the known root. The error's kind is Damaged if the buckets do not form a
// valid map.
func LoadMap(logSize int64, nextBucket func() (name []byte, h Hash, err error)) (Map, error) {
	l := loader{next: nextBucket}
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
	return Map{logSize, top}, nil
}

// loader iterates over the saved buckets, with one bucket of lookahead.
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

// The method load consumes the buckets whose keys begin with p, and returns their subtree.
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

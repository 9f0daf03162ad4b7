package merkle

// The first byte of a map proof gives its form.
const (
	proofEmpty   = 0 // the map is empty
	proofPresent = 1 // the subject's opening follows
	proofAbsent  = 2 // the path ends at another subject; that subject's key and value follow
)

// stepSize is the length of one step in a proof's path: a bit index and the sibling subtree's hash.
const stepSize = 1 + 32

// Prove returns the proof of a subject's opening, or of its absence. VerifyMapProof verifies the proof. The rows must still
// contain the openings that this map uses. They may come from a later database snapshot, as long as Row.WithOpening has not
// dropped those openings from it.
//
// The error's kind is Damaged if the rows do not match the map.
func (m Map) Prove(subjectKey Key, rows Rows) ([]byte, error) {
	var steps []byte
	t := m.top
	p := prefix{}
	for t.below != nil {
		side := subjectKey.bit(p.bits)
		switch aside := t.below[1-side].hash; {
		case t.below[side].hash == Hash{}: // subjectKey's side is empty, so this level has no inner node
			side = 1 - side
		case aside != Hash{}:
			steps = appendStep(steps, p.bits, aside)
		}
		t = t.below[side]
		p = p.next(side)
	}

	s := source{rows: rows, size: m.size}
	if err := s.read(p, t.hash); err != nil {
		return nil, err
	}
	found := s.next
	if len(found) == 0 {
		return []byte{proofEmpty}, nil
	}

	for len(found) > 1 {
		bit, at := divide(found)
		parts := [2][]subject{found[:at], found[at:]}
		side := subjectKey.bit(bit)
		steps = appendStep(steps, bit, hashOf(parts[1-side]))
		found = parts[side]
	}
	return append(found[0].proofHead(subjectKey), steps...), nil
}

func appendStep(steps []byte, bit int, aside Hash) []byte {
	steps = append(steps, byte(bit))
	return append(steps, aside[:]...)
}

// proofHead returns the bytes that precede the path in a proof for the key k. The path ends at the subject s.
func (s *subject) proofHead(k Key) []byte {
	if s.key == k {
		return s.opening.append([]byte{proofPresent})
	}
	value := s.opening.ValueHash()
	absent := append([]byte{proofAbsent}, s.key[:]...)
	return append(absent, value[:]...)
}

// VerifyMapProof verifies a map proof against root, and returns the subject's opening. It returns the zero Opening if the proof
// shows that the subject is not in the map. Such a subject has no log entries. There is only one valid proof for a subject and a
// root.
//
// The error's kind is Invalid for a malformed proof, and Unproven for a proof of another subject or root.
func VerifyMapProof(proof []byte, root Hash, subjectKey Key) (Opening, error) {
	if len(proof) == 0 {
		return Opening{}, errorf(Invalid, "the Merkle map proof is empty")
	}

	form := proof[0]
	rest := proof[1:]
	switch {
	case form == proofEmpty && len(rest) == 0:
		if root != (Hash{}) {
			return Opening{}, errorf(Unproven, "the proof is for an empty Merkle map, but the registry's map is not empty")
		}
		return Opening{}, nil
	case form == proofPresent && len(rest) >= openingSize:
		o := openingOf(rest)
		if o.Count == 0 {
			return Opening{}, errorf(Invalid, "the Merkle map proof is invalid: it shows an item that has no log entries")
		}
		if err := checkPath(rest[openingSize:], root, subjectKey, subjectKey, o.ValueHash()); err != nil {
			return Opening{}, err
		}
		return o, nil
	case form == proofAbsent && len(rest) >= len(subjectKey)+len(root):
		other := Key(rest)
		value := Hash(rest[len(subjectKey):])
		if other == subjectKey {
			return Opening{}, errorf(Unproven, "the Merkle proof of absence is invalid: it shows that the item is in the map")
		}
		return Opening{}, checkPath(rest[len(subjectKey)+len(root):], root, subjectKey, other, value)
	}
	return Opening{}, errorf(Invalid, "the Merkle map proof is malformed: its length of %d bytes does not fit its type code %d",
		len(proof), form)
}

// checkPath checks that the steps lead from the root to the leaf node with the key "end" and the given value. It also checks that
// the key k takes the same path. If k differs from "end", the shared path proves that k is absent. The reason is that two keys in
// the map never share a path: their paths separate at the first bit in which the keys differ.
func checkPath(steps []byte, root Hash, k, end Key, value Hash) error {
	if len(steps)%stepSize != 0 {
		return errorf(Invalid, "the Merkle map proof is malformed: its path has %d bytes, expected a multiple of %d",
			len(steps), stepSize)
	}

	h := leafOf(&end, &value)
	below := 8 * len(k)
	for ; len(steps) > 0; steps = steps[:len(steps)-stepSize] {
		step := steps[len(steps)-stepSize:]
		bit := int(step[0])
		aside := Hash(step[1:])
		switch {
		case bit >= below:
			return errorf(Invalid,
				"the Merkle map proof is out of order: its path has bit %d before bit %d, expected ascending bits",
				bit, below)
		case aside == Hash{}:
			return errorf(Invalid, "the Merkle map proof is invalid: the sibling hash at bit %d of its path is empty", bit)
		case k.bit(bit) != end.bit(bit):
			return errorf(Unproven, "the Merkle proof of absence is for another item than the one requested: "+
				"the path diverges at bit %d", bit)
		}

		below = bit
		if end.bit(bit) == 0 {
			h = inner(bit, &h, &aside)
		} else {
			h = inner(bit, &aside, &h)
		}
	}

	if h != root {
		return errorf(Unproven, "the Merkle map proof does not match the expected root hash, or is for another item")
	}
	return nil
}

package merkle

import (
	"bytes"
	"slices"
)

// This file builds invalid leaves and proofs for the tests, the fuzz seeds and testdata/vectors.json.

// badLeaf is an invalid leaf encoding, with a substring of the expected error.
type badLeaf struct {
	why  string
	leaf []byte
}

// badLeaves returns encodings that ParseLeaf must reject.
func badLeaves(leaf, seal Leaf) []badLeaf {
	// The function change returns the leaf's bytes with one byte replaced. A leaf has 82 bytes: byte 0 is its version, and byte 1
	// its type.
	change := func(l Leaf, at int, b byte) []byte {
		l.b[at] = b
		return l.Bytes()
	}
	return []badLeaf{
		{"expected 82", leaf.Bytes()[:81]},
		{"expected 82", append(leaf.Bytes(), 0)},
		{"expected 82", nil},
		{"version 0", change(leaf, 0, 0)},
		{"version 2", change(leaf, 0, 2)},
		{"type 0", change(leaf, 1, 0)},
		{"type 9", change(leaf, 1, 9)},
		{"type 20", change(leaf, 1, 20)},
		{"type 34", change(leaf, 1, 34)},
		{"type 254", change(leaf, 1, 254)},
		{"time", change(leaf, atTime, 0x80)}, // a negative time
		{"zero bytes", change(seal, 81, 1)},  // a seal must end in zeros
		{"zero bytes", change(leaf, 1, 255)}, // an ordinary leaf with the type of a seal
	}
}

// forgery is an invalid proof for key.
type forgery struct {
	why   string
	key   Key
	proof []byte
}

// forgeProofs returns altered copies of a valid proof for k. Every copy must be refused. The first byte of a proof gives its
// form: the subject is present, the subject is absent, or the map is empty.
func forgeProofs(proof []byte, k Key) []forgery {
	all := []forgery{
		{"nothing", k, nil},
		{"a byte more", k, append(slices.Clone(proof), 0)},
		{"an unknown form", k, append([]byte{3}, proof[1:]...)},
		{"cut", k, proof[:len(proof)-1]},
	}

	switch proof[0] {
	case proofPresent:
		all = append(all, forgery{"another key", Key(flipped(k[:], 255)), proof})
	case proofAbsent:
		all = append(all, forgery{"the key that the proof shows", Key(proof[1:]), proof})
	}

	// The other forgeries change the path. Each of its steps is a bit number and the hash of a sibling.
	start := pathStart(proof)
	head := proof[:start]
	path := slices.Collect(slices.Chunk(proof[start:], stepSize))

	with := func(why string, steps ...[]byte) {
		all = append(all, forgery{why, k, slices.Concat(head, bytes.Join(steps, nil))})
	}

	if proof[0] != proofEmpty {
		with("a step more", append(slices.Clone(path), bytes.Repeat([]byte{255}, stepSize))...)
		with("nothing aside", append([][]byte{make([]byte, stepSize)}, path...)...)
		long := make([][]byte, 300)
		for i := range long {
			long[i] = bytes.Repeat([]byte{byte(i)}, stepSize)
		}
		with("too long", long...)
	}
	if len(path) > 0 {
		with("a step missing", path[1:]...)
		with("a step twice", append(slices.Clone(path), path[len(path)-1])...)
	}

	if len(path) > 1 {
		swapped := slices.Clone(path)
		swapped[0], swapped[1] = swapped[1], swapped[0]
		with("bits that do not rise", swapped...)
		a, b := slices.Clone(path[0]), slices.Clone(path[1])
		copy(a[1:], path[1][1:])
		copy(b[1:], path[0][1:])
		with("hashes exchanged", append([][]byte{a, b}, path[2:]...)...)
	}
	return all
}

// The type malformed is a proof that hashes to its root, but comes from a tree that breaks the map's rules.
type malformed struct {
	forgery
	root Hash
}

// malformedTrees returns trees that a dishonest registry could publish in order to give one subject several proofs.
func malformedTrees() (all []malformed) {
	k := Key{0: 0x55}
	o := Opening{Count: 1, Status: Active}
	value := o.ValueHash()
	sibling := Hash{1}

	// From the root to a leaf, the indexes of the branching bits must increase. In these trees they do not.
	for _, c := range []struct {
		why  string
		bits []int
	}{
		{"bits that fall", []int{9, 4}},
		{"one bit twice", []int{4, 4}},
	} {
		h := leafOf(&k, &value)
		path := []byte(nil)
		for _, bit := range slices.Backward(c.bits) {
			path = slices.Concat([]byte{byte(bit)}, sibling[:], path)
			if k.bit(bit) == 0 {
				h = inner(bit, &h, &sibling)
			} else {
				h = inner(bit, &sibling, &h)
			}
		}

		proof := append(o.append([]byte{proofPresent}), path...)
		all = append(all, malformed{forgery{c.why, k, proof}, h})
	}

	// The last tree contains a subject whose leaf count is 0.
	o.Count = 0
	value = o.ValueHash()
	return append(all, malformed{forgery{"a count of 0", k, o.append([]byte{proofPresent})}, leafOf(&k, &value)})
}

// pathStart returns the offset of the path within a proof.
func pathStart(proof []byte) int {
	switch proof[0] {
	case proofPresent:
		return 1 + openingSize
	case proofAbsent:
		return 1 + 64 // the key and the value of another subject
	default:
		return 1
	}
}

// flipped returns a copy of b with one bit inverted.
func flipped(b []byte, bit int) []byte {
	b = slices.Clone(b)
	b[bit/8] ^= 0x80 >> (bit % 8)
	return b
}

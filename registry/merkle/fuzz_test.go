package merkle

import (
	"bytes"
	"testing"
)

// FuzzParseLeaf checks that every leaf that parses can be rebuilt from its fields, byte for byte.
func FuzzParseLeaf(f *testing.F) {
	leaves := exampleLeaves(f)
	for _, l := range leaves {
		f.Add(l.Bytes())
	}

	for _, bad := range badLeaves(leaves[0], leaves[3]) { // leaves[3] is a seal
		f.Add(bad.leaf)
	}

	f.Fuzz(func(t *testing.T, b []byte) {
		l, err := ParseLeaf(b)
		if err != nil {
			wantKind(t, err, Invalid)
			return
		}
		again, err := NewLeaf(l.Type(), l.Subject(), l.Seq(), l.Time(), l.Commitment())
		if root, timeline, ok := l.AsSeal(); ok {
			again, err = NewSeal(root, timeline, l.Time())
		}
		if err != nil || again != l || !bytes.Equal(l.Bytes(), b) {
			t.Errorf("%x came back as %x, %v", b, again.Bytes(), err)
		}
	})
}

// FuzzParseEntries checks that every list of leaves that parses encodes to the same bytes again.
func FuzzParseEntries(f *testing.F) {
	var bundle []byte
	for _, l := range exampleLeaves(f) {
		bundle = AppendToEntryBundle(bundle, l)
		f.Add(bytes.Clone(bundle))
	}

	f.Fuzz(func(t *testing.T, b []byte) {
		leaves, err := ParseEntryBundle(b)
		if err != nil {
			wantKind(t, err, Invalid)
			return
		}
		var again []byte
		for _, l := range leaves {
			again = AppendToEntryBundle(again, l)
		}

		if !bytes.Equal(again, b) {
			t.Errorf("%x came back as %x", b, again)
		}
	})
}

// FuzzParseTile checks that a tile has only one path, and that ExistsAtSize is false for a tile that ends beyond the log.
func FuzzParseTile(f *testing.F) {
	for _, path := range []string{"tile/0/000", "tile/entries/x001/234.p/5", "tile/data/000", "tile/63/999", "tile/8/0/000"} {
		f.Add(path, int64(70_000))
	}
	f.Fuzz(func(t *testing.T, path string, size int64) {
		tile, err := ParseTilePath(path)
		if err != nil {
			wantKind(t, err, Invalid)
			return
		}
		if tile.Path() != path || tile.Width < 1 || tile.Width > tileWidth || tile.Index < 0 {
			t.Errorf("%s came back as %s", path, tile.Path())
		}
		if last := (tile.Index*tileWidth + int64(tile.Width)) << (tileHeight * max(tile.Level, 0)); tile.ExistsAtSize(size) && last > size {
			t.Errorf("tile %s: In(%d) = true, but the tile ends beyond the log", path, size)
		}
	})
}

// FuzzCheckSubject checks that the only accepted proof for a key is the one that Prove returns.
func FuzzCheckSubject(f *testing.F) {
	m, contents, store := randomMap(f, 12)
	for _, c := range changesOf(contents)[:3] {
		for _, k := range []Key{c.Key, Key(flipped(c.Key[:], 100))} { // a present key and an absent one
			proof, err := m.Prove(k, store.cursor())
			if err != nil {
				f.Fatal(err)
			}
			f.Add(proof, k[:])
			for _, bad := range forgeProofs(proof, k) {
				f.Add(bad.proof, bad.key[:])
			}
		}
	}

	f.Fuzz(func(t *testing.T, proof, key []byte) {
		if len(key) != len(Key{}) {
			return
		}

		k := Key(key)
		o, err := VerifyMapProof(proof, m.Root(), k)
		if err != nil {
			if o != (Opening{}) {
				t.Errorf("%x: refused, and still returned %+v", proof, o)
			}
			return
		}

		valid, err := m.Prove(k, store.cursor())
		if err != nil || o != contents[k] || !bytes.Equal(proof, valid) {
			t.Errorf("%x shows %+v for %x; the proof is %x, %v", proof, o, k, valid, err)
		}
	})
}

// FuzzCheckLog looks for sizes, indexes and proofs that make CheckInclusion or CheckConsistency panic or hang.
func FuzzCheckLog(f *testing.F) {
	leaf := distinctLeaves(1)[0]
	root := leaf.Hash()
	f.Add([]byte(nil), int64(1), int64(0))
	f.Add(bytes.Repeat(root[:], 62), int64(1<<63-1), int64(1<<62))
	f.Add(bytes.Repeat(root[:], 3), int64(7), int64(3))

	f.Fuzz(func(t *testing.T, hashes []byte, size, index int64) {
		var proof []Hash
		for ; len(hashes) >= 32; hashes = hashes[32:] {
			proof = append(proof, Hash(hashes))
		}

		// The log has a single leaf, so no proof for another index or between different sizes may verify.
		if err := CheckInclusion(proof, size, root, index, leaf); err == nil && (size != 1 || index != 0) {
			t.Errorf("leaf %d of %d was proved", index, size)
		}
		if err := CheckConsistency(proof, size, root, index, root); err == nil && size != index {
			t.Errorf("consistency of sizes %d and %d was proved", index, size)
		}
	})
}

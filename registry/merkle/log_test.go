package merkle

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"testing"

	tdproof "github.com/transparency-dev/merkle/proof"
	"github.com/transparency-dev/merkle/rfc6962"
	"golang.org/x/mod/sumdb/tlog"
	"pgregory.net/rapid"
)

func sum(parts ...[]byte) Hash { return sha256.Sum256(slices.Concat(parts...)) }

func be64(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }

// tileStore stores tiles by path, and builds them from their segments.
type tileStore map[string][]byte

func (s tileStore) add(segments []TileSegment) {
	for _, p := range segments {
		path := Tile{p.Level, p.Index, tileWidth}.Path()
		if len(s[path]) != 32*p.At {
			panic(fmt.Sprintf("piece at %d of %s, which has %d bytes", p.At, path, len(s[path])))
		}
		s[path] = append(s[path], p.Hashes...)
	}
}

func (s tileStore) Tile(t Tile) ([]byte, error) {
	t.Width = tileWidth
	return s[t.Path()], nil
}

// distinctLeaves returns n different leaves.
func distinctLeaves(n int) []Leaf {
	leaves := make([]Leaf, n)
	for i := range leaves {
		leaves[i] = Leaf{[LeafSize]byte{leafVersion, byte(TypeCreate), byte(i), byte(i >> 8), byte(i >> 16)}}
	}
	return leaves
}

// The test appends leaves in batches of random sizes. It compares the roots and tiles with golang.org/x/mod's, and verifies the
// proofs with transparency-dev/merkle.
func TestLogMatchesReferenceImplementations(t *testing.T) {
	t.Parallel()
	leaves := distinctLeaves(70_000)

	// The reference is an x/mod log that holds all leaves.
	var all []Hash
	reference := tlog.HashReaderFunc(func(indexes []int64) ([]Hash, error) {
		hashes := make([]Hash, len(indexes))
		for i, at := range indexes {
			hashes[i] = all[at]
		}
		return hashes, nil
	})

	for i, l := range leaves {
		hashes, err := tlog.StoredHashes(int64(i), l.Bytes(), reference)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, hashes...)
	}

	rapid.Check(t, func(t *rapid.T) {
		batches := rapid.SliceOfN(rapid.SampledFrom([]int{0, 1, 2, 5, 255, 256, 257, 1000}), 1, 10).Draw(t, "batches")
		if rapid.IntRange(0, 30).Draw(t, "large") == 0 {
			batches = append(batches, 66_000) // more than 256 full tiles
		}

		tiles, log, rest := tileStore{}, Log{}, leaves
		for _, n := range batches {
			n = min(n, len(rest))
			var segments []TileSegment
			log, segments = log.Append(rest[:n]...)
			rest = rest[n:]
			tiles.add(segments)
		}

		root, err := tlog.TreeHash(log.Size(), reference)
		if err != nil || log.Root() != root || log.Size() != int64(len(leaves)-len(rest)) {
			t.Fatalf("size %d has the root %v, want %v, %v", log.Size(), log.Root(), root, err)
		}

		for _, tile := range tlog.NewTiles(tileHeight, 0, log.Size()) {
			want, err := tlog.ReadTileData(tile, reference)
			ours := Tile{tile.L, tile.N, tile.W}
			if got, _ := tiles.Tile(ours); err != nil || !slices.Equal(got, want) || !ours.ExistsAtSize(log.Size()) {
				t.Fatalf("size %d: tile %s has %d bytes, want %d, %v", log.Size(), ours.Path(), len(got), len(want), err)
			}
		}

		if log.Size() > 0 {
			checkProofs(t, log, tiles, leaves)
		}
	})
}

// checkProofs checks an inclusion proof and a consistency proof at a random index, with both implementations.
func checkProofs(t *rapid.T, log Log, tiles Tiles, leaves []Leaf) {
	size := log.Size()
	root := log.Root()
	index := rapid.Int64Range(0, size-1).Draw(t, "index")
	proof, err := log.ProveInclusion(index, tiles)
	if err != nil {
		t.Fatal(err)
	}
	leaf := leaves[index].Hash()
	if err := CheckInclusion(proof, size, root, index, leaves[index]); err != nil {
		t.Errorf("CheckLeaf: %v", err)
	}
	if err := tdproof.VerifyInclusion(rfc6962.DefaultHasher, uint64(index), uint64(size), leaf[:], bytesOf(proof), root[:]); err != nil {
		t.Errorf("the reference refuses the inclusion proof: %v", err)
	}

	old, err := OpenLog(index+1, tiles)
	if err != nil {
		t.Fatal(err)
	}
	oldRoot := old.Root()
	if proof, err = log.ProveConsistency(old.Size(), tiles); err != nil {
		t.Fatal(err)
	}
	if err := CheckConsistency(proof, size, root, old.Size(), oldRoot); err != nil {
		t.Errorf("CheckConsistency: %v", err)
	}
	if err := tdproof.VerifyConsistency(rfc6962.DefaultHasher, uint64(old.Size()), uint64(size), bytesOf(proof), oldRoot[:], root[:]); err != nil {
		t.Errorf("the reference refuses the consistency proof: %v", err)
	}

	// A flipped bit in any hash makes the consistency proof fail.
	for i := range proof {
		bad := slices.Clone(proof)
		bad[i][5] ^= 1
		wantKind(t, CheckConsistency(bad, size, root, old.Size(), oldRoot), Unproven)
	}
}

func bytesOf(proof []Hash) [][]byte {
	all := make([][]byte, len(proof))
	for i := range proof {
		all[i] = proof[i][:]
	}
	return all
}

// In a log of 1,000 leaves, bad arguments are Invalid, wrong proofs are Unproven, and corrupt storage is Damaged.
func TestEachLogFailureHasExpectedErrorKind(t *testing.T) {
	t.Parallel()
	tiles := tileStore{}
	leaves := distinctLeaves(1000)
	log, segments := Log{}.Append(leaves...)
	tiles.add(segments)

	// Indexes and sizes out of range.
	for _, index := range []int64{-1, 1000} {
		_, err := log.ProveInclusion(index, tiles)
		wantKind(t, err, Invalid)
	}

	for _, size := range []int64{-1, 0, 1001} {
		_, err := log.ProveConsistency(size, tiles)
		wantKind(t, err, Invalid)
	}

	for _, size := range []int64{-1, maxSize + 1} {
		_, err := OpenLog(size, tiles)
		wantKind(t, err, Invalid)
	}

	// Check a valid proof against the wrong arguments, and check proofs of the wrong length.
	proof, err := log.ProveInclusion(300, tiles)
	if err != nil {
		t.Fatal(err)
	}
	root := log.Root()
	wantKind(t, CheckInclusion(proof, 1000, root, 301, leaves[300]), Unproven)
	wantKind(t, CheckInclusion(proof, 1000, root, 300, leaves[301]), Unproven)
	wantKind(t, CheckInclusion(proof[1:], 1000, root, 300, leaves[300]), Unproven)
	wantKind(t, CheckInclusion(append(proof, Hash{}), 1000, root, 300, leaves[300]), Unproven)

	for _, size := range []int64{-1, 0, 300, 1 << 62, 1<<63 - 1} { // tlog would hang on 1<<63 - 1
		wantKind(t, CheckInclusion(proof, size, root, 300, leaves[300]), Unproven)
		wantKind(t, CheckConsistency(proof, size, root, 300, root), Unproven)
	}

	// Damaged tiles. A tile has 256 hashes, so tile 001 covers leaves 256 to 511, and tile 003 is the last one.
	tiles["tile/0/001"][40] ^= 1
	_, err = log.ProveInclusion(300, tiles)
	wantKind(t, err, Damaged)

	_, err = log.ProveConsistency(400, tiles)
	wantKind(t, err, Damaged)
	tiles["tile/0/003"][40] ^= 1
	if again, err := OpenLog(1000, tiles); err != nil || again.Root() == root {
		t.Errorf("OpenLog with an altered tile: want another root and no error, got error %v", err)
	}

	tiles["tile/0/003"] = tiles["tile/0/003"][:64]
	_, err = OpenLog(1000, tiles)
	wantKind(t, err, Damaged)
}

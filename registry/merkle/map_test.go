package merkle

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// clusteredKeys generates keys that often share long prefixes. Buckets then split deep in the tree, and single bits matter.
var clusteredKeys = rapid.Custom(func(t *rapid.T) Key {
	k := rapid.SampledFrom([]Key{{}, {0: 0x80}, {31: 1}, Key(slices.Repeat([]byte{0xff}, 32))}).Draw(t, "near")
	k[rapid.IntRange(0, 31).Draw(t, "byte")] ^= rapid.Byte().Draw(t, "xor")
	return k
})

// After random batches, the map must match a reference that is computed from its contents alone. The storage also retains an
// older map, which must stay provable.
func TestMapMatchesReferenceModel(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		store := newMemStore(3)
		current := map[Key]Opening{}
		var m, published Map
		publishedContents := map[Key]Opening{} // the contents of the published map

		// Apply random batches. After each, check the newest map and the one that was published last.
		for range rapid.IntRange(1, 8).Draw(t, "batches") {
			batch := map[Key]Opening{}
			for range rapid.IntRange(0, 40).Draw(t, "changes") {
				k := clusteredKeys.Draw(t, "key")
				batch[k] = Opening{current[k].Count + 1, SubjectStatus(rapid.Byte().Draw(t, "status")), Hash(k)}
			}

			size := m.LogSize() + 1 + int64(len(batch))
			changes := changesOf(batch)
			next, err := m.Update(size, changes, store.cursor(), store.save)
			if err != nil {
				t.Fatal(err)
			}
			checkBucketRanges(t, m, next, changes, store)
			m = next
			store.write(size, changes, published.LogSize())
			maps.Copy(current, batch)
			checkMap(t, m, current, store)

			checkMap(t, published, publishedContents, store)
			if rapid.Bool().Draw(t, "publish") {
				published = m
				publishedContents = maps.Clone(current)
			}
		}

		checkStored(t, m, published, store)
	})
}

// checkBucketRanges checks two properties of BucketKeyRange. First, Update must be able to turn the map m into the map "next" with
// only the rows in the returned ranges. Second, no range may be larger than a bucket.
func checkBucketRanges(t rapid.TB, m, next Map, changes []SubjectChange, store *memStore) {
	t.Helper()
	fetched := newMemStore(3)
	for _, c := range changes {
		first, last := m.BucketKeyRange(c.Key)
		rows := store.cursor()
		count := 0
		for k, row, _ := rows.Seek(first); row != nil && compare(&k, &last) <= 0; k, row, _ = rows.Next() {
			fetched.set(k, row)
			count++
		}

		if count > bucketSize {
			t.Fatalf("the range of %x has %d rows, want at most %d", c.Key, count, bucketSize)
		}
	}

	got, err := m.Update(next.LogSize(), changes, fetched.cursor(), nil)
	if err != nil || got.Root() != next.Root() {
		t.Fatalf("the fetched rows give the root %x, %v, want %x", got.Root(), err, next.Root())
	}
}

// changesOf returns the contents as changes, sorted by key.
func changesOf(contents map[Key]Opening) []SubjectChange {
	changes := make([]SubjectChange, 0, len(contents))
	for k, o := range contents {
		changes = append(changes, SubjectChange{k, o})
	}
	return sorted(changes)
}

// checkMap checks the root, and a sample of presence and absence proofs.
func checkMap(t rapid.TB, m Map, contents map[Key]Opening, store *memStore) {
	t.Helper()
	if got, want := m.Root(), referenceRoot(contents); got != want {
		t.Fatalf("%d subjects at size %d have the root %x, want %x", len(contents), m.LogSize(), got[:], want[:])
	}

	// Prove up to eight subjects, and keys that differ from them in one bit.
	asked := []Key{{}}
	for i, c := range changesOf(contents) {
		if i%(1+len(contents)/8) == 0 {
			asked = append(asked, c.Key, Key(flipped(c.Key[:], i%256)))
		}
	}

	for _, k := range asked {
		proof, err := m.Prove(k, store.cursor())
		if err != nil {
			t.Fatal(err)
		}
		if got, err := VerifyMapProof(proof, m.Root(), k); err != nil || got != contents[k] {
			t.Fatalf("subject %x: proved %+v, %v, want %+v", k, got, err, contents[k])
		}
	}
}

// checkStored checks that the newest map and the published map can both be restored from storage, as after a restart. It also
// checks that BuildMap produces the same buckets.
func checkStored(t rapid.TB, m, published Map, store *memStore) {
	t.Helper()
	loaded, err := LoadMap(m.LogSize(), store.load())
	if err != nil || loaded.Root() != m.Root() {
		t.Fatalf("loaded %x, %v, want %x", loaded.Root(), err, m.Root())
	}

	// Undoing the changes since the published size must give the published root.
	var changes []SubjectChange
	for k, row, _ := store.cursor().Seek(Key{}); row != nil; k, row, _ = rowAfter(store, k) {
		if o := row.OpeningAt(published.LogSize()); o != row.OpeningAt(m.LogSize()) {
			changes = append(changes, SubjectChange{k, o})
		}
	}

	back, err := loaded.Update(published.LogSize(), changes, store.cursor(), nil)
	if err != nil || back.Root() != published.Root() {
		t.Fatalf("went back to %x, %v, want %x", back.Root(), err, published.Root())
	}

	// Building the map from the rows alone must give the same root and buckets.
	again := newMemStore(3)
	built, err := BuildMap(m.LogSize(), store.cursor(), again.save)
	if err != nil || built.Root() != m.Root() || !maps.Equal(again.buckets, store.buckets) {
		t.Fatalf("built %x with %d buckets, %v, want %x with %d",
			built.Root(), len(again.buckets), err, m.Root(), len(store.buckets))
	}
}

// rowAfter returns the row that follows the key k.
func rowAfter(store *memStore, k Key) (Key, Row, error) {
	c := store.cursor()
	_, _, _ = c.Seek(k)
	return c.Next()
}

// The test puts the same subjects into maps in different orders and batches. Roots and buckets must be equal.
func TestMapIsIndependentOfInsertionOrder(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(1, 2))
	contents := map[Key]Opening{}
	for range 1000 {
		contents[randomKey(r)] = Opening{Count: r.Uint64N(9) + 1, Status: Active}
	}

	want := referenceRoot(contents)
	var buckets map[string]Hash
	for _, batch := range []int{1, 7, 100, 1000} {
		store := newMemStore(3)
		m := Map{}
		all := changesOf(contents)
		r.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })

		for changes := range slices.Chunk(all, batch) {
			sorted(changes)
			size := m.LogSize() + int64(len(changes))
			var err error
			if m, err = m.Update(size, changes, store.cursor(), store.save); err != nil {
				t.Fatal(err)
			}
			store.write(size, changes)
		}

		if m.Root() != want {
			t.Errorf("batches of %d: root %x, want %x", batch, m.Root(), want)
		}
		if buckets != nil && !maps.Equal(buckets, store.buckets) {
			t.Errorf("batches of %d: other buckets than in batches of 1", batch)
		}
		buckets = store.buckets
	}

	if len(buckets) < 1000/bucketSize {
		t.Errorf("got %d buckets, want at least %d", len(buckets), 1000/bucketSize)
	}
}

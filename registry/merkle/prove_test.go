package merkle

import (
	"errors"
	"math/rand/v2"
	"testing"
)

// randomMap returns a map of n subjects, with its storage.
func randomMap(tb testing.TB, n int) (Map, map[Key]Opening, *memStore) {
	tb.Helper()
	r := rand.New(rand.NewPCG(uint64(n), 5))
	contents := map[Key]Opening{}
	for range n {
		contents[randomKey(r)] = Opening{r.Uint64N(9) + 1, Active, Hash(randomKey(r))}
	}

	store := newMemStore(3)
	changes := changesOf(contents)
	m, err := Map{}.Update(int64(n), changes, store.cursor(), store.save)
	if err != nil {
		tb.Fatal(err)
	}
	store.write(int64(n), changes)
	return m, contents, store
}

// VerifyMapProof refuses a proof of presence or absence after any change: a flipped bit, a forged path, or another root.
func TestAlteredMapProofIsRejected(t *testing.T) {
	t.Parallel()
	for _, n := range []int{0, 1, 2, 50, 1000} {
		m, contents, store := randomMap(t, n)
		changes := changesOf(contents)
		absent := Key{1}

		var present Key // remains the zero key if the map is empty
		if n > 0 {
			present = changes[n/2].Key
		}

		for _, k := range []Key{absent, present} {
			proof, err := m.Prove(k, store.cursor())
			if err != nil {
				t.Fatal(err)
			}
			if o, err := VerifyMapProof(proof, m.Root(), k); err != nil || o != contents[k] {
				t.Fatalf("map of %d, key %x: proved %+v, %v, want %+v", n, k, o, err, contents[k])
			}

			for bit := range 8 * len(proof) {
				wantRefused(t, flipped(proof, bit), m.Root(), k)
			}

			for _, f := range forgeProofs(proof, k) {
				wantRefused(t, f.proof, m.Root(), f.key)
			}

			root := m.Root()
			wantRefused(t, proof, Hash(flipped(root[:], 77)), k)
		}
	}
}

func TestProofFromMalformedMapIsRejected(t *testing.T) {
	t.Parallel()
	for _, m := range malformedTrees() {
		_, err := VerifyMapProof(m.proof, m.root, m.key)
		wantKind(t, err, Invalid)
	}
}

func wantRefused(t *testing.T, proof []byte, root Hash, k Key) {
	t.Helper()
	o, err := VerifyMapProof(proof, root, k)
	if !errors.Is(err, Invalid) && !errors.Is(err, Unproven) || o != (Opening{}) {
		t.Fatalf("%x for %x: got %+v, %v; expected that it is refused", proof, k, o, err)
	}
}

// The test looks up a key that is not in the map, and builds one absence proof from each subject. Only one proof may be valid:
// the one built from the subject at the end of the key's path.
func TestAbsenceProofIsUnique(t *testing.T) {
	t.Parallel()
	m, contents, store := randomMap(t, 100)
	r := rand.New(rand.NewPCG(3, 4))
	for range 50 {
		absent := randomKey(r)
		proofs := 0
		for k, o := range contents {
			proof, err := m.Prove(k, store.cursor())
			if err != nil {
				t.Fatal(err)
			}
			value := o.ValueHash()
			forged := append([]byte{proofAbsent}, k[:]...)
			forged = append(forged, value[:]...)
			forged = append(forged, proof[pathStart(proof):]...)
			if _, err := VerifyMapProof(forged, m.Root(), absent); err == nil {
				proofs++
			}
			wantRefused(t, forged, m.Root(), k)
		}

		if proofs != 1 {
			t.Errorf("%x has %d proofs of absence, want 1", absent, proofs)
		}
	}
}

// The test corrupts the row of another subject in the requested subject's bucket. Prove, BuildMap and Update must notice.
func TestMapOperationsDetectCorruptRow(t *testing.T) {
	t.Parallel()
	m, contents, store := randomMap(t, 10)
	changes := changesOf(contents)

	// A flipped bit.
	row := store.row(changes[4].Key)
	row[9] ^= 1
	_, err := m.Prove(changes[5].Key, store.cursor())
	wantKind(t, err, Damaged)

	// A truncated row.
	store.set(changes[4].Key, row[1:])
	_, err = m.Prove(changes[5].Key, store.cursor())
	wantKind(t, err, Damaged)

	_, err = BuildMap(10, store.cursor(), nil)
	wantKind(t, err, Damaged)
	_, err = m.Update(11, changes[5:6], store.cursor(), nil)
	wantKind(t, err, Damaged)

	// A duplicate key is the caller's mistake, so it must not be reported as corruption.
	_, err = m.Update(11, []SubjectChange{changes[5], changes[5]}, store.cursor(), nil)
	wantKind(t, err, Invalid)
}

func TestLoadMapRejectsInvalidBuckets(t *testing.T) {
	t.Parallel()

	// Each case lists bucket names. A name is a key prefix followed by a 1 bit: 0x40 is the prefix 0, 0x60 is 01, and 0xc0 is 1.
	cases := map[string][]string{
		"no bit":       {"\x00"},
		"empty":        {""},
		"too long":     {string(make([]byte, 33)) + "\x80"},
		"257 bits":     {string(make([]byte, 32)) + "\x40"},
		"twice":        {"\x40", "\x40"},
		"overlapping":  {"\x40", "\x60"},
		"out of order": {"\xc0", "\x40"},
	}

	for why, names := range cases {
		t.Run(why, func(t *testing.T) {
			t.Parallel()
			_, err := LoadMap(1, func() ([]byte, Hash, error) {
				if len(names) == 0 {
					return nil, Hash{}, nil
				}
				name := names[0]
				names = names[1:]
				return []byte(name), Hash{1}, nil
			})
			wantKind(t, err, Damaged)
		})
	}

	errRead := errors.New("disk")
	if _, err := LoadMap(1, func() ([]byte, Hash, error) { return nil, Hash{}, errRead }); !errors.Is(err, errRead) {
		t.Errorf("with a failing reader: got %v, want %v", err, errRead)
	}
}

package jws

import (
	"crypto/ed25519"
	"crypto/rand"
	"testing"

	"filippo.io/edwards25519"
)

// ofPrimeOrder uses the definition of prime order to check p: ℓp must be the identity, and p itself must not be. The library
// reduces scalars modulo ℓ, so it cannot multiply by ℓ. ofPrimeOrder checks the equivalent condition (ℓ-1)p = -p instead.
func ofPrimeOrder(tb testing.TB, p *edwards25519.Point) bool {
	tb.Helper()
	one, err := edwards25519.NewScalar().SetCanonicalBytes(append([]byte{1}, make([]byte, 31)...))
	if err != nil {
		tb.Fatal(err)
	}
	q := new(edwards25519.Point).VarTimeDoubleScalarBaseMult(one.Negate(one), p, edwards25519.NewScalar())
	return q.Equal(new(edwards25519.Point).Negate(p)) == 1 && p.Equal(edwards25519.NewIdentityPoint()) == 0
}

// anyPoint returns a random point, of any order.
func anyPoint(tb testing.TB) *edwards25519.Point {
	tb.Helper()
	for {
		var b [32]byte
		_, _ = rand.Read(b[:])
		if p, err := new(edwards25519.Point).SetBytes(b[:]); err == nil {
			return p
		}
	}
}

// affine returns p in coordinates with Z = 1.
func affine(tb testing.TB, p *edwards25519.Point) *edwards25519.Point {
	tb.Helper()
	q, err := new(edwards25519.Point).SetBytes(p.Bytes())
	if err != nil {
		tb.Fatal(err)
	}
	return q
}

// TestSubgroupCheckAgreesWithScalarMultiplication compares inPrimeOrderSubgroup, which uses a pairing, with the definition. It
// tries points of every order, and their negatives.
func TestSubgroupCheckAgreesWithScalarMultiplication(t *testing.T) {
	t.Parallel()
	small := torsion(t)
	for i, s := range small {
		if inPrimeOrderSubgroup(s) {
			t.Errorf("inPrimeOrderSubgroup(torsion point %d) = true, want false", i)
		}
	}

	// Add each of the eight points of small order to random points. Exactly one of the eight sums has prime order.
	seen := map[bool]int{}
	for range 200 {
		p := anyPoint(t)
		eightfold := new(edwards25519.Point).MultByCofactor(p)
		for i, s := range small {
			for what, sum := range map[string]*edwards25519.Point{
				"any point": new(edwards25519.Point).Add(p, s), "a point of prime order": new(edwards25519.Point).Add(eightfold, s),
			} {
				for _, q := range []*edwards25519.Point{affine(t, sum), affine(t, new(edwards25519.Point).Negate(sum))} {
					want := ofPrimeOrder(t, q)
					if got := inPrimeOrderSubgroup(q); got != want {
						t.Fatalf("%s plus torsion point %d: inPrimeOrderSubgroup(%x) = %t, want %t", what, i, q.Bytes(), got, want)
					}
					seen[want]++
				}
			}
		}
	}

	if seen[true] != 200*4 { // 200 rounds, each with 2 points and 2 signs
		t.Errorf("saw %d points of prime order and %d others, want 800 of prime order", seen[true], seen[false])
	}

	// Every key from the standard library has prime order.
	for range 200 {
		key, _, err := ed25519.GenerateKey(nil)
		if err != nil {
			t.Fatal(err)
		}
		p, err := new(edwards25519.Point).SetBytes(key)
		if err != nil || !inPrimeOrderSubgroup(p) {
			t.Fatalf("generated key %x: want a point of prime order (decoding error: %v)", key, err)
		}
	}
}

// FuzzInPrimeOrderSubgroup compares inPrimeOrderSubgroup with the definition, for any encoded point.
func FuzzInPrimeOrderSubgroup(f *testing.F) {
	for _, p := range torsion(f) {
		f.Add(p.Bytes())
		f.Add(affine(f, new(edwards25519.Point).Add(p, edwards25519.NewGeneratorPoint())).Bytes())
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		p, err := new(edwards25519.Point).SetBytes(b)
		if err != nil {
			return
		}
		if got, want := inPrimeOrderSubgroup(p), ofPrimeOrder(t, p); got != want {
			t.Errorf("inPrimeOrderSubgroup(%x) = %t, want %t", b, got, want)
		}
	})
}

func BenchmarkSubgroup(b *testing.B) {
	p := affine(b, new(edwards25519.Point).MultByCofactor(anyPoint(b)))
	b.Run("pairing", func(b *testing.B) {
		for b.Loop() {
			if !inPrimeOrderSubgroup(p) {
				b.Fatal("a point of prime order was refused")
			}
		}
	})

	b.Run("multiplication", func(b *testing.B) {
		for b.Loop() {
			if !ofPrimeOrder(b, p) {
				b.Fatal("a point of prime order was refused")
			}
		}
	})
}

package wallet

import (
	"errors"
	"slices"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// Decoys pad a passport's list of digests, to hide how many strands it has. A wallet derives its decoys from its key, so that it
// can distinguish them from real strands. In these tests, a random registry.NewDecoy stands in for a real strand.

func newDecoys(t *testing.T, alg jws.Algorithm) decoys {
	t.Helper()
	key := testkit.NewKeyWithAlgorithm(alg)
	d, err := decoysOf(key)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func TestDecoyIsRecognisedOnlyByItsCreator(t *testing.T) {
	t.Parallel()
	mine, other := newDecoys(t, jws.Ed25519), newDecoys(t, jws.ES256)
	for range 100 {
		decoy := mine.make()
		if _, err := registry.ParseDigest(string(decoy)); err != nil {
			t.Fatal(err)
		}
		if !mine.made(decoy) || other.made(decoy) {
			t.Fatalf("decoy %s: recognised by its key %t and by another key %t, want true and false",
				decoy, mine.made(decoy), other.made(decoy))
		}
		if mine.made(registry.NewDecoy()) {
			t.Fatal("a digest of somebody else is taken for a decoy")
		}
	}
}

// The method insert puts a strand's digest in place of a decoy that was made with the same key. A list starts with 8 digests, and
// doubles when no such decoy is left.
func TestAddingStrandReplacesOnlyOwnDecoys(t *testing.T) {
	t.Parallel()
	mine, other := newDecoys(t, jws.Ed25519), newDecoys(t, jws.Ed25519)
	list := mine.pad(nil)
	strands := []registry.Digest{}

	// Of nine strands, eight replace the decoys, and the ninth makes the list longer.
	for n := range 9 {
		strand := registry.NewDecoy()
		strands = append(strands, strand)
		var err error
		if list, err = mine.insert(list, strand); err != nil {
			t.Fatal(err)
		}

		want := 8
		if n == 8 {
			want = 16
		}
		if len(list) != want {
			t.Fatalf("%d strands in a list of %d, want %d", n+1, len(list), want)
		}
	}

	for _, s := range strands {
		if !slices.Contains(list, s) {
			t.Fatalf("strand %s is gone", s)
		}
	}

	// Another key does not recognise these decoys, so it replaces none.
	grown, err := other.insert(list, registry.NewDecoy())
	if err != nil || len(grown) != 32 {
		t.Fatalf("%d digests, %v, want 32", len(grown), err)
	}

	for _, d := range list {
		if !slices.Contains(grown, d) {
			t.Fatalf("digest %s was taken away by a key that cannot tell what it is", d)
		}
	}
}

func TestAddingStrandFailsIfNoDecoyIsReplaceable(t *testing.T) {
	t.Parallel()
	mine, other := newDecoys(t, jws.Ed25519), newDecoys(t, jws.Ed25519)
	full := make([]registry.Digest, registry.MaxStrands)
	for i := range full {
		full[i] = other.make()
	}

	if _, err := mine.insert(full, registry.NewDecoy()); !errors.Is(err, registry.Invalid) {
		t.Errorf("got %v, want invalid", err)
	}
}

func TestRemoveReplacesStrandWithDecoy(t *testing.T) {
	t.Parallel()
	mine := newDecoys(t, jws.Ed25519)
	strand := registry.NewDecoy()
	list, err := mine.insert(mine.pad(nil), strand)
	if err != nil {
		t.Fatal(err)
	}
	left, err := mine.remove(list, strand)
	if err != nil || len(left) != len(list) || slices.Contains(left, strand) {
		t.Errorf("got %d digests, %v, want %d without the strand", len(left), err, len(list))
	}
	if _, err := mine.remove(left, strand); err == nil {
		t.Error("removed a second time, want an error")
	}
}

// A key must still recognise the decoys that an earlier release made with it, or they could never be replaced.
func TestDecoyOfEarlierReleaseIsRecognised(t *testing.T) {
	t.Parallel()
	key, err := jws.ParsePrivateKey([]byte(`-----BEGIN PRIVATE KEY-----
MC4CAQAwBQYDK2VwBCIEIP5JD5G3sB7BNJ3QWE4iJtRbDfFPWx9h6EtjK+UMjtwH
-----END PRIVATE KEY-----
`))
	if err != nil {
		t.Fatal(err)
	}

	digest, err := registry.ParseDigest("Km0CzRpHD5f_sQ0NQ3QBGZpdxLHWFcObMaZfpbnDq-Q")
	if err != nil {
		t.Fatal(err)
	}
	known, err := decoysOf(key)
	if err != nil {
		t.Fatal(err)
	}
	if !known.made(digest) {
		t.Error("a key no longer knows its decoys")
	}
}

package wallet

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// decoyHalf is the length in bytes of each half of a decoy. A decoy is 16 random bytes followed by 16 bytes of their HMAC. The
// HMAC's secret is derived from the holder's key. Without that key, a decoy looks like any other digest, which hides how many
// strands a record has. With the key, the holder can distinguish decoys from private strands, and can replace a decoy with a new
// strand. If decoys could not be replaced, the list of digests could only grow.
const decoyHalf = 16

type decoys struct{ secret [32]byte }

// decoysOf returns the decoy generator for a key, which also recognises the decoys that it made.
func decoysOf(key jws.PrivateKey) (decoys, error) {
	pem, err := key.PEM()
	if err != nil {
		return decoys{}, err
	}
	return decoys{sha256.Sum256(append([]byte("dcann-decoy-v1\n"), pem...))}, nil
}

func (d decoys) tag(random []byte) []byte {
	mac := hmac.New(sha256.New, d.secret[:])
	mac.Write(random)
	return mac.Sum(nil)[:decoyHalf]
}

func (d decoys) make() registry.Digest {
	random := make([]byte, decoyHalf)
	rand.Read(random)
	return registry.DigestOf([32]byte(append(random, d.tag(random)...)))
}

func (d decoys) made(digest registry.Digest) bool {
	sum := digest.Bytes()
	return hmac.Equal(d.tag(sum[:decoyHalf]), sum[decoyHalf:])
}

// The method insert adds a strand's digest to the list, in place of a decoy that d recognises. If there is no such decoy, the
// method appends the digest, and pads the list with decoys to 8, 16, 32 or 64 entries.
func (d decoys) insert(digests []registry.Digest, strand registry.Digest) ([]registry.Digest, error) {
	placed := slices.Clone(digests)
	if at := slices.IndexFunc(placed, d.made); at >= 0 {
		placed[at] = strand
		return placed, nil
	}
	if len(placed) == registry.MaxStrands {
		return nil, registry.Errorf(registry.Invalid, "cannot add the strand: the passport has %d digests (strand slots), "+
			"the maximum, and the signing key cannot tell which are unused, since it recognises only its own decoys. "+
			"Sign with the key that last changed the strands, "+
			"or remove a strand",
			registry.MaxStrands)
	}
	return d.pad(append(placed, strand)), nil
}

// remove replaces a strand's digest with a decoy.
func (d decoys) remove(digests []registry.Digest, strand registry.Digest) ([]registry.Digest, error) {
	at := slices.Index(digests, strand)
	if at < 0 {
		return nil, registry.Errorf(registry.Invalid, "the passport has no strand with the digest %s", strand)
	}
	left := slices.Clone(digests)
	left[at] = d.make()
	return left, nil
}

func (d decoys) pad(digests []registry.Digest) []registry.Digest {
	size := 8
	for size < len(digests) {
		size *= 2
	}
	for len(digests) < size {
		digests = append(digests, d.make())
	}
	return digests
}

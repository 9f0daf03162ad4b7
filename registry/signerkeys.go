package registry

import (
	"hash/maphash"
	"sync/atomic"

	"github.com/dcann/dcann/registry/jws"
)

// signerKeys is a direct-mapped cache of validated public keys. It pays off because a few providers sign the acceptances of all
// passports, and validating a key costs a fifth as much as verifying a signature.
var (
	signerKeys    [256]atomic.Pointer[jws.PublicKey]
	signerKeySeed = maphash.MakeSeed()
)

// parseSignerKey is like parseMultikey, but caches its results in signerKeys.
func parseSignerKey(text jws.Multikey) (jws.PublicKey, error) {
	slot := &signerKeys[maphash.String(signerKeySeed, string(text))%uint64(len(signerKeys))]
	if key := slot.Load(); key != nil && key.Multikey() == text {
		return *key, nil
	}

	key, err := parseMultikey(text)
	if err != nil {
		return jws.PublicKey{}, err
	}
	slot.Store(&key)
	return key, nil
}

package jws

import (
	"errors"
	"fmt"
	"math/big"
)

// ErrExternalSigner means that an [ExternalKey]'s signer returned no valid signature. The error from [PrivateKey.Sign] then wraps
// ErrExternalSigner. The same call can succeed once the signer works again.
var ErrExternalSigner = errors.New("the key's signer failed")

// ExternalKey returns a key whose secret is held outside this process, for example in a hardware module.
//
// The function "sign" receives the signing input, and returns a signature of 64 bytes. A P-256 signature is r‖s, and s may be in
// the high form. The function must be safe for concurrent use. To reject an input permanently, it returns an [*Error]. Each
// signature is verified before use, so a faulty device cannot put a bad signature into a log.
func ExternalKey(public PublicKey, sign func(signingInput []byte) ([]byte, error)) PrivateKey {
	return PrivateKey{public: public, external: sign}
}

// IsExternal reports whether k is an [ExternalKey]. Such a key has no PEM, and its Sign can be slow or fail.
func (k PrivateKey) IsExternal() bool { return k.external != nil }

func (k PrivateKey) signExternally(signingInput []byte) ([]byte, error) {
	sig, err := k.external(signingInput)
	if _, refused := errors.AsType[*Error](err); refused {
		return nil, err
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrExternalSigner, err)
	}

	if k.public.alg == ES256 && len(sig) == SignatureLen {
		sig = lowS(new(big.Int).SetBytes(sig[:32]), new(big.Int).SetBytes(sig[32:]))
	}
	if k.public.Verify(signingInput, sig) != nil {
		return nil, fmt.Errorf("%w: its signature does not match the key %s", ErrExternalSigner, k.public)
	}
	return sig, nil
}

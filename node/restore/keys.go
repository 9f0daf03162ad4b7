package restore

import (
	"context"
	"crypto/ed25519"
	"encoding/base64"
	"errors"
	"slices"
	"strings"

	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// This file decides which checkpoint keys a restore trusts. Keys are compared without their log's origin, because a registry
// keeps its key across a restore, although the origin changes.

// A TrustedKeySource returns the checkpoint keys that the operator trusts for the restored state. That state is not verified yet,
// so the source must not trust its contents.
type TrustedKeySource func(ctx context.Context, restored *state.Store) ([]ed25519.PublicKey, error)

// KeySourceFromLogKeys returns a TrustedKeySource that filters the given note verifier keys, and keeps those for a log of the
// restored country.
func KeySourceFromLogKeys(verifierKeys []string) TrustedKeySource {
	return func(_ context.Context, restored *state.Store) (trusted []ed25519.PublicKey, _ error) {
		for _, key := range verifierKeys {
			origin, _, _ := strings.Cut(key, "+")
			if country, _ := proof.SplitOrigin(origin); country == restored.Policy().Country {
				trusted = append(trusted, publicKeyOf(key))
			}
		}
		return trusted, nil
	}
}

// KeySourceFromPolicy returns a TrustedKeySource for the checkpoint keys in the registry's first policy. The source also returns
// the keys of each later policy in the restored state, if a chain of valid signatures links that policy to the first. The chain
// stops at a new operator's policy, which only the root zone can authenticate.
func KeySourceFromPolicy(firstPolicy *registry.Policy) TrustedKeySource {
	return func(ctx context.Context, restored *state.Store) ([]ed25519.PublicKey, error) {
		keys := slices.Clone(firstPolicy.Checkpoint)
		for policy := firstPolicy; policy.Version < restored.Policy().Version; {
			next, err := restored.SignedPolicy(policy.Version + 1)
			if err != nil {
				return nil, err
			}
			if next.Check(policy) != nil || policy.Restricts(next.Signer) {
				break
			}

			policy = &next.Policy
			keys = append(keys, policy.Checkpoint...)
		}
		return KeySourceFromLogKeys(keys)(ctx, restored)
	}
}

// publicKeyOf returns the key in a note verifier key, which has the form ORIGIN+HASH+KEY. It returns nil for any other text.
func publicKeyOf(verifier string) ed25519.PublicKey {
	parts := strings.SplitN(verifier, "+", 3)
	raw, _ := base64.StdEncoding.DecodeString(parts[len(parts)-1])
	if len(raw) != 1+ed25519.PublicKeySize {
		return nil
	}
	return raw[1:] // drop the algorithm byte
}

// A keyring queries its sources in turn, each at most once, and stops when it finds the key. A source that uses the
// network is thus not queried if an earlier source has the key, for example the node's own key file.
type keyring struct {
	unasked []TrustedKeySource
	keys    []ed25519.PublicKey
	err     error // joined errors of the failed sources
}

func (k *keyring) trusts(ctx context.Context, restored *state.Store, verifier string) bool {
	key := publicKeyOf(verifier)
	if key == nil || restored.Policy() == nil {
		return false
	}

	for !slices.ContainsFunc(k.keys, func(trusted ed25519.PublicKey) bool { return trusted.Equal(key) }) {
		if len(k.unasked) == 0 {
			return false
		}
		more, err := k.unasked[0](ctx, restored)
		k.unasked = k.unasked[1:]
		k.keys = append(k.keys, more...)
		k.err = errors.Join(k.err, err)
	}
	return true
}

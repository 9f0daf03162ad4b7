package zonecmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// acceptedPolicy is a policy of a verified chain.
type acceptedPolicy struct {
	*registry.Policy
	accepted registry.Millis // when the registry accepted it, according to a node; 0 for the first policy
}

// accreditationKeys returns the keys of the registry's current policy. A node's word can withdraw a key, but only a chain of
// signed policies from first can add one. Otherwise an intruder on one node could get a key into the root zone. dir is the cluster's
// directory.
func accreditationKeys(ctx context.Context, s *program.Session, dir string, first *registry.Policy, epoch uint64,
	answers []endpointAnswer) ([]jws.Multikey, error) {
	answers = slices.DeleteFunc(slices.Clone(answers), func(a endpointAnswer) bool {
		return a.err != nil || a.who.Country != first.Country || a.who.Policy.Version <= first.Version
	})

	chain, err := longestPolicyChain(ctx, s, first, epoch, answers)
	if err != nil {
		return nil, err
	}
	newest := chain[len(chain)-1]

	// A withdrawn key can sign a forged chain, and its node can claim a later log. So endpoints of all logs are compared.
	keys := slices.Clone(newest.Accreditation)
	for _, a := range answers {
		claimed := a.who.Policy
		signed := newest
		if i := slices.IndexFunc(chain, func(p acceptedPolicy) bool { return p.Version == claimed.Version }); i >= 0 {
			signed = chain[i]
		}
		if slices.Equal(claimed.Accreditation, signed.Accreditation) {
			continue
		}

		if claimed.Version <= newest.Version || epochOf(a.who) != epoch {
			s.Say("WARNING: %s has other accreditation keys in policy %d than the signed policy %d. A restore has lost a policy, "+
				"or a node is dishonest: check the entry's keys before you send it", a.url, claimed.Version, signed.Version)
			continue
		}
		s.Say("WARNING: %s has other accreditation keys in policy %d, but policies could be verified only up to %d. "+
			"Only the keys that both list are kept: add your other keys to the entry", a.url, claimed.Version, newest.Version)
		keys = slices.DeleteFunc(keys, func(k jws.Multikey) bool { return !slices.Contains(claimed.Accreditation, k) })
	}

	if len(keys) == 0 {
		return nil, registry.Errorf(registry.Unavailable, "no current accreditation key could be verified: fix the problems above, "+
			"or use --offline and correct the entry's keys and log")
	}
	if !slices.Equal(keys, first.Accreditation) {
		s.Say("the accreditation keys have changed since the first policy. Check that these are yours: %s", keys)
		warnOfUnknownKeys(s, dir, keys, chain)
	}
	return keys, nil
}

// warnOfUnknownKeys warns of each key that a thief may have added with a stolen one. The entry keeps such keys, because resolvers
// reject a country whose entry lacks a key of its policy.
func warnOfUnknownKeys(s *program.Session, dir string, keys []jws.Multikey, chain []acceptedPolicy) {
	known := append(keysInFiles(dir), chain[0].Accreditation...)
	for _, key := range keys {
		if slices.Contains(known, key) {
			continue
		}

		added := len(chain) - 1
		for slices.Contains(chain[added-1].Accreditation, key) {
			added--
		}
		s.Say("WARNING: policy %d added the accreditation key %s at %s, and no key file in %s shows that key. "+
			"If it is not yours, do not send this entry: remove the key with dcann policy next, and run this command again",
			chain[added].Version, key, wire.Time(chain[added].accepted), dir)
	}
}

// keysInFiles returns the public keys of the key files in dir. It asks for no passphrase, and skips the nodes' subdirectories, to
// which a server may write.
func keysInFiles(dir string) (keys []jws.Multikey) {
	entries, _ := os.ReadDir(dir) // at worst, a known key gets a warning
	for _, entry := range entries {
		path := filepath.Join(dir, entry.Name())
		if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
			continue
		}
		if file, err := program.PeekKey(path); err == nil {
			keys = append(keys, file.Public.Multikey())
		}
	}
	return keys
}

// longestPolicyChain returns first and the signed policies that follow it, from the endpoints of the log with this epoch.
func longestPolicyChain(ctx context.Context, s *program.Session, first *registry.Policy, epoch uint64,
	answers []endpointAnswer) ([]acceptedPolicy, error) {
	longest := []acceptedPolicy{{Policy: first}}
	signed := map[uint64]string{} // by version
	for _, a := range answers {
		if epochOf(a.who) != epoch {
			continue
		}
		entries, err := fetchPolicies(ctx, s, a.url, first.Country)
		if err != nil {
			s.Say("WARNING: cannot fetch the signed policies from %s: %v", a.url, err)
			continue
		}

		chain := []acceptedPolicy{{Policy: first}}
		for _, entry := range entries {
			next, err := registry.ParsePolicy([]byte(entry.JWS), chain[len(chain)-1].Policy)
			if err != nil {
				continue // it does not extend the chain
			}
			if other, seen := signed[next.Version]; seen && other != entry.JWS {
				return nil, fmt.Errorf("%s and another endpoint have different signed policies of version %d: "+
					"compare the nodes with dcann cluster check", a.url, next.Version)
			}
			signed[next.Version] = entry.JWS
			chain = append(chain, acceptedPolicy{next, entry.Time})
		}
		if len(chain) > len(longest) {
			longest = chain
		}
	}
	return longest, nil
}

// fetchPolicies returns an endpoint's unverified history of policies, oldest first.
func fetchPolicies(ctx context.Context, s *program.Session, url string, country registry.Country) ([]proof.Entry, error) {
	c, err := s.Network().ClientAt(url, "--endpoint", client.Options{Timeout: tryWait})
	if err != nil {
		return nil, err
	}
	defer c.Close()

	// The newest policy may not be published yet. Without a leader it will not be, so the second request does not wait.
	subject := merkle.PolicyKey(string(country))
	b, err := c.SubjectBundle(ctx, subject, true)
	if err != nil || b.Policy == nil {
		b, err = c.SubjectBundle(ctx, subject, false)
	}
	if err != nil {
		return nil, err
	}
	if b.Policy == nil {
		return nil, errors.New("the response has no policy")
	}
	return b.Policy.Entries, nil
}

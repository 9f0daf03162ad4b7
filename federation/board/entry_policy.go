package board

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/dcann/dcann/internal/keyring"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// acceptedPolicy is one policy in a verified chain of policies.
type acceptedPolicy struct {
	*registry.Policy
	// The field "accepted" is the time at which the registry accepted the policy, according to a node. It is 0 for the first
	// policy.
	accepted registry.Millis
}

// policyRoot is the trust anchor for verifying a chain of signed policies. It comes from the operator's own files.
type policyRoot struct {
	country registry.Country
	// The field "first" is the registry's first policy. It is nil after a takeover, and the chain then starts at the first policy
	// that the new operator signed.
	first *registry.Policy
	own   []jws.Multikey // the keys in the cluster's directory
}

// The method chain returns a chain with only the first policy, which is trusted without verification, or nil after a takeover.
func (r policyRoot) chain() []acceptedPolicy {
	if r.first == nil {
		return nil
	}
	return []acceptedPolicy{{Policy: r.first}}
}

// The method next verifies a signed policy that extends the given chain.
func (r policyRoot) next(chain []acceptedPolicy, signed string) (*registry.Policy, error) {
	if len(chain) > 0 {
		return registry.ParsePolicy([]byte(signed), chain[len(chain)-1].Policy)
	}

	p, err := registry.ParseSignedPolicy([]byte(signed))
	if err != nil {
		return nil, err
	}
	if p.Country != r.country || !slices.Contains(r.own, p.Signer) {
		return nil, errors.New("the policy is another operator's")
	}
	return &p.Policy, p.CheckAgain(p.Version)
}

// addPolicyKeys sets the entry's accreditation keys to those of the registry's current policy. It drops the keys that an earlier
// policy listed but the current one does not. If the current policy cannot be verified, the country keeps its keys in the root
// zone. addPolicyKeys trusts only a chain of signed policies. An attacker who controls one node therefore cannot add a key to the
// root zone, or break all lookups by removing a key.
func addPolicyKeys(ctx context.Context, env CountryRequestDependencies, entry *CountryChangeRequest, root policyRoot, timeline uint64,
	answers []endpointAnswer) error {
	answers = slices.DeleteFunc(slices.Clone(answers), func(a endpointAnswer) bool {
		hasNothingNew := root.first != nil && a.who.Policy.Version <= root.first.Version
		return a.err != nil || a.who.Country != root.country || hasNothingNew
	})

	chain, err := longestPolicyChain(ctx, env, root, timeline, answers)
	if err != nil {
		return err
	}
	if len(chain) == 0 || !checkClaims(env, chain, timeline, answers) {
		entry.UnverifiedKeys = claimedKeys(timeline, answers)
		env.Say("WARNING: the current policy could not be verified, so the country keeps the keys that the root zone has. "+
			"The nodes claim %s. If you have withdrawn another key, name it with --drop-key. "+
			"To join a zone, name each of your keys with --add-accreditation-key", entry.UnverifiedKeys)
		return nil
	}

	entry.Accreditation = slices.Clone(chain[len(chain)-1].Accreditation)
	entry.DropKeys = droppedKeys(chain)
	entry.PolicyLogKeys = chain[len(chain)-1].Checkpoint
	if root.first == nil || !slices.Equal(entry.Accreditation, root.first.Accreditation) {
		env.Say("the accreditation keys have changed since the first policy. Check that these are yours: %s", entry.Accreditation)
		warnOfUnknownKeys(env, root, chain)
	}
	return nil
}

// claimedKeys returns the unverified accreditation keys of the newest policy that any endpoint on the given timeline reports.
func claimedKeys(timeline uint64, answers []endpointAnswer) []jws.Multikey {
	var latest registry.Policy
	for _, a := range answers {
		if timelineOf(a.who) == timeline && a.who.Policy.Version > latest.Version {
			latest = a.who.Policy
		}
	}
	return latest.Accreditation
}

// droppedKeys returns the accreditation and checkpoint keys that an earlier policy of the chain has, and the newest lacks.
func droppedKeys(chain []acceptedPolicy) (dropped []string) {
	newest := chain[len(chain)-1]
	for _, p := range chain {
		for _, key := range p.Accreditation {
			if !slices.Contains(newest.Accreditation, key) {
				dropped = append(dropped, string(key))
			}
		}
		for _, key := range p.Checkpoint {
			if len(newest.Checkpoint) > 0 && !slices.Contains(newest.Checkpoint, key) { // an empty list allows all keys
				dropped = append(dropped, key)
			}
		}
	}
	slices.Sort(dropped)
	return slices.Compact(dropped)
}

// checkClaims compares the accreditation keys that the endpoints report with those in the verified chain, and warns of
// differences. It returns false if the chain is out of date. That is the case if an endpoint on the current timeline reports a
// newer policy with different keys.
func checkClaims(env CountryRequestDependencies, chain []acceptedPolicy, timeline uint64, answers []endpointAnswer) (isCurrent bool) {
	newest := chain[len(chain)-1]
	isCurrent = true

	// Check every endpoint, whichever timeline it reports. An attacker can forge a chain with a withdrawn key, and serve it from
	// a node that claims a later timeline.
	for _, a := range answers {
		claimed := a.who.Policy
		signed := newest
		if i := slices.IndexFunc(chain, func(p acceptedPolicy) bool { return p.Version == claimed.Version }); i >= 0 {
			signed = chain[i]
		}
		if slices.Equal(claimed.Accreditation, signed.Accreditation) {
			continue
		}

		if claimed.Version > newest.Version && timelineOf(a.who) == timeline {
			isCurrent = false
			continue
		}
		env.Say("WARNING: %s has other accreditation keys in policy %d than the signed policy %d. A restore has lost a policy, "+
			"or a node is dishonest: check the entry's keys before you send it", a.url, claimed.Version, signed.Version)
	}
	return isCurrent
}

// warnOfUnknownKeys warns about each key that is in the newest policy but not in the operator's files. An attacker with a stolen
// key may have added it. The entry keeps such keys anyway, because resolvers reject a country whose entry lacks one of the
// policy's keys.
func warnOfUnknownKeys(env CountryRequestDependencies, root policyRoot, chain []acceptedPolicy) {
	known := root.own
	if root.first != nil {
		known = slices.Concat(known, root.first.Accreditation)
	}

	for _, key := range chain[len(chain)-1].Accreditation {
		if slices.Contains(known, key) {
			continue
		}

		added := len(chain) - 1
		for added > 0 && slices.Contains(chain[added-1].Accreditation, key) {
			added--
		}
		env.Say("WARNING: policy %d added the accreditation key %s at %s, and no key file in the cluster's directory shows that key. "+
			"If it is not yours, do not send this entry: remove the key with dcann policy next, and run this command again",
			chain[added].Version, key, wire.Time(chain[added].accepted))
	}
}

// keysInFiles returns the public keys of the key files in dir, without prompting for a passphrase. It skips the nodes'
// subdirectories, which a server can write to.
func keysInFiles(dir string) (keys []jws.Multikey) {
	// Ignore errors. If a key is missed, the only effect is a needless warning.
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		path := filepath.Join(dir, entry.Name())
		if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
			continue
		}
		if file, err := keyring.ReadWithoutDecrypting(path); err == nil {
			keys = append(keys, file.Public.Multikey())
		}
	}
	return keys
}

// longestPolicyChain fetches the policies from each endpoint on the given timeline. It returns the longest chain that verifies
// against the given policyRoot. The chain may be empty.
func longestPolicyChain(ctx context.Context, env CountryRequestDependencies, root policyRoot, timeline uint64,
	answers []endpointAnswer) ([]acceptedPolicy, error) {
	longest := root.chain()
	signed := map[uint64]string{} // by version
	for _, a := range answers {
		if timelineOf(a.who) != timeline {
			continue
		}
		entries, err := fetchPolicies(ctx, env, a.url, root.country)
		if err != nil {
			env.Say("WARNING: cannot fetch the signed policies from %s: %v", a.url, err)
			continue
		}

		chain := root.chain()
		for _, entry := range entries {
			next, err := root.next(chain, entry.JWS)
			if err != nil {
				continue // this policy does not extend the chain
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
func fetchPolicies(ctx context.Context, env CountryRequestDependencies, url string, country registry.Country) ([]proof.Entry, error) {
	c, err := env.Client(url, client.Options{Timeout: endpointTimeout})
	if err != nil {
		return nil, err
	}
	defer c.Close()

	// First wait for the newest policy to be published. The wait fails if there is no leader. In that case, retry without
	// waiting.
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

package zonecmd

import (
	"context"
	"fmt"
	"slices"

	"github.com/dcann/dcann/internal/program"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// accreditationKeys returns the keys of the registry's current policy. A node's word can withdraw a key, but only a chain of
// signed policies from first can add one. Otherwise an intruder on one node could get a key into the root zone.
func accreditationKeys(ctx context.Context, s *program.Session, first *registry.Policy, epoch uint64,
	answers []endpointAnswer) ([]jws.Multikey, error) {
	answers = slices.DeleteFunc(slices.Clone(answers), func(a endpointAnswer) bool {
		return a.err != nil || a.who.Country != first.Country || epochOf(a.who) != epoch || a.who.Policy.Version <= first.Version
	})

	newest := first
	signed := map[uint64]string{} // by version
	for _, a := range answers {
		current := first
		for _, entry := range fetchPolicies(ctx, s, a.url, first.Country) {
			next, err := registry.ParsePolicy([]byte(entry.JWS), current)
			if err != nil {
				continue // it does not follow current
			}
			if other, seen := signed[next.Version]; seen && other != entry.JWS {
				return nil, fmt.Errorf("%s and another endpoint have different signed policies of version %d: "+
					"compare the nodes with dcann cluster check", a.url, next.Version)
			}
			signed[next.Version] = entry.JWS
			current = next
		}
		if current.Version > newest.Version {
			newest = current
		}
	}

	keys := slices.Clone(newest.Accreditation)
	for _, a := range answers {
		claimed := a.who.Policy
		if claimed.Version <= newest.Version || slices.Equal(claimed.Accreditation, keys) {
			continue
		}
		s.Say("WARNING: %s has other accreditation keys in policy %d, but your first policy's signatures lead only to policy %d. "+
			"The entry has the keys that both list: add your other keys to it", a.url, claimed.Version, newest.Version)
		keys = slices.DeleteFunc(keys, func(k jws.Multikey) bool { return !slices.Contains(claimed.Accreditation, k) })
	}

	if !slices.Equal(keys, first.Accreditation) {
		s.Say("the accreditation keys have changed since the first policy. Check that these are yours: %s", keys)
	}
	return keys, nil
}

// fetchPolicies returns an endpoint's unverified history of policies, oldest first, or nil if it sends none.
func fetchPolicies(ctx context.Context, s *program.Session, url string, country registry.Country) []proof.Entry {
	c, err := s.Network().ClientAt(url, "--endpoint", client.Options{Timeout: tryWait})
	if err != nil {
		return nil
	}
	defer c.Close()

	// The newest policy may not be published yet. Without a leader it will not be, so the second request does not wait.
	for _, sealed := range []bool{true, false} {
		b, err := c.SubjectBundle(ctx, merkle.PolicyKey(string(country)), sealed)
		if err == nil && b.Policy != nil {
			return b.Policy.Entries
		}
	}
	return nil
}

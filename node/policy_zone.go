package node

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/registry"
)

// This file checks a new policy against the root zone. A policy lists a registry's accreditation keys, which approve
// organisations, and its checkpoint keys, which sign the log. Resolvers trust only the keys that the root zone lists for a
// country. If the policy listed other keys, resolvers would reject every response from this registry.

// policyRefresh is the timeout for refreshing the root zone before a policy is rejected.
const policyRefresh = 5 * time.Second

// checkNextPolicy refuses a new policy that disagrees with the root zone. The error's kind is Forbidden, or
// Unavailable if the node has not fetched the zone yet.
func (n *Node) checkNextPolicy(ctx context.Context, s *session, next *registry.Policy) error {
	current := s.store.Policy()
	if n.zone == nil || current == nil {
		return nil
	}
	if next.Version <= current.Version || next.Country != current.Country {
		return nil // Submit validates these cases
	}

	origin := "" // the name of this registry's log
	if p := s.store.Log().CurrentPublication(); p != nil {
		origin = p.Origin
	}

	check := func() error {
		zone := n.zone.Zone()
		sameKeys := slices.Equal(next.Accreditation, current.Accreditation) && slices.Equal(next.Checkpoint, current.Checkpoint)
		switch {
		case sameKeys: // the keys are unchanged, so resolvers treat this policy like the current one
			return nil
		case zone == nil:
			return registry.Errorf(registry.Unavailable,
				"policy %d changes keys, which must be listed in the root zone, "+
					"but this node has not fetched the root zone yet: "+
					"see /readyz",
				next.Version)
		case zone.Find(next.Country) == nil: // the country is not in the zone yet
			return nil
		}

		if err := checkWithdrawn(zone.Find(next.Country), next, current); err != nil {
			return registry.Errorf(registry.Forbidden, "the policy was not applied: %v", err)
		}
		if err := checkAdmitted(zone.Find(next.Country), next, origin); err != nil {
			return registry.Errorf(registry.Forbidden,
				"the policy was not applied, "+
					"since it disagrees with the root zone and resolvers would reject all answers of this registry: %v; "+
					"send the policy again when the board has published the updated root zone", err)
		}
		return nil
	}

	if check() == nil {
		return nil
	}

	// This node's copy of the zone may be out of date, so fetch the zone and check once more.
	ctx, cancel := context.WithTimeout(ctx, policyRefresh)
	defer cancel()
	_ = n.zone.Refresh(ctx) // ignore errors, because the periodic refresh logs them
	return check()
}

// checkWithdrawn returns an error if the new policy p keeps an accreditation key of the current policy (inForce) that is missing
// from c, the country's entry in the root zone. The board has usually removed such a key on purpose, perhaps because it was
// stolen. The error therefore advises dropping the key, not listing it again.
func checkWithdrawn(c *federation.Country, p, inForce *registry.Policy) error {
	var withdrawn []string
	for _, key := range p.Accreditation {
		if slices.Contains(inForce.Accreditation, key) && !slices.Contains(c.Accreditation, key) {
			withdrawn = append(withdrawn, string(key))
		}
	}
	if withdrawn == nil {
		return nil
	}

	return fmt.Errorf("policy %d has keys that the root zone lacks: submit a policy without the accreditation key %s "+
		"(dcann policy next --accreditation). The board should list a key only if it was left out by mistake, never a stolen one",
		p.Version, strings.Join(withdrawn, " and "))
}

// checkAdmitted checks that c, the country's entry in the root zone, lists the keys of policy p. The error tells the operator
// which change to request from the board. The origin is the name of the published log, or "" if no log is published.
func checkAdmitted(c *federation.Country, p *registry.Policy, origin string) error {
	// The zone must list every key of the policy.
	var toAdd []string
	for _, key := range p.Accreditation {
		if !slices.Contains(c.Accreditation, key) {
			toAdd = append(toAdd, fmt.Sprintf("%s to accreditationKeys", key))
		}
	}
	for _, key := range p.Checkpoint {
		if !slices.ContainsFunc(c.Logs, func(l federation.Log) bool { return l.Key == key }) {
			toAdd = append(toAdd, key+" to logs")
		}
	}
	if toAdd != nil {
		return fmt.Errorf("policy %d has keys that the root zone lacks: "+
			"ask the board to add %s, in the entry of country %s in the root zone",
			p.Version, strings.Join(toAdd, " and "), c.Code)
	}

	// At least one of the policy's checkpoint keys must be allowed to sign the current log.
	maySign := func(l federation.Log) bool {
		forCurrentLog := origin == "" || strings.HasPrefix(l.Key, origin+"+") // a key is written as NAME+HASH+KEY
		return !l.Ended && slices.Contains(p.Checkpoint, l.Key) && forCurrentLog
	}
	if len(p.Checkpoint) > 0 && !slices.ContainsFunc(c.Logs, maySign) {
		return fmt.Errorf("policy %d lists no checkpoint key that the root zone allows for the current log: "+
			"add one to the policy, or ask the board to list one of the policy's keys for country %s", p.Version, c.Code)
	}
	return nil
}

package proof

import (
	"errors"
	"slices"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
)

// The type policies lists every policy in a registry's log, each with the time at which it took effect.
type policies []inForce

type inForce struct {
	*registry.Policy
	from   registry.Millis
	signer jws.Multikey
}

// The method policy verifies the history of the registry's policy.
func (v *verifier) policy(h *History) error {
	if h.ID != "" || h.Closings != nil || h.To != "" {
		return wrong("the policy has members that only a record has")
	}

	s, err := v.history(h, merkle.PolicyKey(string(v.log.country)), v.applyPolicy)
	if err != nil {
		return err
	}
	if s.policies == nil {
		return missing(h, s)
	}

	keys := s.Policy().Checkpoint
	if len(keys) > 0 && !slices.ContainsFunc(v.log.keys, func(k string) bool { return slices.Contains(keys, k) }) {
		return wrong("the policy names other keys for checkpoints than the trust file has for %s", v.answer.Origin)
	}
	v.policies = s.policies
	if err := v.trust.checkAdmitted(s.Policy()); err != nil {
		return reasonError{err, ErrNotAdmitted}
	}
	return nil
}

// applyPolicy validates one policy entry. A log's first policy can have any version. The signer of that policy cannot be checked,
// because the earlier policies are not in the log.
func (v *verifier) applyPolicy(s *Subject, e *Entry) error {
	p, err := registry.ParseSignedPolicy([]byte(e.JWS))
	if err != nil {
		return err
	}

	if current := s.Policy(); current == nil {
		err = p.CheckAgain(p.Version)
	} else {
		err = p.Check(current)
	}
	if errors.Is(err, registry.Forbidden) && v.trust.Succeeds(v.log.country, p.Signer, v.seal.Epoch) &&
		!slices.ContainsFunc(s.policies, func(old inForce) bool { return old.signer == p.Signer }) {
		err = p.CheckSuccession(s.Policy())
	}
	if err != nil {
		return err
	}

	if p.Country != v.log.country {
		return wrong("the policy is of country %s: expected %s", p.Country, v.log.country)
	}

	n := len(s.policies)
	s.policies = append(s.policies[:n:n], inForce{&p.Policy, e.Time, p.Signer})
	return s.add(merkle.TypePolicy, s.Opening.Count, e, e.Salt)
}

// policyInForce is the policy against which an entry is validated.
type policyInForce struct {
	registry.Policy
	first bool // the entry is no newer than the log's first policy, so an earlier policy, which the log lacks, may have applied
}

// The method "at" returns the policy that applied to entries logged at the time t. Log entries with the same timestamp (from one
// Raft entry) have no known order. If the policy changed at t, the result therefore allows whatever the old or the new policy
// allows. The result has the new policy's recovery window, which is never shorter than the old one.
func (ps policies) at(t registry.Millis) policyInForce {
	next := slices.IndexFunc(ps, func(p inForce) bool { return p.from > t })
	if next < 0 {
		next = len(ps)
	}
	if next == 0 {
		return policyInForce{*ps[0].Policy, true}
	}
	merged := policyInForce{*ps[next-1].Policy, ps[0].from == t}
	for i := next - 1; i > 0 && ps[i].from == t; i-- {
		merged.Accreditation = slices.Concat(merged.Accreditation, ps[i-1].Accreditation)
		merged.MaxClockSkew = max(merged.MaxClockSkew, ps[i-1].MaxClockSkew)
	}
	return merged
}

// checkIat rejects an iat that lies too far after the entry's time t. It cannot tell whether an iat is too old. The registry
// checked that against the leader's clock, and the log does not record that clock.
func (p *policyInForce) checkIat(iat int64, t registry.Millis) error {
	if ahead := iat - t.Unix(); ahead > p.MaxClockSkew && !p.first {
		return wrong("iat is %d s after the entry: expected at most %d", ahead, p.MaxClockSkew)
	}
	return nil
}

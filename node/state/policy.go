package state

import (
	"errors"
	"fmt"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// This file validates, applies and loads policies. A policy is the registry's signed settings: its country,
// accreditation keys, quotas and recovery window.

// validatePolicy validates a signed policy. For the error kinds, see SignedPolicy.Check.
//
// Before the leader proposes a policy (in.proposing), it treats a resubmission of the current policy as a duplicate, and rejects
// a resubmission of an earlier one with Conflict. ApplyBatch treats both as duplicates. It also verifies a policy's signature
// again, which is cheap because policies are rare.
func validatePolicy(in inputs, p *registry.SignedPolicy) (outcome, error) {
	if p.Version <= in.counters.Policy {
		_, storedName, err := loadPolicy(in, p.Version)
		if err != nil {
			return outcome{}, err
		}
		if storedName == p.Name { // a policy's name is its hash, so this is the same policy
			if in.proposing {
				err = p.CheckAgain(in.counters.Policy)
			}
			return outcome{known: &Result{Duplicate: true, Op: p.Name, Seq: p.Version}}, err
		}
	}

	refusal := p.Check(in.policy)
	proposingNext := in.proposing && in.policy != nil
	if refusal == nil && proposingNext && in.policy.Restricts(p.Signer) {
		refusal = restrictedKeyError(p.Signer, "sign a policy")
	}

	// The current policy does not authorise the signer. But the signer may be the registry's new operator, appointed in the root
	// zone (the signed list of all registries). If so, the leader proposes a SuccessionCommand instead of rejecting the policy.
	if proposingNext && errors.Is(refusal, registry.Forbidden) {
		successor, err := isSuccessor(in, p)
		if err != nil {
			return outcome{}, err
		}
		if successor {
			succession := &Command{Type: SuccessionCommand, Bytes: p.Bytes()}
			return outcome{replacement: succession}, p.CheckSuccession(in.policy)
		}
	}
	return outcome{apply: func(a *applier) (Result, error) { return a.applyPolicy(p) }}, refusal
}

// applyPolicy stores p and makes it the policy in force.
func (a *applier) applyPolicy(p *registry.SignedPolicy) (Result, error) {
	if err := a.w.setRow(policyKey(p.Version), &policyRow{Policy: p.Bytes(), Time: a.now}); err != nil {
		return Result{}, err
	}

	a.counters.Policy = p.Version
	a.counters.LastTime = a.now
	a.pending.policy = &p.Policy
	a.w.policies = true

	res := Result{Op: p.Name, Seq: p.Version}
	if a.counters.ClusterVersion < VersionWithLog {
		return res, nil
	}
	return res, a.appendPolicyEntry(p.Version, p.Message())
}

// appendPolicyEntry appends an accepted policy to the registry's log.
//
// Policies are logged only from VersionWithLog on, so an entry's seq, which counts from 0, differs from the policy's version. For
// example, if policy version 3 was in force when the cluster reached VersionWithLog, that policy has seq 0, and policy version 4
// has seq 1.
func (a *applier) appendPolicyEntry(version uint64, message jws.Message) error {
	first := version
	found, err := a.w.view(keyFirstPolicy, func(v []byte) error { return decodeRow(v, &first) })
	if err == nil && !found {
		err = a.w.setRow(keyFirstPolicy, &first)
	}
	if err != nil {
		return err
	}

	position, now := a.appendEntry(entrySpec{
		typ: registry.EntryPolicy, seq: version - first, message: message,
		object: &objectRef{ref: refOfPolicy(a.pending.policy.Country), seq: version},
	})
	return a.w.setRow(policyEntryKey(version-first), &statementRow{Message: messageParts(message), Position: position, Time: now})
}

// refOfPolicy returns the ref by which log entries refer to a country's policy: the country and a zero digest.
func refOfPolicy(c registry.Country) (r ref) {
	copy(r[:], c)
	return r
}

// policyMessage returns the signed message of a current or earlier policy version.
func policyMessage(r reader, version uint64) (m jws.Message, err error) {
	var row policyRow
	found, err := r.view(policyKey(version), func(v []byte) error { return decodeRow(v, &row) })
	if err == nil && !found {
		err = errors.New("no such row")
	}
	if err != nil {
		return m, fmt.Errorf("policy %d: %w", version, err)
	}

	m, err = jws.Parse(row.Policy, registry.MaxStatement)
	if err != nil {
		return m, fmt.Errorf("policy %d: %v", version, err)
	}
	return m, nil
}

// loadPolicy reads a current or earlier policy version, and returns it with its name (hash).
func loadPolicy(r reader, version uint64) (*registry.Policy, registry.OpID, error) {
	msg, err := policyMessage(r, version)
	if err != nil {
		return nil, "", err
	}
	p := new(registry.Policy)
	if err := jws.DecodeJSON(msg.Payload(), p); err != nil {
		return nil, "", fmt.Errorf("policy %d: %v", version, err)
	}
	return p, registry.OpID(msg.Name()), nil
}

// SignedPolicy returns a current or earlier policy version. A bad signature is not an error here: the result's Check method
// reports it.
func (s *Store) SignedPolicy(version uint64) (*registry.SignedPolicy, error) {
	message, err := policyMessage(committed{s.db}, version)
	if err != nil {
		return nil, err
	}
	return registry.ParseSignedPolicy([]byte(message.Compact()))
}

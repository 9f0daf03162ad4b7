package state

import (
	"errors"
	"fmt"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// validatePolicy judges a signed policy. For a proposer, only the policy in force is known, and an earlier one
// is refused with kind Conflict. Apply returns both as known. SignedPolicy.Check lists the other kinds of
// error.
// Apply verifies the signature of a policy again. It does not do that for operations, which are far more
// numerous.
func validatePolicy(in inputs, p *registry.SignedPolicy) (outcome, error) {
	if p.Version <= in.counters.Policy {
		_, before, err := loadPolicy(in, p.Version)
		if err != nil {
			return outcome{}, err
		}
		if before == p.Name {
			if in.proposing {
				err = p.CheckAgain(in.counters.Policy)
			}
			return outcome{known: &Result{Known: true, Op: p.Name, Seq: p.Version}}, err
		}
	}
	refusal := p.Check(in.policy)

	// A signer that the current policy does not list may be a new operator that the root zone has appointed.
	if in.proposing && in.policy != nil && errors.Is(refusal, registry.Forbidden) {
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

// policy puts p in force.
func (a *applier) applyPolicy(p *registry.SignedPolicy) (Result, error) {
	if err := a.w.setRow(policyKey(p.Version), &policyRow{Policy: p.Bytes(), Time: a.now}); err != nil {
		return Result{}, err
	}
	a.counters.Policy = p.Version
	a.counters.LastTime = a.now
	a.pending.policy = &p.Policy
	a.pending.policyName = p.Name
	a.w.policies = true
	res := Result{Op: p.Name, Seq: p.Version}
	if a.counters.Level < LogLevel {
		return res, nil
	}
	return res, a.appendPolicyEntry(p.Version, p.Message())
}

// appendPolicyEntry appends the journal entry of an accepted policy. The first entry is that of the policy in force
// when the level rose, whatever its version (DESIGN 11). From then on, versions and numbers of entries rise
// alike.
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

// refOfPolicy stands for the policy of a country where a journal entry names its subject.
func refOfPolicy(c registry.Country) (r ref) {
	copy(r[:], c)
	return r
}

// policyMessage returns the signed text of an accepted policy, in force or not.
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

// loadPolicy reads an accepted policy, in force or not.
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

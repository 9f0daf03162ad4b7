package state

import (
	"fmt"
	"slices"
	"sync"

	"github.com/dcann/dcann/registry"
)

// This file decides whether a stored acceptance is still valid. An acceptance is a provider's signed statement that it stores a
// strand, a part of a passport's data. An acceptance becomes invalid if the provider later reports the signing key as stolen, or
// undoes the operation that added the key. The check needs the provider's keyring: all keys that the provider has ever had, each
// with its validity period.

// providerKeys is the key history of a cached organisation. It is loaded on first use, as searches do not need it.
type providerKeys struct {
	mu   sync.Mutex
	read bool
	ring registry.Keyring

	// recheckUntil lets validAcceptance skip most signature checks: only statements stored up to this time must be rechecked
	// against the keyring. It is 0 unless the provider has had a key stolen or an operation undone. In that case it is the time
	// of the provider's newest operation, because later statements were checked against the current keys when they were stored.
	recheckUntil registry.Millis
}

// load reads the key history, unless it is loaded already.
func (k *providerKeys) load(r reader, of ref) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.read {
		return nil
	}

	rec, err := loadRecord(r, of.id())
	if err != nil {
		return err
	}
	operations, err := operationsOf(r, rec)
	if err != nil {
		return err
	}

	k.read = true
	k.ring = registry.KeyringOf(operations)
	stolen := slices.ContainsFunc(k.ring, func(s registry.KeySpan) bool { return s.Stolen })
	undone := slices.ContainsFunc(operations, func(o registry.Accepted) bool { return o.Undone })
	if stolen || undone {
		k.recheckUntil = rec.lineage.Updated
	}
	return nil
}

// operationsOf reads all operations of an organisation. It returns none if rec is nil or a passport.
func operationsOf(r reader, rec *record) (all []registry.Accepted, _ error) {
	if rec == nil || rec.lineage.Kind != registry.Organisation {
		return nil, nil
	}

	for seq := range rec.lineage.Seq + 1 {
		row, err := operationAt(r, rec, seq)
		if err != nil {
			return nil, err
		}
		op, err := row.operation()
		if err != nil {
			return nil, fmt.Errorf("operation %d of %s: %w", seq, rec.id, err)
		}
		all = append(all, registry.Accepted{Operation: op, Time: row.Time, Undone: row.Undone})
	}
	return all, nil
}

// validAcceptance returns the acceptance state of a strand if the last statement about the strand is valid, and nil otherwise. It
// applies the same rule as a client that verifies proofs. A foreign provider's statement is assumed to be valid, because that
// provider's keys are not stored here.
func (s *Store) validAcceptance(passport *record, strand *strandRow, provider *organisation) (*registry.AcceptanceState, error) {
	last := strand.Accepted
	r := committed{s.db}
	if last == nil || last.fromEarlierStay() {
		return nil, nil
	}
	if provider.record == nil { // not registered here
		return last.state(), nil
	}

	if err := provider.keys.load(r, provider.ref); err != nil {
		return nil, err
	}
	if last.Time > provider.keys.recheckUntil {
		return last.state(), nil
	}

	// The statement may have been signed with a key that was later reported stolen or undone.
	counts, err := lastStatementIsValid(r, s.Policy().Country, passport, strand, provider.keys.ring)
	if !counts {
		return nil, err
	}
	return last.state(), nil
}

// lastStatementIsValid reports whether a strand's last statement is still valid under its provider's keyring. The strand must
// have a statement.
func lastStatementIsValid(r reader, here registry.Country, passport *record, strand *strandRow, ring registry.Keyring) (bool, error) {
	last := strand.Accepted
	if last.fromEarlierStay() {
		return false, nil
	}

	row, found, err := acceptanceAt(r, passport, strand, last.Count-1)
	if err != nil || !found { // the passport can be erased during the read
		return false, err
	}
	a, err := registry.ParseAcceptance([]byte(row.Message.message().Compact()))
	if err != nil {
		// %w is not used, because the parser's error kind would blame the client.
		return false, fmt.Errorf("cannot read the provider's stored acceptance of %s: %v", passport.id, err)
	}
	return ring.Counts(a, passport.lineage.Logged(a, here, last.Time)), nil
}

// validAfterImport reports whether a local provider's statement may be imported with a passport that moves here. The signing key
// must be valid at two times: when the old registry stored the statement (the "logged" argument), and now, when this registry
// writes its own entry.
func validAfterImport(in inputs, a *registry.Acceptance, logged registry.Logged) (bool, error) {
	rec, err := loadRecord(in, a.Iss)
	if err != nil {
		return false, err
	}

	// Below cluster version 7, some nodes may run a release that never rechecks an imported statement. The statement is therefore
	// imported only if it is valid under the provider's current record.
	if in.counters.ClusterVersion < versionWithGrants {
		provider, err := rec.inForce()
		stands, _ := a.Stands(provider, in.now)
		return stands, err
	}

	operations, err := operationsOf(in, rec)
	ring := registry.KeyringOf(operations)
	return ring.Counts(a, logged) && ring.Counts(a, registry.Logged{Time: in.now, Carried: true}), err
}

// Keyring returns the current and former keys of an organisation, or nil for any other record. The result is shared and
// must not be modified. The first call after a change of the organisation reads its whole history.
func (s *Store) Keyring(id registry.ID) (registry.Keyring, error) {
	ref, ok := refOf(id)
	if !ok {
		return nil, notFound(id)
	}

	o, err := s.organisation(ref)
	if err != nil {
		return nil, err
	}
	if err := o.keys.load(committed{s.db}, ref); err != nil {
		return nil, err
	}
	return o.keys.ring, nil
}

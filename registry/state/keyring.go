package state

import (
	"fmt"
	"slices"
	"sync"

	"github.com/dcann/dcann/registry"
)

// providerKeys is the keyring of a cached organisation. It is read at the first use: a search does not need it.
type providerKeys struct {
	mu   sync.Mutex
	read bool
	ring registry.Keyring

	// recheckUntil is the registry time up to which a logged statement may have lapsed. It is 0 if no key was
	// stolen and no operation undone. Every statement was checked when it was logged.
	recheckUntil registry.Millis
}

// load reads the keyring, unless that was done.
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

// operationsOf reads the history of an organisation. It is empty for any other record, and for nil.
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

// standing returns the state of a strand if its last statement counts, as a verifier would judge it, or nil. Of a
// foreign provider it knows no keys, so only a resolver can tell that its statement has lapsed.
func (s *Store) validAcceptance(passport *record, strand *strandRow, provider *organisation) (*registry.AcceptanceState, error) {
	last := strand.Accepted
	r := committed{s.db}
	if last == nil || last.fromEarlierStay() {
		return nil, nil
	}
	if provider.record == nil {
		return last.state(), nil
	}
	if err := provider.keys.load(r, provider.ref); err != nil {
		return nil, err
	}
	if last.Time > provider.keys.recheckUntil {
		return last.state(), nil
	}
	var row statementRow
	key := passport.ref.acceptance(strand.digest().Bytes(), last.Count-1)
	if found, err := r.view(key, func(v []byte) error { return decodeRow(v, &row) }); !found || err != nil {
		return nil, err // the passport was erased during the read
	}
	a, err := registry.ParseAcceptance([]byte(row.Message.message().Compact()))
	if err != nil {
		// %v and not %w: the parser's error kind would blame the client.
		return nil, fmt.Errorf("cannot read the provider's stored acceptance of %s: %v", passport.id, err)
	}
	if !provider.keys.ring.Counts(a, passport.lineage.Logged(a, s.Policy().Country, last.Time)) {
		return nil, nil
	}
	return last.state(), nil
}

// validAfterImport reports whether a statement of a provider that lives here may come with a passport. It must count as
// the donor has logged it, and as it will be logged here.
func validAfterImport(in inputs, a *registry.Acceptance, logged registry.Logged) (bool, error) {
	rec, err := loadRecord(in, a.Iss)
	if err != nil {
		return false, err
	}
	if in.counters.Level < grantsLevel { // nodes of earlier releases show whatever has come
		provider, err := rec.inForce()
		stands, _ := a.Stands(provider, in.now)
		return stands, err
	}
	operations, err := operationsOf(in, rec)
	ring := registry.KeyringOf(operations)
	return ring.Counts(a, logged) && ring.Counts(a, registry.Logged{Time: in.now, Carried: true}), err
}

// Keyring returns all keys that an organisation has and had. It is nil for any other record. It is shared, and must not be
// modified. The first call after a change of the organisation reads its whole history.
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

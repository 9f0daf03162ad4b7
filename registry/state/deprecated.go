package state

import (
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// EntryType says what a journal entry records.
//
// Deprecated: Use [registry.EntryType].
type EntryType = registry.EntryType

// Some types of entries.
//
// Deprecated: Use the constants of the same names in package registry.
const (
	EntryCreate     = registry.EntryCreate
	EntryUpdate     = registry.EntryUpdate
	EntryRecover    = registry.EntryRecover
	EntryDeactivate = registry.EntryDeactivate
	EntryErase      = registry.EntryErase
	EntryActive     = registry.EntryActive
	EntrySuspended  = registry.EntrySuspended
	EntryRevoked    = registry.EntryRevoked
	EntryPending    = registry.EntryPending
	EntryAccepted   = registry.EntryAccepted
	EntryWithdrawn  = registry.EntryWithdrawn
)

// LeafSize is the length of a leaf of the log in bytes.
//
// Deprecated: Use [merkle.LeafSize].
const LeafSize = merkle.LeafSize

// CheckOperation is [Store.Check] for an operation.
//
// Deprecated: Use [Store.Check].
func (s *Store) CheckOperation(op *registry.Operation, now registry.Millis) (Proposal, *Result, error) {
	return s.Check(op, now)
}

// CheckStatus is [Store.Check] for a status statement.
//
// Deprecated: Use [Store.Check].
func (s *Store) CheckStatus(st *registry.StatusStatement, now registry.Millis) (Proposal, *Result, error) {
	return s.Check(st, now)
}

// CheckAcceptance is [Store.Check] for an acceptance.
//
// Deprecated: Use [Store.Check].
func (s *Store) CheckAcceptance(a *registry.Acceptance, now registry.Millis) (Proposal, *Result, error) {
	return s.Check(a, now)
}

// CheckPolicy is [Store.Check] for the text of a signed policy. The rules for a policy need no clock.
//
// Deprecated: Use [registry.ParseSignedPolicy] and [Store.Check].
func (s *Store) CheckPolicy(raw []byte) (Proposal, *Result, error) {
	p, err := registry.ParseSignedPolicy(raw)
	if err != nil {
		return Proposal{}, nil, err
	}
	return s.Check(p, 0)
}

// Home returns the country of a record according to [Options.Home]. It does not know of records that have moved.
//
// Deprecated: Use [registry.Home.Of].
func (s *Store) Home(id registry.ID) registry.Country { return s.home.Of(id) }

package grants

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/lookups"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// This file decides what it means for grants when the provider removes a place or erases a customer.
//
// A holder who has left this vault while it was down has given her grants successors elsewhere. A revocation would make
// their companies delete data that is still shared, and her wallet would revoke the successors. Only her passport shows
// whether she has left, so nothing is revoked without a fresh proof of it.

// removalLookupTimeout limits how long a removal waits for the holder's registry.
const removalLookupTimeout = 5 * time.Second

// AllPlaces is the path that stands for each place of a holder.
const AllPlaces = ""

var (
	// ErrUndecided says that no grant was ended, because the holder's passport could not be proved.
	ErrUndecided = errors.New("only a fresh proof of the passport shows whether the customer has moved their grants to another vault")

	// ErrSilentRegistry is an ErrUndecided that has cost the whole timeout.
	ErrSilentRegistry = fmt.Errorf("%w, and its registry does not respond", ErrUndecided)

	// errUnusableResponse is an ErrUndecided that is no outage, so waiting may never help.
	errUnusableResponse = fmt.Errorf("%w", ErrUndecided)
)

// EndForProvider ends a holder's live grants on the place at path, or on AllPlaces, before the provider removes that. It
// revokes a grant if the passport lists the removed strand or is gone. Otherwise the holder has left, and the grant only
// stops with grant.StrandGone, once none of its strands is left here. The error may be ErrUndecided, but with AllPlaces
// only during an outage of the registry.
func (gs *Set) EndForProvider(ctx context.Context, holder registry.ID, path string) error {
	live, err := liveOn(ctx, gs.Store, holder, path)
	if err != nil || len(live) == 0 {
		return err
	}

	record, err := gs.proveHolder(ctx, holder)
	if errors.Is(err, errUnusableResponse) && path == AllPlaces {
		record = new(registry.Record) // no proof may ever come, and an erase must end: stop the grants as if she had left
	} else if err != nil {
		return err
	}
	if err := gs.Provider.RequireIdentity(ctx); err != nil { // receipts need the id of the gate's key
		return err
	}

	for _, g := range live {
		hasLeft, err := gs.stopIfLeft(ctx, holder, g.name, record, path)
		if err == nil && !hasLeft {
			err = gs.revokeOne(ctx, g.name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// RevokeAll revokes the live grants on the place at path, which its holder deletes.
func (gs *Set) RevokeAll(ctx context.Context, holder registry.ID, path string) error {
	live, err := liveOn(ctx, gs.Store, holder, path)
	if err != nil {
		return err
	}

	for _, g := range live {
		if err := gs.revokeOne(ctx, g.name); err != nil {
			return err
		}
	}
	return nil
}

// revokeOne revokes a grant, and leaves its receipt to a job if the signer is down.
func (gs *Set) revokeOne(ctx context.Context, name grant.Name) error {
	_, err := gs.End(ctx, journal.Ending{Grant: name})
	if errors.Is(err, errEndedUnsigned) {
		return nil
	}
	return err
}

// HasLive reports whether a holder has a live grant that has not expired by now. The journal records no expiry.
func HasLive(ctx context.Context, s rows.Store, holder registry.ID, now time.Time) (bool, error) {
	live, err := liveOn(ctx, s, holder, AllPlaces)
	return slices.ContainsFunc(live, func(g liveGrant) bool { return now.Unix() < g.exp }), err
}

type liveGrant struct {
	name grant.Name
	exp  int64
}

// liveOn returns a holder's live grants that cover the place at path.
func liveOn(ctx context.Context, s rows.Store, holder registry.ID, path string) (live []liveGrant, _ error) {
	err := rows.Each(ctx, s, rows.PrefixHolderGrant+string(holder)+"/", func(name string, _ rows.Raw) error {
		var row rows.Grant
		if _, err := s.Read(ctx, rows.PrefixGrant+name, &row); err != nil {
			return err
		}
		if row.IsLive() && (path == AllPlaces || slices.Contains(row.Content.Paths, path)) {
			live = append(live, liveGrant{grant.Name(name), row.Content.Exp})
		}
		return nil
	})
	return live, err
}

// proveHolder returns a passport's current record, or nil if it is proved to be gone.
func (gs *Set) proveHolder(ctx context.Context, holder registry.ID) (*registry.Record, error) {
	lookup, cancel := context.WithTimeout(ctx, removalLookupTimeout)
	defer cancel()
	const fresh = true
	p := gs.Parties.Find(lookup, holder, fresh)

	var a rows.Account
	if _, err := gs.Store.Read(ctx, rows.PrefixAccount+string(holder), &a); err != nil {
		return nil, err
	}

	switch err := lookups.RequireProved(p.Party); {
	case p.Missing: // a node that has caught up proves its absence, as after the registry has lost it in a restore
		return nil, nil
	case err != nil && lookup.Err() != nil:
		return nil, ErrSilentRegistry
	case p.Unreachable() && p.Unproved != lookups.ErrUnknownLog:
		return nil, fmt.Errorf("%w: %v", ErrUndecided, gs.Parties.WithCause(holder, err))
	case err != nil:
		return nil, fmt.Errorf("%w: %v", errUnusableResponse, gs.Parties.WithCause(holder, err))
	case (p.Record != nil || p.Closed) && p.OlderThan(a):
		return nil, fmt.Errorf("%w, and its registry shows an older version than this gate has seen", errUnusableResponse)
	}
	return p.Record, nil
}

// stopIfLeft reports whether the holder has left the removed places of a grant. If she has left all of its places, it stops
// the grant permanently. record is nil if the passport is gone.
func (gs *Set) stopIfLeft(ctx context.Context, holder registry.ID, name grant.Name, record *registry.Record,
	removed string) (hasLeft bool, _ error) {
	if record == nil {
		return false, nil
	}

	err := gs.Store.Update(ctx, holder, func(t *rows.Txn) error {
		var row rows.Grant
		key := rows.PrefixGrant + string(name)
		t.Get(key, &row)

		listsAny := listsStrand(t, record, &row.Content, AllPlaces)
		hasLeft = !listsStrand(t, record, &row.Content, removed)
		if listsAny || !row.IsLive() {
			return nil
		}

		ending := journal.Ending{Grant: name, StrandGone: true}
		journal.QueueEntry(t, journal.Entry{Ending: ending})
		journal.ApplyEnding(t, ending, &row)
		t.Put(key, row)
		return nil
	})
	return hasLeft, err
}

// listsStrand reports whether a passport's record has the grant's strand at path. With AllPlaces, any of its strands will do.
func listsStrand(t *rows.Txn, record *registry.Record, g *grant.Content, path string) bool {
	if g.LinksAlone() {
		all := t.AllPlaces(g.Iss)
		return all.InRecord(record) != nil
	}
	return slices.ContainsFunc(g.Paths, func(granted string) bool {
		p, ok := t.PlaceOf(g.Iss, granted)
		return ok && (path == AllPlaces || path == granted) && p.InRecord(record) != nil
	})
}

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

// This file decides how grants end when the provider removes a folder or erases a customer.
//
// A holder may have moved to another vault while this one was down, and replaced their grants with successors there. Revoking the
// old grants would make the companies delete data that is still shared, and make the wallet revoke the successors. Only the
// passport shows whether the holder has moved, so nothing is revoked without a fresh proof of the passport.

// removalLookupTimeout limits how long a removal waits for the holder's registry.
const removalLookupTimeout = 5 * time.Second

// AllFolders is a pseudo path that selects all of a holder's folders.
const AllFolders = ""

var (
	// ErrUndecided means that no grant was ended, because the registry gave no fresh proof of the holder's passport. Without that
	// proof the gate cannot decide whether to revoke the grants or only stop them.
	ErrUndecided = errors.New("only a fresh proof of the passport shows whether the customer has moved their grants to another vault")

	// ErrRegistryTimeout is an ErrUndecided for a lookup that timed out.
	ErrRegistryTimeout = fmt.Errorf("%w, and its registry does not respond", ErrUndecided)

	// errUnusableResponse is an ErrUndecided caused by a bad response rather than an outage, so a retry may never succeed.
	errUnusableResponse = fmt.Errorf("%w", ErrUndecided)
)

// EndGrantsBeforeFolderRemoval ends a holder's live grants before the provider removes the folder at the given path. The path may
// be AllFolders.
//
// A grant is revoked if the passport is gone, or if the passport still lists the removed strand. In any other case, the holder
// has moved away, and the grant is not revoked. Instead, it is stopped with grant.StrandGone once none of its strands remains in
// this vault.
//
// The error may be ErrUndecided. With AllFolders, that error occurs only during a registry outage.
func (gs *Service) EndGrantsBeforeFolderRemoval(ctx context.Context, holder registry.ID, folderPath string) error {
	live, err := liveOn(ctx, gs.Store, holder, folderPath)
	if err != nil || len(live) == 0 {
		return err
	}

	record, err := gs.proveHolder(ctx, holder)
	if errors.Is(err, errUnusableResponse) && folderPath == AllFolders {
		record = new(registry.Record) // an erasure must finish, so stop the grants as if the holder had moved
	} else if err != nil {
		return err
	}
	if err := gs.Provider.RequireKnownIdentity(ctx); err != nil { // receipts need the ID of the gate's key
		return err
	}

	for _, g := range live {
		hasLeft, err := gs.stopIfLeft(ctx, holder, g.name, record, folderPath)
		if err == nil && !hasLeft {
			err = gs.revokeOne(ctx, g.name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// RevokeGrantsOnFolder revokes the live grants that cover the folder at folderPath. It is called when the holder deletes that folder.
func (gs *Service) RevokeGrantsOnFolder(ctx context.Context, holder registry.ID, folderPath string) error {
	live, err := liveOn(ctx, gs.Store, holder, folderPath)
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

// revokeOne revokes a grant. If the signer is down, a job signs the receipt later.
func (gs *Service) revokeOne(ctx context.Context, name grant.Name) error {
	_, err := gs.EndGrant(ctx, journal.GrantEnding{Grant: name})
	if errors.Is(err, errEndedUnsigned) {
		return nil
	}
	return err
}

// HasLiveGrant reports whether a holder has a live grant that has not expired by the given time. It checks the expiry itself,
// because the revocation journal does not record expiries.
func HasLiveGrant(ctx context.Context, s rows.Store, holder registry.ID, now time.Time) (bool, error) {
	live, err := liveOn(ctx, s, holder, AllFolders)
	return slices.ContainsFunc(live, func(g liveGrant) bool { return now.Unix() < g.exp }), err
}

type liveGrant struct {
	name grant.Name
	exp  int64
}

// liveOn returns a holder's live grants that cover the folder at path.
func liveOn(ctx context.Context, s rows.Store, holder registry.ID, path string) (live []liveGrant, _ error) {
	err := rows.ForEachRow(ctx, s, rows.PrefixHolderGrant+string(holder)+"/", func(name string, _ rows.RawValue) error {
		var row rows.Grant
		if _, err := s.Read(ctx, rows.PrefixGrant+name, &row); err != nil {
			return err
		}
		if row.IsActiveOrPaused() && (path == AllFolders || slices.Contains(row.Content.Paths, path)) {
			live = append(live, liveGrant{grant.Name(name), row.Content.Exp})
		}
		return nil
	})
	return live, err
}

// proveHolder returns a passport's current record, or nil if it is proved to be gone.
func (gs *Service) proveHolder(ctx context.Context, holder registry.ID) (*registry.Record, error) {
	lookup, cancel := context.WithTimeout(ctx, removalLookupTimeout)
	defer cancel()
	const fresh = true
	p := gs.Lookups.ResolveAndCache(lookup, holder, fresh)

	var a rows.Account
	if _, err := gs.Store.Read(ctx, rows.PrefixAccount+string(holder), &a); err != nil {
		return nil, err
	}

	switch err := lookups.RequireProvedRecord(p.Party); {
	case p.Missing: // an up-to-date node has proved the passport absent, for example after a registry restore
		return nil, nil
	case err != nil && lookup.Err() != nil:
		return nil, ErrRegistryTimeout
	case p.IsRegistryUnreachable() && p.Unproved != lookups.ErrLogNotInTrustFile:
		return nil, fmt.Errorf("%w: %v", ErrUndecided, gs.Lookups.AddRegistryErrorDetails(holder, err))
	case err != nil:
		return nil, fmt.Errorf("%w: %v", errUnusableResponse, gs.Lookups.AddRegistryErrorDetails(holder, err))
	case (p.Record != nil || p.Closed) && p.IsOlderThanStoredVersion(a):
		return nil, fmt.Errorf("%w, and its registry shows an older version than this gate has seen", errUnusableResponse)
	}
	return p.Record, nil
}

// stopIfLeft reports whether the holder has moved away, judging by the grant's strands in the removed folder. If none of the
// grant's strands remains in this vault, it also disables the grant here for good, without revoking it. The argument "record" is
// nil if the passport is gone.
func (gs *Service) stopIfLeft(ctx context.Context, holder registry.ID, name grant.Name, record *registry.Record,
	removed string) (hasLeft bool, _ error) {
	if record == nil {
		return false, nil
	}

	err := gs.Store.Update(ctx, holder, func(t *rows.Txn) error {
		var row rows.Grant
		key := rows.PrefixGrant + string(name)
		t.Get(key, &row)

		listsAny := listsStrand(t, record, &row.Content, AllFolders)
		hasLeft = !listsStrand(t, record, &row.Content, removed)
		if listsAny || !row.IsActiveOrPaused() {
			return nil
		}

		ending := journal.GrantEnding{Grant: name, StrandGone: true}
		journal.QueueEntry(t, journal.Entry{Ending: ending})
		journal.ApplyGrantEnding(t, ending, &row)
		t.Put(key, row)
		return nil
	})
	return hasLeft, err
}

// listsStrand reports whether a passport's record lists the grant's strand at path. With AllFolders, any of the grant's strands
// qualifies.
func listsStrand(t *rows.Txn, record *registry.Record, g *grant.Content, path string) bool {
	if g.LinksAlone() {
		all := t.MergeStrandsIntoOneFolder(g.Iss)
		return all.FindRegisteredStrand(record) != nil
	}
	return slices.ContainsFunc(g.Paths, func(granted string) bool {
		p, ok := t.FolderOf(g.Iss, granted)
		return ok && (path == AllFolders || path == granted) && p.FindRegisteredStrand(record) != nil
	})
}

package grants

import (
	"context"
	"slices"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// leftLookupTimeout limits how long an erase waits for the holder's registry.
const leftLookupTimeout = 5 * time.Second

// StopLeftBehind permanently stops the live grants whose strands the holder's active passport no longer lists. A holder who
// has left this vault while it was down has given them successors elsewhere, so a revocation would make their companies
// delete data that is still shared. Without a fresh proof of the passport it stops nothing.
func (gs *Set) StopLeftBehind(ctx context.Context, holder registry.ID) error {
	list := rows.PrefixHolderGrant + string(holder) + "/"
	if hasGrants, err := gs.Store.HasRows(ctx, list); !hasGrants {
		return err
	}

	lookup, cancel := context.WithTimeout(ctx, leftLookupTimeout)
	defer cancel()
	const fresh = true
	record := gs.Parties.Find(lookup, holder, fresh).Record
	if record == nil {
		return nil
	}

	return rows.Each(ctx, gs.Store, list, func(name string, _ rows.Raw) error {
		return gs.Store.Update(ctx, holder, func(t *rows.Txn) error {
			var row rows.Grant
			if !t.Get(rows.PrefixGrant+name, &row) || !row.IsLive() || listsStrand(t, record, &row.Content) {
				return nil
			}

			ending := journal.Ending{Grant: grant.Name(name), StrandGone: true}
			journal.QueueEntry(t, journal.Entry{Ending: ending})
			journal.ApplyEnding(t, ending, &row)
			t.Put(rows.PrefixGrant+name, row)
			return nil
		})
	})
}

// listsStrand reports whether a passport's record has one of a grant's strands at this vault.
func listsStrand(t *rows.Txn, record *registry.Record, g *grant.Content) bool {
	if g.LinksAlone() {
		all := t.AllPlaces(g.Iss)
		return all.InRecord(record) != nil
	}
	return slices.ContainsFunc(g.Paths, func(path string) bool {
		p, ok := t.PlaceOf(g.Iss, path)
		return ok && p.InRecord(record) != nil
	})
}

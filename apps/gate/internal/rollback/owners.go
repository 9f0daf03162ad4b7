package rollback

import (
	"slices"

	"github.com/dcann/dcann/apps/gate/internal/rows"
)

// The store lists its owners: the gates whose jobs may delete files. The list distinguishes the original database from a copy
// made with a tool such as pg_dump. The copy has the same rows, but different gates run on it. A gate is identified by the ID of
// its revocation journal.
//
// When an owner finds another gate's heartbeat in the store, it adds that gate to the list. No owner runs on a copy, so the
// copy's gates are never added.

// ownersRow lists the owners of a store.
type ownersRow struct {
	// Store is rows.StoreInfo.StoreID. A restore changes that ID, and so invalidates this row.
	Store    string
	Journals []string
	Branch   string `cbor:",omitempty"` // see PromotedDatabaseCopyName
}

// readOwners returns the store's owners, and whether that list is stored. If no list is stored yet, as after an upgrade, the
// owners are the gates that have run on the store.
func readOwners(t *rows.Txn, storeID string) (journals []string, stored bool) {
	var row ownersRow
	if t.Get(rows.KeyOwners, &row) && row.Store == storeID {
		return row.Journals, true
	}
	return knownJournals(t), false
}

// knownJournals returns the ids of all journals whose gates have written a heartbeat, sorted.
func knownJournals(t *rows.Txn) (ids []string) {
	for _, heartbeat := range rows.Scan[rows.RawValue](t, rows.PrefixHeartbeat, "", rows.NoRowLimit) {
		ids = append(ids, heartbeat.Key)
	}
	return ids
}

// IsStoreOwner reports whether the gate with this journal is an owner. The first gate on a store always is.
func IsStoreOwner(t *rows.Txn, storeID, journalID string) bool {
	owners, _ := readOwners(t, storeID)
	return len(owners) == 0 || slices.Contains(owners, journalID)
}

// PromotedDatabaseCopyName returns the name that a copy of a database gets when the operator promotes it to replace the original.
// For the original database, it returns "".
func PromotedDatabaseCopyName(t *rows.Txn, storeID string) string {
	var row ownersRow
	if t.Get(rows.KeyOwners, &row) && row.Store == storeID {
		return row.Branch
	}
	return ""
}

// PutStoreOwners stores the list of owners: the gate with this journal, and all gates that have run on the store.
func PutStoreOwners(t *rows.Txn, storeID, journalID, databaseCopyName string) {
	all := append(knownJournals(t), journalID)
	slices.Sort(all)
	t.Put(rows.KeyOwners, ownersRow{Store: storeID, Journals: slices.Compact(all), Branch: databaseCopyName})
}

// mustAddOwners reports whether the gate with this journal is an owner, and the stored list is out of date.
func mustAddOwners(t *rows.Txn, storeID, journal string) bool {
	owners, stored := readOwners(t, storeID)
	upToDate := stored && slices.Equal(owners, knownJournals(t))
	return !upToDate && IsStoreOwner(t, storeID, journal)
}

// updateOwners brings the stored list of owners up to date. Call it before each heartbeat. If the store has no list yet, every
// gate with a heartbeat counts as an owner. Writing the heartbeat first could then wrongly make this gate an owner.
func updateOwners(t *rows.Txn, storeID, journal string) {
	if mustAddOwners(t, storeID, journal) {
		PutStoreOwners(t, storeID, journal, PromotedDatabaseCopyName(t, storeID))
	} else if owners, stored := readOwners(t, storeID); !stored {
		t.Put(rows.KeyOwners, ownersRow{Store: storeID, Journals: owners})
	}
}

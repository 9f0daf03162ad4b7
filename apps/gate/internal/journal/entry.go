package journal

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

// This file defines the entries of the journal, and how a transaction adds one. The journal (journal.go) is a file outside
// the store. It is replayed if the store loses commits, so that revoked or deleted things do not come back.
//
// A replay must know whether an entry is newer than the state in the store. So each holder's account row has a counter,
// which rises with each entry and each stored file. If a file was deleted at 5 and stored again at 7, a replay skips the
// deletion. A place is the folder of one strand of a holder's data.

// Entry records an operation that takes access away, or undoes such an operation. Its text is one of:
//
//	<grant> [<provider> <successor>]
//	cancel 0 <grant> - strand-gone
//	cancel <counter> <folder> <passport> <state of a claim>
//	<kind> <counter> <subject> <name> <version>
//
// A dash stands for an empty field. A later release may add kinds, which an earlier release refuses to replay. Passports and
// names appear only as aliases (hashes), because the journal outlives an erased customer.
type Entry struct {
	Kind   EntryKind
	Ending Ending // only for EntryEndGrant, which is final and so needs no counter

	Counter int64  // from the holder's account; of two entries for one object, the greater counter wins
	Subject string // the alias of a place, a passport, a customer or an invitation
	Name    string // the alias of a file's name; empty for the place itself
	Version string // the blob of the deleted, purged or undeleted file; ByProvider or ByMove for a deleted place
}

// EntryKind says which operation an entry records.
type EntryKind string

const (
	EntryEndGrant EntryKind = ""         // revoke or replace a grant
	EntryDelete   EntryKind = "delete"   // a file or a place
	EntryUndelete EntryKind = "undelete" // a version of a file, or a place
	EntryRemove   EntryKind = "remove"   // all versions of a file, permanently
	EntryPurge    EntryKind = "purge"    // one version of a file, or a place, permanently
	EntryBlock    EntryKind = "block"
	EntryUnblock  EntryKind = "unblock"
	EntryErase    EntryKind = "erase"  // a customer
	EntryCancel   EntryKind = "cancel" // an invitation; final, so its counter is 0
)

// ByProvider marks the deletion of a place by the provider, and not by its holder.
const ByProvider = "provider"

// ByMove marks the deletion of a place at the end of a move, which leaves its folder at the upstream.
const ByMove = "move"

// Redeemed marks an EntryCancel whose invitation was used, so that a store which has lost that does not reopen it. 0.21.0 replays
// it as a cancellation.
const Redeemed = "redeemed"

// Ending is the revocation of a grant, or its replacement if Successor is set.
type Ending struct {
	Grant     grant.Name
	Provider  registry.ID
	Successor grant.Name

	// StrandGone says that the grant only stops working here, because its holder has left. It gets no receipt, and its
	// company can still give it up.
	StrandGone bool
}

func (e Entry) String() string {
	if e.Ending.StrandGone {
		return Entry{Kind: EntryCancel, Subject: string(e.Ending.Grant), Version: string(grant.StrandGone)}.String()
	}
	if e.Kind == EntryEndGrant {
		return strings.TrimSpace(fmt.Sprintf("%s %s %s", e.Ending.Grant, e.Ending.Provider, e.Ending.Successor))
	}
	return fmt.Sprintf("%s %d %s %s %s", e.Kind, e.Counter, e.Subject, cmp.Or(e.Name, "-"), cmp.Or(e.Version, "-"))
}

var errNewerEntry = errors.New("the revocation journal's entry is from a newer release: upgrade dcann")

// ParseEntry parses an entry from the space-separated fields of its text.
func ParseEntry(f []string) (Entry, error) {
	kinds := []EntryKind{EntryDelete, EntryUndelete, EntryRemove, EntryPurge, EntryBlock, EntryUnblock, EntryErase, EntryCancel}
	switch {
	case len(f) == 1: // a revocation
		return Entry{Ending: Ending{Grant: grant.Name(f[0])}}, nil
	case len(f) == 3: // a replacement
		return Entry{Ending: Ending{Grant: grant.Name(f[0]), Provider: registry.ID(f[1]), Successor: grant.Name(f[2])}}, nil
	case len(f) == 5 && EntryKind(f[0]) == EntryCancel && grant.Reason(f[4]) == grant.StrandGone:
		return Entry{Ending: Ending{Grant: grant.Name(f[2]), StrandGone: true}}, nil
	case len(f) == 5 && slices.Contains(kinds, EntryKind(f[0])):
		if n, err := strconv.ParseInt(f[1], 10, 64); err == nil {
			return Entry{Kind: EntryKind(f[0]), Counter: n, Subject: f[2],
				Name: strings.Trim(f[3], "-"), Version: strings.Trim(f[4], "-")}, nil
		}
	}
	return Entry{}, errNewerEntry
}

// NewEntry returns an entry for the place's file with this name, or for the place itself if name is empty.
func NewEntry(p rows.Place, kind EntryKind, name string) Entry {
	e := Entry{Kind: kind, Subject: p.Alias()}
	if name != "" {
		e.Name = rows.Alias(e.Subject, name)
	}
	return e
}

// NextCounter increments an account's counter and returns it. The counter is at least the time in microseconds, so it keeps
// rising after a rollback of the store.
func NextCounter(t *rows.Txn, holder registry.ID, now time.Time) int64 {
	a := t.Account(holder)
	a.Counter = max(a.Counter+1, now.UnixMicro())
	t.PutAccount(holder, a)
	return a.Counter
}

// RecordEntry queues an entry with the account's next counter, and returns that counter. The caller holds the account's
// lock. RecordEntry writes the account, so the caller must read it again before changing it.
func RecordEntry(t *rows.Txn, holder registry.ID, now time.Time, e Entry) int64 {
	if e.Kind != EntryEndGrant {
		e.Counter = NextCounter(t, holder, now)
	}
	QueueEntry(t, e)
	return e.Counter
}

// Collector is a storage.Tx whose owner appends entries to the journal after the commit.
type Collector interface {
	// Collect takes the text of an entry, and the key of the job that would append it after a crash.
	Collect(entry, jobKey string)
}

// QueueEntry queues an entry, which the update appends to the journal after the commit and before it returns. It does
// nothing during a replay or a restore, where the transaction is not a Collector.
func QueueEntry(t *rows.Txn, e Entry) {
	tx, ok := t.Tx.(Collector)
	if !ok {
		return
	}

	// This scheduled job appends the entry after a crash, or if the journal cannot be written now.
	key := t.Schedule(rows.AtOnce, rows.JobJournal, e.String())
	tx.Collect(e.String(), key)
}

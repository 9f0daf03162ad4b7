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

// This file defines the entries of the revocation journal, and how a transaction adds one. The journal (journal.go) is a file
// outside the store. It is replayed if the store loses commits, so that revoked or deleted things do not come back.
//
// A replay must know whether an entry is newer than the state in the store. For that purpose, each holder's account row has a
// counter, which rises with each entry and each stored file. If a file was deleted at counter 5 and stored again at counter 7, a
// replay skips the deletion.

// Entry records an operation that takes access away, or undoes such an operation. Its text is one of:
//
//	<grant> [<provider> <successor>]
//	cancel 0 <grant> - strand-gone
//	cancel <counter> <folder> <passport> <state of a claim>
//	<kind> <counter> <subject> <name> <version>
//
// A dash stands for an empty field. A later release may add kinds, which an earlier release refuses to replay. Passports and
// names appear only as aliases (hashes), because the journal is kept after a customer is erased.
type Entry struct {
	Kind EntryKind
	// Ending is set only for EntryEndGrant. Such an entry needs no counter, because the end of a grant is final.
	Ending GrantEnding

	// Counter comes from the holder's account. If two entries concern the same object, the entry with the greater counter wins.
	Counter int64
	Subject string // the alias of a folder, a passport, a customer or an invitation
	Name    string // the alias of a file's name; empty for the folder itself
	// Version names the blob of the affected file version. For a deleted folder, it is DeletedByProvider, DeletedByMove or empty.
	Version string
}

type EntryKind string

const (
	EntryEndGrant EntryKind = ""         // revoke or replace a grant
	EntryDelete   EntryKind = "delete"   // delete a file or a folder
	EntryUndelete EntryKind = "undelete" // undelete a file version or a folder
	EntryRemove   EntryKind = "remove"   // permanently remove all versions of a file
	EntryPurge    EntryKind = "purge"    // permanently remove one file version or a folder
	EntryBlock    EntryKind = "block"
	EntryUnblock  EntryKind = "unblock"
	EntryErase    EntryKind = "erase"  // erase a customer
	EntryCancel   EntryKind = "cancel" // cancel an invitation. This is final, so the entry's counter is 0.
)

// DeletedByProvider is the Entry.Version of a folder deletion made by the provider rather than the holder.
const DeletedByProvider = "provider"

// DeletedByMove is the Entry.Version of a folder deletion that ends a move. Such a deletion keeps the folder at the upstream.
const DeletedByMove = "move"

// InvitationRedeemed is the Entry.Version of an EntryCancel that records a redemption. If the store loses the redemption,
// replaying this entry keeps the invitation closed. A 0.21.0 gate replays the entry as a cancellation.
const InvitationRedeemed = "redeemed"

// GrantEnding is the revocation of a grant, or its replacement if Successor is set.
type GrantEnding struct {
	Grant     grant.Name
	Provider  registry.ID
	Successor grant.Name

	// StrandGone means that the grant is not revoked, but only stops working at this vault because its holder has moved away. No
	// receipt is issued, and the company can still revoke the grant.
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
func ParseEntry(fields []string) (Entry, error) {
	kinds := []EntryKind{EntryDelete, EntryUndelete, EntryRemove, EntryPurge, EntryBlock, EntryUnblock, EntryErase, EntryCancel}
	switch {
	case len(fields) == 1: // a revocation
		return Entry{Ending: GrantEnding{Grant: grant.Name(fields[0])}}, nil
	case len(fields) == 3: // a replacement
		return Entry{Ending: GrantEnding{Grant: grant.Name(fields[0]), Provider: registry.ID(fields[1]), Successor: grant.Name(fields[2])}}, nil
	case len(fields) == 5 && EntryKind(fields[0]) == EntryCancel && grant.Reason(fields[4]) == grant.StrandGone:
		return Entry{Ending: GrantEnding{Grant: grant.Name(fields[2]), StrandGone: true}}, nil
	case len(fields) == 5 && slices.Contains(kinds, EntryKind(fields[0])):
		if n, err := strconv.ParseInt(fields[1], 10, 64); err == nil {
			return Entry{Kind: EntryKind(fields[0]), Counter: n, Subject: fields[2],
				Name: strings.Trim(fields[3], "-"), Version: strings.Trim(fields[4], "-")}, nil
		}
	}
	return Entry{}, errNewerEntry
}

// NewEntry returns an entry for the named file in the folder, or for the folder itself if fileName is empty.
func NewEntry(folder rows.Folder, kind EntryKind, fileName string) Entry {
	e := Entry{Kind: kind, Subject: folder.JournalAlias()}
	if fileName != "" {
		e.Name = rows.HashedAlias(e.Subject, fileName)
	}
	return e
}

// IncrementAccountCounter increments an account's counter and returns it. The counter is at least the current time in
// microseconds, so it keeps rising after a rollback of the store.
func IncrementAccountCounter(t *rows.Txn, holder registry.ID, now time.Time) int64 {
	a := t.Account(holder)
	a.Counter = max(a.Counter+1, now.UnixMicro())
	t.PutAccount(holder, a)
	return a.Counter
}

// QueueEntryWithNextCounter queues an entry with the account's next counter, and returns that counter. The caller holds the
// account's lock. The call writes the account's row, so the caller must reload the account before changing it.
func QueueEntryWithNextCounter(t *rows.Txn, holder registry.ID, now time.Time, e Entry) int64 {
	if e.Kind != EntryEndGrant {
		e.Counter = IncrementAccountCounter(t, holder, now)
	}
	QueueEntry(t, e)
	return e.Counter
}

// EntryCollector is a storage.Tx that collects journal entries, which the transaction's owner appends to the journal after the
// commit.
type EntryCollector interface {
	// Collect receives the text of an entry, and the key of the job that would append it after a crash.
	Collect(entry, jobKey string)
}

// QueueEntry queues a journal entry. The store's Update method appends the entry to the journal after the commit, before it
// returns. QueueEntry does nothing during a replay or a restore, where the transaction is not an EntryCollector.
func QueueEntry(t *rows.Txn, e Entry) {
	tx, ok := t.Tx.(EntryCollector)
	if !ok {
		return
	}

	// This scheduled job appends the entry after a crash, or if the journal cannot be written now.
	key := t.ScheduleJob(rows.DueImmediately, rows.JobJournal, e.String())
	tx.Collect(e.String(), key)
}

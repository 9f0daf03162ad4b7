package gate

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver/gate/internal/rows"
)

// This file defines the entries of the journal, and how a transaction adds one. The journal (journal.go) is a file outside
// the store. It is replayed if the store loses commits, so that revoked or deleted things do not come back.
//
// A replay must know whether an entry is newer than the state in the store. So each holder's account row has a counter,
// which rises with each entry and each stored file. If a file was deleted at 5 and stored again at 7, a replay skips the
// deletion. A place is the folder of one strand of a holder's data.

// journalEntry records an operation that takes access away, or undoes such an operation. Its text is one of:
//
//	<grant> [<provider> <successor>]
//	<kind> <counter> <subject> <name> <version>
//
// A dash stands for an empty field. A later release may add kinds, which an earlier release refuses to replay. Passports and
// names appear only as aliases (hashes), because the journal outlives an erased customer.
type journalEntry struct {
	kind   entryKind
	ending grantEnding // only for entryEndGrant, which is final and so needs no counter

	counter int64  // from the holder's account; of two entries for one object, the greater counter wins
	subject string // the alias of a place, a passport, a customer or an invitation
	name    string // the alias of a file's name; empty for the place itself
	version string // the blob of the deleted, purged or undeleted file; byProvider if the provider removed a place
}

type entryKind string

const (
	entryEndGrant entryKind = ""         // revoke or replace a grant
	entryDelete   entryKind = "delete"   // a file or a place
	entryUndelete entryKind = "undelete" // a version of a file, or a place
	entryRemove   entryKind = "remove"   // all versions of a file, permanently
	entryPurge    entryKind = "purge"    // one version of a file, or a place, permanently
	entryBlock    entryKind = "block"
	entryUnblock  entryKind = "unblock"
	entryErase    entryKind = "erase"  // a customer
	entryCancel   entryKind = "cancel" // an invitation; final, so its counter is 0
)

// byProvider marks the deletion of a place by the provider, and not by its holder.
const byProvider = "provider"

// grantEnding is the revocation of a grant, or its replacement if Successor is set.
type grantEnding struct {
	Grant     grant.Name
	Provider  registry.ID
	Successor grant.Name
}

func (e journalEntry) String() string {
	if e.kind == entryEndGrant {
		return strings.TrimSpace(fmt.Sprintf("%s %s %s", e.ending.Grant, e.ending.Provider, e.ending.Successor))
	}
	return fmt.Sprintf("%s %d %s %s %s", e.kind, e.counter, e.subject, cmp.Or(e.name, "-"), cmp.Or(e.version, "-"))
}

var errNewerEntry = errors.New("the revocation journal's entry is from a newer release: upgrade dcann")

// parseEntry parses an entry from the space-separated fields of its text.
func parseEntry(f []string) (journalEntry, error) {
	kinds := []entryKind{entryDelete, entryUndelete, entryRemove, entryPurge, entryBlock, entryUnblock, entryErase, entryCancel}
	switch {
	case len(f) == 1: // a revocation
		return journalEntry{ending: grantEnding{Grant: grant.Name(f[0])}}, nil
	case len(f) == 3: // a replacement
		return journalEntry{ending: grantEnding{grant.Name(f[0]), registry.ID(f[1]), grant.Name(f[2])}}, nil
	case len(f) == 5 && slices.Contains(kinds, entryKind(f[0])):
		if n, err := strconv.ParseInt(f[1], 10, 64); err == nil {
			return journalEntry{kind: entryKind(f[0]), counter: n, subject: f[2],
				name: strings.Trim(f[3], "-"), version: strings.Trim(f[4], "-")}, nil
		}
	}
	return journalEntry{}, errNewerEntry
}

// newEntry returns an entry for the place's file with this name, or for the place itself if name is empty.
func newEntry(p rows.Place, kind entryKind, name string) journalEntry {
	e := journalEntry{kind: kind, subject: p.Alias()}
	if name != "" {
		e.name = rows.Alias(e.subject, name)
	}
	return e
}

// nextCounter increments an account's counter and returns it. The counter is at least the time in microseconds, so it keeps
// rising after a rollback of the store.
func nextCounter(t *rows.Txn, holder registry.ID, now time.Time) int64 {
	a := t.Account(holder)
	a.Counter = max(a.Counter+1, now.UnixMicro())
	t.PutAccount(holder, a)
	return a.Counter
}

// recordEntry queues an entry with the account's next counter, and returns that counter. The caller holds the account's
// lock. recordEntry writes the account, so the caller must read it again before changing it.
func recordEntry(t *rows.Txn, holder registry.ID, now time.Time, e journalEntry) int64 {
	if e.kind != entryEndGrant {
		e.counter = nextCounter(t, holder, now)
	}
	queueEntry(t, now, e)
	return e.counter
}

// entryCollector is a storage.Tx whose owner appends entries to the journal after the commit.
type entryCollector interface {
	// Collect takes the text of an entry, and the key of the job that would append it after a crash.
	Collect(entry, jobKey string)
}

// queueEntry queues an entry, which the update appends to the journal after the commit and before it returns. It does
// nothing at a gate without a journal, where the transaction is not a entryCollector.
func queueEntry(t *rows.Txn, now time.Time, e journalEntry) {
	tx, ok := t.Underlying().(entryCollector)
	if !ok {
		return
	}

	// This scheduled job appends the entry after a crash, or if the journal cannot be written now.
	key := t.Schedule(now, rows.JobJournal, e.String())
	tx.Collect(e.String(), key)
}

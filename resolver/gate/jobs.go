package gate

import (
	"strings"
	"time"
)

// This file defines jobs: work that is scheduled as a row in the store, and that Gate.Sweep runs when it is due. A job is
// committed together with the change that needs it, so it survives a crash.

// jobKind says what a job does. Every job is idempotent, so gates that share a store need not agree on which of them runs
// it.
type jobKind string

// The kinds of jobs. Each comment says what the job does and, after the colon, what the job's subject is.
const (
	// Files, and places (a customer's folders).
	jobDeleteBlob jobKind = "blob"   // delete a blob (a file's content) that no row refers to: its name
	jobPurge      jobKind = "purge"  // purge an item from the trash: passport + "/" + id
	jobDropUnused jobKind = "unused" // remove an empty place that the customer never listed in her registry record: its path
	jobAccept     jobKind = "accept" // confirm to the registry that the vault stores a publicly listed place: its path

	// Grants, and the journal: the gate's file of revocations and deletions, which is replayed into a store that has lost them.
	jobExpire     jobKind = "expire"  // free the quota of an expired grant: its name
	jobCopyEnding jobKind = "copy"    // append an ended grant to the journal; only earlier releases schedule this: its name
	jobJournal    jobKind = "journal" // append an entry to the journal: its text
	jobReceipt    jobKind = "receipt" // sign the last receipt of a grant that has ended without one: its name

	// Erasure. Only earlier releases schedule the last two.
	jobErase   jobKind = "erase"   // finish the erase of a customer: the passport
	jobOrphans jobKind = "orphans" // delete an erased customer's leftover blobs or folders: her alias [+ " " + period]
	jobWipe    jobKind = "wipe"    // overwrite the remains of deleted rows in the store's file: none
)

// job is the parsed key of a job's row.
type job struct {
	key     string // without prefixJob
	due     string // as from timeKey
	kind    jobKind
	subject string
}

func parseJob(key string) job {
	when, rest, _ := strings.Cut(key, "/")
	kind, subject, _ := strings.Cut(rest, "/")
	return job{key: key, due: when, kind: jobKind(kind), subject: subject}
}

// schedule adds a job that is due at a time, and returns the key of its row.
func (t *txn) schedule(at time.Time, kind jobKind, subject string) string {
	key := prefixJob + timeKey(at) + "/" + string(kind) + "/" + subject
	t.put(key, true)
	return key
}

const leaseLife = 10 * time.Minute

// lease says which gate does a piece of work. It only prevents duplicate work, so a wrong clock does no harm.
type lease struct {
	Journal string // the id of that gate's journal
	Renewed int64
}

func (l lease) excludes(journal string, now time.Time) bool {
	return l.Journal != journal && now.Sub(time.Unix(l.Renewed, 0)).Abs() < leaseLife
}

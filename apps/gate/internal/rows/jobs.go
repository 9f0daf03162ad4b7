package rows

import (
	"strings"
	"time"
)

// This file defines jobs: work that is scheduled as a row in the store, and that gate.Gate.Sweep runs when it is due. A job is
// committed together with the change that needs it, so it survives a crash.

// JobKind says what a job does. Every job is idempotent, so gates that share a store need not agree on which of them runs
// it.
type JobKind string

// The kinds of jobs. Each comment says what the job does and, after the colon, what the job's subject is.
const (
	// Files, and places (a customer's folders).
	JobDeleteBlob JobKind = "blob"   // delete a blob (a file's content) that no row refers to: its name
	JobPurge      JobKind = "purge"  // purge an item from the trash: passport + "/" + id
	JobDropUnused JobKind = "unused" // remove an empty place that the customer never listed in her registry record: its path
	JobAccept     JobKind = "accept" // confirm to the registry that the vault stores a publicly listed place: its path

	// Grants, and the journal: the gate's file of revocations and deletions, which is replayed into a store that has lost them.
	JobExpire     JobKind = "expire"  // free the quota of an expired grant: its name
	JobCopyEnding JobKind = "copy"    // append an ended grant to the journal; only earlier releases schedule this: its name
	JobJournal    JobKind = "journal" // append an entry to the journal: its text
	JobReceipt    JobKind = "receipt" // sign the last receipt of a grant that has ended without one: its name

	// Erasure. Only earlier releases schedule the last two.
	JobErase   JobKind = "erase"   // finish the erase of a customer: the passport
	JobOrphans JobKind = "orphans" // delete an erased customer's leftover blobs or folders: her alias [+ " " + period]
	JobWipe    JobKind = "wipe"    // overwrite the remains of deleted rows in the store's file: none
)

// Job is the parsed key of a job's row.
type Job struct {
	Key     string // without PrefixJob
	Due     string // as from TimeKey
	Kind    JobKind
	Subject string
}

// ParseJob parses the key of a job's row, without PrefixJob.
func ParseJob(key string) Job {
	when, rest, _ := strings.Cut(key, "/")
	kind, subject, _ := strings.Cut(rest, "/")
	return Job{Key: key, Due: when, Kind: JobKind(kind), Subject: subject}
}

// AtOnce is the due time of a job that need not wait. Unlike the current time, it is still due after a clock that was
// ahead has been corrected.
var AtOnce = time.Unix(1, 0)

// Destroys reports whether a job of this kind ends or deletes something because its time has come.
func (k JobKind) Destroys() bool {
	return k == JobExpire || k == JobPurge || k == JobDropUnused || k == JobDeleteBlob
}

// Schedule adds a job that is due at a time, and returns the key of its row.
func (t *Txn) Schedule(at time.Time, kind JobKind, subject string) string {
	key := PrefixJob + TimeKey(at) + "/" + string(kind) + "/" + subject
	t.Put(key, true)
	return key
}

// LeaseLife is how long after its last renewal a lease ends.
const LeaseLife = 10 * time.Minute

// Lease says which gate does a piece of work. It only prevents duplicate work, so a wrong clock does no harm.
type Lease struct {
	Journal string // the id of that gate's journal
	Renewed int64
}

// Excludes reports whether the gate with this journal must leave the work to another.
func (l Lease) Excludes(journal string, now time.Time) bool {
	return l.Journal != journal && now.Sub(time.Unix(l.Renewed, 0)).Abs() < LeaseLife
}

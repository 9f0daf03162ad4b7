package rows

import (
	"strings"
	"time"
)

// This file defines jobs: work that is scheduled as a row in the store. Gate.RunMaintenance runs each job when it is due. A job
// is committed together with the change that needs it, so it survives a crash.

// JobKind identifies what a job does. Every job is idempotent, so gates that share a store need not agree on which of them runs
// it.
type JobKind string

// The kinds of jobs. Each comment describes the job, and then gives the format of its subject.
const (
	// Files and folders.
	JobDeleteBlob JobKind = "blob"  // delete a blob (a file's content) that no row refers to; subject: blob name
	JobPurge      JobKind = "purge" // purge an item from the trash; subject: passport + "/" + item ID
	// JobDropUnused removes an empty folder that the customer's record never listed. The subject is the folder's path.
	JobDropUnused JobKind = "unused"
	JobAccept     JobKind = "accept" // confirm to the registry that the vault hosts a public strand; subject: folder path

	// Grants and the revocation journal.
	JobExpire     JobKind = "expire"  // free the quota of an expired grant; subject: grant ID
	JobCopyEnding JobKind = "copy"    // append an ended grant to the journal (earlier releases only); subject: grant ID
	JobJournal    JobKind = "journal" // append an entry to the journal; subject: the entry's text
	JobReceipt    JobKind = "receipt" // sign the final receipt of a grant that ended without one; subject: grant ID

	// Erasure. Only earlier releases schedule JobOrphans and JobWipe.
	JobErase JobKind = "erase" // finish erasing a customer; subject: passport
	// JobOrphans deletes an erased customer's leftover blobs or folders. The subject is the customer's alias, optionally followed
	// by a space and a period (see files.StorageOwner).
	JobOrphans JobKind = "orphans"
	JobWipe    JobKind = "wipe" // overwrite deleted rows in the store's file; no subject
)

// Job is the parsed key of a job's row.
type Job struct {
	Key     string // without PrefixJob
	Due     string // formatted by TimeKey
	Kind    JobKind
	Subject string
}

// ParseJobKey parses the key of a job's row, without PrefixJob.
func ParseJobKey(key string) Job {
	when, rest, _ := strings.Cut(key, "/")
	kind, subject, _ := strings.Cut(rest, "/")
	return Job{Key: key, Due: when, Kind: JobKind(kind), Subject: subject}
}

// DueImmediately is the due time of a job that need not wait. The current time would be unsafe: if a fast clock were corrected
// later, the job's due time would lie in the future.
var DueImmediately = time.Unix(1, 0)

// IsDestructive reports whether a job of this kind expires or deletes something once its due time has passed.
func (k JobKind) IsDestructive() bool {
	return k == JobExpire || k == JobPurge || k == JobDropUnused || k == JobDeleteBlob
}

// ScheduleJob adds a job with the given due time, and returns the key of its row.
func (t *Txn) ScheduleJob(due time.Time, kind JobKind, subject string) string {
	key := PrefixJob + TimeKey(due) + "/" + string(kind) + "/" + subject
	t.Put(key, true)
	return key
}

// TaskLeaseTTL is how long a lease stays valid after its last renewal.
const TaskLeaseTTL = 10 * time.Minute

// TaskLease records which gate is running a background task. It only prevents duplicate work, so a wrong clock does no harm.
type TaskLease struct {
	Journal string // the ID of the gate's revocation journal, which identifies the gate
	Renewed int64
}

// IsHeldByAnotherGate reports whether another gate holds an unexpired lease. ownJournalID identifies the calling gate.
func (l TaskLease) IsHeldByAnotherGate(ownJournalID string, now time.Time) bool {
	return l.Journal != ownJournalID && now.Sub(time.Unix(l.Renewed, 0)).Abs() < TaskLeaseTTL
}

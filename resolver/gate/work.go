package gate

import (
	"strings"
	"time"
)

// work is a kind of task that is due at a time. Every task is idempotent, so sibling gates need not agree on
// which of them runs it.
type work string

// The kinds of work, each with its subject.
const (
	workBlob    work = "blob"    // delete a blob that no row names: its name
	workPurge   work = "purge"   // remove what was deleted: passport + "/" + id
	workUnused  work = "unused"  // remove a place that is empty and never became ready: its path
	workAccept  work = "accept"  // accept a public strand that was disclosed before its update: the path
	workExpire  work = "expire"  // free the quota of an expired grant: its name
	workCopy    work = "copy"    // append an ended grant to the journal, as earlier releases ask: its name
	workJournal work = "journal" // append an act to the journal: its text
	workReceipt work = "receipt" // sign the last receipt of a grant that a replay has ended: its name
	workErase   work = "erase"   // finish the erase of a customer: her passport
	workOrphans work = "orphans" // delete an erased customer's orphans: origin.customer, and after a replay " " + origin.period
	workWipe    work = "wipe"    // overwrite what deleted rows have left in the store's file: none
)

// job is the parsed key of a job's row.
type job struct {
	key     string // without prefixJob
	due     string // as from timeKey
	kind    work
	subject string
}

func parseJob(key string) job {
	when, rest, _ := strings.Cut(key, "/")
	kind, subject, _ := strings.Cut(rest, "/")
	return job{key: key, due: when, kind: work(kind), subject: subject}
}

// schedule adds work, and returns the key of its row.
func (t *rows) schedule(at time.Time, kind work, subject string) string {
	key := due + timeKey(at) + "/" + string(kind) + "/" + subject
	t.put(key, true)
	return key
}

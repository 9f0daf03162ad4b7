// Package journal writes and reads a gate's revocation journal: a file of revocations, deletions and blocks that is kept apart
// from the store.
//
// A transaction adds an entry with QueueEntryWithNextCounter. The "rollback" package appends the entry to the file after the
// commit. If the store later loses that commit, the "replay" package applies the entry again. Start reading at Entry.
package journal

// Package journal writes and reads a gate's revocation journal: a file of revocations, deletions and blocks that is kept apart
// from the store.
//
// A transaction adds an entry with QueueEntryWithNextCounter. Package rollback appends the entry after the commit, and package
// replay applies it to a store that has lost it. Start reading at Entry.
package journal

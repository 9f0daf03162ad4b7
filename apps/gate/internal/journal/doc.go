// Package journal writes and reads a gate's journal: the file of revocations, deletions and blocks that is kept apart from
// the store.
//
// A transaction adds an entry with RecordEntry. Package rollback appends the entry after the commit, and package replay
// applies it to a store that has lost it. Start reading at Entry.
//
// A file uses only what is declared on its own line and on later lines:
//
//	grant_ending.go  applies a revocation or replacement to the rows
//	position.go      how far a restore has replayed a journal
//	journal.go       File: the format of lines, appends and reads
//	entry.go         Entry, and how a transaction adds one
package journal

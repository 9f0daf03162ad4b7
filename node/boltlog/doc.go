// Package boltlog keeps a Raft log in raft-boltdb's BoltStore, and notices when the file is not as it was
// written.
//
// Bolt itself protects only the page that says where the others are. One flipped bit elsewhere can alter an
// entry, or remove the end of the log or a vote. So there are three checks:
//
//   - Open checks every page in use, and that all others are listed as free (check.go, pages.go).
//   - Every entry has a checksum in its Extensions, which Raft sends along to the other nodes (entries.go).
//   - Term, vote and the other values are in one record with a checksum and the format's version (values.go).
//
// Open takes over a file that an earlier release wrote last (earlier.go). node/raftlog/DESIGN.md has the
// reasons. Start reading at File.
package boltlog

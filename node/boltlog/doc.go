// Package boltlog stores a Raft log in raft-boltdb's BoltStore, and detects corruption of the file.
//
// Bolt itself has checksums only on its two meta pages. One flipped bit elsewhere can alter an entry, truncate the log or drop a
// vote. This package adds three checks:
//
//   - Open verifies every page in use, and that all other pages are in the freelist (check.go, pages.go).
//   - Every entry has a checksum in its Extensions, which Raft replicates to the other nodes (entries.go).
//   - The term, the vote and the other stable-store values are in one metadata record, with a checksum and a format version
//     (values.go).
//
// If the file's last writer was an earlier release, Open migrates it (legacy.go). node/raftlog/DESIGN.md has the reasons. Start
// reading at File.
package boltlog

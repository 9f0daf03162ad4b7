// Package raftlog holds the Raft log of a running node, and the rules that keep that log consistent with the state. Package
// boltlog implements the log's file. Package raftlog decides what may be written to that file and deleted from it.
//
//	Log         log.go          reads and writes the file, and measures write latency and size
//	            rewrite.go      compacts the file into a new one, which removes erased data
//	            consistency.go  checks the log against the state, and aligns it with an installed snapshot
//	GuardedLog  guarded.go      the raft.LogStore that Raft uses: refuses unsafe deletions, and stops the node on fatal errors
//	stable      stable.go       the raft.StableStore that Raft uses, which must never return an error
//
// DESIGN.md beside this file has the rules and the hazards. Start reading at Log.
package raftlog

// Package replay applies journals to a store that may have lost their entries, after a restore or a rollback. It changes
// only rows. Start reading at Replayer.
//
// A file uses only what is declared on its own line and on later lines:
//
//	replay.go   Replayer: applies each kind of entry
//	history.go  decides which version of a file is live
//	match.go    finds the rows behind the aliases in entries
package replay

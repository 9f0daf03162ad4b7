// Package backup writes a gate's backup, and restores one into an empty store. Start reading at Write and Restore.
//
// A file uses only what is declared on its own line and on later lines:
//
//	restore.go restore_blobs.go restore_journals.go restore_report.go  restores and migrations
//	backup.go  the format, and its writer
package backup

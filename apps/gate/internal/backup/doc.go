// Package backup writes a gate's backup, and restores one into an empty store. Start reading at Write and Restore.
package backup

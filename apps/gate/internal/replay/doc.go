// Package replay applies revocation journals to a store that may have lost their entries in a restore or a rollback. It changes
// only rows, never blobs. Start reading at Replayer.
package replay

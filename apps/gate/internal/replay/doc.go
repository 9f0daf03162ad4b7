// Package replay applies journals to a store that may have lost their entries, after a restore or a rollback. It changes
// only rows. Start reading at Replayer.
package replay

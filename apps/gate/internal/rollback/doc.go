// Package rollback detects that the store has lost commits, and keeps revocations and deletions in force across that loss.
//
// A Guard wraps the store for the rest of the gate. Start reading there; the rules are in apps/gate/DESIGN.md,
// "Rollbacks".
//
// A file uses only what is declared on its own line and on later lines:
//
//	guard_state.go       what other packages may ask a Guard
//	guard.go rollback.go catch_up.go clean_stop.go  Guard: writes the journal, and detects and repairs a rollback
//	owners.go            the list of the gates whose jobs may delete files
//	stamps.go marker.go  what the gate has seen committed
package rollback

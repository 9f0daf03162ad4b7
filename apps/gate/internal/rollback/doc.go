// Package rollback detects that the store has lost commits, and keeps revocations and deletions in force across that loss.
//
// A Guard wraps the store for the rest of the gate. Start reading there; the rules are in apps/gate/DESIGN.md,
// "Rollbacks".
package rollback

// Package gatebackups is the gate's part of its backups. It stores the revocation journal in pieces beside them, expires them,
// and chooses the backup and the journals of a restore. Package backups does what all servers share.
//
// Start with SaveJournal in save.go, and NewPlan in plan.go. The format is in apps/gate/DESIGN.md, "Copies of the journal".
package gatebackups

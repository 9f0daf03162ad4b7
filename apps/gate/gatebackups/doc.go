// Package gatebackups holds the backup logic that is specific to gates. It stores the revocation journal as change files beside
// the backups, expires those files, and chooses the backup and the journals for a restore. Package backups has the logic that all
// servers share.
//
// Start with BackUpJournalChanges in save.go, and NewRestorePlan in plan.go. The format is in apps/gate/DESIGN.md, "Copies of the
// journal".
package gatebackups

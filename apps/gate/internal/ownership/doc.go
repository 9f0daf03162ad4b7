// Package ownership decides whether a gate is the original or a copy. A copy's background jobs must not delete files, because the
// original may use the same bucket or upstream.
//
// Start reading at DeletionGuard.CheckMayDelete, which files.Deleter calls; the rules are in apps/gate/DESIGN.md, "Copies".
package ownership

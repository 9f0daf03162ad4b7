// Package ownership decides whether a gate is the original or a copy. The jobs of a copy must not delete files, because the
// original may use the same bucket or upstream.
//
// Start reading at Claim.Hold, which files.Deleter asks; the rules are in apps/gate/DESIGN.md, "Copies".
package ownership

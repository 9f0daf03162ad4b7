// Package ownership decides whether a gate is the original or a copy. The jobs of a copy must not delete files, because the
// original may use the same bucket or upstream.
//
// Start reading at Claim.Hold, which files.Deleter asks; the rules are in apps/gate/DESIGN.md, "Copies".
//
// A file uses only what is declared on its own line and on later lines:
//
//	ownership.go bucket_mark.go  Claim, and the mark that running gates renew in their bucket
package ownership

// Package proving looks up records, and verifies their proofs against a command's trust file or root zone, which it also locates.
package proving

// Package proving locates a command's trust file or root zone, and looks up records and verifies their proofs against it.
package proving

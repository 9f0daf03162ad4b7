// Package proving looks up records and verifies their proofs. It locates the trust file or root zone that a command verifies them
// against.
package proving

// Package registry defines the objects of a DCANN registry (identifiers, operations, records and statements), and the rules that
// decide which operations are allowed. It does no I/O and has no clock, goroutines or logging, so the leader, the other nodes, a
// verifier of bundles and a wallet can all run the same code.
//
// DESIGN.md beside this file is the design of the whole registry. FORMAT.md specifies every byte that is signed.
//
// A write passes through this package like this:
//
//	op, err := registry.ParseOperation(bytes) // checks size, form and signature; needs no state
//	v, err := lineage.Check(op, env)          // checks the rules against the record's lineage
//	lineage = v.Next()                        // the lineage after the operation
//
// Start reading at Operation (operation.go), Record (record.go) and Lineage.Check (lineage.go). Then:
//
//   - strand.go defines strands and their disclosures;
//   - signed.go has the code that all signed objects share;
//   - statement.go and organisation.go define status statements and acceptances;
//   - policy.go defines the settings that all nodes share;
//   - replay.go defines Replay, the history of one record in memory, for wallets, verifiers and tests.
//
// The signature format is in registry/jws, the vocabulary in registry/dpv, and the rules for names in registry/names.
// testdata/histories holds signed test vectors for the rules, which other implementations can use too.
package registry

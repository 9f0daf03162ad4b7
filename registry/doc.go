// Package registry has the objects and rules of a DCANN registry: identifiers, operations, records,
// statements, and the rules that decide which operations are allowed. It does no I/O and has
// no clock, goroutines or logging. So the leader, the other nodes, a verifier of bundles and a wallet can all
// run the same code.
//
// DESIGN.md beside this file is the design of the whole registry. FORMAT.md specifies every byte that is signed.
//
// A write passes through this package like this:
//
//	op, err := registry.ParseOperation(bytes)   // checks size, form and signature; needs no state
//	v, err := lineage.Check(op, env)            // checks the rules against the record's lineage
//	lineage = v.Next()                          // the lineage after the operation
//
// Start reading at Operation (operation.go), Record (record.go) and Lineage.Check (lineage.go). Then:
//
//   - strand.go has strands and their disclosures;
//   - signed.go has what all signed objects have in common;
//   - statement.go and organisation.go have statuses and acceptances;
//   - policy.go has the settings that all nodes share;
//   - replay.go has Replay, the history of one record in memory, for wallets, verifiers and tests.
//
// The signature format is in registry/jws, the vocabulary in registry/dpv, and the rules for names in
// registry/names. testdata/histories has signed texts that test the rules. Other implementations can use them
// too.
package registry

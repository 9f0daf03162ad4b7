// Package proof verifies a registry's responses without trusting the machine that served them. A [Bundle] is a response together
// with its proofs. [Verify] checks a bundle and returns the proved facts as an [Answer]. A [Trust] specifies the signatures that
// Verify requires.
//
// The package does no I/O, reads no clock and starts no goroutine. Nodes use it to build bundles from their stored data;
// resolvers and wallets use it to verify them. Start reading at Verify (verify.go) and Bundle (bundle.go).
//
// # What a bundle proves
//
// A bundle covers one subject of a country's log, usually a record. It describes the log at a seal that is at most [MaxAge] old.
// The bundle proves that:
//
//   - the log holds exactly these entries for the record, or none, so not even the latest change is missing;
//   - each entry obeys the rules in registry/DESIGN.md, and together they produce the returned record;
//   - each strand comes with its provider's latest statement, and the validity of that statement is reported correctly;
//   - each provider has the returned status and, if the client knows its history, the returned endpoints;
//   - a quorum of witnesses has seen the same log.
//
// A bundle does not prove that the registry accepted every operation submitted to it. Strands that the registry omits are
// indistinguishable from decoys. The map is known to be correct only if auditors replay the log, so a quorum needs an auditor.
// The log's first policy is taken on trust: nothing outside the log shows who was authorised to sign it.
//
// # Specification
//
// "What a reader checks" in registry/FORMAT.md specifies bundles, the trust file and each step of Verify.
// registry/testdata/bundles has the test vectors.
//
// # Reusing earlier results
//
// A client that keeps each verified [Subject] downloads less and detects more. The client passes those subjects to Verify as
// [Known], and requests only the entries after [Subject.From]. A bundle then holds only the record's new entries, if any. Verify
// also detects if a registry retracts something that it proved earlier. To return a strand's endpoints, Verify needs the
// provider's history. If Verify withholds a strand as [ProviderUnproved], verify the provider's bundle first.
package proof

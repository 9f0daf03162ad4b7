// Package proof checks the answers of a registry without trusting the machine that gave them. A
// [Bundle] is an answer with everything that proves it. [Verify] checks it, and returns an [Answer] with what
// was proved. A [Trust] says whose signatures that takes.
//
// The package has no I/O, clock or goroutine. Nodes make bundles with it from what they stored; resolvers and
// wallets verify them. Start reading at Verify (verify.go) and Bundle (bundle.go).
//
// # What a bundle proves
//
// A bundle is about one subject of a country's log, usually a record. It proves that, as of a seal at most
// [MaxAge] old,
//
//   - the log has exactly these entries about the record, or none. So no change is missing, not even the
//     last;
//   - the rules in registry/DESIGN.md allow each of them, and what the record is after all of them;
//   - of a strand, what its provider said last, and whether this still stands;
//   - of a provider, its status and, if the asker knows its history, its endpoints;
//   - a quorum of witnesses has seen the same log.
//
// It does not prove that the registry accepted every operation that it was sent. It does not show strands
// that the registry keeps from the asker: they look like decoys. The map is right only if auditors replay the
// log, so a quorum needs one. And the log vouches for the first policy in it: nothing shows who could sign
// that one.
//
// # Specification
//
// "What a reader checks" in registry/FORMAT.md specifies bundles, the trust file and each step of Verify.
// registry/testdata/bundles has the test vectors.
//
// # What the asker remembers
//
// A verifier that keeps each [Subject] asks for less and notices more. It gives them to Verify as [Known],
// and asks for what comes after [Subject.From]. An unchanged record then needs no entries, and a changed one
// only the new ones. A registry that takes back what it proved before is found out. Endpoints are only shown
// if the provider's history is known. So if a strand is withheld as [ProviderUnproved], verify the bundle of
// the provider first.
package proof

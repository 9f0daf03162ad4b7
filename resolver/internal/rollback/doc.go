// Package rollback has the rules by which a resolver compares a new proof with what it has proved before: within one log,
// across a restore of the registry, and across a passport's moves. They are pure functions. The resolver reads and stores their
// inputs.
//
// A subject is a key of the registry's Merkle map. A restore starts a new log with a higher epoch, and may lose the latest
// changes.
//
// # The conditions of trust
//
// A resolver accepts a node's response only if all of these hold. lookup.verify, in the resolver's lookup_verify.go, checks the
// first ten in this order, and Resolver.checkMoves checks the last.
//
//  1. The registry follows the resolver's root zone, or an earlier version of it: [CompareZones].
//  2. The proof is from a log of the country that was asked: [IsLogOf].
//  3. No stored evidence shows that this log has forked: audit.Check.
//  4. The signatures, the quorum, the Merkle proofs and the record's history are valid: proof.Verify.
//  5. The checkpoint is consistent with the largest one seen before: audit.CompareSeals, and a consistency proof.
//  6. The first checkpoint of a log agrees with those of its witnesses, of which enough have responded: [WitnessesSuffice].
//     They have responded after the node, or have reached its checkpoint: [WitnessesReach].
//  7. No restore has replaced the log: [CurrentLog.Next].
//  8. No subject has fewer entries than before: [Count.Merge]. What a restore lost was signed again: [Decide], [Unrepaired].
//  9. No status is signed by an accreditation key that a lost policy has removed: [RemovedKeys.SignedLastStatus].
//  10. The seal is recent: [IsRecent].
//  11. A moved passport's history continues those of the countries that it has left: [History.Fit].
//
// Package freshness decides for how long an accepted answer is served.
package rollback

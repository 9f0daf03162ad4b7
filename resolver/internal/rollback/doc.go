// Package rollback detects rollbacks by comparing a new proof with the proofs that a resolver has verified before. It compares
// proofs within one log, across a restore of the registry, and across a passport's moves. The rules are pure functions. The
// resolver reads and stores their inputs.
//
// A subject is a key of the registry's Merkle map. A restore starts a new log with a higher timeline number, and may lose the
// latest changes.
//
// # The conditions of trust
//
// A resolver accepts a node's response only if all of these conditions hold. lookup.verify, in the resolver's lookup_verify.go,
// checks the first ten in this order, and Resolver.checkMoves checks the last.
//
//  1. The registry follows the resolver's root zone, or an earlier version of it: [CompareZones].
//  2. The proof is from a log of the country that was queried: [IsLogOf].
//  3. No stored evidence shows that this log has forked: audit.Check.
//  4. The signatures, the quorum, the Merkle proofs and the record's history are valid: proof.Verify.
//  5. The checkpoint is consistent with the largest one seen before: audit.CompareSeals, and a consistency proof.
//  6. The first checkpoint seen from a log agrees with the witnesses' checkpoints, and enough witnesses responded:
//     [EnoughWitnessesResponded]. A witness that responded earlier than the node must have reached the node's checkpoint:
//     [HaveWitnessesCaughtUp].
//  7. No restore has replaced the log: [CurrentLog.AdvanceToCheckpoint].
//  8. No subject has fewer entries than before: [HighWaterMark.Merge]. Any change that a restore lost was signed again:
//     [JudgeAfterRestore], [OutstandingRepairs].
//  9. No status is signed by an accreditation key that a lost policy has removed: [RemovedKeys.IsLastStatusSignedByRemovedKey].
//  10. The seal is recent: [IsSealRecent].
//  11. A moved passport's history continues its histories in its former countries: [MoveHistory.ContinuityWith].
//
// Package freshness decides how long an accepted response may be served from the cache.
package rollback

// Package state is the replicated state machine of a registry, stored in Pebble. It applies committed Raft entries, serves reads,
// and validates writes for the leader before they are proposed. Package registry defines the rules; this package stores the data
// that they need. Only this package and its subpackage trees know the format on disk.
//
// A write takes three steps:
//
//	p, known, err := store.ValidateAndBuildProposal(op, now) // the leader validates op against its state
//	batch.Commands = append(batch.Commands, p.Command())     // one Raft entry holds many commands
//	results, err := store.ApplyBatch(entries)                // every node applies the committed entries
//
// To read a record, call Store.Record. The view that it returns has a Stamp. A response rendered from the view may be cached
// while Store.IsStampCurrent(stamp) is true.
//
// The state machine is deterministic: two stores that have applied the same entries have the same replicated rows, byte for byte,
// and the same StateHash. ApplyBatch therefore reads no clock, no random source and no setting of the node, and never depends on
// the iteration order of a map. A store is durable up to its last flush (DurableIndex). After a crash, the rest is replayed from
// the Raft log.
//
// # Terms
//
//   - A row is a key and its value in Pebble. The first byte of the key is its space.
//   - The log has one entry for each accepted change. It is not the Raft log.
//   - Two Merkle trees are computed from the entries: the log's own tree, and the map. A seal is a log entry with the map's root.
//     A checkpoint is the signed size and root of the log's tree.
//   - The cluster version is the set of rules that all nodes apply.
//   - Registry time is the leader's clock, recorded in each Raft entry. It never goes backwards.
//
// # Files
//
// DESIGN.md in this directory lists the rows and the invariants.
//
//   - version.go has the table of all commands, and signed.go the common path of signed objects;
//   - validate.go validates operations, and operation.go applies them;
//   - status.go, acceptance.go and policy.go validate and apply the other signed objects;
//   - writer.go buffers and hashes writes;
//   - logentry*.go encode and read the log's entries;
//   - log.go appends seals, and updates the Merkle trees;
//   - publish.go stores the signed checkpoint, and bundle.go builds proofs against it;
//   - retention.go decides how long disclosures are kept;
//   - sweep.go deletes expired and erased rows, and scrub.go removes their bytes from the files.
package state

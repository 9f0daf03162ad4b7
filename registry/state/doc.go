// Package state is the replicated state machine of a registry, kept in Pebble (DESIGN 5, 8, 9, 11). It
// applies committed Raft entries, answers reads, and checks for the leader what may be proposed. Package
// registry has the rules; this package remembers what they need. Only this package and package trees, below
// it, know the rows on disk.
//
// A write passes through it like this:
//
//	p, known, err := store.Check(op, now)                // the leader checks op against its state
//	batch.Commands = append(batch.Commands, p.Command()) // one Raft entry holds many commands
//	results, err := store.ApplyBatch(entries)            // every node applies the committed entries
//
// To read a record, call Store.Record. Its View carries a Stamp. An answer rendered from the View may be
// cached while Store.Current(stamp) is true.
//
// Two stores that applied the same entries have the same replicated rows, byte for byte, and the same
// StateHash. So ApplyBatch reads no clock, no random source and no setting of the node, and never depends on
// the order of a map. A store is durable up to its last flush (DurableIndex). After a crash the Raft log
// replays the rest.
// DESIGN.md, beside this file, lists the rows and the invariants. Start reading at Store (store.go) and
// ApplyBatch (apply.go). Then:
//
//   - level.go has the table of everything that can be written, and signed.go how a signed object is judged;
//   - judge.go judges operations and operation.go applies them; status.go, acceptance.go and policy.go do
//     both for the other signed objects;
//   - writer.go writes and hashes rows;
//   - log.go seals the journal, and brings the log and the map up to date (DESIGN 11);
//   - publish.go keeps the signed checkpoint, and bundle.go proves records under it (DESIGN 13);
//   - kept.go decides how long disclosures are held;
//   - sweep.go and scrub.go remove them, from the state and from the files;
//   - diskfull.go handles a full disk.
package state

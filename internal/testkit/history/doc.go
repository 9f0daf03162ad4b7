// Package history judges what the clients of a registry saw. It asks whether one registry that does one thing
// at a time, and keeps what it acknowledged, could have given the same answers.
//
// It judges one Subject at a time: a passport and all Events about it. Subjects have to be short, so that
// each is judged in milliseconds. There are three checks:
//
//   - Judge replays the writes and linearizable reads of a subject against the model in model.go, with
//     porcupine. A lost write, a stale read and a wrong refusal have no linearization. A write whose outcome
//     is unknown may take effect at any later time, or never.
//   - fresh.go checks all reads. None may be staler than its own Dcann-Staleness states. None may miss
//     anything that its min_index covers, so that clients always see their own writes.
//   - Ledger compares the journal positions in the answers about all subjects. An operation has one position,
//     and a position has one operation.
//
// Nothing here does I/O of its own. The tests hold histories that must fail, and histories that must pass.
package history

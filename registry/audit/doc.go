// Package audit detects misbehaviour of a log, and proves it to others. A [Replay] checks every leaf of a log against the
// registry's rules, and recomputes the map. [Compare] and [CompareSeals] check that two signed states of a log are consistent.
// They report misbehaviour as a [MisbehaviourError], whose [Evidence] anybody can verify with a trust file.
//
// The package has no I/O of its own, no clock and no goroutine. Resolvers, witnesses and auditors detect misbehaviour with the
// same code that verifies the evidence. Start reading at replay.go and evidence.go.
//
// # Evidence
//
// An evidence file begins with one line of JSON. Its "claim" member determines which other members it has:
//
//	claim    members                        the log has signed
//	fork     2 checkpoints, prefix          two histories: the larger log does not begin with the smaller
//	shrink   2 seals                        a log, and a shorter one with a later seal
//	restart  2 seals                        two timelines under one origin
//	clock    1 seal                         a seal that is far from the time of a witness that cosigned it
//	rule     1 checkpoint, prefix, policies leaves that break a rule, or a seal with a wrong map root
//
// Checkpoints are signed notes. A seal consists of a bundle's "log" and "seal" members (package proof). A prefix is
// {"size","root","growth"}: a number of leaves, the root hash of the log at that size, and the consistency proof from that root to
// the last checkpoint, in base64. Policies are encoded like the entries in a bundle.
//
// For the "rule" claim, all leaves of the prefix follow the JSON line, 82 bytes each. There is no shorter proof that a map root
// is wrong, unless the registry cooperates. Leaves are public and identify nobody.
//
// The "clock" claim is weaker than the others. It relies on the clocks of the witnesses that it names. Also, if a log has not
// grown since its last checkpoint, anybody can have a witness cosign that checkpoint again later.
package audit

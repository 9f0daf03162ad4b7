// Package audit finds out that a log misbehaves, and proves it to others. A [Replay] holds all leaves
// of a log to the rules, and computes the map again. [Compare] and [CompareSeals] hold two signed states of a
// log against each other. What they find is a [MisbehaviourError], whose [Evidence] anybody can check with a trust file.
//
// The package has no I/O of its own, no clock and no goroutine. Resolver, witness and auditor all accuse with
// the code that checks the accusation. Start reading at replay.go and evidence.go.
//
// # Evidence
//
// A file of evidence is one line of JSON. Its member claim says which other members it has:
//
//	claim    members                        the log has signed
//	fork     2 checkpoints, prefix          two histories: the larger log does not begin with the smaller
//	shrink   2 seals                        a log, and a shorter one with a later seal
//	restart  2 seals                        two epochs under one origin
//	clock    1 seal                         a seal that is far from the time of a witness that cosigned it
//	rule     1 checkpoint, prefix, policies leaves that break a rule, or a seal with a wrong root of the map
//
// Checkpoints are signed notes. A seal has the members log and seal of a bundle (package proof). A prefix is
// {"size","root","growth"}: the root of the first leaves of the last checkpoint, and the consistency proof
// from there, in base64. Policies are entries as in a bundle.
//
// For the claim rule, all leaves of the prefix follow the line, 82 bytes each. Nothing shorter shows that the
// root of a map is wrong, unless the registry helps. Leaves are public and name nobody.
//
// The claim clock is weaker than the others. It rests on the clocks of the witnesses that it names. And
// anybody can bring a log's last checkpoint to a witness again, if the log has stood still since.
package audit

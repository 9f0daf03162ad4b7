// Package handover keeps leadership on a healthy node.
//
// LeadershipTransferrer transfers leadership: it polls the other voters for their health, chooses the best one, and has Raft
// transfer to that voter. StepDownController starts such a transfer when the leader itself is unhealthy. CandidacyGuard delays an
// unhealthy node in elections. EarlyElection shortens the wait for a leader whose process is gone. TransferWatchdog stops a node
// on which a transfer hangs.
//
// Start reading at LeadershipTransferrer. The rules are in node/cluster/DESIGN.md, "Health".
package handover

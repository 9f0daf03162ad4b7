// Package cluster replicates the state machine of registry/state over a Raft cluster and makes it durable
// (DESIGN 9). It owns the Raft log, proposes submitted writes, forwards what only the leader can do, and says
// whether a read is fresh enough. A node works alone, or with others over a Network.
//
// Before Raft runs, package node/begin founds or joins a cluster, and checks the data. Open starts Raft from
// its result (start.go). The running node is made of parts. Cluster is their facade:
//
//	writes       writes.go      accepts a client's write: checks it, or sends it to the leader (forward.go)
//	proposer     proposer.go    puts many commands into one Raft entry; keeps several entries under way
//	reads        reads.go       say when the state shows all that was acknowledged (confirm.go)
//	follower     follower.go    keeps up with the leader, and knows how old the state is (follow.go)
//	leadership   leadership.go  lets this node propose when it leads. Hands leadership over (handover.go)
//	                            to a voter that it has just asked (survey.go)
//	fitness      fitness.go     judges whether this node can lead, by what storage.go, contacts.go, signer.go,
//	                            witnessprobe.go and the clocks find
//	stepDown     stepdown.go    makes a sick leader give way to a fitter voter
//	candidacy    candidacy.go   holds a sick node back from elections
//	replication  replication.go watches what Raft sends as a leader, and lets a leader fall silent
//	clocks       clocks.go      judge this node's clock, by itself and against the others
//	membership   membership.go  changes the members: join, remove, admit, transfer (admission.go, autopilot.go)
//	upkeep       upkeep.go      looks after the files: flushes, cuts the log, removes erased data (scrub.go)
//	                            and ends the node if its disk hangs and others can lead
//	sealer       sealer.go      seals the journal when registry/state says that it is due
//	publisher    publisher.go   signs the checkpoint of a seal on which a majority agrees, and publishes it
//	cosigning    cosigning.go   decides how long a checkpoint waits for its witnesses
//	comparison   compare.go     compares the states of all members (check.go)
//	freeSpace    freespace.go   keeps a reserve on the disk: below it, no client's write is accepted
//	entrance     entrance.go    asks others how new this node's data are, then lets it take part in Raft
//	search       search.go      looks for a leader, and for members that are not heard from
//	reports      reports.go     what the other nodes reported to this leader
//	standing     standing.go    this node's place in the registry: the only voter, removed
//	twins        twins.go       find a second process under the name of one node
//
// All parts embed core (core.go), and name the other parts that they need. No two parts need each other.
// Calls of other nodes arrive in answer.go. A node that is no member gets an answer only to hello, admit and
// confirm. Between Raft and the node stand owner.go (its log and its state) and messagefilter.go (its
// messages). formermembers.go is about nodes that a recovery left behind.
//
// DESIGN.md beside this file has the rules that keep a crash from losing anything, and the known hazards of
// the Raft library with their guards. Start reading at Cluster (cluster.go).
package cluster

// Package fsm adapts the registry's state to Raft: it has the finite state machine that applies entries, the snapshot store, and
// the directory of state databases. The state itself is in node/state.
//
//	StateMachine   machine.go        applies committed entries, and tracks the applied index
//	SnapshotStore  snapshots.go      is Raft's snapshot store: sends the state to other nodes, and installs received states
//	StateSnapshot  statesnapshot.go  is a snapshot made of hard links (a Pebble checkpoint), to be sent, backed up or verified
//	Dir            dir.go            tracks which state database is active, and removes leftover databases
//
// DESIGN.md beside this file explains why a Raft snapshot copies nothing, and how a snapshot is installed. Start reading at
// StateMachine.
package fsm

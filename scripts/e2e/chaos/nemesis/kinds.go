package nemesis

import (
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
)

// The kinds of fault.
const (
	KillLeader         Kind = "kill leader"       // SIGKILL
	KillFollower       Kind = "kill follower"     // SIGKILL
	StopLeader         Kind = "freeze leader"     // the leader gets SIGSTOP, and SIGCONT after more time than an election takes
	StopFollower       Kind = "freeze follower"   // a follower or the replica gets SIGSTOP, then SIGCONT
	PowerCut           Kind = "power cut"         // the process gets SIGKILL, and its disk loses all unsynced data
	RestartAll         Kind = "restart all"       // all nodes go down at once, by SIGKILL or a power cut
	Partition          Kind = "partition"         // a voter, usually the leader, is cut off from all other nodes
	OneWayLoss         Kind = "one-way loss"      // messages between some nodes are lost in one direction only
	FullDisk           Kind = "full disk"         // a node's disk is nearly or completely full
	SlowDisk           Kind = "slow disk"         // writes block, sometimes for longer than cluster.Config.LogStall
	DiskLost           Kind = "disk lost"         // a voter loses all its data, and is started again
	CopiedData         Kind = "copied data"       // a node is started on a copy of another node's data
	SwappedData        Kind = "swapped data"      // two nodes are started on each other's data
	RolledBack         Kind = "rolled back"       // a voter is started on an older copy of its own data
	ClonedNode         Kind = "cloned node"       // a clone runs beside the original node, under the same name
	WrongClock         Kind = "wrong clock"       // a voter's clock is wrong for a while, by seconds to years
	StalledLog         Kind = "stalled log"       // a voter's server log is not read, so its pipe is full
	RemoveAndRejoin    Kind = "membership"        // a member is removed, loses all its data, and joins again
	HalfOpen           Kind = "half-open clients" // many clients connect to both ports of a node and send nothing
	TransferLeadership Kind = "transfer"          // leadership is transferred to another voter
)

// The lanes run concurrently. Their pauses are chosen so that all kinds of fault are about equally frequent.
var lanes = []struct {
	name        string
	least, most int // bounds of the pause between two faults, in milliseconds
	faults      []fault
}{
	{"processes", 0, 100, []fault{
		{KillLeader, nil, killLeader},
		{KillFollower, nil, killFollower},
		{StopLeader, nil, stopLeader},
		{StopFollower, nil, stopFollower},
		{PowerCut, (*fleet.Fleet).SupportsDiskFaults, powerCut},
		{RestartAll, nil, restartAll},
	}},
	{"wires", 1000, 3000, []fault{
		{Partition, (*fleet.Fleet).HasNetworkNamespaces, partition},
		{OneWayLoss, (*fleet.Fleet).HasNetworkNamespaces, oneWay},
	}},
	{"disks", 2500, 5000, []fault{
		{FullDisk, (*fleet.Fleet).SupportsDiskFaults, fullDisk},
		{SlowDisk, (*fleet.Fleet).SupportsDiskFaults, slowDisk},
	}},
	{"members", 4000, 8000, []fault{
		{RemoveAndRejoin, nil, members},
	}},
	{"losses", 5000, 9000, []fault{
		{DiskLost, nil, diskLost},
	}},
	{"data", 3000, 6000, []fault{
		{CopiedData, nil, copiedData},
		{SwappedData, nil, swappedData},
		{RolledBack, nil, rolledBack},
		{ClonedNode, nil, clonedNode},
	}},
	{"clocks", 3000, 7000, []fault{
		{WrongClock, (*fleet.Fleet).SupportsClockFaults, wrongClock},
	}},
	{"clients", 4000, 8000, []fault{
		{HalfOpen, nil, halfOpen},
	}},
	{"logs", 3000, 7000, []fault{
		{StalledLog, nil, stalledLog},
	}},
	{"leadership", 3000, 8000, []fault{
		{TransferLeadership, nil, transfer},
	}},
}

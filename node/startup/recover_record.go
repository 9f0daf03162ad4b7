package startup

import (
	"crypto/rand"
	"encoding/binary"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/raftlog"
)

// This file holds the records that a recovery writes. When a cluster has permanently lost its majority, an operator runs Recover
// on one surviving node, which becomes the only member. The old cluster's last writes may be lost, so the registry's log may
// diverge from what clients have already seen. To signal that to clients, the next leader begins a new timeline.

var keyRecovered = []byte("dcann-recovered")

// RecoveryRecord is what a node saves in Raft's stable store after Recover has made that node the only member.
//
// The members that Recover dropped may be a majority of the old configuration. If they came back with their old data, Raft would
// make this node follow them. This node would then discard the writes that it has acknowledged since the recovery. To prevent
// that, this node ignores their Raft messages until they have rejoined.
//
// A node that joins after the recovery receives this record in the AdmitReply, and ignores the former members too. Otherwise a
// former member whose old configuration lists the joining node could win that node's vote, and become leader.
type RecoveryRecord struct {
	FormerMembers []string `cbor:"1,keyasint"`

	// Index and Term identify the entry that Recover appended. Every node that joins later receives that entry.
	Index uint64 `cbor:"2,keyasint"`
	Term  uint64 `cbor:"3,keyasint"`

	// Position is the next position in the registry's log at the time of the recovery, and Applied is the state's applied Raft
	// index at that time. Everything before that point was committed. After that point, the lost nodes may have committed
	// different entries than this node holds.
	Position uint64 `cbor:"4,keyasint,omitempty"`
	Applied  uint64 `cbor:"5,keyasint,omitempty"`
}

// RecoveryRecord reads the stored record. It returns nil if this node was never recovered and never received a record.
func (d *NodeStorage) RecoveryRecord() (*RecoveryRecord, error) {
	return readRecord[RecoveryRecord](d, keyRecovered, "what this node keeps of having been recovered")
}

// recordRecovery stores the RecoveryRecord of a new recovery. index and term identify the entry that makes this node the only
// member. The former members are the given peers, the members of all stored configurations, and the former members of an earlier
// recovery.
func (d *NodeStorage) recordRecovery(index, term uint64, known []peerrpc.Peer) error {
	earlier, err := d.RecoveryRecord()
	if err != nil {
		return err
	}

	r := RecoveryRecord{Index: index, Term: term, Position: d.State.NextLogPosition()}
	r.Applied, _ = d.State.AppliedIndexAndTerm()
	if earlier != nil {
		r.FormerMembers = earlier.FormerMembers

		// Clients learn of a recovery only when a new timeline begins. If no timeline has begun since the earlier recovery, keep
		// the earlier recovery's point of divergence.
		if d.State.Timelines().Current().StartIndex <= earlier.Index {
			r.Position = min(r.Position, earlier.Position)
			r.Applied = min(r.Applied, earlier.Applied)
		}
	}

	for _, p := range known {
		r.FormerMembers = append(r.FormerMembers, p.Name)
	}
	configurations, err := d.configurations()
	if err != nil {
		return err
	}
	for _, conf := range configurations {
		for _, s := range conf.Servers {
			r.FormerMembers = append(r.FormerMembers, string(s.ID))
		}
	}

	slices.Sort(r.FormerMembers)
	r.FormerMembers = slices.DeleteFunc(slices.Compact(r.FormerMembers), func(name string) bool { return name == d.node })
	return d.saveRecoveryRecord(r)
}

// storeReceivedRecovery saves the RecoveryRecord that the admitting node sent. It does nothing if the argument is nil.
//
// An incomplete admission may have left an old record on this node. The old record may list former members that have since
// rejoined, and this node must not ignore those members. The received record therefore overwrites the old one.
//
// The stored record is kept only if it has a higher term than the received one. The sender has then missed a later recovery, and
// so cannot be a member any more.
func (d *NodeStorage) storeReceivedRecovery(received *RecoveryRecord) error {
	earlier, err := d.RecoveryRecord()
	if err != nil || received == nil {
		return err
	}
	if earlier != nil && earlier.Term > received.Term {
		return nil
	}
	return d.saveRecoveryRecord(*received)
}

func (d *NodeStorage) saveRecoveryRecord(r RecoveryRecord) error {
	data, err := peerrpc.Encode(r)
	if err != nil {
		return err
	}
	return d.Log.Set(keyRecovered, data)
}

// appendConfiguration records the former members, and then appends conf to the Raft log, in a term that no other node has used.
func (d *NodeStorage) appendConfiguration(conf raft.Configuration, known []peerrpc.Peer) error {
	last, lastTerm := d.LastIndexAndTerm()
	term, err := d.Log.GetUint64(raftlog.CurrentTermStoreKey)
	if err != nil && !notFound(err) {
		return err
	}
	term = distantTerm(max(term, lastTerm))

	if err := d.recordRecovery(last+1, term, known); err != nil {
		return err
	}
	if err := d.setIdentity(term); err != nil {
		return err
	}
	if err := d.Log.SetUint64(raftlog.CurrentTermStoreKey, term); err != nil {
		return err
	}

	entry := &raft.Log{
		Index: last + 1, Term: term, Type: raft.LogConfiguration,
		Data: raft.EncodeConfiguration(conf), AppendedAt: time.Now(),
	}
	return d.Log.StoreLog(entry)
}

// distantTerm returns a random term far above the given one. Dropped members that are still running cannot reach that term,
// however many elections they hold.
func distantTerm(last uint64) uint64 {
	var b [4]byte
	_, _ = rand.Read(b[:])    // never fails
	const elections = 1 << 30 // more elections than a cluster will ever hold
	return last + elections + uint64(binary.BigEndian.Uint32(b[:]))%elections
}

// DivergencePoint returns where the current history may begin to differ from what clients saw before a restore or a recovery. The
// point is given both as a position in the registry's log and as a Raft index. The third result is false if there has been no
// restore or recovery since the current timeline began.
func (d *NodeStorage) DivergencePoint() (position, index uint64, diverged bool, err error) {
	began := d.State.Timelines().Current().StartIndex
	position = d.State.NextLogPosition()
	index, _ = d.State.AppliedIndexAndTerm()

	restored, err := d.restoreRecord()
	if err != nil {
		return 0, 0, false, err
	}
	if restored != nil && began <= restored.Index {
		position = min(position, restored.Position)
		index = min(index, restored.Index-restored.Edited)
		diverged = true
	}

	recovered, err := d.RecoveryRecord()
	if err != nil {
		return 0, 0, false, err
	}
	if recovered != nil && began <= recovered.Index {
		position = min(position, recovered.Position)
		index = min(index, recovered.Applied)
		diverged = true
	}

	return position, index, diverged, nil
}

package begin

import (
	"crypto/rand"
	"encoding/binary"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/node/raftlog"
)

var keyRecovered = []byte("dcann-recovered")

// RecoveryRecord is the record that a node keeps beside its log after it was recovered: Recover made it the
// only member.
//
// The members that Recover left behind may be a majority of the old configuration. If they come back with
// their old data, Raft's rules make this node follow them and take back what it has acknowledged since. So
// this node ignores their Raft messages until they are members again.
//
// A node admitted after the recovery ignores them too. It may be in their old configuration, and its vote
// could then elect one of them. The node that admits it sends it this record (AdmitReply).
type RecoveryRecord struct {
	FormerMembers []string `cbor:"1,keyasint"`

	// Index and Term identify the entry that Recover appended. Every node that joins later receives this
	// entry.
	Index uint64 `cbor:"2,keyasint"`
	Term  uint64 `cbor:"3,keyasint"`

	// Position is the next journal position, and Applied the Raft index, of the state at the time of the
	// recovery. All of that state was committed. The lost nodes may have overruled the entries that follow in
	// the log.
	Position uint64 `cbor:"4,keyasint,omitempty"`
	Applied  uint64 `cbor:"5,keyasint,omitempty"`
}

// RecoveryRecord reads the record. It is nil if this node was never recovered and never told of a recovery.
func (d *Data) RecoveryRecord() (*RecoveryRecord, error) {
	return kept[RecoveryRecord](d, keyRecovered, "what this node keeps of having been recovered")
}

// recordRecovery records that this node goes on alone. index and term are those of the entry that makes it
// the only member. known are further nodes that it must ignore. If the node was recovered before, it still
// ignores the members that were left behind then.
func (d *Data) recordRecovery(index, term uint64, known []calls.Peer) error {
	before, err := d.RecoveryRecord()
	if err != nil {
		return err
	}
	r := RecoveryRecord{Index: index, Term: term, Position: d.State.NextPosition()}
	r.Applied, _ = d.State.Applied()
	if before != nil {
		r.FormerMembers = before.FormerMembers
		if d.State.Incarnations().Present().Began <= before.Index { // no leader since the earlier recovery
			r.Position = min(r.Position, before.Position)
			r.Applied = min(r.Applied, before.Applied)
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

// recordToldRecovery stores the record of a recovery that the admitting node sent. If told is nil, that node
// knows of no recovery, and nothing changes.
//
// An earlier record comes from an earlier admission that led to nothing. The members may have changed since,
// so the record of the present leader replaces it: by the old one, this node might ignore the very nodes that
// could tell it of the change. An earlier record with a higher term stays: a leader that knows only of an
// older recovery was itself left behind by the later one.
func (d *Data) recordToldRecovery(told *RecoveryRecord) error {
	before, err := d.RecoveryRecord()
	if err != nil || told == nil {
		return err
	}
	if before != nil && before.Term > told.Term {
		return nil
	}
	return d.saveRecoveryRecord(*told)
}

func (d *Data) saveRecoveryRecord(r RecoveryRecord) error {
	data, err := calls.Encode(r)
	if err != nil {
		return err
	}
	return d.Log.Set(keyRecovered, data)
}

// appendConfiguration appends conf to the log, in a term that no other node's entry has. Before that, it
// records which members this node leaves behind.
func (d *Data) appendConfiguration(conf raft.Configuration, known []calls.Peer) error {
	last, lastTerm := d.LogEnd()
	term, err := d.Log.GetUint64(raftlog.KeyCurrentTerm)
	if err != nil && !notFound(err) {
		return err
	}
	term = distantTerm(max(term, lastTerm))
	if err := d.recordRecovery(last+1, term, known); err != nil {
		return err
	}
	if err := d.stamp(term); err != nil {
		return err
	}
	if err := d.Log.SetUint64(raftlog.KeyCurrentTerm, term); err != nil {
		return err
	}

	entry := &raft.Log{
		Index: last + 1, Term: term, Type: raft.LogConfiguration,
		Data: raft.EncodeConfiguration(conf), AppendedAt: time.Now(),
	}
	return d.Log.StoreLog(entry)
}

// distantTerm returns a random term far above the last, out of reach of lost members that still run and hold
// elections.
func distantTerm(last uint64) uint64 {
	var b [4]byte
	_, _ = rand.Read(b[:]) // never fails
	const elections = 1 << 30
	return last + elections + uint64(binary.BigEndian.Uint32(b[:]))%elections
}

// Divergence returns where the registry's present history departs from what readers and writers may have been
// told before a restore or a recovery: a journal position and a Raft index. parted is false if there was no
// restore and no recovery since the present incarnation of the journal began (DESIGN 8).
func (d *Data) Divergence() (position, index uint64, parted bool, err error) {
	began := d.State.Incarnations().Present().Began
	position = d.State.NextPosition()
	index, _ = d.State.Applied()
	restored, err := d.restoreRecord()
	if err != nil {
		return 0, 0, false, err
	}
	if restored != nil && began <= restored.Index {
		position = min(position, restored.Position)
		index = min(index, restored.Index)
		parted = true
	}

	recovered, err := d.RecoveryRecord()
	if err != nil {
		return 0, 0, false, err
	}
	if recovered != nil && began <= recovered.Index {
		position = min(position, recovered.Position)
		index = min(index, recovered.Applied)
		parted = true
	}
	return position, index, parted, nil
}

package state

import (
	"encoding/binary"
	"fmt"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// This file defines the entries of the registry's log, and their encoding.
//
// Each entry concerns one subject: a record, a strand, the policy or the root zone. An entry holds a commitment, which is the
// salted hash of a signed object. Each entry is also a leaf of the log's Merkle tree. The Merkle map summarises the entries of
// every subject. A seal is a periodic entry that holds the map's root.

// actEntries maps an operation's act to its log entry type.
var actEntries = map[registry.Act]registry.EntryType{
	registry.Create: registry.EntryCreate, registry.Update: registry.EntryUpdate, registry.Recover: registry.EntryRecover,
	registry.Deactivate: registry.EntryDeactivate, registry.Erase: registry.EntryErase, registry.Transfer: registry.EntryTransfer,
}

// orgStatusEntries maps an organisation's new effective status to its log entry type.
var orgStatusEntries = map[registry.OrgStatus]registry.EntryType{
	registry.OrgActive: registry.EntryActive, registry.OrgSuspended: registry.EntrySuspended,
	registry.OrgRevoked: registry.EntryRevoked, registry.OrgPending: registry.EntryPending,
}

// LogEntry is an entry of the registry's log. It records one accepted signed object. An operation that also changes its
// organisation's status has a second entry. From cluster version 4 on, policies and seals have entries too. A seal has no signed
// object: its Subject is the root of the map, and its Seq is the timeline number.
//
// Seq counts from 0 within the subject:
//   - for an operation, it is the operation's seq;
//   - for an acceptance (a provider's statement that it stores a strand), it is the number of earlier statements about the
//     strand;
//   - for a change of status, it is the number of earlier status changes.
type LogEntry struct {
	Position uint64 // from 0, without gaps
	Type     registry.EntryType
	Subject  registry.SubjectKey
	Seq      uint64
	Time     registry.Millis // registry time of the Raft entry; it increases with each Raft entry
	// Salt is nil for an erasure, a seal or a move's entry. It also becomes nil once the subject is erased.
	Salt       *[32]byte
	Commitment [32]byte    // SHA-256(salt ‖ compact JWS)
	ID         registry.ID // the organisation's ID; empty for any other subject
	// Object is the compact JWS without its disclosures. It is set only for organisations, policies and zones.
	Object []byte

	TimelineNumber uint64 // the current timeline number when the entry was read
}

// Leaf returns the entry as a leaf of the log's Merkle tree.
func (e *LogEntry) Leaf() (merkle.Leaf, error) {
	if e.Type == registry.EntrySeal {
		return merkle.NewSeal(merkle.Hash(e.Subject), e.Seq, int64(e.Time))
	}
	return merkle.NewLeaf(merkle.LeafType(e.Type), merkle.Key(e.Subject), e.Seq, int64(e.Time), e.Commitment)
}

// objectRef says where to find the signed object of a log entry, if that object is public. For an organisation, seq is the number
// of an operation, or of a status statement if the statement field is true. For a policy, seq is the version, and ref holds only
// the country code.
type objectRef struct {
	ref       ref
	statement bool
	seq       uint64
}

// logEntryRow is the stored form of a log entry. These are the most numerous rows, so they have a compact, fixed layout:
//
//	bytes  field
//	1      version
//	1      flags
//	1      type
//	8      time
//	8      seq
//	32     commitment
//	32     salt, only with flagSalt
//	32     subject, or a seal's map root; only without flagOrganisation
//	34+8   ref and seq of the signed object; only with flagOrganisation
type logEntryRow struct {
	// In this LogEntry, ID and Object are always empty. Subject is empty too if the "object" field is set.
	entry  LogEntry
	object *objectRef // set for an organisation, a policy or the root zone
}

const (
	flagSalt           = 1                      // the salt is stored
	flagOrganisation   = 2                      // the row has an objectRef: its subject is an organisation, a policy or the root zone
	flagStatement      = 4                      // the object is a statement
	logEntryFixedBytes = 1 + 1 + 1 + 8 + 8 + 32 // size of the fields that every row has
)

func (j *logEntryRow) encode() []byte {
	b := make([]byte, 3, logEntryFixedBytes+32+42)
	b[0] = rowVersion
	b[2] = byte(j.entry.Type)
	b = binary.BigEndian.AppendUint64(b, uint64(j.entry.Time))
	b = binary.BigEndian.AppendUint64(b, j.entry.Seq)
	b = append(b, j.entry.Commitment[:]...)

	if j.entry.Salt != nil {
		b[1] |= flagSalt
		b = append(b, j.entry.Salt[:]...)
	}

	if j.object == nil {
		return append(b, j.entry.Subject[:]...)
	}
	b[1] |= flagOrganisation
	if j.object.statement {
		b[1] |= flagStatement
	}
	b = append(b, j.object.ref[:]...)
	return binary.BigEndian.AppendUint64(b, j.object.seq)
}

// decodeLogEntry is the inverse of logEntryRow.encode. position comes from the row's key.
func decodeLogEntry(position uint64, b []byte) (logEntryRow, error) {
	j := logEntryRow{entry: LogEntry{Position: position}}
	if len(b) < logEntryFixedBytes || b[0] != rowVersion || b[1]&^(flagSalt|flagOrganisation|flagStatement) != 0 {
		return j, fmt.Errorf("log row %d is damaged: its %d bytes do not match the format of version %d",
			position, len(b), rowVersion)
	}

	flags := b[1]
	j.entry.Type = registry.EntryType(b[2])
	j.entry.Time = registry.Millis(binary.BigEndian.Uint64(b[3:]))
	j.entry.Seq = binary.BigEndian.Uint64(b[11:])
	j.entry.Commitment = [32]byte(b[19:])

	rest := b[logEntryFixedBytes:]
	want := 32
	if flags&flagOrganisation != 0 {
		want = len(ref{}) + 8
	}
	if flags&flagSalt != 0 {
		want += 32
	}
	if len(rest) != want || flags&(flagOrganisation|flagStatement) == flagStatement {
		return j, fmt.Errorf("log row %d is damaged: its length of %d bytes does not fit its flags %d",
			position, len(b), flags)
	}

	if flags&flagSalt != 0 {
		salt := [32]byte(rest)
		j.entry.Salt = &salt
		rest = rest[32:]
	}
	if flags&flagOrganisation == 0 {
		j.entry.Subject = registry.SubjectKey(rest)
		return j, nil
	}
	j.object = &objectRef{ref: ref(rest), statement: flags&flagStatement != 0, seq: binary.BigEndian.Uint64(rest[len(ref{}):])}
	return j, nil
}

package state

import (
	"encoding/binary"
	"fmt"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

var actEntries = map[registry.Act]registry.EntryType{
	registry.Create: registry.EntryCreate, registry.Update: registry.EntryUpdate, registry.Recover: registry.EntryRecover,
	registry.Deactivate: registry.EntryDeactivate, registry.Erase: registry.EntryErase, registry.Transfer: registry.EntryTransfer,
}

var standingEntries = map[registry.OrgStatus]registry.EntryType{
	registry.OrgActive: registry.EntryActive, registry.OrgSuspended: registry.EntrySuspended,
	registry.OrgRevoked: registry.EntryRevoked, registry.OrgPending: registry.EntryPending,
}

// JournalEntry records one accepted signed object. A second entry for the same object records that an
// operation also changed the standing of its organisation (DESIGN 8). From level 4 on, policies and seals
// have entries too. A seal signs nothing: its Subject is the root of the map, and its Seq the epoch of the
// log.
//
// Seq counts from 0 within the subject. For an operation it is the operation's seq. For an acceptance it is
// the number of acceptances before it. An organisation's standings (types 16 to 19) are counted apart from
// its operations: Seq is the number of standings before.
type JournalEntry struct {
	Position   uint64 // from 0, without gaps
	Type       registry.EntryType
	Subject    registry.SubjectKey
	Seq        uint64
	Time       registry.Millis // of the Raft entry; later than in entries of earlier Raft entries
	Salt       *[32]byte       // nil for an erasure, a seal, moved and arrived, and once the subject is erased
	Commitment [32]byte        // SHA-256(salt ‖ compact JWS)
	ID         registry.ID     // of an organisation; empty for any other subject
	Object     []byte          // compact JWS without disclosures; only for organisations, policies and zones

	Incarnation uint64 // number of the present incarnation when the entry was read
}

// Leaf returns the entry as a leaf of the log (DESIGN 11).
func (e *JournalEntry) Leaf() (merkle.Leaf, error) {
	if e.Type == registry.EntrySeal {
		return merkle.NewSeal(merkle.Hash(e.Subject), e.Seq, int64(e.Time))
	}
	return merkle.NewLeaf(merkle.Type(e.Type), merkle.Key(e.Subject), e.Seq, int64(e.Time), e.Commitment)
}

// objectRef locates the signed object of a public entry. For an organisation, it is an operation or a
// statement. The type of the entry says which space the statement is in. For a policy, ref has only the
// country, and seq is the version.
type objectRef struct {
	ref       ref
	statement bool
	seq       uint64
}

// journalRow is a row of the journal. It has a fixed layout, because there are more of these rows than of any
// other: version 1, flags 1, type 1, time 8, seq 8, commitment 32; then the salt 32, unless it was removed;
// then the subject 32 of a passport or strand, or the ref 34 of an organisation or policy and the seq 8 of
// the signed object. A seal has the root of the map instead of a subject.
type journalRow struct {
	entry  JournalEntry // without ID and Object, and without Subject if object is set
	object *objectRef   // set for an organisation or a policy
}

const (
	flagSalt         = 1
	flagOrganisation = 2
	flagStatement    = 4 // the object is a statement
	journalFixed     = 1 + 1 + 1 + 8 + 8 + 32
)

func (j *journalRow) encode() []byte {
	b := make([]byte, 3, journalFixed+32+42)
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

func decodeJournal(position uint64, b []byte) (journalRow, error) {
	j := journalRow{entry: JournalEntry{Position: position}}
	if len(b) < journalFixed || b[0] != rowVersion || b[1]&^(flagSalt|flagOrganisation|flagStatement) != 0 {
		return j, fmt.Errorf("journal row %d is damaged: its %d bytes do not match the format of version %d",
			position, len(b), rowVersion)
	}
	flags := b[1]
	j.entry.Type = registry.EntryType(b[2])
	j.entry.Time = registry.Millis(binary.BigEndian.Uint64(b[3:]))
	j.entry.Seq = binary.BigEndian.Uint64(b[11:])
	j.entry.Commitment = [32]byte(b[19:])
	rest := b[journalFixed:]
	want := 32
	if flags&flagOrganisation != 0 {
		want = len(ref{}) + 8
	}
	if flags&flagSalt != 0 {
		want += 32
	}
	if len(rest) != want || flags&(flagOrganisation|flagStatement) == flagStatement {
		return j, fmt.Errorf("journal row %d is damaged: its length of %d bytes does not fit its flags %d",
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

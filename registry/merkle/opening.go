package merkle

import (
	"crypto/sha256"
	"encoding/binary"
)

// SubjectStatus is a subject's state after all its leaves. For a record, the low four bits are Active, Deactivated, Erased or
// Moved. For an organisation's record, the high four bits are also one of the Org values. The status of any other subject is the
// LeafType of its last leaf.
type SubjectStatus uint8

// A record's statuses, and the accreditation statuses that are combined with them for an organisation.
const (
	Active      SubjectStatus = 1
	Deactivated SubjectStatus = 2
	Erased      SubjectStatus = 3
	Moved       SubjectStatus = 4

	OrgPending   SubjectStatus = 1 << 4
	OrgActive    SubjectStatus = 2 << 4
	OrgSuspended SubjectStatus = 3 << 4
	OrgRevoked   SubjectStatus = 4 << 4
)

const (
	recordBits SubjectStatus = 0x0f
	orgBits    SubjectStatus = 0xf0
)

// RecordPart returns the record's part of the status: Active, Deactivated, Erased, Moved, or 0. The result is meaningless for a
// subject that is not a record.
func (s SubjectStatus) RecordPart() SubjectStatus { return s & recordBits }

// AccreditationPart returns the accreditation part of the status: one of the Org values, or 0. The result is meaningless for a
// subject that is not a record.
func (s SubjectStatus) AccreditationPart() SubjectStatus { return s & orgBits }

// The method after returns the status that results from a leaf of this type.
func (s SubjectStatus) after(t LeafType) SubjectStatus {
	switch t {
	case TypeCreate, TypeUpdate, TypeRecover, TypeTransfer, TypeArrived:
		// A passport stays active after a TypeTransfer leaf, because a transfer can still be undone.
		return s&orgBits | Active
	case TypeDeactivate:
		return s&orgBits | Deactivated
	case TypeErase:
		return s&orgBits | Erased
	case TypeMoved:
		return s&orgBits | Moved
	case TypePending:
		return s&recordBits | OrgPending
	case TypeActive:
		return s&recordBits | OrgActive
	case TypeSuspended:
		return s&recordBits | OrgSuspended
	case TypeRevoked:
		return s&recordBits | OrgRevoked
	default:
		return SubjectStatus(t)
	}
}

// Opening is a subject's entry in the map: a summary of all its leaves. The zero Opening means that the subject has no leaves,
// and is not in the map.
type Opening struct {
	Count  uint64 // how many leaves the subject has
	Status SubjectStatus
	Chain  Hash // hash chain over the subject's leaves, in log order
}

// openingSize is the length of an encoded opening: count 8 ‖ status 1 ‖ chain 32.
const openingSize = 8 + 1 + 32

// AfterLeaf returns the subject's opening after one more leaf. The leaf must not be a seal. AfterLeaf does not check whether the
// registry's rules allow the leaf.
func (o Opening) AfterLeaf(l Leaf) Opening {
	var b [32 + LeafSize]byte
	copy(b[:], o.Chain[:])
	copy(b[32:], l.b[:])
	return Opening{o.Count + 1, o.Status.after(l.Type()), sha256.Sum256(b[:])}
}

// ValueHash returns the subject's value in the map: SHA-256(1 ‖ opening).
func (o Opening) ValueHash() Hash {
	var b [1 + openingSize]byte
	b[0] = 1
	o.append(b[:1])
	return sha256.Sum256(b[:])
}

func (o Opening) append(b []byte) []byte {
	b = binary.BigEndian.AppendUint64(b, o.Count)
	b = append(b, byte(o.Status))
	return append(b, o.Chain[:]...)
}

// openingOf decodes the first openingSize bytes of b.
func openingOf(b []byte) Opening {
	return Opening{binary.BigEndian.Uint64(b), SubjectStatus(b[8]), Hash(b[9:])}
}

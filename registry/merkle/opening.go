package merkle

import (
	"crypto/sha256"
	"encoding/binary"
)

// Status is what the leaves of a subject have come to. A record has one of the first four values in its low
// four bits. If it is that of an organisation, it also has one of the Org values. The status of any other
// subject is the Type of its last leaf.
type Status uint8

// The statuses of a record, and what is added for an organisation.
const (
	Active      Status = 1
	Deactivated Status = 2
	Erased      Status = 3
	Moved       Status = 4

	OrgPending   Status = 1 << 4
	OrgActive    Status = 2 << 4
	OrgSuspended Status = 3 << 4
	OrgRevoked   Status = 4 << 4
)

const (
	recordBits Status = 0x0f
	orgBits    Status = 0xf0
)

// Record returns the part that is about a record: Active, Deactivated, Erased, Moved, or 0. The result has no
// meaning for a subject that is not a record.
func (s Status) Record() Status { return s & recordBits }

// Organisation returns the part that is about an organisation: one of the Org values, or 0. The result has no
// meaning for a subject that is not a record.
func (s Status) Organisation() Status { return s & orgBits }

// after returns the status after a leaf of this type.
func (s Status) after(t Type) Status {
	switch t {
	case TypeCreate, TypeUpdate, TypeRecover, TypeTransfer, TypeArrived:
		return s&orgBits | Active // a transfer can still be undone: the passport stays until it has moved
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
		return Status(t)
	}
}

// Opening is what the map says of a subject. The zero Opening stands for a subject without leaves, which is
// not in the map.
type Opening struct {
	Count  uint64 // of its leaves
	Status Status
	Chain  Hash // condenses its leaves, in their order
}

// openingSize is the length of an encoded opening: count 8 ‖ status 1 ‖ chain 32.
const openingSize = 8 + 1 + 32

// Next returns the opening after one more leaf of the subject. The leaf must not be a seal. The caller checks
// that the leaf may follow.
func (o Opening) Next(l Leaf) Opening {
	var b [32 + LeafSize]byte
	copy(b[:], o.Chain[:])
	copy(b[32:], l.b[:])
	return Opening{o.Count + 1, o.Status.after(l.Type()), sha256.Sum256(b[:])}
}

// Value returns the subject's value in the map: SHA-256(1 ‖ opening).
func (o Opening) Value() Hash {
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
	return Opening{binary.BigEndian.Uint64(b), Status(b[8]), Hash(b[9:])}
}

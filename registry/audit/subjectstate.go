package audit

import (
	"encoding/binary"

	"github.com/dcann/dcann/registry/merkle"
)

// SubjectState holds what an auditor needs to validate a subject's next leaf, in addition to the subject's map entry
// (merkle.Opening). No Merkle hash covers this state.
type SubjectState struct {
	changed int64  // registry time of the record's last operation, if the subject is a record
	next    uint32 // expected seq of a record's next operation, or of any other subject's next leaf
	class   class
	early   bool // the subject's first leaf precedes the log's first policy
	leaving bool // the subject's last leaf is a transfer
}

// SubjectStateSize is the length of an encoded SubjectState, in bytes: changed (8), next (4), class (1) and flags (1).
const SubjectStateSize = 14

const (
	earlyFlag = 1 << iota
	leavingFlag
)

// Append appends the encoded state to dst.
func (n SubjectState) Append(dst []byte) []byte {
	var flags byte
	if n.early {
		flags |= earlyFlag
	}
	if n.leaving {
		flags |= leavingFlag
	}

	dst = binary.BigEndian.AppendUint64(dst, uint64(n.changed))
	dst = binary.BigEndian.AppendUint32(dst, n.next)
	return append(dst, byte(n.class), flags)
}

// DecodeSubjectState is the inverse of Append.
func DecodeSubjectState(encoded [SubjectStateSize]byte) SubjectState {
	return SubjectState{
		changed: int64(binary.BigEndian.Uint64(encoded[:8])),
		next:    binary.BigEndian.Uint32(encoded[8:12]),
		class:   class(encoded[12]),
		early:   encoded[13]&earlyFlag != 0,
		leaving: encoded[13]&leavingFlag != 0,
	}
}

// A class is the kind of subject that a leaf type applies to.
type class uint8

const (
	unknown class = iota // a leaf type that this release never writes
	record
	strand
	policy
	zone
)

func classOf(t merkle.LeafType) class {
	switch {
	case merkle.TypeCreate <= t && t <= merkle.TypeArrived, merkle.TypeActive <= t && t <= merkle.TypePending:
		return record
	case t == merkle.TypeAccepted, t == merkle.TypeWithdrawn:
		return strand
	case t == merkle.TypePolicy:
		return policy
	case t == merkle.TypeZone:
		return zone
	}
	return unknown
}

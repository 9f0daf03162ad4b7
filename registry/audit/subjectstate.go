package audit

import (
	"encoding/binary"

	"github.com/dcann/dcann/registry/merkle"
)

// SubjectState is what the rules need to know of a subject beside its opening. No Merkle hash covers it.
type SubjectState struct {
	changed int64  // registry time of a record's last operation
	next    uint32 // seq of its next operation, or of the next leaf of any other subject
	class   class
	early   bool // it is older than the log's first policy
	leaving bool // its last leaf is a transfer
}

// SubjectStateSize is the length of an encoded SubjectState: changed 8 ‖ next 4 ‖ class 1 ‖ flags 1.
const SubjectStateSize = 14

const (
	earlyFlag = 1 << iota
	leavingFlag
)

// Append appends the encoded state to b.
func (n SubjectState) Append(b []byte) []byte {
	var flags byte
	if n.early {
		flags |= earlyFlag
	}
	if n.leaving {
		flags |= leavingFlag
	}

	b = binary.BigEndian.AppendUint64(b, uint64(n.changed))
	b = binary.BigEndian.AppendUint32(b, n.next)
	return append(b, byte(n.class), flags)
}

// DecodeSubjectState is the inverse of Append.
func DecodeSubjectState(b [SubjectStateSize]byte) SubjectState {
	return SubjectState{
		changed: int64(binary.BigEndian.Uint64(b[:8])),
		next:    binary.BigEndian.Uint32(b[8:12]),
		class:   class(b[12]),
		early:   b[13]&earlyFlag != 0,
		leaving: b[13]&leavingFlag != 0,
	}
}

// class is the sort of subject that a type of leaf is about.
type class uint8

const (
	unknown class = iota // no registry of this release writes it
	record
	strand
	policy
	zone
)

func classOf(t merkle.Type) class {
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

package merkle

import (
	"crypto/sha256"
	"encoding/binary"
	"math"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dcann/dcann/internal/formatversion"
)

// Hash is a SHA-256 hash. Its String method uses base64, as checkpoints do.
type Hash = tlog.Hash

// LeafType is the kind of change that a log entry records.
type LeafType uint8

// The leaf types. The numbers match registry.EntryType.
const (
	TypeCreate     LeafType = 1
	TypeUpdate     LeafType = 2
	TypeRecover    LeafType = 3
	TypeDeactivate LeafType = 4
	TypeErase      LeafType = 5
	TypeTransfer   LeafType = 6
	TypeMoved      LeafType = 7
	TypeArrived    LeafType = 8

	TypeActive    LeafType = 16 // types 16 to 19 set an organisation's status
	TypeSuspended LeafType = 17
	TypeRevoked   LeafType = 18
	TypePending   LeafType = 19

	TypeAccepted  LeafType = 32 // types 32 and 33 set a strand's status
	TypeWithdrawn LeafType = 33

	TypeCredentialValid     LeafType = 48
	TypeCredentialSuspended LeafType = 49
	TypeCredentialRevoked   LeafType = 50

	TypePolicy LeafType = 64
	TypeZone   LeafType = 65

	TypeSeal LeafType = 255
)

func (t LeafType) known() bool {
	switch {
	case TypeCreate <= t && t <= TypeArrived, TypeActive <= t && t <= TypePending, t == TypeAccepted, t == TypeWithdrawn,
		TypeCredentialValid <= t && t <= TypeCredentialRevoked, t == TypePolicy, t == TypeZone, t == TypeSeal:
		return true
	}
	return false
}

// LeafSize is the length of a leaf in bytes.
const LeafSize = 82

// Byte offsets of a leaf's fields.
const (
	atType       = 1
	atSubject    = 2
	atSeq        = 34
	atTime       = 42
	atCommitment = 50
)

const leafVersion = 1

// Leaf is one leaf of the log. NewLeaf, NewSeal and ParseLeaf return only valid leaves. The zero Leaf is not
// valid. Leaves can be compared with ==.
type Leaf struct{ b [LeafSize]byte }

// NewLeaf returns the leaf for a log entry other than a seal. unixMillis is the registry time. The
// commitment is SHA-256(salt ‖ compact JWS). The error's kind is Invalid.
func NewLeaf(leafType LeafType, subject Key, seq uint64, unixMillis int64, commitment [32]byte) (Leaf, error) {
	if leafType == TypeSeal {
		return Leaf{}, errorf(Invalid,
			"internal error: the log entry has type %d, which is reserved for seals and cannot record a change",
			leafType)
	}
	return newLeaf(leafType, subject, seq, unixMillis, commitment)
}

// NewSeal returns a seal leaf. mapRoot is the map's root after all leaves before the seal. The error's kind is Invalid.
func NewSeal(mapRoot Hash, timeline uint64, unixMillis int64) (Leaf, error) {
	return newLeaf(TypeSeal, Key(mapRoot), timeline, unixMillis, [32]byte{})
}

func newLeaf(t LeafType, subject Key, seq uint64, time int64, commitment [32]byte) (l Leaf, err error) {
	l.b[0] = leafVersion
	l.b[atType] = byte(t)
	copy(l.b[atSubject:], subject[:])
	binary.BigEndian.PutUint64(l.b[atSeq:], seq)
	binary.BigEndian.PutUint64(l.b[atTime:], uint64(time))
	copy(l.b[atCommitment:], commitment[:])
	return ParseLeaf(l.b[:])
}

// ParseLeaf parses and validates the 82 bytes of a leaf. The error's kind is Invalid.
func ParseLeaf(encoded []byte) (Leaf, error) {
	if len(encoded) != LeafSize {
		return Leaf{}, errorf(Invalid, "the log entry has %d bytes: expected %d", len(encoded), LeafSize)
	}

	l := Leaf{[LeafSize]byte(encoded)}
	switch {
	case encoded[0] > leafVersion:
		return Leaf{}, errorf(Invalid, "%v", formatversion.Check("the leaf", int(encoded[0]), leafVersion))
	case encoded[0] != leafVersion:
		return Leaf{}, errorf(Invalid, "the log entry has format version %d: expected %d", encoded[0], leafVersion)
	case !l.Type().known():
		return Leaf{}, errorf(Invalid, "the log entry has type %d, which is not known", l.Type())
	case binary.BigEndian.Uint64(encoded[atTime:]) > math.MaxInt64:
		return Leaf{}, errorf(Invalid, "the log entry's time is out of range: 2^63 ms or more after 1970")
	case l.Type() == TypeSeal && l.Commitment() != [32]byte{}:
		return Leaf{}, errorf(Invalid, "the log's seal entry is malformed: it must end in 32 zero bytes")
	}
	return l, nil
}

// Bytes returns the 82 bytes of the leaf.
func (l Leaf) Bytes() []byte { return l.b[:] }

func (l Leaf) Type() LeafType { return LeafType(l.b[atType]) }

// Subject returns the map key of the subject that the leaf changes. A seal has no subject: see AsSeal.
func (l Leaf) Subject() Key { return Key(l.b[atSubject:]) }

// Seq returns the leaf's sequence number within its subject, starting at 0. For a seal, see AsSeal.
func (l Leaf) Seq() uint64 { return binary.BigEndian.Uint64(l.b[atSeq:]) }

// Time returns the registry time in milliseconds since 1970.
func (l Leaf) Time() int64 { return int64(binary.BigEndian.Uint64(l.b[atTime:])) }

// Commitment returns SHA-256(salt ‖ compact JWS) of the signed object. It is zero for a seal.
func (l Leaf) Commitment() [32]byte { return [32]byte(l.b[atCommitment:]) }

// AsSeal returns a seal's map root and timeline number. ok is false if the leaf is not a seal.
func (l Leaf) AsSeal() (root Hash, timeline uint64, ok bool) {
	if l.Type() != TypeSeal {
		return Hash{}, 0, false
	}
	return Hash(l.Subject()), l.Seq(), true
}

// Hash returns the leaf's RFC 6962 hash: SHA-256(0x00 ‖ leaf).
func (l Leaf) Hash() Hash {
	var b [1 + LeafSize]byte
	copy(b[1:], l.b[:])
	return sha256.Sum256(b[:])
}

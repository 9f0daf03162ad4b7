package merkle

import (
	"crypto/sha256"
	"encoding/binary"
	"math"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/dcann/dcann/internal/formatversion"
)

// Hash is a SHA-256 hash. String returns it in base64, as checkpoints write it.
type Hash = tlog.Hash

// Type says what an entry of the journal does.
type Type uint8

// The types of leaves. The numbers are those of registry.EntryType.
const (
	TypeCreate     Type = 1
	TypeUpdate     Type = 2
	TypeRecover    Type = 3
	TypeDeactivate Type = 4
	TypeErase      Type = 5
	TypeTransfer   Type = 6
	TypeMoved      Type = 7
	TypeArrived    Type = 8

	TypeActive    Type = 16 // 16 to 19: an organisation
	TypeSuspended Type = 17
	TypeRevoked   Type = 18
	TypePending   Type = 19

	TypeAccepted  Type = 32 // 32 and 33: a strand
	TypeWithdrawn Type = 33

	TypeCredentialValid     Type = 48
	TypeCredentialSuspended Type = 49
	TypeCredentialRevoked   Type = 50

	TypePolicy Type = 64
	TypeZone   Type = 65

	TypeSeal Type = 255
)

func (t Type) known() bool {
	switch {
	case TypeCreate <= t && t <= TypeArrived, TypeActive <= t && t <= TypePending, t == TypeAccepted, t == TypeWithdrawn,
		TypeCredentialValid <= t && t <= TypeCredentialRevoked, t == TypePolicy, t == TypeZone, t == TypeSeal:
		return true
	}
	return false
}

// LeafSize is the length of a leaf in bytes.
const LeafSize = 82

// Where the parts of a leaf begin.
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

// NewLeaf returns the leaf of a journal entry that is not a seal. time is registry time in milliseconds since
// 1970. commitment is SHA-256(salt ‖ compact JWS). The error's kind is Invalid.
func NewLeaf(t Type, subject Key, seq uint64, time int64, commitment [32]byte) (Leaf, error) {
	if t == TypeSeal {
		return Leaf{}, errorf(Invalid,
			"internal error: the log entry has type %d, which is reserved for seals and cannot record a change",
			t)
	}
	return newLeaf(t, subject, seq, time, commitment)
}

// NewSeal returns the leaf of a seal. root is that of the map of all leaves before the seal. The error's kind
// is Invalid.
func NewSeal(root Hash, epoch uint64, time int64) (Leaf, error) {
	return newLeaf(TypeSeal, Key(root), epoch, time, [32]byte{})
}

func newLeaf(t Type, subject Key, seq uint64, time int64, commitment [32]byte) (l Leaf, err error) {
	l.b[0] = leafVersion
	l.b[atType] = byte(t)
	copy(l.b[atSubject:], subject[:])
	binary.BigEndian.PutUint64(l.b[atSeq:], seq)
	binary.BigEndian.PutUint64(l.b[atTime:], uint64(time))
	copy(l.b[atCommitment:], commitment[:])
	return ParseLeaf(l.b[:])
}

// ParseLeaf reads the 82 bytes of a leaf. The error's kind is Invalid.
func ParseLeaf(b []byte) (Leaf, error) {
	if len(b) != LeafSize {
		return Leaf{}, errorf(Invalid, "the log entry has %d bytes: expected %d", len(b), LeafSize)
	}

	l := Leaf{[LeafSize]byte(b)}
	switch {
	case b[0] > leafVersion:
		return Leaf{}, errorf(Invalid, "%v", formatversion.Check("the leaf", int(b[0]), leafVersion))
	case b[0] != leafVersion:
		return Leaf{}, errorf(Invalid, "the log entry has format version %d: expected %d", b[0], leafVersion)
	case !l.Type().known():
		return Leaf{}, errorf(Invalid, "the log entry has type %d, which is not known", l.Type())
	case binary.BigEndian.Uint64(b[atTime:]) > math.MaxInt64:
		return Leaf{}, errorf(Invalid, "the log entry's time is out of range: 2^63 ms or more after 1970")
	case l.Type() == TypeSeal && l.Commitment() != [32]byte{}:
		return Leaf{}, errorf(Invalid, "the log's seal entry is malformed: it must end in 32 zero bytes")
	}
	return l, nil
}

// Bytes returns the 82 bytes of the leaf.
func (l Leaf) Bytes() []byte { return l.b[:] }

// Type returns what the entry does.
func (l Leaf) Type() Type { return Type(l.b[atType]) }

// Subject returns what the entry is about. A seal has no subject: see Seal.
func (l Leaf) Subject() Key { return Key(l.b[atSubject:]) }

// Seq returns the number of the entry within its subject, from 0. For a seal, see Seal.
func (l Leaf) Seq() uint64 { return binary.BigEndian.Uint64(l.b[atSeq:]) }

// Time returns the registry time in milliseconds since 1970.
func (l Leaf) Time() int64 { return int64(binary.BigEndian.Uint64(l.b[atTime:])) }

// Commitment returns SHA-256(salt ‖ compact JWS) of the signed object. That of a seal is zero.
func (l Leaf) Commitment() [32]byte { return [32]byte(l.b[atCommitment:]) }

// Seal returns the root of the map and the epoch of the log. ok is false if the leaf is no seal.
func (l Leaf) Seal() (root Hash, epoch uint64, ok bool) {
	if l.Type() != TypeSeal {
		return Hash{}, 0, false
	}
	return Hash(l.Subject()), l.Seq(), true
}

// Hash returns the hash of the leaf in the log: SHA-256(0x00 ‖ leaf), as RFC 6962 says.
func (l Leaf) Hash() Hash {
	var b [1 + LeafSize]byte
	copy(b[1:], l.b[:])
	return sha256.Sum256(b[:])
}

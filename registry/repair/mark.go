// Package repair decides whether restoring a registry from a backup has lost a change to a record, and whether the right party
// has signed the change again. Resolvers, gates and the command-line wallet share this rule.
//
// A client stores a Mark for each record that it has verified. When the client gets a proof from a later timeline, it calls
// Mark.RepairsNeededFor.
package repair

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/dcann/dcann/internal/formatversion"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// Mark summarises a verified record, so that a client can detect changes lost in a restore. It stores hashes, not keys or
// identifiers.
type Mark struct {
	merkle.Opening
	TimelineNumber uint64 // timeline of the log that proved the record

	operation operationMark // zero if the client has not seen the history
	status    statusMark    // zero if there was no status
}

// operationMark summarises a record's latest operation.
type operationMark struct {
	Name      digest
	Keys      digest // hash of the current rotation keys and listed keys
	Strongest digest // hash of the owner's strongest rotation key
	// Iat is the latest signing time of all the record's operations. The last operation's iat may be earlier, because signers'
	// clocks differ.
	Iat     int64
	Leaving bool // the operation is a transfer
}

// statusMark summarises an organisation's latest status.
type statusMark struct {
	Content digest
	Iat     int64
	Epoch   uint64 // the organisation's epoch, which rises when the organisation is sold
}

// digest is a SHA-256 hash truncated to 128 bits. That is enough, because a forger would need a second preimage.
type digest [16]byte

func digestOf[T ~string | ~[]byte](text T) digest {
	sum := sha256.Sum256([]byte(text))
	return digest(sum[:len(digest{})])
}

// MarkOf returns the mark of a record that was proved at the checkpoint.
func MarkOf(record *proof.Subject, checkpoint proof.Checkpoint) Mark {
	m := Mark{Opening: record.Opening, TimelineNumber: checkpoint.Epoch}
	history := record.History()
	if history == nil {
		return m
	}

	// While an operation can still be undone, the record's current keys may be a thief's. So treat the key that can undo the
	// operation as the owner's key.
	lineage := history.Lineage()
	strongest := history.InForce().Rotation[0]
	if oldest, ok := lineage.OldestUndoable(registry.MillisOf(checkpoint.Time), history.Window()); ok {
		strongest = oldest.First
	}

	m.operation = operationMark{Name: digestOf(lineage.Head), Keys: keysOf(history.InForce()), Strongest: digestOf(strongest),
		Iat: history.LatestIat(), Leaving: lineage.Leaving() || lineage.Status == registry.Moved}
	m.status = statusOf(history)
	return m
}

// keysOf hashes a record's rotation keys and its other keys. It ignores the IDs and the order of the other keys, because neither
// affects what a key may sign.
func keysOf(r *registry.Record) digest {
	listed := make([]string, len(r.Keys))
	for i, k := range r.Keys {
		listed[i] = fmt.Sprint(k.Key, k.Use)
		if k.Retired != nil {
			listed[i] += fmt.Sprint(*k.Retired)
		}
	}
	slices.Sort(listed)
	return digestOf(fmt.Append(nil, r.Rotation, listed))
}

func statusOf(history *registry.Replay) statusMark {
	a, _ := history.Accreditation()
	if a.Status == "" {
		return statusMark{}
	}
	return statusMark{Content: digestOf(fmt.Append(nil, a.Status, a.Seq)), Iat: a.Iat, Epoch: a.Epoch}
}

// ForDestinationCountry adapts m for use after the record has moved to any other country. The result keeps only the latest
// operation. It drops the entry count, because each country counts its own entries. ok is false if m has no operation.
func (m Mark) ForDestinationCountry() (_ Mark, ok bool) {
	abroad := Mark{Opening: arrival, operation: m.operation}
	abroad.operation.Leaving = false
	return abroad, m.operation != operationMark{}
}

// arrival is the placeholder opening that ForDestinationCountry uses: one entry, without a hash.
var arrival = merkle.Opening{Count: 1}

// IsForDestinationCountry reports whether m came from ForDestinationCountry, in which case its TimelineNumber is meaningless.
func (m Mark) IsForDestinationCountry() bool { return m.Opening == arrival }

// IsMoveSupersededBy reports whether m's latest operation is a transfer that another country has already logged. destinationMark
// is the mark from that country. Its latest operation must be the same transfer, or have a later iat.
func (m Mark) IsMoveSupersededBy(destinationMark Mark) bool {
	return m.operation.Leaving && (destinationMark.operation.Name == m.operation.Name || destinationMark.operation.Iat > m.operation.Iat)
}

// Before reports whether m is from an earlier timeline than the other mark, or from an earlier point in the same timeline.
func (m Mark) Before(other Mark) bool {
	if m.TimelineNumber != other.TimelineNumber {
		return m.TimelineNumber < other.TimelineNumber
	}
	return m.Count < other.Count
}

const format = 1

// ErrDamagedMark is returned by ParseMark for corrupt input.
var ErrDamagedMark = errors.New("the stored summary of a record is damaged")

// Bytes encodes m for storage. All numbers are big-endian:
//
//	format (1 byte) ‖ opening (41) ‖ timeline number (8) ‖ operationMark (57) ‖ statusMark (32, if there is one) ‖ CRC-32 (4)
func (m Mark) Bytes() []byte {
	parts := m.parts()
	if m.status == (statusMark{}) {
		parts = parts[:len(parts)-1]
	}

	raw := []byte{format}
	for _, part := range parts {
		raw, _ = binary.Append(raw, binary.BigEndian, part) // cannot fail: each part has a fixed size
	}
	return binary.BigEndian.AppendUint32(raw, crc32.ChecksumIEEE(raw))
}

// ParseMark decodes the output of Mark.Bytes.
func ParseMark(encoded []byte) (m Mark, _ error) {
	end := len(encoded) - crc32.Size
	if end < 1 || binary.BigEndian.Uint32(encoded[end:]) != crc32.ChecksumIEEE(encoded[:end]) {
		return m, ErrDamagedMark
	}
	if err := formatversion.Check("the stored summary of a record", int(encoded[0]), format); err != nil {
		return m, err
	}

	rest := encoded[1:end]
	for _, part := range m.parts() {
		if len(rest) == 0 && part == any(&m.status) {
			break
		}
		n, err := binary.Decode(rest, binary.BigEndian, part)
		if err != nil {
			return Mark{}, ErrDamagedMark
		}
		rest = rest[n:]
	}
	return m, nil
}

func (m *Mark) parts() []any { return []any{&m.Opening, &m.TimelineNumber, &m.operation, &m.status} }

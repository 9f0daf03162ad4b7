// Package repair decides whether a restore of a registry has lost a change of a record, and whether the right party has signed
// it again. Resolvers, gates and the command-line wallet share this rule.
//
// A reader stores a Mark of each record that it has proved. At a proof from a later log, it calls Mark.Check.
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

// Mark summarises a proved record. It has hashes only, and no key or identifier.
type Mark struct {
	merkle.Opening
	Epoch uint64 // restore epoch of the log that proved it

	operation operationMark // zero if the reader has not seen the history
	status    statusMark    // zero if there was no status
}

// operationMark is about the last operation.
type operationMark struct {
	Name      digest
	Keys      digest // of the rotation and the listed keys in force
	Strongest digest // of the key that has the last word
	Iat       int64  // the latest of all operations, since the signers' clocks may differ
	Leaving   bool   // it is a transfer
}

// statusMark is about the last status of an organisation.
type statusMark struct {
	Content digest
	Iat     int64
	Epoch   uint64 // the organisation's, which a sale raises
}

// digest is half of a SHA-256 hash. That is enough here, because a forger needs a second preimage.
type digest [16]byte

func digestOf[T ~string | ~[]byte](text T) digest {
	sum := sha256.Sum256([]byte(text))
	return digest(sum[:len(digest{})])
}

// MarkOf returns the mark of a record that was proved at the checkpoint c.
func MarkOf(record *proof.Subject, c proof.Checkpoint) Mark {
	m := Mark{Opening: record.Opening, Epoch: c.Epoch}
	history := record.History()
	if history == nil {
		return m
	}

	// While an operation can be undone, the record in force may be a thief's. The owner is then the key that can undo it.
	lineage := history.Lineage()
	strongest := history.InForce().Rotation[0]
	if oldest, ok := lineage.OldestUndoable(registry.MillisOf(c.Time), history.Window()); ok {
		strongest = oldest.First
	}

	m.operation = operationMark{Name: digestOf(lineage.Head), Keys: keysOf(history.InForce()), Strongest: digestOf(strongest),
		Iat: history.LatestIat(), Leaving: lineage.Leaving() || lineage.Status == registry.Moved}
	m.status = statusOf(history)
	return m
}

// keysOf leaves out the ids and the order of the listed keys, which give nobody a right.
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

// Abroad returns the mark by which to check the record in any log of a country that it has moved to since. It keeps only the last
// operation, because each country counts its own entries. ok is false if m has no operation.
func (m Mark) Abroad() (_ Mark, ok bool) {
	abroad := Mark{Opening: arrival, operation: m.operation}
	abroad.operation.Leaving = false
	return abroad, m.operation != operationMark{}
}

// arrival is the opening in a mark from abroad: one entry, without a hash.
var arrival = merkle.Opening{Count: 1}

// IsFromAbroad reports whether m is a result of Abroad. Its Epoch then says nothing.
func (m Mark) IsFromAbroad() bool { return m.Opening == arrival }

// LeftBefore reports whether m ends with a move, and the history that was marked abroad has come at least as far.
func (m Mark) LeftBefore(abroad Mark) bool {
	return m.operation.Leaving && (abroad.operation.Name == m.operation.Name || abroad.operation.Iat > m.operation.Iat)
}

// Before reports whether m is from an earlier log than other, or from earlier in the same log.
func (m Mark) Before(other Mark) bool {
	if m.Epoch != other.Epoch {
		return m.Epoch < other.Epoch
	}
	return m.Count < other.Count
}

const format = 1

// ErrDamaged is the error of Parse for bytes that no release has written.
var ErrDamaged = errors.New("the stored summary of a record is damaged")

// Bytes returns the stored form, in which all numbers are big-endian:
//
//	format (1 byte) ‖ opening (41) ‖ epoch (8) ‖ operationMark (57) ‖ statusMark (32, if there is one) ‖ CRC-32 (4)
func (m Mark) Bytes() []byte {
	parts := m.parts()
	if m.status == (statusMark{}) {
		parts = parts[:len(parts)-1]
	}

	raw := []byte{format}
	for _, part := range parts {
		raw, _ = binary.Append(raw, binary.BigEndian, part) // each part has a fixed size
	}
	return binary.BigEndian.AppendUint32(raw, crc32.ChecksumIEEE(raw))
}

// Parse reads what Bytes has written.
func Parse(raw []byte) (m Mark, _ error) {
	end := len(raw) - crc32.Size
	if end < 1 || binary.BigEndian.Uint32(raw[end:]) != crc32.ChecksumIEEE(raw[:end]) {
		return m, ErrDamaged
	}
	if err := formatversion.Check("the stored summary of a record", int(raw[0]), format); err != nil {
		return m, err
	}

	rest := raw[1:end]
	for _, part := range m.parts() {
		if len(rest) == 0 && part == any(&m.status) {
			break
		}
		n, err := binary.Decode(rest, binary.BigEndian, part)
		if err != nil {
			return Mark{}, ErrDamaged
		}
		rest = rest[n:]
	}
	return m, nil
}

func (m *Mark) parts() []any { return []any{&m.Opening, &m.Epoch, &m.operation, &m.status} }

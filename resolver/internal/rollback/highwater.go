package rollback

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/dcann/dcann/registry/merkle"
)

// HighWaterMark is the newest state of one subject for which the resolver has verified a proof. Its stored form is:
//
//	chain (32 bytes) ‖ status (1 byte) ‖ count (varint) ‖ timeline number (varint) ‖ iat (varint)
type HighWaterMark struct {
	merkle.Opening        // the number of entries (Count), their hash (Chain), and the subject's Status
	TimelineNumber uint64 // timeline of the log that proved this state
	Iat            uint64 // for a strand: issue time of the provider's last acceptance or withdrawal
}

// Bytes returns the stored form.
func (c HighWaterMark) Bytes() []byte {
	raw := append(c.Chain[:], byte(c.Status))
	raw = binary.AppendUvarint(raw, c.Count)
	raw = binary.AppendUvarint(raw, c.TimelineNumber)
	return binary.AppendUvarint(raw, c.Iat)
}

// ParseHighWaterMark decodes the stored form. It returns the zero HighWaterMark for nil.
func ParseHighWaterMark(raw []byte) (c HighWaterMark, ok bool) {
	r := bytes.NewBuffer(raw)
	copy(c.Chain[:], r.Next(len(c.Chain)))
	status, _ := r.ReadByte()
	c.Status = merkle.SubjectStatus(status)
	c.Count, _ = binary.ReadUvarint(r)
	c.TimelineNumber, _ = binary.ReadUvarint(r)
	var err error
	c.Iat, err = binary.ReadUvarint(r)
	return c, raw == nil || err == nil && r.Len() == 0
}

// ErrFewerEntries means that a proof has fewer entries than an earlier proof of the same subject.
var ErrFewerEntries = errors.New("the proof has fewer entries than an earlier one")

// Merge returns the high-water mark after a new proof. If the proof is a rollback, Merge returns the unchanged mark and an error.
// Merge accepts a lower count from a later timeline, even if a restore has lost a change. Call JudgeAfterRestore first to detect
// such a loss.
func (c HighWaterMark) Merge(proved HighWaterMark) (HighWaterMark, error) {
	switch {
	case proved.Count < c.Count && proved.TimelineNumber <= c.TimelineNumber:
		return c, ErrFewerEntries
	// The registry has logged a provider's old acceptance or withdrawal again. Auditors cannot detect that from the log's leaves.
	case proved.Iat != 0 && proved.Iat < c.Iat:
		return c, fmt.Errorf("the registry has logged an outdated statement again: "+
			"the provider's statement about a strand is %d s older than one that was proved before", c.Iat-proved.Iat)
	}

	proved.Iat = max(proved.Iat, c.Iat)
	return proved, nil
}

package resolver

import (
	"bytes"
	"encoding/binary"

	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// count is the most that was proved of a subject. It is stored as chain 32 ‖ standing 1 ‖ count ‖ epoch, the
// last two as varints.
type count struct {
	merkle.Opening
	epoch uint64 // of the log that has proved it
}

func (c count) bytes() []byte {
	return binary.AppendUvarint(binary.AppendUvarint(append(c.Chain[:], byte(c.Standing)), c.Count), c.epoch)
}

// parseCount returns the zero count for nil.
func parseCount(raw []byte) (c count, ok bool) {
	r := bytes.NewBuffer(raw)
	copy(c.Chain[:], r.Next(len(c.Chain)))
	standing, _ := r.ReadByte()
	c.Standing = merkle.Standing(standing)
	c.Count, _ = binary.ReadUvarint(r)
	var err error
	c.epoch, err = binary.ReadUvarint(r)
	return c, raw == nil || err == nil && r.Len() == 0
}

func (s shelves) count(k merkle.Key) (count, error) {
	raw, err := s.Get(Counts, k)
	c, ok := parseCount(raw)
	if err == nil && !ok {
		err = errDamaged
	}
	return c, cacheError(Counts, k, err)
}

// subject returns what proof.Verify must know of a subject for a bundle under this checkpoint. held can be
// nil.
func (s shelves) subject(k merkle.Key, under proof.Checkpoint, held *proof.Subject) (*proof.Subject, error) {
	c, err := s.count(k)
	if err != nil || c.Count == 0 {
		return held, err
	}
	if c.epoch != under.Epoch {
		under.Origin = ""
	}
	return proof.Remembered(k, c.Opening, under.Origin, held), nil
}

// keepCounts raises the counts of all subjects of an answer. The error is errBehind if another call has
// proved more meanwhile.
func (s shelves) keepCounts(a *proof.Answer) error {
	for subject := range a.Subjects() {
		k, proved := subject.Key, count{subject.Opening, a.Epoch}
		known, err := s.count(k)
		if err == nil && known != proved && proved.Count > 0 { // absent subjects take no room
			err = cacheError(Counts, k, s.Update(Counts, k, func(old []byte) []byte {
				if known, _ = parseCount(old); known.Count > proved.Count {
					return old
				}
				return proved.bytes()
			}))
		}
		if err != nil {
			return err
		}
		if known.Count > proved.Count {
			return errBehind
		}
	}
	return nil
}

package resolver

import (
	"bytes"
	"cmp"
	"encoding/binary"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// count is the most that was proved of a subject. It is stored as chain 32 ‖ standing 1 ‖ count ‖ epoch ‖
// iat, the last three as varints.
type count struct {
	merkle.Opening
	epoch uint64 // of the log that has proved it
	iat   uint64 // of the newest statement about a strand
}

func (c count) bytes() []byte {
	raw := binary.AppendUvarint(append(c.Chain[:], byte(c.Standing)), c.Count)
	return binary.AppendUvarint(binary.AppendUvarint(raw, c.epoch), c.iat)
}

// parseCount returns the zero count for nil.
func parseCount(raw []byte) (c count, ok bool) {
	r := bytes.NewBuffer(raw)
	copy(c.Chain[:], r.Next(len(c.Chain)))
	standing, _ := r.ReadByte()
	c.Standing = merkle.Standing(standing)
	c.Count, _ = binary.ReadUvarint(r)
	c.epoch, _ = binary.ReadUvarint(r)
	var err error
	c.iat, err = binary.ReadUvarint(r)
	return c, raw == nil || err == nil && r.Len() == 0
}

func (s shelves) count(k merkle.Key) (count, error) {
	k = SubjectKey(s.country, k)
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

// keepCounts raises the counts of all subjects in the answer about a record. The error is errBehind if
// another call has proved more meanwhile.
func (s shelves) keepCounts(id registry.ID, a *proof.Answer) error {
	iats := map[merkle.Key]uint64{}
	for _, strand := range strandsOf(a) {
		if strand.Accepted != nil || strand.Last != nil && strand.Strand.Provider.Country() != s.country {
			iats[merkle.StrandKey(string(id), strand.Text)] = uint64(strand.Last.Iat)
		}
	}
	for subject := range a.Subjects() {
		if err := s.raise(subject.Key, count{subject.Opening, a.Epoch, iats[subject.Key]}); err != nil {
			return err
		}
	}
	return nil
}

func (s shelves) raise(k merkle.Key, proved count) error {
	known, err := s.count(k)
	if err != nil {
		return err
	}
	k = SubjectKey(s.country, k)
	next, refusal := known.after(proved)
	if next != known && next.Count > 0 { // absent subjects take no room
		err = s.Update(Counts, k, func(old []byte) []byte {
			known, _ = parseCount(old)
			next, refusal = known.after(proved)
			return next.bytes()
		})
	}
	return cmp.Or(cacheError(Counts, k, err), refusal)
}

// after returns what is known once more was proved, or c itself and an error.
func (c count) after(proved count) (count, error) {
	switch {
	case proved.Count < c.Count:
		return c, errBehind
	case proved.iat != 0 && proved.iat < c.iat: // DESIGN 6; an auditor cannot see that in a leaf
		return c, errorf(Unverifiable, "a provider's statement about a strand is %d s older than one that was proved before: "+
			"the registry has logged it again", c.iat-proved.iat)
	}
	proved.iat = max(proved.iat, c.iat)
	return proved, nil
}

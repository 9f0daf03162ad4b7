package resolver

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"maps"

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
	raw := append(c.Chain[:], byte(c.Standing))
	raw = binary.AppendUvarint(raw, c.Count)
	raw = binary.AppendUvarint(raw, c.epoch)
	return binary.AppendUvarint(raw, c.iat)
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

func (s shelves) entries(k merkle.Key) (uint64, error) {
	c, err := s.count(k)
	return c.Count, err
}

// countrywide reports whether all answers of the country rest on a subject. If a restore has lost a change of
// such a subject, the count begins again: whoever trusts the new log has accepted its policy and its zone. Only
// the keys that a lost policy has removed stay refused: see removals.
func (s shelves) countrywide(k merkle.Key) bool {
	return k == merkle.ZoneKey() || k == merkle.PolicyKey(string(s.country))
}

// subject returns what proof.Verify must know of a subject for a bundle under this checkpoint. What an earlier log
// has proved binds only the subject that was asked for: noteCounts compares the others.
func (l *lookup) subject(k, asked merkle.Key, under proof.Checkpoint) (*proof.Subject, error) {
	held := l.history(k)
	c, err := l.count(k)
	notEnforced := c.epoch < under.Epoch && (k != asked || l.cache.countrywide(k))
	if err != nil || c.Count == 0 || notEnforced {
		return held, err
	}
	if c.epoch != under.Epoch {
		under.Origin = ""
	}
	return proof.Remembered(k, c.Opening, under.Origin, held), nil
}

// noteCounts adds to l.due the counts that the answer about a record raises. Strands and providers of which a
// restore has lost a change keep their counts, and are added to l.lost. The error is errBehind if another call has
// proved more meanwhile.
func (l *lookup) noteCounts(id registry.ID, a *proof.Answer) error {
	iats := map[merkle.Key]uint64{}
	providers := map[merkle.Key]bool{}
	for _, strand := range strandsOf(a) {
		key := merkle.StrandKey(string(id), strand.Text)
		iats[key] = 0
		if strand.Accepted != nil || strand.Last != nil && strand.Strand.Provider.Country() != l.country {
			iats[key] = uint64(strand.Last.Iat)
		}
		if strand.Strand.Provider != id {
			providers[merkle.RecordKey(string(strand.Strand.Provider))] = true
		}
	}
	raised := map[merkle.Key]count{}
	for subject := range a.Subjects() {
		iat, strand := iats[subject.Key]
		proved := count{subject.Opening, a.Epoch, iat}
		known, err := l.count(subject.Key)
		if err != nil {
			return err
		}
		if provider := providers[subject.Key]; (strand || provider) && known.lostIn(proved, provider) {
			l.lost[subject.Key] = known.Count
			continue
		}
		next, err := l.cache.after(subject.Key, known, proved)
		if err != nil {
			return err
		}
		if next != known && next.Count+known.Count > 0 { // absent subjects take no room
			raised[subject.Key] = next
		}
	}
	maps.Copy(l.due, raised)
	return nil
}

// lostIn reports whether a later log lacks something that was proved. The erasure and the revocation of a record
// are final, however many entries it has later.
func (c count) lostIn(proved count, record bool) bool {
	if c.epoch >= proved.epoch {
		return false
	}
	if _, refusal := c.after(proved); refusal != nil {
		return true
	}

	was, is := c.Standing, proved.Standing
	erasureLost := was.Record() == merkle.Erased && is.Record() != merkle.Erased
	revocationLost := was.Organisation() == merkle.OrgRevoked && is.Organisation() != merkle.OrgRevoked
	return record && (erasureLost || revocationLost)
}

// raise stores a count, unless more was proved: the error is then that of count.after.
func (s shelves) raise(k merkle.Key, proved count) (refusal error) {
	key := SubjectKey(s.country, k)
	err := s.Update(Counts, key, func(old []byte) []byte {
		known, ok := parseCount(old)
		if !ok {
			refusal = cacheError(Counts, key, errDamaged)
			return old
		}
		known, refusal = s.after(k, known, proved)
		return known.bytes()
	})
	return cmp.Or(cacheError(Counts, key, err), refusal)
}

// after is count.after, but the count of a countrywide subject begins again with each log.
func (s shelves) after(k merkle.Key, known, proved count) (count, error) {
	if known.epoch < proved.epoch && s.countrywide(k) {
		return proved, nil
	}
	return known.after(proved)
}

// after returns what is known once more was proved, or c itself and an error.
func (c count) after(proved count) (count, error) {
	switch {
	case proved.Count < c.Count:
		return c, errBehind
	case proved.iat != 0 && proved.iat < c.iat: // DESIGN 6; an auditor cannot see that in a leaf
		return c, errorf(Unverifiable, "the registry has logged an outdated statement again: "+
			"the provider's statement about a strand is %d s older than one that was proved before", c.iat-proved.iat)
	}
	proved.iat = max(proved.iat, c.iat)
	return proved, nil
}

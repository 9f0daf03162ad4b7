package resolver

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"maps"

	"github.com/dcann/dcann/internal/protocols/repair"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// This file detects rollbacks. A subject is a key of the registry's Merkle map: a record, a strand (a passport's pointer to a
// vault), the country's policy, or the version of the root zone that the country follows. The resolver stores the highest
// number of log entries that was proved for each subject, and refuses a proof of fewer.
//
// A registry that is restored from a backup starts a new log with a higher epoch, and may have lost its latest changes. Counts
// carry over to the new log, so such a loss is detected too. For a record, marks.go then decides when it is repaired.

// count is the high-water mark for one subject. Its stored form is:
//
//	chain (32 bytes) ‖ standing (1 byte) ‖ count (varint) ‖ epoch (varint) ‖ iat (varint)
type count struct {
	merkle.Opening        // the number of entries (Count), their hash (Chain), and the subject's status (Standing)
	epoch          uint64 // restore epoch of the log that proved it
	iat            uint64 // for a strand: when the vault's provider last signed that it accepts or drops it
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

func (s countryStore) count(k merkle.Key) (count, error) {
	k = SubjectKey(s.country, k)
	raw, err := s.Get(Counts, k)
	c, ok := parseCount(raw)
	if err == nil && !ok {
		err = errDamaged
	}
	return c, cacheError(Counts, k, err)
}

func (s countryStore) entries(k merkle.Key) (uint64, error) {
	c, err := s.count(k)
	return c.Count, err
}

// countrywide reports whether a subject is the policy or the zone, on which all answers of the country depend. Their counts
// restart after a restore, because trusting the new log means accepting its policy and zone. Keys that a lost policy has
// removed are still refused: see removedkeys.go.
func (s countryStore) countrywide(k merkle.Key) bool {
	return k == merkle.ZoneKey() || k == merkle.PolicyKey(string(s.country))
}

// subject tells proof.Verify what was proved earlier about subject k, so that Verify can refuse a proof of less. checkpoint is
// that of the proof. A count from before a restore is left to collectCounts.
func (l *lookup) subject(k merkle.Key, checkpoint proof.Checkpoint) (*proof.Subject, error) {
	held := l.history(k)
	c, err := l.count(k)
	if err != nil || c.Count == 0 || c.epoch < checkpoint.Epoch {
		return held, err
	}

	if c.epoch != checkpoint.Epoch {
		checkpoint.Origin = "" // tells Remembered that the count is from another log
	}
	return proof.Remembered(k, c.Opening, checkpoint.Origin, held), nil
}

// collectCounts buffers in l.due the counts that an answer raises, and stores the marks of its records. If a restore has lost a
// change of a subject, that subject keeps its old count and is added to l.lost. The error is errBehind if a concurrent call
// has proved a higher count.
func (l *lookup) collectCounts(id registry.ID, a *proof.Answer) error {
	// Find out which subjects are strands, and which are records. A strand gets the issue time of its provider's last
	// statement, if that statement is verified, or is from a provider abroad and so cannot be verified here.
	asked := merkle.RecordKey(string(id))
	iats := map[merkle.Key]uint64{}
	records := map[merkle.Key]bool{asked: true}
	for _, strand := range strandsOf(a) {
		key := merkle.StrandKey(string(id), strand.Text)
		iats[key] = 0
		if strand.Accepted != nil || strand.Last != nil && strand.Strand.Provider.Country() != l.country {
			iats[key] = uint64(strand.Last.Iat)
		}
		records[merkle.RecordKey(string(strand.Strand.Provider))] = true
	}

	raised := map[merkle.Key]count{}
	for subject := range a.Subjects() {
		k := subject.Key
		iat, isStrand := iats[k]
		proved := count{subject.Opening, a.Epoch, iat}
		known, err := l.count(k)
		if err != nil {
			return err
		}

		take := true
		switch restored := known.Count > 0 && known.epoch < a.Epoch; {
		case !restored || l.cache.countrywide(k):
		case isStrand:
			take = l.carryStrand(k, known, proved)
		case records[k]:
			if take, err = l.carryRecord(subject, known); err != nil {
				return err
			}
		default: // a proof by hash, which has no history to compare
			take = false
		}
		if !take {
			continue
		}

		next, err := known.merge(proved)
		if err == nil && (k == asked || records[k] && next != known) {
			err = l.cache.saveMark(subject, a.Checkpoint, next != known)
		}
		if err != nil {
			return err
		}
		if next != known && next.Count+known.Count > 0 { // nothing is stored for an absent subject
			raised[k] = next
		}
	}

	maps.Copy(l.due, raised)
	return nil
}

// loss is what a lookup knows of a subject that a restore has rolled back.
type loss struct {
	count uint64       // from before the restore
	needs repair.Needs // of a record

	undecided bool // only the record's history can tell whether anything is lost
}

// carryStrand reports whether the count of a strand passes into a later log. Otherwise it notes the loss.
func (l *lookup) carryStrand(k merkle.Key, known, proved count) bool {
	if _, replayed := known.merge(proved); replayed != nil || proved.Count < known.Count {
		l.lost[k] = loss{count: known.Count}
		return false
	}
	return true
}

// carryRecord is carryStrand for a record, which may have fewer entries once it is repaired.
func (l *lookup) carryRecord(record *proof.Subject, known count) (bool, error) {
	if repair.LacksHistory(record) && !record.Extends(known.Opening) {
		l.lost[record.Key] = loss{count: known.Count, undecided: true}
		return false, nil
	}

	needs, err := l.cache.needs(record, known)
	if !needs.None() {
		l.lost[record.Key] = loss{count: known.Count, needs: needs}
	}
	return needs.None(), err
}

// raise stores a count. If the stored count is ahead of it, raise keeps that and returns the error of count.merge.
func (s countryStore) raise(k merkle.Key, proved count) (refusal error) {
	key := SubjectKey(s.country, k)
	err := s.Update(Counts, key, func(old []byte) []byte {
		known, ok := parseCount(old)
		if !ok {
			refusal = cacheError(Counts, key, errDamaged)
			return old
		}
		known, refusal = known.merge(proved)
		return known.bytes()
	})
	return cmp.Or(cacheError(Counts, key, err), refusal)
}

// merge returns the high-water mark after a new proof. If the proof is a rollback, it returns c and an error. The count
// of a later log may be lower: collectCounts has decided that it passes.
func (c count) merge(proved count) (count, error) {
	switch {
	case proved.Count < c.Count && proved.epoch <= c.epoch:
		return c, errBehind
	case proved.iat != 0 && proved.iat < c.iat: // a replay (DESIGN 6); auditors cannot detect it from the log's leaves
		return c, errorf(Unverifiable, "the registry has logged an outdated statement again: "+
			"the provider's statement about a strand is %d s older than one that was proved before", c.iat-proved.iat)
	}
	proved.iat = max(proved.iat, c.iat)
	return proved, nil
}

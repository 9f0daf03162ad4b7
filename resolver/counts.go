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

// This file detects rollbacks. A subject is a key of the registry's Merkle map: a record, a strand (a passport's pointer to a
// vault), the country's policy, or the version of the root zone that the country follows. The resolver stores the highest
// number of log entries that was proved for each subject, and refuses a proof of fewer.
//
// A registry that is restored from a backup starts a new log with a higher epoch, and may have lost its latest changes. Counts
// carry over to the new log, so such a loss is detected too.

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

// subject tells proof.Verify what was proved earlier about subject k, so that Verify can refuse a proof of less. asked is the
// subject that the request was for, and checkpoint is that of the proof.
//
// A count from before a restore is enforced here only for the requested subject. If the restore has lost a change to another
// subject, such as one strand, the whole proof need not fail: collectCounts deals with that.
func (l *lookup) subject(k, asked merkle.Key, checkpoint proof.Checkpoint) (*proof.Subject, error) {
	held := l.history(k)
	c, err := l.count(k)
	notEnforced := c.epoch < checkpoint.Epoch && (k != asked || l.cache.countrywide(k))
	if err != nil || c.Count == 0 || notEnforced {
		return held, err
	}

	if c.epoch != checkpoint.Epoch {
		checkpoint.Origin = "" // tells Remembered that the count is from another log
	}
	return proof.Remembered(k, c.Opening, checkpoint.Origin, held), nil
}

// collectCounts buffers in l.due the counts that an answer raises.
// If a restore has lost a change to a strand or provider, that
// subject keeps its old count and is added to l.lost. The error is errBehind if a concurrent call has proved a higher count.
func (l *lookup) collectCounts(id registry.ID, a *proof.Answer) error {
	// Find out which subjects are strands, and which are providers. A strand gets the issue time of its provider's last
	// statement, if that statement is verified, or is from a provider abroad and so cannot be verified here.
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
		iat, isStrand := iats[subject.Key]
		proved := count{subject.Opening, a.Epoch, iat}
		known, err := l.count(subject.Key)
		if err != nil {
			return err
		}

		if isProvider := providers[subject.Key]; (isStrand || isProvider) && known.lostIn(proved, isProvider) {
			l.lost[subject.Key] = known.Count
			continue
		}

		next, err := l.cache.merge(subject.Key, known, proved)
		if err != nil {
			return err
		}
		if next != known && next.Count+known.Count > 0 { // nothing is stored for an absent subject
			raised[subject.Key] = next
		}
	}

	maps.Copy(l.due, raised)
	return nil
}

// lostIn reports whether proved, from a log after a restore, lacks a change that c includes. For a record, erasure and
// revocation are final: a log that undoes either has lost a change, even if its count is higher.
func (c count) lostIn(proved count, isRecord bool) bool {
	if c.epoch >= proved.epoch {
		return false
	}
	if _, refusal := c.merge(proved); refusal != nil {
		return true
	}

	was, is := c.Standing, proved.Standing
	erasureLost := was.Record() == merkle.Erased && is.Record() != merkle.Erased
	revocationLost := was.Organisation() == merkle.OrgRevoked && is.Organisation() != merkle.OrgRevoked
	return isRecord && (erasureLost || revocationLost)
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
		known, refusal = s.merge(k, known, proved)
		return known.bytes()
	})
	return cmp.Or(cacheError(Counts, key, err), refusal)
}

// merge is count.merge, except that the count of a countrywide subject restarts with each new log.
func (s countryStore) merge(k merkle.Key, known, proved count) (count, error) {
	if known.epoch < proved.epoch && s.countrywide(k) {
		return proved, nil
	}
	return known.merge(proved)
}

// merge returns the high-water mark after a new proof. If the proof is a rollback, it returns c and an error.
func (c count) merge(proved count) (count, error) {
	switch {
	case proved.Count < c.Count:
		return c, errBehind
	case proved.iat != 0 && proved.iat < c.iat: // a replay (DESIGN 6); auditors cannot detect it from the log's leaves
		return c, errorf(Unverifiable, "the registry has logged an outdated statement again: "+
			"the provider's statement about a strand is %d s older than one that was proved before", c.iat-proved.iat)
	}
	proved.iat = max(proved.iat, c.iat)
	return proved, nil
}

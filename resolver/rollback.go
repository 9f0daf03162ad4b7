package resolver

import (
	"cmp"
	"errors"
	"maps"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/repair"
	"github.com/dcann/dcann/resolver/internal/rollback"
)

// This file detects rollbacks. A subject is a key of the registry's Merkle map. It stands for a record, a strand (a passport's
// pointer to a vault), the country's policy, or the country's version of the root zone. For each subject, the resolver stores the
// highest proved number of log entries, and rejects a proof that shows fewer entries.
//
// A registry that is restored from a backup starts a new log with a higher timeline number, and may have lost its latest changes.
// Counts carry over to the new log, so such a loss is detected too. If the loss is in a record, marks.go decides when the record
// counts as repaired. The rules are in package rollback.

func (s countryStore) count(k merkle.Key) (rollback.HighWaterMark, error) {
	k = SubjectKey(s.country, k)
	raw, err := s.Get(Counts, k)
	c, ok := rollback.ParseHighWaterMark(raw)
	if err == nil && !ok {
		err = errDamaged
	}
	return c, cacheError(Counts, k, err)
}

func (s countryStore) entries(k merkle.Key) (uint64, error) {
	c, err := s.count(k)
	return c.Count, err
}

// The method subject returns what was proved earlier about the subject with key k, so that proof.Verify can reject a rollback.
// The checkpoint argument comes from the proof that is being verified. Counts from before a restore are checked by collectCounts
// instead.
func (l *lookup) subject(k merkle.Key, checkpoint proof.Checkpoint) (*proof.Subject, error) {
	held := l.history(k)
	c, err := l.count(k)
	if err != nil || c.Count == 0 || c.TimelineNumber < checkpoint.Epoch {
		return held, err
	}

	if c.TimelineNumber != checkpoint.Epoch {
		checkpoint.Origin = "" // tells proof.Remembered that the count is from another log
	}
	return proof.Remembered(k, c.Opening, checkpoint.Origin, held), nil
}

// collectCounts adds the verified answer's entry counts to l.pending, if they are higher than the known counts. It also stores
// the repair marks of the answer's records (see marks.go). If a restore has lost a change to a subject, that subject keeps its
// old count and is added to l.lost. The error is errBehind if a concurrent call has proved a higher count.
func (l *lookup) collectCounts(id registry.ID, a *proof.Answer) error {
	requested := merkle.RecordKey(string(id))
	kinds, iats := subjectKinds(l.country, id, a)

	raised := map[merkle.Key]rollback.HighWaterMark{}
	for subject := range a.Subjects() {
		k := subject.Key
		known, err := l.count(k)
		if err != nil {
			return err
		}

		proved := rollback.HighWaterMark{Opening: subject.Opening, TimelineNumber: a.Epoch, Iat: iats[k]}
		passes, err := l.checkRestore(subject, rollback.SubjectFacts{Kind: kinds[k], Known: known, Proved: proved})
		if err != nil {
			return err
		}
		if !passes {
			continue
		}

		next, err := merge(known, proved)
		if err == nil && (k == requested || kinds[k] == rollback.Record && next != known) {
			err = l.cache.saveMark(subject, a.Checkpoint, next != known)
		}
		if err != nil {
			return err
		}
		if next != known && next.Count+known.Count > 0 { // nothing is stored for an absent subject
			raised[k] = next
		}
	}

	maps.Copy(l.pending, raised)
	return nil
}

// subjectKinds returns the kind of each subject in the proof of id. For each strand, it also returns the issue time of
// the provider's last statement. That time is included only if the statement is verified, or comes from a foreign
// provider and so cannot be verified here.
//
// The policy has the kind Countrywide, so its count in a restored log is accepted even if it is lower. Keys that a lost policy
// removed are still rejected: see removedkeys.go.
func subjectKinds(country registry.Country, id registry.ID, a *proof.Answer) (map[merkle.Key]rollback.SubjectKind, map[merkle.Key]uint64) {
	iats := map[merkle.Key]uint64{}
	kinds := map[merkle.Key]rollback.SubjectKind{
		merkle.ZoneKey():                  rollback.Countrywide,
		merkle.PolicyKey(string(country)): rollback.Countrywide,
		merkle.RecordKey(string(id)):      rollback.Record,
	}

	for _, strand := range strandsOf(a) {
		key := merkle.StrandKey(string(id), strand.Text)
		kinds[key] = rollback.Strand
		kinds[merkle.RecordKey(string(strand.Strand.Provider))] = rollback.Record
		if strand.Accepted != nil || strand.Last != nil && strand.Strand.Provider.Country() != country {
			iats[key] = uint64(strand.Last.Iat)
		}
	}
	return kinds, iats
}

// loss describes a subject that a restore has rolled back.
type loss struct {
	count uint64               // the count before the restore
	needs repair.NeededRepairs // for a record: what must be signed again

	undecided bool // the record's full history is needed to decide whether anything is lost
}

// checkRestore reports whether a subject's proved count may be merged with the stored count. If a restore has lost a change,
// it adds the subject to l.lost.
func (l *lookup) checkRestore(subject *proof.Subject, facts rollback.SubjectFacts) (passes bool, _ error) {
	if facts.Kind == rollback.Record && facts.WasRegistryRestored() {
		facts.Extends = subject.Extends(facts.Known.Opening)
		facts.LacksHistory = repair.LacksHistory(subject)
	}

	switch rollback.JudgeAfterRestore(facts) {
	case rollback.Accept:
		return true, nil
	case rollback.ChangeLost:
		l.lost[subject.Key] = loss{count: facts.Known.Count}
	case rollback.NeedsHistory:
		l.lost[subject.Key] = loss{count: facts.Known.Count, undecided: true}
	case rollback.NeedsRepair:
		needs, err := l.cache.needs(subject, facts.Known)
		if err != nil || needs.IsEmpty() {
			return err == nil, err
		}
		l.lost[subject.Key] = loss{count: facts.Known.Count, needs: needs}
	}
	return false, nil
}

// The method raise stores a subject's proved entry count. If the stored count is newer, it stays unchanged, and the method
// returns the error from the function "merge".
func (s countryStore) raise(k merkle.Key, proved rollback.HighWaterMark) (refusal error) {
	key := SubjectKey(s.country, k)
	err := s.Update(Counts, key, func(old []byte) []byte {
		known, ok := rollback.ParseHighWaterMark(old)
		if !ok {
			refusal = cacheError(Counts, key, errDamaged)
			return old
		}
		known, refusal = merge(known, proved)
		return known.Bytes()
	})
	return cmp.Or(cacheError(Counts, key, err), refusal)
}

// The function merge calls HighWaterMark.Merge, and converts its errors to this package's errors.
func merge(known, proved rollback.HighWaterMark) (rollback.HighWaterMark, error) {
	next, err := known.Merge(proved)
	switch {
	case errors.Is(err, rollback.ErrFewerEntries):
		return next, errBehind
	case err != nil:
		return next, errorf(Unverifiable, "%v", err)
	}
	return next, nil
}

package state

import (
	"cmp"
	"errors"
	"fmt"
	"sort"

	"github.com/dcann/dcann/internal/view"
	"github.com/dcann/dcann/registry"
)

// This file serves lookups: it turns the stored rows of a record into a view. Each operation makes a new version of the record,
// and a lookup can ask for any version.

// Record returns the current version of a record. It reads one row, and one more for each provider that is not cached. If a
// change is committed meanwhile, the view may show only part of the change, and the view's Stamp is then out of date. The error's
// kind is NotFound if there is no such record, or Misdirected if the record belongs to another country.
func (s *Store) Record(id registry.ID) (*view.Record, error) {
	ref, ok := refOf(id)
	if !ok {
		return nil, notFound(id)
	}

	stamp := s.stamp(ref)
	rec, err := loadRecordAt(committed{s.db}, ref)
	if err != nil {
		return nil, err
	}
	if rec == nil {
		return nil, cmp.Or(s.checkHome(id, nil), notFound(id))
	}
	return s.view(rec, stamp)
}

// The method stamp returns a ChangeStamp for a record and the policy. Call it before reading the record.
func (s *Store) stamp(r ref) view.ChangeStamp {
	var st view.ChangeStamp
	st.AddCounter(s.versions.read(policySlot))
	st.AddCounter(s.versions.read(slotOf(r)))
	return st
}

func notFound(id registry.ID) error {
	return registry.Errorf(registry.NotFound, "%s is not known here: this registry has no such record", id)
}

// The method view builds the view of the record's current version.
func (s *Store) view(rec *record, stamp view.ChangeStamp) (*view.Record, error) {
	l := rec.lineage
	v := &view.Record{
		ID: rec.id, Kind: l.Kind, Status: l.Status, Head: l.Head, Seq: l.Seq, Created: l.Created, Updated: l.Updated,
		Position: rec.Position, Stamp: stamp,
	}
	// v.To is the country that the passport is moving to or has moved to. It stays empty if the last move brought the passport
	// here, or if the passport has never moved.
	if move := l.LastMove(); move.Arrived == 0 {
		v.To = move.To
	}
	if l.Status == registry.Erased || l.Status == registry.Moved {
		return v, nil
	}

	if policy := s.Policy(); policy != nil {
		v.FinalAt, _ = l.FinalAt(policy.Window())
	}
	v.Version = l.Head
	v.VersionSeq = l.Seq
	v.VersionTime = l.Updated
	v.Rotation = rec.Rotation
	v.Keys = keysOf(rec.Keys)
	v.RecordJSON = rec.Op.recordJSON()

	if l.Kind == registry.Organisation {
		return v, addOrganisation(v, committed{s.db}, rec, rec.Op)
	}
	for i := range rec.Strands {
		if err := s.addPublicStrand(v, rec, &rec.Strands[i]); err != nil {
			return nil, err
		}
	}
	return v, nil
}

// addOrganisation fills in the fields that only an organisation has. The operation row contains the version to show.
func addOrganisation(v *view.Record, r reader, rec *record, row *operationRow) error {
	op, err := row.operation()
	if err != nil {
		return fmt.Errorf("%s: %w", rec.id, err)
	}
	st := rec.OrgStatus
	v.Organisation = &view.Organisation{
		OrgStatus: st.Effective, Epoch: st.Epoch, Since: st.Since, Reason: st.Reason, Record: op.Record,
	}

	// Skip the reads below if no use can be accredited, because the organisation is not active or currently declares no uses. If
	// row is an older version, it does not show the current uses, so only the first reason applies.
	active := st.Effective == registry.OrgActive && rec.lineage.Status == registry.Active
	noUses := row == rec.Op && len(op.Record.Uses) == 0
	if !active || noUses {
		return nil
	}

	// A use is accredited if two versions of the record both declare it: the current one, and the one that the registry's
	// operator examined when accrediting the organisation (st.Seq).
	//
	// r may read the live database, which can have changed since rec was loaded. That does not affect version st.Seq, because an
	// organisation's stored operations never change.
	inForce, err := rec.inForce()
	if err != nil {
		return err
	}
	accredited, err := recordAt(r, rec, st.Seq)
	v.AccreditedUses = registry.AccreditedUses(inForce, accredited)
	return err
}

// addPublicStrand calls addStrand if the strand is public. It does no work for a private strand, because the time taken to look
// up its provider could reveal that provider to a client.
func (s *Store) addPublicStrand(v *view.Record, rec *record, row *strandRow) error {
	if !row.public() {
		return nil
	}
	return s.addStrand(v, rec, row)
}

// addStrand appends a strand to v, with its acceptance and, unless they are withheld, its provider's endpoints.
func (s *Store) addStrand(v *view.Record, rec *record, row *strandRow) error {
	p, err := s.provider(row.Strand.Provider, &v.Stamp)
	if err != nil {
		return err
	}

	sv := view.Strand{Disclosure: row.disclosure()}
	sv.Acceptance, err = s.validAcceptance(rec, row, p)
	if err != nil {
		return err
	}
	sv.Withheld = registry.Withhold(sv.Acceptance, p.ProviderView)
	if sv.Withheld == "" {
		sv.Endpoints = p.Endpoints
	}
	v.Strands = append(v.Strands, sv)
	return nil
}

// RecordAtVersion returns the record as it was after operation op, even if op was undone. It shows only disclosures
// that are still stored. Acceptances, endpoints and accreditation are the current ones. For an erased record it
// returns the tombstone. The error's kind is NotFound if there is no such record or no such operation.
func (s *Store) RecordAtVersion(id registry.ID, op registry.OpID) (*view.Record, error) {
	return s.viewOfVersion(id, func(r reader, rec *record) (uint64, error) {
		seq, found, err := findOperation(r, rec, op)
		if err == nil && !found {
			err = registry.Errorf(registry.NotFound, "the history of %s has no operation %s", id, op)
		}
		return seq, err
	})
}

// RecordAtTime returns the version of the record that was current at registryTime. As with RecordAtVersion, the acceptances,
// endpoints and accreditation are the current ones, and deleted disclosures are missing. The error's kind is NotFound if there is
// no such record, or if registryTime is before its creation.
func (s *Store) RecordAtTime(id registry.ID, registryTime registry.Millis) (*view.Record, error) {
	return s.viewOfVersion(id, func(r reader, rec *record) (uint64, error) {
		if registryTime < rec.lineage.Created {
			return 0, registry.Errorf(registry.NotFound, "%s did not exist yet at the requested time", id)
		}
		if registryTime >= rec.lineage.Updated {
			return rec.lineage.Seq, nil
		}

		var failed error
		n := sort.Search(int(rec.lineage.Seq)+1, func(i int) bool { // times rise with seq
			row, err := operationAt(r, rec, uint64(i))
			failed = errors.Join(failed, err)
			return err != nil || row.Time > registryTime
		})
		return uint64(n - 1), failed
	})
}

// viewOfVersion returns the view of a record as of one operation. The find function returns that operation's seq.
func (s *Store) viewOfVersion(id registry.ID, find func(reader, *record) (uint64, error)) (*view.Record, error) {
	ref, ok := refOf(id)
	if !ok {
		return nil, notFound(id)
	}

	stamp := s.stamp(ref)
	snap := s.snapshot()
	defer snap.close()
	r := committed{snap.Snapshot}
	rec, err := loadRecord(r, id)
	if err != nil {
		return nil, err
	}
	if rec == nil {
		return nil, cmp.Or(s.checkHome(id, nil), notFound(id))
	}

	if rec.lineage.Status == registry.Erased || rec.lineage.Status == registry.Moved {
		return s.view(rec, stamp)
	}
	seq, err := find(r, rec)
	if err != nil {
		return nil, err
	}
	if seq == rec.lineage.Seq {
		return s.view(rec, stamp)
	}
	return s.viewAt(r, rec, seq, stamp)
}

// viewAt builds the view of the older version seq.
func (s *Store) viewAt(r committed, rec *record, seq uint64, stamp view.ChangeStamp) (*view.Record, error) {
	row, err := operationAt(r, rec, seq)
	if err != nil {
		return nil, err
	}
	carrier, err := carrierOf(r, rec, row)
	if err != nil {
		return nil, err
	}
	op, err := carrier.operation()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", rec.id, err)
	}

	l := rec.lineage
	v := &view.Record{
		ID: rec.id, Kind: l.Kind, Status: registry.Active, Head: l.Head, Seq: l.Seq, Created: l.Created, Updated: l.Updated,
		Position: rec.Position, Stamp: stamp,
		VersionSeq: seq, VersionTime: row.Time, Undone: row.Undone,
		Rotation: op.Record.Rotation, Keys: op.Record.Keys, RecordJSON: carrier.recordJSON(),
	}
	if carrier != row { // row contains no record, so it is a deactivation
		v.Status = registry.Deactivated
	}
	if policy := s.Policy(); policy != nil {
		v.FinalAt, _ = l.FinalAt(policy.Window())
	}
	v.Version, v.NextVersion, v.NextUpdate, err = versionAndNext(r, rec, row, seq)
	if err != nil {
		return nil, err
	}

	if l.Kind == registry.Organisation {
		return v, addOrganisation(v, r, rec, carrier)
	}
	strands, err := publicStrands(r, rec)
	if err != nil {
		return nil, err
	}
	for _, digest := range op.Record.Strands {
		if strand := strands[digest]; strand != nil {
			if err := s.addPublicStrand(v, rec, strand); err != nil {
				return nil, err
			}
		}
	}
	return v, nil
}

// carrierOf returns the given operation if it contains a record. A deactivation contains none, so carrierOf then returns the
// previous operation. That operation always contains a record, because only an active record can be deactivated.
func carrierOf(r reader, rec *record, row *operationRow) (*operationRow, error) {
	if row.recordJSON() != nil {
		return row, nil
	}
	op, err := row.operation()
	if err != nil {
		return nil, fmt.Errorf("%s: %w", rec.id, err)
	}
	return operationAt(r, rec, op.Seq-1)
}

// versionAndNext returns the ID of operation seq, and the ID and time of the next operation.
func versionAndNext(r reader, rec *record, row *operationRow, seq uint64) (version, next registry.OpID, t registry.Millis,
	err error) {
	after, err := operationAt(r, rec, seq+1)
	if err != nil {
		return "", "", 0, err
	}
	return registry.OpID(row.Message.message().Name()), registry.OpID(after.Message.message().Name()), after.Time, nil
}

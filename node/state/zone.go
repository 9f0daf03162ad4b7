package state

import (
	"crypto/sha256"
	"fmt"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// This file records which versions of the root zone the registry has followed. The root zone is the signed list of all countries'
// registries. Each version becomes an entry of the registry's public log, where clients can verify it. In this file, "to log a
// version" means to append that entry.

// zoneRow is one logged version of the root zone.
type zoneRow struct {
	_        struct{} `cbor:",toarray"`
	Text     string   // the text of a registry.ZoneVersion
	Position uint64   // the position of the zone's log entry
	Before   [32]byte // hash chain over all earlier root zone entries
	After    [32]byte // hash chain including this entry
}

// ZoneProposal returns a proposal to log a version of the root zone. The leader must have verified that version. The error's kind
// is Conflict if the zone's version is not above the last logged one, and Invalid if the cluster version is too low.
func (s *Store) ZoneProposal(z registry.ZoneVersion) (Proposal, error) {
	if clusterVersion := s.ClusterVersion(); clusterVersion < versionWithZone {
		return Proposal{}, clusterVersionTooLow("a version of the root zone", versionWithZone, clusterVersion)
	}

	_, err := registry.ParseZoneVersion(z.Text())
	if err == nil {
		_, _, err = validateZone(committed{s.db}, s.Policy(), z)
	}
	return Proposal{Command{Type: ZoneCommand, Bytes: []byte(z.Text())}}, err
}

// validateZone checks that z is newer than the last logged version of the root zone. It returns the number of logged versions,
// and the last one's row.
func validateZone(r reader, policy *registry.Policy, z registry.ZoneVersion) (count uint64, last zoneRow, err error) {
	if policy == nil { // the log must begin with a policy
		return 0, last, registry.Errorf(registry.Conflict, "the registry has no policy yet")
	}

	_, err = r.view(keyZones, func(v []byte) error { return decodeRow(v, &count) })
	if err != nil || count == 0 {
		return 0, last, err
	}
	last, err = loadZone(r, count-1)
	if err != nil {
		return 0, last, err
	}

	if before, _ := registry.ParseZoneVersion(last.Text); !z.After(before) {
		err = registry.Errorf(registry.Conflict, "the registry has already logged the root zone version %s: "+
			"expected a higher version", last.Text)
	}
	return count, last, err
}

// loadZone reads the logged version of the root zone with this seq, which must exist.
func loadZone(r reader, seq uint64) (row zoneRow, err error) {
	found, err := r.view(zoneKey(seq), func(v []byte) error { return decodeRow(v, &row) })
	if err == nil && !found {
		err = fmt.Errorf("the database is inconsistent: root zone entry %d is missing", seq)
	}
	return row, err
}

// applyZone logs a version of the root zone. Other entries hide their content behind a random salt. This one has a
// zero salt, because the version is public.
func (a *applier) applyZone(c *Command) (Result, error) {
	z, err := registry.ParseZoneVersion(string(c.Bytes))
	if err != nil {
		return Result{}, c.unreadable(err)
	}
	count, last, err := validateZone(a.w, a.pending.policy, z)
	if err != nil {
		return Result{}, err
	}

	var salt [32]byte
	row := logEntryRow{object: &objectRef{seq: count}, entry: LogEntry{
		Type: registry.EntryZone, Subject: registry.SubjectKey(merkle.ZoneKey()), Seq: count, Time: a.now,
		Salt: &salt, Commitment: sha256.Sum256(append(salt[:], c.Bytes...)),
	}}
	leaf, err := row.entry.Leaf()
	if err != nil {
		return Result{}, err
	}

	position := a.appendRow(row)
	next := zoneRow{
		Text:     z.Text(),
		Position: position,
		Before:   last.After,
		After:    merkle.Opening{Chain: last.After}.AfterLeaf(leaf).Chain,
	}
	if err := a.w.setRow(zoneKey(count), &next); err != nil {
		return Result{}, err
	}
	return Result{Seq: count, Position: position}, a.w.setRow(keyZones, new(count+1))
}

// The method zone adds the newest published version of the root zone to the bundle. The argument is the number of zone versions
// in the published log.
func (p *prover) zone(count uint64) error {
	row, err := loadZone(p, count-1)
	if err != nil {
		return err
	}
	last, err := p.entry(row.Position, row.Text)
	p.bundle.Subject.Last = &last
	p.bundle.Subject.Chain = new(proof.Bytes32(row.Before))
	return err
}

package state

import (
	"crypto/sha256"
	"fmt"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// zoneRow is one version of the root zone that the registry has followed.
type zoneRow struct {
	_        struct{} `cbor:",toarray"`
	Text     string   // registry.ZoneVersion
	Position uint64
	Before   [32]byte // the chain of the zone's subject without this entry
	After    [32]byte // and with it
}

// ZoneProposal returns a proposal to log a version of the root zone, which the leader has verified (DESIGN
// 11). The error's kind is Conflict if it is not higher than the last, and Invalid if the level is too low.
func (s *Store) ZoneProposal(z registry.ZoneVersion) (Proposal, error) {
	if level := s.Level(); level < zoneLevel {
		return Proposal{}, levelTooLow("a version of the root zone", zoneLevel, level)
	}
	_, err := registry.ParseZoneVersion(z.Text())
	if err == nil {
		_, _, err = validateZone(committed{s.db}, s.Policy(), z)
	}
	return Proposal{Command{Type: ZoneCommand, Bytes: []byte(z.Text())}}, err
}

// validateZone returns how many versions were logged, and the last of them.
func validateZone(r reader, policy *registry.Policy, z registry.ZoneVersion) (count uint64, last zoneRow, err error) {
	if policy == nil { // the log begins with that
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

func loadZone(r reader, seq uint64) (row zoneRow, err error) {
	found, err := r.view(zoneKey(seq), func(v []byte) error { return decodeRow(v, &row) })
	if err == nil && !found {
		err = fmt.Errorf("the database is inconsistent: root zone entry %d is missing", seq)
	}
	return row, err
}

// zone applies a command that logs a version of the root zone. Its salt is zero, since it has nothing to
// hide.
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
	row := journalRow{object: &objectRef{seq: count}, entry: JournalEntry{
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
		After:    merkle.Opening{Chain: last.After}.Next(leaf).Chain,
	}
	if err := a.w.setRow(zoneKey(count), &next); err != nil {
		return Result{}, err
	}
	return Result{Seq: count, Position: position}, a.w.setRow(keyZones, new(count+1))
}

// zone adds the last of count entries of the root zone to the bundle of its subject.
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

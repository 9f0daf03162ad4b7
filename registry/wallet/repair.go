package wallet

import (
	"reflect"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// Repairable reports whether Repair has something to sign. It returns false unless the wallet has a copy of every lost operation.
// An operation that the wallet lacks may have removed a key, and a repair that omits it could make clients accept that key again.
func (l *Loss) Repairable() bool {
	if len(l.Operations) == 0 || len(l.Unsaved) > 0 || l.Now == nil {
		return false
	}
	return !l.ownerHasSigned() || !sameRecord(l.wanted(), l.Now.InForce()) || l.end() != nil
}

// ownerHasSigned reports whether the owner has changed the record since the restore. A recovery (see recoveryKey) counts even if
// clients that saw the lost changes reject it. Otherwise a repair would restore the lost changes, which may list a thief's keys.
func (l *Loss) ownerHasSigned() bool { return l.needs.Owner == "" || l.recoveryKey() != "" }

// recoveryKey returns the key with which the holder has recovered a passport since the restore, or "". A recovery here is an
// operation that lists a new device's key. If this wallet did not make the operation, two more conditions apply: clients must
// accept the operation, and the signer must be the strongest key in the backup's record. A key's rank in a later record is not
// enough, because a thief can rank a stolen key first.
func (l *Loss) recoveryKey() (key jws.Multikey) {
	if len(l.Operations) == 0 || l.Now == nil || l.Now.Lineage().Kind != registry.Passport {
		return ""
	}

	var known []jws.Multikey
	for _, o := range l.Before.Operations() {
		if o.Operation.Record != nil {
			known = append(known, o.Operation.Record.Rotation...)
		}
	}

	for _, o := range l.Now.Operations() {
		op := o.Operation
		if op.Record == nil || o.Undone {
			continue
		}
		listsNewKey := len(without(op.Record.Rotation, known)) > 0
		known = append(known, op.Record.Rotation...)

		switch {
		case !listsNewKey:
		case l.kept.Since[op.Name] != "":
			return op.Signer
		case l.needs.Owner == "" && op.Record.Rank(op.Signer) == 0 && l.backup().Rank(op.Signer) == 0:
			key = op.Signer
		}
	}
	return key
}

// backup returns the record as of the restored backup, which is the last version before the lost operations.
func (l *Loss) backup() (last *registry.Record) {
	for _, o := range l.Before.Operations()[:l.Operations[0].Operation.Seq] {
		if o.Operation.Record != nil {
			last = o.Operation.Record
		}
	}
	return last
}

// Repair returns the next operation needed to bring back the lost changes. Pass issuedAt as the time when signing the draft. Send
// the operation, prove the record again, and repeat while the new Loss is Repairable. A lost deactivation or move may take two
// operations.
//
// If possible, the operation also undoes changes that others have signed since the restore. The error's kind is Forbidden if
// another key must sign.
func (l *Loss) Repair(rotationKey jws.Signer, now time.Time) (d *Draft, issuedAt time.Time, err error) {
	if !l.Repairable() {
		return nil, now, registry.Errorf(registry.Conflict, "this wallet has nothing to sign again in %s", l.id)
	}
	undo, err := l.firstUnwanted(rotationKey, now)
	if err != nil {
		return nil, now, err
	}

	wanted := l.wanted()
	switch {
	case undo != "":
		if d, err = Recover(l.Now, undo); err != nil {
			return nil, now, err
		}
	case !l.Now.InForce().Entitled(rotationKey.Public().Multikey()):
		return nil, now, l.wrongKey(wanted)
	case sameRecord(wanted, l.Now.InForce()) && l.end() != nil:
		d = l.end()
	default:
		d = Update(l.Now)
	}

	if d.Record != nil {
		d.Disclosures = l.disclosures(without(wanted.Strands, l.Now.InForce().Strands))
		d.Record = wanted
	}

	// Clients only accept a repair that is dated after the lost operations. Their dates may be in the future, if the signer's
	// clock was ahead.
	latest := now.Unix()
	for _, o := range l.Before.Operations() {
		latest = max(latest, o.Operation.Iat+1)
	}
	return d, time.Unix(latest, 0), nil
}

func (l *Loss) wrongKey(wanted *registry.Record) error {
	if sameRecord(wanted, l.Now.InForce()) {
		return errtag.RepairKey.Wrap(registry.Errorf(registry.Forbidden, "the lost changes are back, and have removed this key. "+
			"Resolvers accept them once one of the keys %v has signed too", wanted.Rotation))
	}
	return errtag.RepairKey.Wrap(registry.Errorf(registry.Forbidden, "this key cannot change the restored record: expected one of %v, "+
		"or a key that can undo its last changes", l.Now.InForce().Rotation))
}

// firstUnwanted returns the oldest unwanted operation that the given key can undo, or "". An operation is unwanted if the owner
// undid it before the restore, or has never seen it.
func (l *Loss) firstUnwanted(key jws.Signer, now time.Time) (registry.OpID, error) {
	if l.ownerHasSigned() { // the owner has already chosen which operations to keep
		return "", nil
	}

	able, err := Undoable(l.Now, key, now)
	before := l.Before.Operations()
	for _, s := range able {
		stood := s.Seq < uint64(len(before)) && before[s.Seq].Operation.Name == s.Op && !before[s.Seq].Undone
		if !stood && l.kept.Since[s.Op] == "" {
			return s.Op, nil
		}
	}
	return "", err
}

// The method wanted returns the record that the repair should produce. Normally that is the saved record. But the owner may have
// signed since the restore, for example to recover with new keys. In that case, the method starts from the current record, and
// applies the lost operations' key removals and strand changes. The key that signed the recovery is never removed, because it may
// be the only recovery sheet.
func (l *Loss) wanted() *registry.Record {
	kept := l.Before.InForce()
	if !l.ownerHasSigned() {
		return kept.Clone()
	}

	backup := l.backup()
	r := l.Now.InForce().Clone()
	removed := without(backup.Rotation, kept.Rotation)
	removed = without(removed, []jws.Multikey{l.recoveryKey()})
	if rotation := without(r.Rotation, removed); len(rotation) > 0 {
		r.Rotation = rotation
	}
	r.Keys = slices.DeleteFunc(r.Keys, func(k registry.Key) bool { return listsKey(backup, k.Key) && !listsKey(kept, k.Key) })

	repeated := func(o registry.Accepted) bool {
		return o.Operation.Record != nil && slices.Equal(o.Operation.Record.Strands, kept.Strands)
	}
	if !slices.ContainsFunc(l.Now.Operations()[l.Operations[0].Operation.Seq:], repeated) {
		r.Strands = without(r.Strands, without(backup.Strands, kept.Strands))
		r.Strands = append(r.Strands, without(kept.Strands, backup.Strands)...)
		slices.Sort(r.Strands)
		r.Strands = slices.Compact(r.Strands)
	}
	return r
}

// The method end returns a draft that repeats a lost deactivation or move, or nil if none is needed.
func (l *Loss) end() *Draft {
	before := l.Before.Lineage()
	switch now := l.Now.Lineage(); {
	case now.Status != registry.Active || now.Leaving():
		return nil
	case before.Status == registry.Deactivated:
		return Deactivate(l.Now)
	case before.Leaving():
		return Transfer(l.Now, before.LastMove().To)
	}
	return nil
}

// The method disclosures returns the disclosures of the known strands among the given digests. The remaining digests are decoys.
func (l *Loss) disclosures(digests []registry.Digest) (found []registry.Disclosure) {
	for _, digest := range digests {
		if i := slices.IndexFunc(l.strands, func(d registry.Disclosure) bool { return d.Digest == digest }); i >= 0 {
			found = append(found, l.strands[i])
		}
	}
	return found
}

func sameRecord(a, b *registry.Record) bool { return reflect.DeepEqual(a.Clone(), b.Clone()) }

func listsKey(r *registry.Record, key jws.Multikey) bool {
	return slices.ContainsFunc(r.Keys, func(k registry.Key) bool { return k.Key == key })
}

// The function "without" returns the elements of the first slice that the second slice lacks.
func without[T comparable](a, b []T) []T {
	return slices.DeleteFunc(slices.Clone(a), func(v T) bool { return slices.Contains(b, v) })
}

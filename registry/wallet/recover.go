package wallet

import (
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// Recover returns a draft that undoes the given operation and all later ones. The draft's Record is a copy of the record as it
// was before the given operation. If a key was stolen, replace that key in the draft: see [RestoredSigners]. The error's kind is
// Forbidden if the given operation is not in effect.
func Recover(history *registry.Replay, firstToUndo registry.OpID) (*Draft, error) {
	for _, s := range history.Lineage().Stack {
		if s.Op != firstToUndo {
			continue
		}

		base, err := history.RecordAt(s.Base)
		if err != nil {
			return nil, err
		}
		d := follow(history, registry.Recover)
		d.Undo = firstToUndo
		d.Record = base.Clone()
		return d, nil
	}
	return nil, registry.Errorf(registry.Forbidden, "cannot undo %s: it is not an operation of this record, was undone already, "+
		"or can no longer be undone", firstToUndo)
}

// RestoredSigners returns the keys that signed the operations being undone, if the recovery's record still lists them as rotation
// keys. If such a key was stolen and stays in the record, the thief can change the record again.
func RestoredSigners(history *registry.Replay, recovery *Draft) (signers []jws.Multikey) {
	undone := false
	for _, s := range history.Lineage().Stack {
		undone = undone || s.Op == recovery.Undo
		if undone && recovery.Record.Entitled(s.Signer) && !slices.Contains(signers, s.Signer) {
			signers = append(signers, s.Signer)
		}
	}
	return signers
}

// Undoable returns the operations that rotationKey can still undo, oldest first. Undoing an operation also undoes all later
// ones.
func Undoable(history *registry.Replay, rotationKey jws.Signer, now time.Time) (operations []registry.EffectiveOperation, err error) {
	for _, s := range history.Lineage().Stack {
		d, err := Recover(history, s.Op)
		if err != nil {
			return nil, err
		}
		op, err := d.Sign(rotationKey, now)
		if err != nil {
			return nil, err
		}

		// Let the registry's own rules decide whether this key can undo the operation, instead of repeating the rules here.
		if history.Check(op, registry.MillisOf(now)) == nil {
			operations = append(operations, s)
		}
	}
	return operations, nil
}

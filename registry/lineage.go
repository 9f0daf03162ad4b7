package registry

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/dcann/dcann/registry/jws"
)

// Status is the status of a record.
type Status string

// The statuses of a record.
const (
	Active      Status = "active"
	Deactivated Status = "deactivated"
	Erased      Status = "erased"
	Moved       Status = "moved" // this registry has closed the passport for a move to another country
)

// Lineage is the summary of a record's history that is needed to validate the record's next operation. Its size does not grow
// with the length of the history. Check does not modify it; Verified.Next returns the updated Lineage.
type Lineage struct {
	ID      ID
	Kind    RecordKind
	Status  Status
	Head    OpID
	Seq     uint64 // the head's seq (undone operations are numbered too)
	Created Millis
	Updated Millis // registry time of the head

	// RecordSeq is the seq of the operation that contains the current record. That is normally the head. If the head is a
	// deactivation, the operation before the head contains the record. An erased record has no current record.
	RecordSeq uint64

	// Stack holds the recent operations that have not been undone, oldest first. It never holds the create operation. Applying an
	// operation drops the elements that are older than the recovery window.
	Stack []EffectiveOperation

	// Recent holds the operations that count towards quotas, oldest first. Applying an operation drops the elements that are at
	// least 24 hours old.
	Recent []Counted

	// Moves holds a passport's moves between countries, oldest first. An erased passport keeps only the last move.
	Moves []Move
}

// EffectiveOperation is an element of Lineage.Stack: an operation that was accepted and has not been undone.
type EffectiveOperation struct {
	Op     OpID
	Act    Act
	Seq    uint64
	Time   Millis // registry time
	Signer jws.Multikey
	// Base identifies the base record, which is the record as it was before this operation. The value is the seq of the operation
	// that contains that record.
	Base   uint64
	Strong bool // the base record's strongest rotation key signed the operation, so it cannot be undone

	// First is the strongest rotation key of the base record, or empty if Strong is set. This operation cannot be undone while
	// the stack holds a later one signed by that key, because a recovery would have to undo both, and no key outranks First.
	First jws.Multikey
}

// Env holds the inputs of Lineage.Check other than the operation and the lineage.
type Env struct {
	Home   Home
	Now    Millis // the registry time of the operation's log entry
	Clock  Millis // the leader's clock, with which iat is compared (0 means Env.Now)
	Policy *Policy

	// CountUndone makes undone operations count towards quotas, as they do below cluster version 7.
	CountUndone bool

	// InForce is the current record. It is nil for a create operation and for an erased record.
	InForce *Record
	// RecordAt returns the record contained in the operation with this seq. Check calls it only for a recover operation, with the
	// Base of an EffectiveOperation.
	RecordAt func(seq uint64) (*Record, error)
	// Held returns the disclosure that the registry stores for one of this record's digests, or false if it stores none.
	Held func(Digest) (Disclosure, bool)
}

// Verified is an operation that has passed Lineage.Check. Only Check can create a non-empty Verified, so an unchecked operation
// cannot be applied by mistake.
type Verified struct {
	op     *Operation
	next   Lineage
	undone []EffectiveOperation
}

// Operation returns the checked operation.
func (v Verified) Operation() *Operation { return v.op }

// Next returns the lineage after the operation.
func (v Verified) Next() Lineage { return v.next }

// Undone returns the operations that this operation undoes, oldest first. It is empty unless the operation is a recovery.
func (v Verified) Undone() []EffectiveOperation { return v.undone }

// Check validates nextOp, which must come from ParseOperation, against the lineage of its record. l is nil if there is no such
// record. The checks run in the order listed in registry/FORMAT.md. To keep that order, the caller must first check the record's
// country with Home (HTTP status 421), then detect duplicate operations (status 200), and only then call Check. Check does no I/O
// except through env.
//
// The error's kind is Misdirected, NotFound, Gone, Conflict (with the head), Invalid, Forbidden, BadSignature or Quota (with
// RetryAfter). An error from env.RecordAt is returned unchanged.
func (l *Lineage) Check(nextOp *Operation, env Env) (Verified, error) {
	if err := env.Home.After(l).Check(nextOp.ID, env.Policy.Country); err != nil {
		return Verified{}, err
	}
	if nextOp.Act == Create {
		return l.checkCreate(nextOp, env)
	}

	if err := l.checkContinuation(nextOp); err != nil {
		return Verified{}, err
	}
	v, base, err := l.extend(nextOp, env)
	if err != nil {
		return Verified{}, err
	}

	if nextOp.signature != nil {
		return Verified{}, nextOp.signature
	}
	if err := nextOp.checkAgainstState(l, base, env); err != nil {
		return Verified{}, err
	}
	if err := checkIat(nextOp.Iat, env.Clock, env.Now, env.Policy); err != nil {
		return Verified{}, err
	}

	if err := v.next.count(nextOp, v.undone, env); err != nil {
		return Verified{}, err
	}
	return v, nil
}

// Hopeless returns an error if op is a create operation that no registry can ever accept. That is the case if its signature is
// bad, or its signer is not one of the new record's rotation keys. Hopeless returns nil for other operations, whose signers can
// only be checked against the state. The error's kind is Forbidden or BadSignature.
func (op *Operation) Hopeless() error {
	switch {
	case op.Act != Create:
		return nil
	case !op.Record.Entitled(op.Signer):
		return Errorf(Forbidden, "the create operation is signed by %s: expected a key of its own rotation key list", op.Signer)
	}
	return op.signature
}

func (l *Lineage) checkCreate(op *Operation, env Env) (Verified, error) {
	switch {
	case l != nil && l.Status == Erased:
		return Verified{}, Errorf(Gone, "%s was erased", op.ID)
	case l != nil: // unexpected: the caller has already checked for duplicates
		return Verified{}, &Error{Kind: Conflict, Head: l.Head, Detail: fmt.Sprintf("%s exists already", op.ID)}
	}

	if err := op.Hopeless(); err != nil {
		return Verified{}, err
	}
	if err := op.Record.checkRetired(nil, env.Now); err != nil {
		return Verified{}, err
	}
	if err := checkIat(op.Iat, env.Clock, env.Now, env.Policy); err != nil {
		return Verified{}, err
	}

	next := Lineage{
		ID: op.ID, Kind: op.Record.Kind, Status: Active, Head: op.Name, Created: env.Now, Updated: env.Now,
		Recent: []Counted{{Time: env.Now, Act: Create}},
	}
	return Verified{op: op, next: next}, nil
}

// checkContinuation checks that op may follow the record's latest operation (HTTP statuses 404, 410, 409 and 400).
func (l *Lineage) checkContinuation(op *Operation) error {
	switch {
	case l == nil:
		return Errorf(NotFound, "%s is not known here: this registry has no such record", op.ID)
	case l.Status == Erased:
		return Errorf(Gone, "%s was erased", op.ID)
	case l.Status == Deactivated && op.Act != Recover && op.Act != Erase:
		return Errorf(Gone, "%s is deactivated: its next operation must be 'recover' or 'erase', not '%s'", op.ID, op.Act)
	case l.Status == Moved:
		return Errorf(NotFound, "%s has not arrived here yet from its previous country's registry", op.ID)
	case op.Prev != l.Head:
		return &Error{Kind: Conflict, Head: l.Head, Detail: fmt.Sprintf("prev %s is not the head: the head is %s", op.Prev, l.Head)}
	case op.Seq != l.Seq+1:
		return invalid("payload.seq is %d: expected %d, one more than in the record's latest operation", op.Seq, l.Seq+1)
	case l.Leaving() && op.Act != Recover:
		return Errorf(Forbidden, "%s is moving to %s: undo the move with a recover operation, "+
			"or send this %s operation to that country's registry once the passport has arrived", op.ID,
			l.LastMove().To, op.Act)
	}
	return nil
}

// extend checks that op's signer is authorised, and returns the lineage after op. It also returns the record that op is based on.
// The base is normally the current record. For a recovery, the base is the record before the undone operations.
func (l *Lineage) extend(op *Operation, env Env) (v Verified, base *Record, err error) {
	if op.Act == Erase {
		v.op = op
		v.next = Lineage{
			ID: l.ID, Kind: l.Kind, Status: Erased, Head: op.Name, Seq: op.Seq,
			Created: l.Created, Updated: env.Now, RecordSeq: op.Seq,
		}
		if last := l.LastMove(); last.To != "" {
			v.next.Moves = []Move{last}
		}
		return v, env.InForce, l.checkErase(op, env)
	}

	next := *l
	next.Head = op.Name
	next.Seq = op.Seq
	next.Updated = env.Now
	next.Recent = slices.Clone(l.Recent)
	next.Stack = l.undoable(env)

	pushed := EffectiveOperation{Op: op.Name, Act: op.Act, Seq: op.Seq, Time: env.Now, Signer: op.Signer, Base: l.RecordSeq}
	base = env.InForce
	if op.Act == Recover {
		next.Stack, v.undone, base, err = splitAtUndo(next.Stack, op, env)
		if err != nil {
			return Verified{}, nil, err
		}
		pushed.Base = v.undone[0].Base
		next.Status = Active
	} else if !base.Entitled(op.Signer) {
		return Verified{}, nil, Errorf(Forbidden, "%s is signed by %s: expected a key of the record's rotation key list",
			op.Act, op.Signer)
	}

	if next.Moves, err = l.movesAfter(op, env.Policy.Country); err != nil {
		return Verified{}, nil, err
	}
	if op.Act == Deactivate {
		next.Status = Deactivated
	} else {
		next.RecordSeq = op.Seq
	}

	pushed.Strong = base.Rank(op.Signer) == 0
	if !pushed.Strong {
		pushed.First = base.Rotation[0]
	}

	next.Stack = append(next.Stack, pushed)
	v.op = op
	v.next = next
	return v, base, nil
}

// undoable returns a copy of the operations on the stack that are within the recovery window. An operation that is exactly as old
// as the window is still within it.
func (l *Lineage) undoable(env Env) []EffectiveOperation {
	from := slices.IndexFunc(l.Stack, func(s EffectiveOperation) bool { return env.Now <= s.Time.Add(env.Policy.Window()) })
	if from < 0 {
		return nil
	}
	return slices.Clone(l.Stack[from:])
}

// splitAtUndo splits the stack into the operations before op.Undo and those that op undoes. It checks that op's signer outranks
// the signer of every undone operation, using the rotation keys of the record before op.Undo.
func splitAtUndo(stack []EffectiveOperation, op *Operation, env Env) (rest, undone []EffectiveOperation, base *Record, err error) {
	at := slices.IndexFunc(stack, func(s EffectiveOperation) bool { return s.Op == op.Undo })
	if at < 0 {
		return nil, nil, nil, Errorf(Forbidden, "cannot undo %s: an operation can be undone only if it still stands (was not "+
			"undone), is not the create operation, and is at most %v old", op.Undo, env.Policy.Window())
	}

	rest = stack[:at:at]
	undone = stack[at:]
	if base, err = env.RecordAt(undone[0].Base); err != nil {
		return nil, nil, nil, err
	}

	rank := base.Rank(op.Signer)
	if rank == len(base.Rotation) {
		return nil, nil, nil, Errorf(Forbidden, "the recover operation is signed by the wrong key, %s: "+
			"use a rotation key that the record had just before the operation being undone", op.Signer)
	}
	for _, s := range undone {
		if base.Rank(s.Signer) <= rank {
			return nil, nil, nil, Errorf(Forbidden, "the recover operation is signed by key %d of the rotation key list, "+
				"which is too weak: expected one stronger (listed earlier) than the key that signed %s, the operation to undo",
				rank+1, s.Op)
		}
	}
	return rest, undone, base, nil
}

// checkErase checks whether a record may be erased.
func (l *Lineage) checkErase(op *Operation, env Env) error {
	final := l.Updated.Add(env.Policy.Window())
	switch {
	case l.Kind != Passport:
		return Errorf(Forbidden, "erase: an organisation's record is public and cannot be erased")
	case l.Status != Deactivated:
		return Errorf(Forbidden, "erase: the record must be deactivated first")
	case !env.InForce.Entitled(op.Signer):
		return Errorf(Forbidden, "the erase operation is signed by %s: expected one of the record's last rotation keys",
			op.Signer)
	case env.Now <= final:
		return Errorf(Forbidden, "erase: too early, as the record must have been deactivated for more than %s: wait until %s",
			env.Policy.Window(), final.Time().Format(time.RFC3339))
	}
	return nil
}

// FinalAt returns the last millisecond at which a stronger key can still undo an operation of the record. The second result is
// false if no operation can be undone. The time may be in the past, so callers should display it only if it is ahead of their
// clock.
func (l *Lineage) FinalAt(recoveryWindow time.Duration) (Millis, bool) {
	for s := range l.outranked() {
		return s.Time.Add(recoveryWindow), true
	}
	return 0, false
}

// Undoable returns the operations that some key can still undo at the given time, oldest first. Undoing an operation may restore
// the record version that its Base identifies.
func (l *Lineage) Undoable(now Millis, recoveryWindow time.Duration) (operations []EffectiveOperation) {
	for s := range l.outranked() {
		if now <= s.Time.Add(recoveryWindow) {
			operations = append(operations, *s)
		}
	}
	slices.Reverse(operations)
	return operations
}

// OldestUndoable returns the first operation of Undoable, without building the list. ok is false if there is none.
func (l *Lineage) OldestUndoable(now Millis, recoveryWindow time.Duration) (oldest EffectiveOperation, ok bool) {
	for s := range l.outranked() {
		if now <= s.Time.Add(recoveryWindow) {
			oldest = *s
			ok = true
		}
	}
	return oldest, ok
}

// The method outranked yields the operations on the stack that some key could undo, newest first. It ignores the recovery window.
// Undoing an operation also undoes all later ones. An operation therefore cannot be undone if the strongest key of its base
// record has signed it, or has signed any later operation.
func (l *Lineage) outranked() iter.Seq[*EffectiveOperation] {
	return func(yield func(*EffectiveOperation) bool) {
		var signers []jws.Multikey // the signers of this and all later operations
		for i := len(l.Stack) - 1; i >= 0; i-- {
			s := &l.Stack[i]
			if !slices.Contains(signers, s.Signer) {
				signers = append(signers, s.Signer)
			}
			if !s.Strong && !slices.Contains(signers, s.First) && !yield(s) {
				return
			}
		}
	}
}

// checkAgainstState runs the checks that need the stored state. The record's kind must not change, retirement times must match
// the base record, and strand IDs must be unique, including among the stored disclosures. Call checkAgainstState only after the
// signature check, because its errors would reveal to anybody what the registry stores.
func (op *Operation) checkAgainstState(l *Lineage, base *Record, env Env) error {
	if op.Record == nil {
		return nil
	}
	if op.Record.Kind != l.Kind {
		return invalid("record.kind is %s: expected %s, since a record's kind cannot change", op.Record.Kind, l.Kind)
	}
	if err := op.Record.checkRetired(base, env.Now); err != nil {
		return err
	}

	ids := make(map[string]Digest)
	for _, k := range op.Record.Keys {
		ids[k.ID] = ""
	}
	for _, d := range op.Disclosures {
		ids[d.Strand.ID] = d.Digest
	}

	for _, digest := range op.Record.Strands {
		d, ok := env.Held(digest)
		if !ok {
			continue
		}
		if other, taken := ids[d.Strand.ID]; taken && other != digest {
			return invalid("record.strands: the strand of digest %s has id %q, which is also that of a key or another strand", digest, d.Strand.ID)
		}
		ids[d.Strand.ID] = digest
	}
	return nil
}

// checkRetired checks the keys' retirement times against the previous version of the record, which is nil for a create operation.
// A retirement time must not be in the future, and must not change once it is set. A recovery is compared with the version before
// the undone operations, so that a thief cannot retire the holder's keys permanently.
func (r *Record) checkRetired(before *Record, now Millis) error {
	for i, k := range r.Keys {
		if k.Retired != nil && *k.Retired > now.Unix() {
			return invalid("record.keys[%d].retired is %d, which is in the future: the registry's current time is %d",
				i, *k.Retired, now.Unix())
		}

		if before == nil {
			continue
		}
		at := slices.IndexFunc(before.Keys, func(b Key) bool { return b.Key == k.Key })
		if at < 0 || before.Keys[at].Retired == nil {
			continue
		}
		if k.Retired == nil || *k.Retired != *before.Keys[at].Retired {
			return invalid("record.keys[%d].retired: expected %d, since a retirement time never changes while the key is listed",
				i, *before.Keys[at].Retired)
		}
	}
	return nil
}

// checkIat checks that a signing time (iat) is within the policy's MaxClockSkew of the leader's clock. If clock is 0, it uses
// registry time instead. The clock is preferred because a fast clock pushes registry time ahead, and registry time can stay ahead
// long after the clock is corrected.
func checkIat(iat int64, clock, now Millis, p *Policy) error {
	if clock == 0 {
		clock = now
	}
	if d := iat - clock.Unix(); d > p.MaxClockSkew || -d > p.MaxClockSkew {
		return invalid("payload.iat is %d, but this signing time must be within %d s of the registry's clock, which reads %d: "+
			"check your clock and sign again", iat, p.MaxClockSkew, clock.Unix())
	}
	return nil
}

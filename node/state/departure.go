package state

import (
	"crypto/sha256"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// This file handles a passport that moves from this registry (the source) to another one:
//
//  1. The holder signs a transfer operation (checkTransfer).
//  2. When the transfer can no longer be undone, the source closes (freezes) the passport (closeIfFinal).
//  3. The source receives the proof that the passport has arrived (applyDeparture).
//  4. After keptAfterArrival, the source deletes all but a tombstone (purgeAway).
//
// A transfer can be undone during the recovery window, which the registry's policy sets. The source logs an entry when it closes
// the passport, and the destination logs an entry when the passport arrives.

// keptAfterArrival is how long the source keeps a passport's rows after it has received the proof of arrival.
const keptAfterArrival = 30 * 24 * time.Hour

// moveRow is the stored data of one move. The log entries for closing a passport and for its arrival hold only salted hashes. A
// proof of the move therefore needs the salts and texts in this row. At the source, only MovedSalt is set.
type moveRow struct {
	_           struct{} `cbor:",toarray"`
	MovedSalt   [32]byte
	Closing     []byte // proof.Closing as JSON
	Arrival     string // compact JWS
	ArrivedSalt [32]byte
	Position    uint64 // log position of the arrival, at the destination
}

// An awayRow exists for a passport that has rows here but does not reside here. Either the passport has left, or it is arriving
// and its history is being stored page by page (staged). The passport's rows are purged after the time in Until.
type awayRow struct {
	_      struct{} `cbor:",toarray"`
	Until  registry.Millis
	Chain  merkle.Hash // the source registry's hash chain for the history that is being staged
	Staged uint64      // number of history items staged so far
}

// loadAway returns the awayRow of a passport, or the zero awayRow if it has none.
func loadAway(r reader, of ref) (row awayRow, err error) {
	_, err = r.view(of.keyIn(spaceAway), func(v []byte) error { return decodeRow(v, &row) })
	return row, err
}

// setAway replaces a passport's awayRow, and reschedules the purge. If the new row is zero, the row is deleted.
func (a *applier) setAway(of ref, old, next awayRow) error {
	if err := a.w.del(dueKey(old.Until, purgeAway, of, nil)); err != nil {
		return err
	}
	if next.Until == 0 {
		return a.w.del(of.keyIn(spaceAway))
	}

	if err := a.schedule(next.Until, purgeAway, of); err != nil {
		return err
	}
	return a.w.setRow(of.keyIn(spaceAway), &next)
}

// checkTransfer rejects a transfer if the destination could not accept the passport. Only the leader calls it.
func checkTransfer(in inputs, op *registry.Operation, rec *record) error {
	if _, err := in.zone(op.To); err != nil {
		return err
	}
	if _, err := in.zone(in.policy.Country); err != nil {
		return err
	}

	// The destination needs the proof that the source has closed the passport, and limits the size of that proof. The proof
	// contains all versions of the source's policy. These versions may take at most half of the limit. The other half is reserved
	// for the log's signed checkpoint.
	policyBytes := 0
	for version := uint64(1); version <= in.counters.Policy; version++ {
		m, err := policyMessage(in, version)
		if err != nil {
			return err
		}
		policyBytes += len(m.Compact())
		if policyBytes > proof.MaxClosing/2 {
			return registry.Errorf(registry.Forbidden,
				"the passport cannot move: its proof must include all versions of this registry's policy, "+
					"and together they exceed the %d bytes that other registries accept",
				proof.MaxClosing/2)
		}
	}

	historyBytes := 0
	for seq := range op.Seq {
		row, err := operationAt(in, rec, seq)
		if err != nil {
			return err
		}
		historyBytes += len(row.Message.message().Compact())
		if historyBytes > registry.MaxMovingBytes {
			return registry.Errorf(registry.Forbidden,
				"the passport cannot move: its history has more than %d bytes, which no registry accepts",
				registry.MaxMovingBytes)
		}
	}
	return nil
}

// closeIfFinal closes a passport. It runs as a task, which is scheduled when a transfer is applied. The argument "due" is the
// task's key. closeIfFinal does nothing if the transfer was undone, and reschedules the task if the recovery window has grown.
func (a *applier) closeIfFinal(due []byte, of ref) error {
	rec, err := loadRecord(a.w, of.id())
	if err != nil {
		return err
	}
	if err := a.w.del(due); err != nil {
		return err
	}
	if rec == nil || !rec.lineage.Leaving() {
		return nil
	}

	window := a.pending.policy.Window()
	next, notFinal := rec.lineage.Close(a.now, window)
	if notFinal != nil {
		return a.schedule(rec.lineage.Updated.Add(window), closeMoved, of)
	}

	move := moveRow{MovedSalt: sha256.Sum256(slices.Concat(a.batch.Seed[:], of[:]))}
	rec.Lineage = lineageToRow(next)
	rec.Position = a.appendMoveEntry(registry.EntryMoved, &next, move.MovedSalt, rec.Op.Message.message())
	a.markChanged(of)
	if err := a.w.setRow(of.move(len(next.Moves)-1), &move); err != nil {
		return err
	}
	return a.w.setRow(of.key(), &rec.recordRow)
}

// appendMoveEntry appends the log entry which records that a passport was closed, or that it has arrived.
func (a *applier) appendMoveEntry(t registry.EntryType, l *registry.Lineage, salt [32]byte, m jws.Message) (position uint64) {
	return a.appendRow(logEntryRow{entry: LogEntry{Type: t, Subject: l.ID.Subject(), Seq: l.Seq, Time: a.now,
		Commitment: commitment(salt, m)}})
}

// The type departure is the content of a DepartureCommand. It states that a passport that was closed here has arrived in its new
// country.
type departure struct {
	_    struct{} `cbor:",toarray"`
	ID   registry.ID
	Name registry.OpID // name of the arrival statement
	Seq  uint64        // seq of the transfer operation
}

// loadClosed returns the closed passport that c names, and the command's result. The result is marked as a duplicate if the
// passport is already purged, or its purge is scheduled. A zero c.Seq is not checked, because the leader fills in that field from
// loadClosed's result.
func (c *departure) loadClosed(r reader) (*record, Result, error) {
	rec, err := loadRecord(r, c.ID)
	switch {
	case err != nil:
		return nil, Result{}, err
	case rec == nil:
		return nil, Result{}, notFound(c.ID)
	case rec.lineage.Status != registry.Moved || c.Seq != 0 && c.Seq != rec.lineage.Seq:
		return nil, Result{}, registry.Errorf(registry.Conflict, "%s has not been released by this registry for a move to "+
			"another country", c.ID)
	}

	away, err := loadAway(r, rec.ref)
	known := rec.Op == nil || away.Until != 0
	return rec, Result{ID: c.ID, Op: c.Name, Seq: rec.lineage.Seq, Position: rec.Position, Duplicate: known}, err
}

// checkDeparture validates a proof of arrival on the leader. It returns the command's content, or the result of a
// duplicate.
func checkDeparture(in inputs, arrival *registry.Arrival, o *bundledStatement) (*departure, *Result, error) {
	c := &departure{ID: arrival.Sub, Name: arrival.Name}
	rec, res, err := c.loadClosed(in)
	if err != nil || res.Duplicate {
		return nil, &res, err
	}

	if err := arrival.CheckSigner(rec.Rotation); err != nil {
		return nil, nil, err
	}

	// If the passport was registered in the destination before, that log already has leaves for it. Only additional leaves show
	// that the passport has arrived again.
	to := rec.lineage.LastMove().To
	before := uint64(0)
	for step := range rec.lineage.Steps() {
		if step.Country == to {
			before++
		}
	}

	there, err := o.prove(in, to, c.ID)
	if err == nil && there.Opening.Count <= before {
		err = registry.Errorf(registry.Conflict, "the attached proof shows that %s has not arrived in %s", c.ID, to)
	}
	c.Seq = res.Seq
	return c, nil, err
}

// applyDeparture schedules the deletion of the rows of a passport that has arrived in its new country.
func (a *applier) applyDeparture(c *departure) (Result, error) {
	rec, res, err := c.loadClosed(a.w)
	if err != nil || res.Duplicate {
		return res, err
	}
	return res, a.setAway(rec.ref, awayRow{}, awayRow{Until: a.now.Add(keptAfterArrival)})
}

// tombstoneMoved replaces the row of a closed passport by a tombstone that names its new country. It does nothing if
// rec is nil or a tombstone already.
func (a *applier) tombstoneMoved(rec *record) error {
	if rec == nil || rec.Op == nil {
		return nil
	}
	for i := range rec.Strands {
		if err := a.drop(rec.ref, rec.Strands[i].digest(), &rec.Strands[i]); err != nil {
			return err
		}
	}

	a.queueScrub(rec.ref.key())
	if err := a.removeSalt(rec.Op.Position); err != nil {
		return err
	}
	return a.w.setRow(rec.ref.key(), &recordRow{Lineage: rec.Lineage, Position: rec.Position})
}

// purgeAway runs the scheduled purge of a passport that does not reside here. The argument "due" is the task's key. purgeAway
// removes at most "budget" rows, and returns how much of the budget it used. It keeps the spaceStrand rows, which count each
// provider's statements about the passport. If the passport returns, the counting continues from these values.
func (a *applier) purgeAway(due []byte, of ref, budget int) (int, error) {
	rec, err := loadRecord(a.w, of.id())
	if err != nil {
		return 1, err
	}
	away, err := loadAway(a.w, of)
	if err != nil {
		return 1, err
	}

	if err := a.tombstoneMoved(rec); err != nil {
		return 1, err
	}
	away.Staged = 0 // an arrival that resumes during the purge must start from its first page
	if err := a.w.setRow(of.keyIn(spaceAway), &away); err != nil {
		return 1, err
	}

	spaces := slices.DeleteFunc(erasedSpaces(), func(s byte) bool { return s == spaceStrand })
	n, done, err := a.purge(due, of, spaces, budget)
	if done && err == nil {
		err = a.w.del(of.keyIn(spaceAway))
	}
	return n, err
}

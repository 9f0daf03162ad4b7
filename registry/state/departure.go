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

// This file is the donor's side of a move (DESIGN 14): it closes a passport, and later purges it.

// keptAfterArrival is how long a donor keeps a passport after it was shown the proof of its arrival.
const keptAfterArrival = 30 * 24 * time.Hour

// moveRow is a row of spaceMove: what the leaves of one move commit to. Their journal entries have no salts.
// At the donor, it has only MovedSalt.
type moveRow struct {
	_           struct{} `cbor:",toarray"`
	MovedSalt   [32]byte
	Closing     []byte // proof.Closing as JSON
	Arrival     string // compact JWS
	ArrivedSalt [32]byte
	Position    uint64 // of the arrival, at the recipient
}

// awayRow is a row of spaceAway. It says when the rows of a passport that does not live here are purged.
// The rows are left from an earlier stay, or are the staged part of its history.
type awayRow struct {
	_      struct{} `cbor:",toarray"`
	Until  registry.Millis
	Chain  merkle.Hash // of the history that is being staged, at its donor
	Staged uint64      // how many of its pieces are here
}

func loadAway(r reader, of ref) (row awayRow, err error) {
	_, err = r.view(of.keyIn(spaceAway), func(v []byte) error { return decodeRow(v, &row) })
	return row, err
}

// setAway replaces a row of spaceAway and its due row. The zero awayRow stands for none.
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

// checkTransfer refuses a transfer after which the passport could not arrive. Only proposers call it.
func checkTransfer(in inputs, op *registry.Operation, rec *record) error {
	if _, err := in.zone(op.To); err != nil {
		return err
	}
	if _, err := in.zone(in.policy.Country); err != nil {
		return err
	}
	// A closing has all policies, and so has each page of the bundle. The other half is for the checkpoint.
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

// closeIfFinal does the work that a transfer has scheduled. The transfer may have been undone since, or the
// recovery window may have grown.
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

func (a *applier) appendMoveEntry(t registry.EntryType, l *registry.Lineage, salt [32]byte, m jws.Message) (position uint64) {
	return a.appendRow(journalRow{entry: JournalEntry{Type: t, Subject: l.ID.Subject(), Seq: l.Seq, Time: a.now,
		Commitment: commitment(salt, m)}})
}

// departure is the command which says that a passport that was closed here has arrived.
type departure struct {
	_    struct{} `cbor:",toarray"`
	ID   registry.ID
	Name registry.OpID // of the arrival
	Seq  uint64        // of the transfer
}

// departed returns the closed passport that c is about, and the result of c. That is Known if nothing is left
// to do.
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
	return rec, Result{ID: c.ID, Op: c.Name, Seq: rec.lineage.Seq, Position: rec.Position, Known: known}, err
}

func checkDeparture(in inputs, arrival *registry.Arrival, o *bundledStatement) (*departure, *Result, error) {
	c := &departure{ID: arrival.Sub, Name: arrival.Name}
	rec, res, err := c.loadClosed(in)
	if err != nil || res.Known {
		return nil, &res, err
	}
	if err := arrival.CheckSigner(rec.Rotation); err != nil {
		return nil, nil, err
	}
	to := rec.lineage.LastMove().To
	before := uint64(0)
	for step := range rec.lineage.Steps() {
		if step.Country == to { // it may have lived there earlier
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

func (a *applier) applyDeparture(c *departure) (Result, error) {
	rec, res, err := c.loadClosed(a.w)
	if err != nil || res.Known {
		return res, err
	}
	return res, a.setAway(rec.ref, awayRow{}, awayRow{Until: a.now.Add(keptAfterArrival)})
}

// vacate makes a tombstone of a closed passport, which says where it has gone. rec can be nil.
func (a *applier) tombstoneMoved(rec *record) error {
	if rec == nil || rec.Op == nil {
		return nil
	}
	for i := range rec.Strands {
		if err := a.drop(rec.ref, rec.Strands[i].digest(), &rec.Strands[i]); err != nil {
			return err
		}
	}
	a.w.scrub(rec.ref.key())
	if err := a.removeSalt(rec.Op.Position); err != nil {
		return err
	}
	return a.w.setRow(rec.ref.key(), &recordRow{Lineage: rec.Lineage, Position: rec.Position})
}

// purgeAway removes up to budget rows of a passport that does not live here. The counts of its strands stay:
// if it comes back, their leaves go on from there.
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

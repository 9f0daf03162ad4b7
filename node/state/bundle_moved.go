package state

import (
	"encoding/json/v2"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// This file builds the proof bundle of a passport that has moved between countries. The passport's history is a sequence of
// steps. A step is an operation, the old registry's closing (freezing) of the passport, or the arrival at a new registry.
//
// Each step is a leaf in the Merkle log of the country where the step happened. A bundle proves the history only up to the seal
// that ends this registry's published log. The stored record may be newer than that seal.

// movedRecord adds the proof of a passport that has a transfer operation. sealed.Count is the number of the passport's leaves in
// this registry's published log. q.From is the number of history steps that the client already has, counted across all countries.
func (p *prover) movedRecord(rec *record, sealed merkle.Opening, q proof.Query) error {
	h := p.bundle.Record
	l := rec.lineage

	// Find the last step that the seal covers.
	var last registry.Step
	var stepsAnywhere, stepsHere uint64 // the number of steps up to and including "last": in all countries, and in this one
	for step := range l.Steps() {
		last = step
		stepsAnywhere++
		if step.Country == p.country {
			stepsHere++
			if stepsHere == sealed.Count {
				break
			}
		}
	}
	if last.Type == registry.EntryMoved {
		h.To = l.Moves[last.Move].To
	}

	purged := rec.Op == nil // the passport has left, and its history was deleted
	leftBeforeSeal := h.To != ""
	returnedSinceSeal := leftBeforeSeal && last.Move < rec.arrivals()

	switch {
	case purged && !leftBeforeSeal:
		return registry.Errorf(registry.Unavailable, "%s has moved after the newest published checkpoint, "+
			"so there is no proof of that yet: try again", rec.id)
	case purged || returnedSinceSeal: // prove only that the passport has left, without its history
		return nil
	case q.From > stepsAnywhere:
		return unknownEntries("from", q.From, stepsAnywhere)
	case q.From < stepsAnywhere:
		if err := p.policies(q.PolicyFrom); err != nil {
			return err
		}
		if err := p.steps(rec, q.From, stepsAnywhere); err != nil || h.More {
			return err
		}
		// For each complete move, the bundle needs the proof that the old registry closed the passport. last.Move counts from 0,
		// so it equals the number of moves that were complete before the last step. Add one if that step is an arrival.
		if last.Type == registry.EntryArrived {
			last.Move++
		}
		h.Closings = make([]proof.Closing, last.Move)
	}

	for n := range h.Closings {
		move, err := loadMove(p, rec.ref, n)
		if err != nil {
			return err
		}
		if err := json.Unmarshal(move.Closing, &h.Closings[n]); err != nil {
			return err
		}
		if err := p.step(); err != nil {
			return err
		}
	}
	return p.contents(rec, last.Seq, sealed, q)
}

// The method steps adds one page of a moved passport's history to the bundle. The argument "from" is the number of steps to skip,
// and "count" is the total number of steps, including the skipped ones.
func (p *prover) steps(rec *record, from, count uint64) error {
	p.bundle.Record.From = from
	var n uint64
	for step := range rec.lineage.Steps() {
		n++
		if n <= from {
			continue
		}
		if n > count || p.pageEnds() {
			break
		}
		e, err := p.stepEntry(rec, step)
		if err != nil {
			return err
		}
		p.add(e)
	}
	return nil
}

// stepEntry returns the signed object of a step, with the time and the salt of its leaf.
func (p *prover) stepEntry(rec *record, step registry.Step) (e proof.Entry, err error) {
	op, err := operationAt(p, rec, step.Seq)
	if err != nil {
		return e, err
	}
	e = proof.Entry{Time: op.Time, JWS: op.Message.message().Compact()}

	var move moveRow
	switch {
	case step.Type == registry.EntryMoved:
		move, err = loadMove(p, rec.ref, step.Move)
		e.Time = rec.lineage.Moves[step.Move].Closed
		e.Salt = move.MovedSalt
	case step.Type == registry.EntryArrived:
		move, err = loadMove(p, rec.ref, step.Move)
		e = proof.Entry{Time: rec.lineage.Moves[step.Move].Arrived, Salt: move.ArrivedSalt, JWS: move.Arrival}
	case rec.isCarried(step.Seq): // the step was accepted abroad, so its salt is not in this registry's log
		err = mustRead(p, rec.ref.salt(step.Seq), (*[32]byte)(&e.Salt))
	default:
		return p.entry(op.Position, e.JWS)
	}
	if err != nil {
		return e, err
	}
	return e, p.step()
}

package state

import (
	"encoding/json/v2"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// This file handles a passport that moves to this registry from another registry, which is called the source.
//
// A history can be too large for one Raft entry, so the leader verifies the whole history and then proposes it page by page.
// Applying a page writes its rows under their final keys; this is called staging. Reads cannot reach the staged rows until the
// last page is applied, which writes the record's own row.
//
// A move has three steps: the holder signs a transfer operation, the source closes (freezes) the passport, and the holder sends
// an arrival statement here, with the source's proof of the history. A passport can leave this registry and return later.

const (
	maxPageBytes   = 256 << 10      // limit for the encoded items of one page
	stagingTimeout = 24 * time.Hour // staged rows are purged if no further page arrives for this long

	// carriedPosition is the Position of an operation that another country accepted. Such an operation has no entry in this
	// registry's log.
	carriedPosition = math.MaxUint64
)

// arrivalPage is the content of an ArrivalCommand: one page of a passport's history. The page whose Last is set completes the
// arrival.
type arrivalPage struct {
	_     struct{} `cbor:",toarray"`
	ID    registry.ID
	Name  registry.OpID // name of the arrival statement
	Move  int           // number of the passport's earlier moves
	Chain merkle.Hash   // the history's hash chain in the source registry; it exposes a conflicting history
	From  uint64        // number of items in earlier pages
	Items []historyItem
	Last  *lastPage
}

// historyItem is one element of a history: either an operation with its salt, or an earlier move. N is the operation's
// seq or the move's number.
type historyItem struct {
	_    struct{} `cbor:",toarray"`
	N    uint64
	Op   *operationRow
	Salt [32]byte
	Move *moveRow
}

// lastPage holds the data that completes an arrival, in addition to the staged rows.
type lastPage struct {
	_        struct{}   `cbor:",toarray"`
	Lineage  lineageRow // a summary of the history at the time when the source registry closed the passport
	Moves    []lineageMove
	Transfer historyItem
	Move     moveRow // without ArrivedSalt and Position
	Strands  []importedStrand
}

// importedStrand is a strand (a part of the holder's data, stored by one provider) that arrives with its passport.
// Disclosure is the clear text that describes the strand.
type importedStrand struct {
	_          struct{} `cbor:",toarray"`
	Disclosure string
	Statement  string // the provider's last statement about the strand; empty if none is imported
}

// checkAllowed checks that the passport may arrive with this move. If the passport was registered here before, "rec" is its old
// record. The result "away" holds the staging progress. If the arrival is already complete, "known" is its original result.
func (c *arrivalPage) checkAllowed(in inputs) (rec *record, away awayRow, known *Result, err error) {
	rec, err = loadRecord(in, c.ID)
	if err != nil {
		return nil, away, nil, err
	}

	switch {
	case rec == nil && c.ID.Country() == in.policy.Country: // a later create of this ID would collide with the staged rows
		return nil, away, nil, registry.Errorf(registry.Conflict, "%s has never left this registry, so it cannot move back to it",
			c.ID)
	case rec == nil: // the passport has never been in this registry
	case rec.lineage.Status == registry.Erased:
		return nil, away, nil, registry.Errorf(registry.Gone, "%s was erased", c.ID)
	case rec.lineage.Status != registry.Moved || c.Move < len(rec.lineage.Moves):
		// The passport already resides here, or it has completed this move and left again. Both are errors, unless the request is
		// a retry of the arrival.
		known, err = knownArrival(in, rec, c.Name)
		if known == nil && err == nil {
			err = registry.Errorf(registry.Conflict, "the passport %s has arrived at this registry already, "+
				"so this move cannot be repeated", c.ID)
		}
		return nil, away, known, err
	}

	of, _ := refOf(c.ID)
	away, err = loadAway(in, of)
	if away.Chain != (merkle.Hash{}) && away.Chain != c.Chain {
		err = registry.Errorf(registry.Conflict, "another history of %s is already being moved here: "+
			"its old registry has released two different versions of the passport", c.ID)
	}
	return rec, away, nil, err
}

// knownArrival detects a duplicate. If the named arrival statement is the one that last brought the passport to this registry,
// knownArrival returns the original result. Otherwise it returns nil.
func knownArrival(r reader, rec *record, name registry.OpID) (*Result, error) {
	if rec == nil || rec.arrivals() == 0 {
		return nil, nil
	}
	if rec.lineage.Status == registry.Erased || rec.lineage.Status == registry.Moved {
		return nil, nil
	}

	n := rec.arrivals() - 1
	move, err := loadMove(r, rec.ref, n)
	if err != nil {
		return nil, err
	}
	m, _ := jws.Parse([]byte(move.Arrival), registry.MaxStatement)
	if registry.OpID(m.Name()) != name {
		return nil, nil
	}

	return &Result{Duplicate: true, ID: rec.id, Op: name, Seq: rec.lineage.Moves[n].Seq, Position: move.Position}, nil
}

// loadMove reads move number n of a passport, which must exist.
func loadMove(r reader, of ref, n int) (row moveRow, err error) {
	err = mustRead(r, of.move(n), &row)
	return row, err
}

// arrivals returns how many of the record's moves are complete.
func (rec *record) arrivals() int {
	if rec.lineage.LastMove().Arrived == 0 {
		return max(0, len(rec.lineage.Moves)-1)
	}
	return len(rec.lineage.Moves)
}

// isCarried reports whether the operation with the given seq was imported with the passport's last arrival.
func (rec *record) isCarried(seq uint64) bool {
	return rec.arrivals() > 0 && seq <= rec.lineage.Moves[rec.arrivals()-1].Seq
}

// checkArrival validates an arrival on the leader. It returns the next page to propose, or the original result of a
// duplicate. Lineage.Arrive and bundledStatement.prove list the kinds of error.
func checkArrival(in inputs, arrival *registry.Arrival, o *bundledStatement) (*arrivalPage, *Result, error) {
	rec, err := loadRecord(in, arrival.Sub)
	if err != nil {
		return nil, nil, err
	}
	if known, err := knownArrival(in, rec, arrival.Name); known != nil || err != nil {
		return nil, known, err
	}

	s, err := o.prove(in, arrival.From, arrival.Sub)
	switch {
	case err != nil:
		return nil, nil, err
	case s.History() == nil || o.bundle.Record == nil:
		return nil, nil, registry.Errorf(registry.Conflict,
			"the attached proof has no history of %s: "+
				"expected the history of a passport that its old registry has closed for a move",
			arrival.Sub)
	case arrival.Seal != registry.DigestOf(o.bundle.Seal.Root):
		return nil, nil, registry.Errorf(registry.Invalid, "the arrival statement's field 'seal' is %s: "+
			"it must match seal.root on the last page of the attached proof",
			arrival.Seal)
	}

	l := s.History().Lineage()
	if _, err := l.Arrive(arrival, in.env(s.History().InForce())); err != nil {
		return nil, nil, err
	}

	c := &arrivalPage{ID: l.ID, Name: arrival.Name, Move: len(l.Moves) - 1, Chain: s.Opening.Chain}
	rec, away, known, err := c.checkAllowed(in)
	if known != nil || err != nil {
		return nil, known, err
	}

	// If the passport was registered here before, the arriving history must extend the one that this registry has stored.
	if rec != nil && (rec.lineage.Seq > l.Seq || s.History().Operations()[rec.lineage.Seq].Operation.Name != rec.lineage.Head) {
		return nil, nil, registry.Errorf(registry.Conflict, "the history of %s is not the one that this registry had when the "+
			"passport moved abroad", l.ID)
	}

	items, last, err := historyItemsOf(s.History(), o.bundle)
	if err != nil {
		return nil, nil, err
	}
	last.Move.Arrival = string(arrival.Bytes())
	last.Strands, err = strandsToImport(in, s.History().InForce(), o.answer.Strands)
	if err != nil {
		return nil, nil, err
	}

	err = c.fill(items, last, away.Staged)
	return c, nil, err
}

// historyItemsOf converts the verified bundle of a closed passport into two results: the items to stage, and the last page.
func historyItemsOf(history *registry.Replay, b *proof.Bundle) (items []historyItem, last *lastPage, err error) {
	l := history.Lineage()
	operations := history.Operations()
	entries := b.Record.Entries
	// The bundle lists a closing proof for each earlier move, which shows that the source registry froze the passport. Build the
	// closing proof of the current move from the bundle's other proofs.
	closings := append(slices.Clip(b.Record.Closings),
		proof.Closing{Log: b.Log, Seal: b.Seal, Policy: *b.Policy, Map: b.Record.Map})

	// The bundle has one entry for each step of the history. A step is an operation, a source registry's closing of the passport,
	// or an arrival statement.
	for step := range l.Steps() {
		e := entries[0]
		entries = entries[1:]
		switch step.Type {
		case registry.EntryMoved:
			move := &moveRow{MovedSalt: e.Salt}
			move.Closing, err = json.Marshal(&closings[step.Move])
			if err != nil || len(move.Closing) > proof.MaxClosing {
				return nil, nil, registry.Errorf(registry.TooLarge,
					"the checkpoint and policies of the passport's old registry are too large: expected at most %d bytes",
					proof.MaxClosing)
			}
			items = append(items, historyItem{N: uint64(step.Move), Move: move})
		case registry.EntryArrived:
			// An arrival statement directly follows the step that closed the passport, and completes the item of the same move.
			move := items[len(items)-1].Move
			move.Arrival = e.JWS
			move.ArrivedSalt = e.Salt
		default:
			op := newOperationRow(operations[step.Seq].Operation, carriedPosition, e.Time)
			op.Undone = operations[step.Seq].Undone
			items = append(items, historyItem{N: step.Seq, Op: op, Salt: e.Salt})
		}
	}

	// The last two items are the transfer operation and the move that is being completed.
	n := len(items) - 2
	lineage := lineageToRow(*l)
	return items[:n], &lastPage{Lineage: lineage, Moves: lineage.Moves, Transfer: items[n], Move: *items[n+1].Move}, nil
}

// strandsToImport returns the proved strands in the order in which the record lists them, each with its provider's last
// statement.
//
// A statement is left out in two cases:
//   - It is dated in the future. Only a statement with a later date can replace it, so the provider could not change it before
//     that date.
//   - Its provider is registered here, and the statement is not valid under the provider's keys. Importing the statement would
//     make this registry serve the provider's endpoints for the strand.
func strandsToImport(in inputs, inForce *registry.Record, proved []proof.Strand) (all []importedStrand, _ error) {
	ids := map[string]bool{}
	for _, digest := range inForce.Strands {
		i := slices.IndexFunc(proved, func(s proof.Strand) bool { return s.Digest == digest })
		if i < 0 {
			continue
		}
		s := proved[i]

		if _, taken := inForce.Key(s.Strand.ID); taken || ids[s.Strand.ID] {
			return nil, registry.Errorf(registry.Invalid, "the attached proof has a strand with the id %q, "+
				"which is already used by a key or another strand of the passport",
				s.Strand.ID)
		}
		ids[s.Strand.ID] = true

		imported := importedStrand{Disclosure: s.Text}
		include := s.Last != nil && s.Last.Iat <= in.clock.Unix()+in.policy.MaxClockSkew
		if include && s.Strand.Provider.Country() == in.policy.Country {
			var err error
			include, err = validAfterImport(in, s.Last, s.How)
			if err != nil {
				return nil, err
			}
		}

		if include {
			imported.Statement = string(s.Last.Bytes())
		}
		all = append(all, imported)
	}
	return all, nil
}

// The method fill skips the items that are already staged, and adds as many of the rest as fit into the page. If all of them fit
// with room to spare, it sets c.Last to mark the page as the last one.
func (c *arrivalPage) fill(items []historyItem, last *lastPage, staged uint64) error {
	c.From = staged
	size := 0
	for _, p := range items[min(staged, uint64(len(items))):] {
		encoded, err := encodeRow(&p)
		size += len(encoded)
		if err != nil || size > maxPageBytes {
			return err
		}
		c.Items = append(c.Items, p)
	}

	encoded, err := encodeRow(last)
	if size == 0 || size+len(encoded) <= maxPageBytes {
		c.Last = last
	}
	return err
}

// errPartiallyStaged is the result of every page of an arrival except the last.
var errPartiallyStaged = registry.Errorf(registry.Unavailable, "the registry has stored only a part of the moving passport's history so "+
	"far: send the same request again to continue")

// applyArrivalPage stages a page. If the page is the last one, applyArrivalPage also completes the arrival. All checks that can
// reject the command come before the first write.
func (a *applier) applyArrivalPage(c *arrivalPage) (Result, error) {
	rec, away, known, err := c.checkAllowed(a.inputs())
	if known != nil || err != nil {
		return resultOf(known), err
	}

	if away.Staged != c.From { // a concurrent request for the same arrival has staged this page
		return Result{MorePages: true}, errPartiallyStaged
	}

	var parsed *parsedLastPage
	next := awayRow{Until: max(away.Until, a.now.Add(stagingTimeout)), Chain: c.Chain, Staged: c.From + uint64(len(c.Items))}
	if c.Last != nil {
		parsed, err = c.Last.parse(c.ID)
		if err != nil {
			return Result{}, &UnreadableCommandError{What: ArrivalCommand, Why: err.Error()}
		}
		*parsed.lineage, err = parsed.lineage.Arrive(parsed.arrival, a.inputs().env(parsed.record))
		if err != nil {
			return Result{}, err
		}
		next = awayRow{} // the passport resides here from now on; a zero awayRow cancels the purge of its staged rows
	}

	of, _ := refOf(c.ID)
	if err := a.tombstoneMoved(rec); err != nil {
		return Result{}, err
	}
	if err := a.setAway(of, away, next); err != nil {
		return Result{}, err
	}
	for _, p := range c.Items {
		if err := a.stage(of, p); err != nil {
			return Result{}, err
		}
	}

	if parsed == nil {
		return Result{MorePages: true}, errPartiallyStaged
	}
	return a.arrive(of, c.Last, parsed)
}

// The method stage writes the rows of one history item. If the passport was registered here before, they may overwrite its old
// rows.
func (a *applier) stage(of ref, p historyItem) error {
	if p.Op == nil {
		return a.w.setRow(of.move(int(p.N)), p.Move)
	}

	// This operation may already have a row from before the passport left. If so, remove the salt from that row's log entry now,
	// because an erasure could not find the entry once the row is overwritten.
	old := operationRow{Position: carriedPosition}
	if _, err := a.w.view(of.operation(p.N), func(v []byte) error { return decodeRow(v, &old) }); err != nil {
		return err
	}

	if p.N > 0 {
		name := registry.OpID(p.Op.Message.message().Name())
		if err := a.w.setRow(of.version(name), &p.N); err != nil {
			return err
		}
	}
	if err := a.removeSalt(old.Position); err != nil {
		return err
	}
	if err := a.w.setRow(of.operation(p.N), p.Op); err != nil {
		return err
	}
	return a.w.setRow(of.salt(p.N), &p.Salt)
}

// parsedLastPage is a lastPage with its signed objects parsed.
type parsedLastPage struct {
	lineage    *registry.Lineage
	record     *registry.Record
	arrival    *registry.Arrival
	strands    []registry.Disclosure
	statements []*registry.Acceptance // the statement for each strand, in the same order (nil if a strand has none)
}

// parse parses the signed objects of the page. id is the passport.
func (last *lastPage) parse(id registry.ID) (parsed *parsedLastPage, err error) {
	if last.Transfer.Op == nil || len(last.Moves) == 0 {
		return nil, errors.New("the moving passport's history has no transfer operation")
	}
	transfer, err := last.Transfer.Op.operation()
	if err != nil || transfer.Record == nil {
		return nil, fmt.Errorf("the moving passport's history does not end in a valid transfer operation: %v", err)
	}

	parsed = &parsedLastPage{record: transfer.Record}
	last.Lineage.Moves = last.Moves
	parsed.lineage, err = last.Lineage.lineage(id)
	if err != nil {
		return nil, err
	}

	for _, s := range last.Strands {
		d, err := registry.ReplayDisclosure(s.Disclosure)
		if err != nil {
			return nil, err
		}
		var statement *registry.Acceptance
		if s.Statement != "" {
			statement, err = registry.ParseAcceptance([]byte(s.Statement))
			if err != nil {
				return nil, err
			}
		}
		parsed.strands = append(parsed.strands, d)
		parsed.statements = append(parsed.statements, statement)
	}

	parsed.arrival, err = registry.ParseArrival([]byte(last.Move.Arrival))
	return parsed, err
}

// arrive writes the record's row, the arrival's log entry, and one more log entry for each imported statement.
func (a *applier) arrive(of ref, last *lastPage, parsed *parsedLastPage) (Result, error) {
	l := parsed.lineage
	move := &last.Move
	move.ArrivedSalt = a.salt(0)
	move.Position = a.appendMoveEntry(registry.EntryArrived, l, move.ArrivedSalt, parsed.arrival.Message())

	rec := &record{ref: of, id: l.ID, lineage: l, recordRow: recordRow{Lineage: lineageToRow(*l), Position: move.Position,
		Rotation: parsed.record.Rotation, Keys: keyRows(parsed.record.Keys), Op: last.Transfer.Op}}
	rec.Op.Position = move.Position

	for i, d := range parsed.strands {
		s, err := a.newDisclosure(rec, d)
		if err != nil {
			return Result{}, err
		}
		if acc := parsed.statements[i]; acc != nil {
			next := registry.AcceptanceState{Accepted: acc.Accepted, Iat: acc.Iat, Time: a.now, Count: 1}
			if s.Accepted != nil { // continue the numbering from when the passport was last registered here
				next.Count += s.Accepted.Count
			}
			if _, err := a.storeAcceptance(acc, of, s, next, byte(i+1)); err != nil {
				return Result{}, err
			}
		}
		rec.Strands = append(rec.Strands, *s)
	}

	a.markChanged(of)
	if err := a.w.setRow(of.salt(l.Seq), &last.Transfer.Salt); err != nil {
		return Result{}, err
	}
	if err := a.w.setRow(of.move(len(l.Moves)-1), move); err != nil {
		return Result{}, err
	}
	res := Result{ID: l.ID, Op: parsed.arrival.Name, Seq: l.Seq, Position: move.Position}
	return res, a.w.setRow(of.key(), &rec.recordRow)
}

package state

import (
	"bytes"
	"maps"
	"reflect"
	"slices"

	"github.com/dcann/dcann/internal/view"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// The type model is a simple reference implementation of the state. It uses Go maps and the rules of package registry. It
// implements the retention rule for disclosures without optimisations (see retainDisclosures).
type model struct {
	policy      *registry.Policy
	records     map[registry.ID]*modelRecord
	acceptances map[registry.OpID]bool // accepted statements, withdrawals included
	entries     []registry.EntryType
	last        registry.Millis
}

type modelRecord struct {
	lineage   *registry.Lineage
	ops       []*registry.Operation
	undone    map[uint64]bool
	disclosed map[registry.Digest]registry.Disclosure // the disclosures that the registry retains
	until     map[registry.Digest]registry.Millis     // expiry of each retained disclosure that is not in the current record
	strands   map[registry.Digest]*registry.AcceptanceState
	acc       registry.Accreditation
	orgStatus registry.OrgStatus
}

func (r *modelRecord) record(seq uint64) *registry.Record { return r.ops[seq].Record }

func (r *modelRecord) inForce() *registry.Record {
	if r.lineage.Status == registry.Erased {
		return nil
	}
	return r.record(r.lineage.RecordSeq)
}

// nextTime returns the registry time of the next entry, which is always later than that of the previous entry.
func (m *model) nextTime(now registry.Millis) registry.Millis { return max(now, m.last+1) }

// appendEntry appends a log entry, and returns its time.
func (m *model) appendEntry(typ registry.EntryType, now registry.Millis) registry.Millis {
	m.last = m.nextTime(now)
	m.entries = append(m.entries, typ)
	return m.last
}

// The method operation applies op to the model, and returns the result that the real store must return. The first result is true
// if op is a duplicate. A nil error means that op is accepted.
func (m *model) operation(op *registry.Operation, now registry.Millis) (known bool, err error) {
	r := m.records[op.ID]
	if r != nil {
		erased := r.lineage.Status == registry.Erased
		repeatsErasure := erased && op.Name == r.lineage.Head
		inHistory := !erased && op.Seq <= r.lineage.Seq && r.ops[op.Seq].Name == op.Name
		if repeatsErasure || inHistory {
			return true, nil
		}
	}

	env := registry.Env{
		Now:    m.nextTime(now),
		Policy: m.policy,
		Held:   func(registry.Digest) (d registry.Disclosure, ok bool) { return },
	}

	var l *registry.Lineage
	if r != nil {
		l = r.lineage
		env.InForce = r.inForce()
		env.RecordAt = func(seq uint64) (*registry.Record, error) { return r.record(seq), nil }
		env.Held = func(d registry.Digest) (registry.Disclosure, bool) {
			x, ok := r.disclosed[d]
			return x, ok && !r.expired(d, env.Now)
		}
	}

	v, err := l.Check(op, env)
	if err != nil {
		return false, err
	}
	m.appendEntry(actEntries[op.Act], now)

	// The operation is accepted, so update the record.
	next := v.Next()
	if r == nil {
		r = &modelRecord{
			undone:    map[uint64]bool{},
			disclosed: map[registry.Digest]registry.Disclosure{},
			until:     map[registry.Digest]registry.Millis{},
			strands:   map[registry.Digest]*registry.AcceptanceState{},
		}
		m.records[op.ID] = r
	}

	r.lineage = &next
	r.ops = append(r.ops, op)
	for _, s := range v.Undone() {
		r.undone[s.Seq] = true
	}

	if op.Act == registry.Erase {
		clear(r.disclosed)
		clear(r.strands)
		clear(r.until)
	}
	if op.Record != nil {
		m.retainDisclosures(r, op)
		if op.Record.Kind == registry.Organisation {
			m.updateOrgStatus(r)
		}
	}
	return false, nil
}

// retainDisclosures applies the retention rule: the registry keeps the disclosures of the current record, and of every earlier
// record that a recovery could still restore.
func (m *model) retainDisclosures(r *modelRecord, op *registry.Operation) {
	for d := range r.disclosed {
		if r.expired(d, m.last) {
			delete(r.disclosed, d)
			delete(r.until, d)
		}
	}

	for _, d := range op.Disclosures {
		r.disclosed[d.Digest] = d
	}

	for d := range r.disclosed {
		if slices.Contains(op.Record.Strands, d) {
			delete(r.until, d)
			continue
		}

		var until registry.Millis
		for i, s := range r.lineage.Stack {
			if m.canUndo(r, r.lineage.Stack[i:]) && slices.Contains(r.record(s.Base).Strands, d) {
				until = max(until, s.Time.Add(m.policy.Window()))
			}
		}

		r.until[d] = until
		if until == 0 {
			delete(r.disclosed, d)
			delete(r.until, d)
		}
	}
}

// canUndo reports whether the operations in stack can be undone. They can be undone if the record before them has a key that
// outranks every key that signed one of them.
func (m *model) canUndo(r *modelRecord, stack []registry.EffectiveOperation) bool {
	base := r.record(stack[0].Base)
	return !slices.ContainsFunc(stack, func(s registry.EffectiveOperation) bool { return base.Rank(s.Signer) == 0 })
}

// expired reports whether the retention of disclosure d has ended, because no recovery can restore it any more.
func (r *modelRecord) expired(d registry.Digest, now registry.Millis) bool {
	until, kept := r.until[d]
	return kept && until < now
}

// updateOrgStatus recomputes an organisation's status, and appends a log entry if the status has changed.
func (m *model) updateOrgStatus(r *modelRecord) {
	var named *registry.Record
	if r.acc.Status == registry.OrgActive {
		named = r.record(r.acc.Seq)
	}
	if st := r.acc.EffectiveStatus(r.inForce(), named); st != r.orgStatus {
		r.orgStatus = st
		m.entries = append(m.entries, orgStatusEntries[st]) // both log entries come from one Raft entry, so they have the same time
	}
}

// sweep drops the expired disclosures, as the store does with every Raft entry.
func (m *model) sweep(now registry.Millis) {
	for _, r := range m.records {
		for d, until := range r.until {
			if until < now {
				delete(r.until, d)
				delete(r.disclosed, d)
			}
		}
	}
}

// compare checks the store against the model: everything that a reader can see of each record, and the log.
func (m *model) compare(t failer, s *Store) {
	t.Helper()
	for id, r := range m.records {
		v, err := s.Record(id)
		must(t, err)
		l := r.lineage
		if v.Status != l.Status || v.Head != l.Head || v.Seq != l.Seq || v.Created != l.Created ||
			v.Updated != l.Updated || v.Kind != l.Kind {
			t.Fatalf("%s: %+v, want %+v", id, v, l)
		}
		if l.Status == registry.Erased {
			continue
		}

		final, _ := l.FinalAt(m.policy.Window())
		switch {
		case string(v.RecordJSON) != string(r.ops[l.RecordSeq].RecordJSON()):
			t.Fatalf("%s: RecordJSON = %v, want %v", id, string(v.RecordJSON), string(r.ops[l.RecordSeq].RecordJSON()))
		case v.FinalAt != final:
			t.Fatalf("%s: FinalAt = %v, want %v", id, v.FinalAt, final)
		}

		m.compareStrands(t, r, v)
		if o := v.Organisation; o != nil && (o.OrgStatus != r.orgStatus || o.Epoch != r.acc.Epoch) {
			t.Fatalf("%s: status %s, want %s", id, o.OrgStatus, r.orgStatus)
		}

		m.compareHistory(t, s, id, r)
		rec, err := loadRecord(committed{s.db}, id)
		must(t, err)
		if int(rec.Kept) != len(r.until) {
			t.Fatalf("%s: %d disclosures are kept, want %d", id, rec.Kept, len(r.until))
		}
	}

	entries, err := s.LogEntries(0, len(m.entries)+1)
	must(t, err)
	var types []registry.EntryType
	for _, e := range entries {
		types = append(types, e.Type)
	}

	if !slices.Equal(types, m.entries) {
		t.Fatalf("journal %v, want %v", types, m.entries)
	}
	compareSeals(t, entries)
}

// compareSeals checks that each seal holds the root of a map rebuilt from the log entries before it. It also checks each
// subject's sequence numbers.
func compareSeals(t failer, entries []LogEntry) {
	t.Helper()
	type counted struct {
		subject   registry.SubjectKey
		orgStatus bool
	}

	seqs := make(map[counted]uint64)
	openings := make(openingsByKey)
	for _, e := range entries {
		leaf, err := e.Leaf()
		must(t, err)
		if root, _, ok := leaf.AsSeal(); ok {
			m, err := merkle.BuildMap(int64(e.Position), openings.rows(), nil)
			must(t, err)
			if m.Root() != root {
				t.Fatalf("the seal at position %d names the root %s, want %s", e.Position, root, m.Root())
			}
			continue
		}

		c := counted{e.Subject, registry.EntryActive <= e.Type && e.Type <= registry.EntryPending}
		if e.Seq != seqs[c] {
			t.Fatalf("the entry at position %d, %s, has seq %d, want %d", e.Position, e.Type, e.Seq, seqs[c])
		}

		seqs[c]++
		openings[leaf.Subject()] = openings[leaf.Subject()].AfterLeaf(leaf)
	}
}

// openingsByKey maps each subject's key to its merkle.Opening.
type openingsByKey map[merkle.Key]merkle.Opening

func (o openingsByKey) rows() merkle.Rows {
	keys := slices.SortedFunc(maps.Keys(o), func(a, b merkle.Key) int { return bytes.Compare(a[:], b[:]) })
	return &sortedRows{openings: o, keys: keys}
}

// sortedRows implements merkle.Rows for one scan from the first key.
type sortedRows struct {
	openings openingsByKey
	keys     []merkle.Key
}

func (r *sortedRows) Seek(merkle.Key) (merkle.Key, merkle.Row, error) { return r.Next() }

func (r *sortedRows) Next() (k merkle.Key, row merkle.Row, err error) {
	if len(r.keys) == 0 {
		return k, nil, nil
	}
	k, r.keys = r.keys[0], r.keys[1:]
	return k, row.WithOpening(0, r.openings[k]), nil
}

// compareStrands checks that the view shows exactly the disclosed strands of the record in force, with their acceptances.
func (m *model) compareStrands(t failer, r *modelRecord, v *view.Record) {
	t.Helper()
	n := 0
	for _, d := range r.inForce().Strands {
		want, ok := r.disclosed[d]
		got, shown := disclosed(v, d)
		if shown != ok {
			t.Fatalf("%s: strand %s is shown %v, want %v", v.ID, d, shown, ok)
		}
		if ok && got.Text != want.Text {
			t.Fatalf("%s: strand %s has the disclosure %s, want %s", v.ID, d, got.Text, want.Text)
		}
		if ok && !reflect.DeepEqual(got.Acceptance, r.strands[d]) {
			t.Fatalf("%s: strand %s has the acceptance %+v, want %+v", v.ID, d, got.Acceptance, r.strands[d])
		}
		if ok {
			n++
		}
	}

	if n != len(v.Strands) {
		t.Fatalf("%s: %d strands, want %d", v.ID, len(v.Strands), n)
	}
}

// compareHistory checks each operation's name, whether it is undone, and which of its disclosures are still held.
func (m *model) compareHistory(t failer, s *Store, id registry.ID, r *modelRecord) {
	t.Helper()
	entries, more, err := s.RecordHistory(id, nil, len(r.ops)+1)
	must(t, err)
	if more || len(entries) != len(r.ops) {
		t.Fatalf("%s: history of %d, want %d", id, len(entries), len(r.ops))
	}

	for i, e := range entries {
		switch {
		case e.Operation.Name != r.ops[i].Name:
			t.Fatalf("%s, operation %d: Operation.Name = %v, want %v", id, i, e.Operation.Name, r.ops[i].Name)
		case e.Undone != r.undone[uint64(i)]:
			t.Fatalf("%s, operation %d: Undone = %v, want %v", id, i, e.Undone, r.undone[uint64(i)])
		}

		var held []registry.Digest
		for _, d := range e.Operation.Disclosures {
			held = append(held, d.Digest)
		}

		var want []registry.Digest
		if rec := r.ops[i].Record; rec != nil {
			for _, d := range rec.Strands {
				if _, ok := r.disclosed[d]; ok {
					want = append(want, d)
				}
			}
		}
		if !slices.Equal(held, want) {
			t.Fatalf("%s: operation %d shows %v, want %v", id, i, held, want)
		}
	}
}

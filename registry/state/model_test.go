package state

import (
	"bytes"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"pgregory.net/rapid"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// model is a simple reference implementation of the state (DESIGN 5 and 6). It uses Go maps, the rules of package
// registry, and the literal definition of which disclosures are retained.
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
	disclosed map[registry.Digest]registry.Disclosure // held
	until     map[registry.Digest]registry.Millis     // until when it is held, unless it is in force
	strands   map[registry.Digest]*registry.AcceptanceState
	acc       registry.Accreditation
	standing  registry.OrgStatus
}

func (r *modelRecord) record(seq uint64) *registry.Record { return r.ops[seq].Record }

func (r *modelRecord) inForce() *registry.Record {
	if r.lineage.Status == registry.Erased {
		return nil
	}
	return r.record(r.lineage.RecordSeq)
}

// nextTime returns the registry time of the next entry, which always rises.
func (m *model) nextTime(now registry.Millis) registry.Millis { return max(now, m.last+1) }

// appendEntry appends a journal entry, and returns its time.
func (m *model) appendEntry(typ registry.EntryType, now registry.Millis) registry.Millis {
	m.last = m.nextTime(now)
	m.entries = append(m.entries, typ)
	return m.last
}

// operation returns what the state must answer. A nil error means that the operation is accepted.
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
			m.updateStanding(r)
		}
	}
	return false, nil
}

// retainDisclosures applies the rule on disclosures. The registry holds those of the record in force, and those of the
// base of every operation that can still be undone.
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

// canUndo reports whether the base of the first operation in stack has a key that outranks all signers in
// stack.
func (m *model) canUndo(r *modelRecord, stack []registry.Standing) bool {
	base := r.record(stack[0].Base)
	return !slices.ContainsFunc(stack, func(s registry.Standing) bool { return base.Rank(s.Signer) == 0 })
}

// expired reports whether nothing can bring d back any more.
func (r *modelRecord) expired(d registry.Digest, now registry.Millis) bool {
	until, kept := r.until[d]
	return kept && until < now
}

// updateStanding recomputes an organisation's standing, and journals it if it has changed.
func (m *model) updateStanding(r *modelRecord) {
	var named *registry.Record
	if r.acc.Status == registry.OrgActive {
		named = r.record(r.acc.Seq)
	}
	if st := r.acc.Standing(r.inForce(), named); st != r.standing {
		r.standing = st
		m.entries = append(m.entries, standingEntries[st]) // in the same Raft entry, so at the same time
	}
}

// sweep does what every entry does: it drops the disclosures that are due.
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

// compare checks everything that a reader of each record can see, and the journal.
func (m *model) compare(t failer, s *Store) {
	t.Helper()
	for id, r := range m.records {
		v, err := s.Record(id)
		must(t, err)
		l := r.lineage
		if v.Status != l.Status || v.Head != l.Head || v.Seq != l.Seq || v.Created != l.Created || v.Updated != l.Updated || v.Kind != l.Kind {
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
		if o := v.Organisation; o != nil && (o.Standing != r.standing || o.Epoch != r.acc.Epoch) {
			t.Fatalf("%s: standing %s, want %s", id, o.Standing, r.standing)
		}
		m.compareHistory(t, s, id, r)
		rec, err := loadRecord(committed{s.db}, id)
		must(t, err)
		if int(rec.Kept) != len(r.until) {
			t.Fatalf("%s: %d disclosures are kept, want %d", id, rec.Kept, len(r.until))
		}
	}
	entries, err := s.Journal(0, len(m.entries)+1)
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

// compareSeals checks that every seal names the root of the map of all entries before it. It makes each of
// these maps from nothing but the entries. It also checks the numbers of each subject's entries (DESIGN 11).
func compareSeals(t failer, entries []JournalEntry) {
	t.Helper()
	type counted struct {
		subject  registry.SubjectKey
		standing bool
	}
	seqs := make(map[counted]uint64)
	openings := make(openingsByKey)
	for _, e := range entries {
		leaf, err := e.Leaf()
		must(t, err)
		if root, _, ok := leaf.Seal(); ok {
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
		openings[leaf.Subject()] = openings[leaf.Subject()].Next(leaf)
	}
}

// openingsByKey has the opening of each subject.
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
	return k, row.With(0, r.openings[k]), nil
}

func (m *model) compareStrands(t failer, r *modelRecord, v *View) {
	t.Helper()
	n := 0
	for _, d := range r.inForce().Strands {
		want, ok := r.disclosed[d]
		got, shown := v.Disclosed(d)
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

func (m *model) compareHistory(t failer, s *Store, id registry.ID, r *modelRecord) {
	t.Helper()
	entries, more, err := s.History(id, nil, len(r.ops)+1)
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

// actor does the same random acts to a fixture and to a model.
type actor struct {
	*fixture
	m           *model
	rt          *rapid.T
	people      []*person
	orgs        []*org
	spare       []registry.Disclosure  // strands to be placed
	operations  []*registry.Operation  // accepted, and candidates for a replay
	acceptances []*registry.Acceptance // likewise

	remembered provedSubjects // of a client that verifies all records at each checkpoint
}

func newActor(rt *rapid.T, fs vfs.FS) *actor {
	fx := fixtureOn(rt, openMem(rt, fs))
	// With a small sweep limit, due rows pile up.
	fx.store.writer.sweeps = rapid.SampledFrom([]int{1, 3, maxSweep}).Draw(rt, "sweeps")
	a := &actor{
		fixture:    fx,
		rt:         rt,
		remembered: provedSubjects{},
		m: &model{policy: fx.store.Policy(), records: map[registry.ID]*modelRecord{},
			acceptances: map[registry.OpID]bool{}, entries: []registry.EntryType{registry.EntryPolicy}, last: fx.store.LastTime()},
	}
	for _, name := range []string{"Vault", "Fault"} {
		o := &org{person: *newPerson(rt), signKey: testkit.Key(), name: name, url: "https://vault.example/"}
		a.orgs = append(a.orgs, o)
		a.send(&o.person, fx.signOp(&o.person, registry.Create, firstKey, noUndo, o.orgRecord()))
	}
	return a
}

// openReplica opens a store that sweeps as many rows per entry as the actor's. It brings the log and the map up
// to date in small steps.
func (a *actor) openReplica(fs vfs.FS) *Store {
	s := openMem(a.rt, fs)
	s.writer.sweeps = a.store.writer.sweeps
	s.chunk = 3
	return s
}

// send applies op to both and compares the verdicts. Half of the time, op is checked first, as a leader does.
// Otherwise it is applied right away, as if it came from a leader with another state. Then there may be a
// seal before it in the same entry, or after it.
func (a *actor) send(p *person, op *registry.Operation) {
	a.rt.Helper()
	at := a.m.nextTime(a.now)
	checked := rapid.Bool().Draw(a.rt, "checked")
	before := !checked && rapid.IntRange(0, 3).Draw(a.rt, "seal before") == 0
	after := !checked && rapid.IntRange(0, 3).Draw(a.rt, "seal after") == 0
	if before {
		a.m.entries = append(a.m.entries, registry.EntrySeal)
	}
	known, want := a.m.operation(op, a.now)
	var r Result
	var err error
	if checked {
		r, err = a.submitOp(op)
		if known || want != nil {
			r.Err = err // no entry was made, so nothing was swept
		} else {
			a.m.sweep(at)
		}
	} else {
		r = a.proposeSealed(before, after, Command{Type: OperationCommand, Bytes: op.Bytes()})
		if after && !before {
			a.m.entries = append(a.m.entries, registry.EntrySeal)
		}
		if before || after {
			a.m.last = at
		}
		a.m.sweep(at)
	}
	if err == nil {
		err = r.Err
	}
	if registry.KindOf(err) != registry.KindOf(want) || r.Known != known || (err == nil) != (want == nil) {
		a.rt.Fatalf("%s by %s: %v (known %v), want %v (known %v)", op.Act, op.Signer, err, r.Known, want, known)
	}
	if err == nil && !known && p != nil {
		p.id = op.ID
		p.head = op.Name
		p.seq = op.Seq
		p.last = op
		a.operations = append(a.operations, op)
	}
}

// proposeSealed applies a command as one entry with a seal before it, after it, or both. The second seal of
// an entry is refused.
func (a *actor) proposeSealed(before, after bool, c Command) Result {
	a.rt.Helper()
	seal := SealProposal().Command()
	commands := []Command{c}
	if before {
		commands = []Command{seal, c}
	}
	if after {
		commands = append(commands, seal)
	}
	results := a.propose(commands...)
	if before {
		must(a.rt, results[0].Err)
		results = results[1:]
	}
	if after && (results[1].Err != nil) != before {
		a.rt.Fatalf("seal after the command: got error %v, want refused: %t", results[1].Err, before)
	}
	return results[0]
}

// seal seals the journal.
func (a *actor) seal() {
	at := a.m.nextTime(a.now)
	r := a.propose(SealProposal().Command())[0]
	must(a.rt, r.Err)
	if r.Position != uint64(len(a.m.entries)) {
		a.rt.Fatalf("a seal at position %d, want %d", r.Position, len(a.m.entries))
	}
	a.m.appendEntry(registry.EntrySeal, a.now)
	a.m.sweep(at)
}

// nextPolicy puts another version of the policy in force.
func (a *actor) nextPolicy() {
	at := a.m.nextTime(a.now)
	next := *a.m.policy
	next.Version++
	_, err := a.submitPolicy(next, a.accreditationKey)
	must(a.rt, err)
	a.m.policy = &next
	a.m.appendEntry(registry.EntryPolicy, a.now)
	a.m.sweep(at)
}

// oneOf draws the number of an element, so that a failing history is printed briefly.
func oneOf[T any](t *rapid.T, from []T, label string) T {
	return from[rapid.IntRange(0, len(from)-1).Draw(t, label)]
}

// pick draws an existing holder, or returns nil if a new one should be created.
func (a *actor) pick() *person {
	if len(a.people) == 0 || len(a.people) < 6 && rapid.IntRange(0, 4).Draw(a.rt, "new") == 0 {
		return nil
	}
	return oneOf(a.rt, a.people, "person")
}

// drawStrands draws old and new strands, and which of their disclosures to send.
func (a *actor) drawStrands(p *person) (ds []registry.Digest, sent []registry.Disclosure) {
	pool := a.spare
	for i := range rapid.IntRange(0, 3).Draw(a.rt, "strands") {
		var d registry.Disclosure
		if len(pool) > 0 && rapid.IntRange(0, 2).Draw(a.rt, "again") > 0 {
			d = oneOf(a.rt, pool, "strand")
		} else {
			d = a.newStrand(fmt.Sprintf("s%d", len(a.spare)%7), a.orgs[i%2].id)
			a.spare = append(a.spare, d)
		}
		if slices.Contains(ds, d.Digest) {
			continue
		}
		ds = append(ds, d.Digest)
		clash := slices.ContainsFunc(sent, func(x registry.Disclosure) bool { return x.Strand.ID == d.Strand.ID })
		if !clash && rapid.IntRange(0, 3).Draw(a.rt, "send") > 0 {
			sent = append(sent, d)
		}
	}
	return ds, sent
}

// createRandomPassport creates a passport with three rotation keys.
func (a *actor) createRandomPassport() {
	p := newPerson(a.rt)
	p.keys = append(p.keys, testkit.Key())
	ds, sent := a.drawStrands(p)
	a.send(p, a.signOp(p, registry.Create, firstKey, noUndo, p.record(ds...), sent...))
	a.people = append(a.people, p)
}

// act sends a random operation on a passport. It need not be valid.
func (a *actor) act() {
	p := a.pick()
	if p == nil {
		a.createRandomPassport()
		return
	}
	k := rapid.IntRange(0, len(p.keys)-1).Draw(a.rt, "key")
	switch rapid.IntRange(0, 9).Draw(a.rt, "act") {
	case 0:
		a.send(p, a.signOp(p, registry.Deactivate, k, noUndo, nil))
	case 1:
		a.send(p, a.signOp(p, registry.Erase, k, noUndo, nil))
	case 2, 3, 4:
		undo := p.head
		if l := a.m.records[p.id].lineage; len(l.Stack) > 0 {
			undo = oneOf(a.rt, l.Stack, "undo").Op
		}
		ds, sent := a.drawStrands(p)
		a.send(p, a.signOp(p, registry.Recover, k, undo, p.record(ds...), sent...))
	default:
		ds, sent := a.drawStrands(p)
		r := p.record(ds...)
		if rapid.IntRange(0, 5).Draw(a.rt, "rotate") == 0 { // the weaker keys make themselves stronger
			slices.Reverse(r.Rotation)
		}
		a.send(p, a.signOp(p, registry.Update, k, noUndo, r, sent...))
	}
}

// expireDisclosures removes all strands from some passports, with their weakest keys. It lets time pass until the
// disclosures are due. Then it sends a few of them again at once, while others still wait for the sweep.
func (a *actor) expireDisclosures() {
	a.createRandomPassport()
	a.createRandomPassport()
	for _, p := range a.people[max(0, len(a.people)-3):] {
		a.accept(p)
		a.send(p, a.signOp(p, registry.Update, len(p.keys)-1, "", p.record()))
	}
	a.now += window + 1000
	for range rapid.IntRange(0, 3).Draw(a.rt, "again") {
		a.sendAgain()
	}
}

// sendAgain places strands of a passport again, with their disclosures. It chooses strands that have been
// accepted or withdrawn.
func (a *actor) sendAgain() {
	if len(a.people) == 0 {
		return
	}
	p := oneOf(a.rt, a.people, "person")
	var sent []registry.Disclosure
	for _, d := range a.spare {
		clash := slices.ContainsFunc(sent, func(x registry.Disclosure) bool { return x.Strand.ID == d.Strand.ID })
		if a.m.records[p.id].strands[d.Digest] != nil && !clash {
			sent = append(sent, d)
		}
	}
	a.send(p, a.signOp(p, registry.Update, firstKey, noUndo, p.record(sortedDigests(sent)...), sent...))
}

// actOrg renames or recovers an organisation, or sends a status or an acceptance for it.
func (a *actor) actOrg() {
	o := oneOf(a.rt, a.orgs, "org")
	switch rapid.IntRange(0, 3).Draw(a.rt, "orgact") {
	case 0:
		o.name = strings.ToUpper(o.name)
		if rapid.Bool().Draw(a.rt, "rename") {
			o.name = "Vault"
		}
		a.send(&o.person, a.signOp(&o.person, registry.Update, rapid.IntRange(0, 1).Draw(a.rt, "key"), "", o.orgRecord()))
	case 1:
		if l := a.m.records[o.id].lineage; len(l.Stack) > 0 {
			a.send(&o.person, a.signOp(&o.person, registry.Recover, firstKey, oneOf(a.rt, l.Stack, "undo").Op, o.orgRecord()))
		}
	case 2:
		a.sendStatus(o)
	default:
		a.sendAcceptance(o)
	}
}

func (a *actor) sendStatus(o *org) {
	st := rapid.SampledFrom([]registry.OrgStatus{
		registry.OrgActive, registry.OrgActive, registry.OrgSuspended,
	}).Draw(a.rt, "status")
	msg, err := registry.StatusContent{Sub: o.id, Head: o.head, Status: st, Epoch: 1, Iat: a.now.Unix()}.Sign(a.accreditationKey)
	must(a.rt, err)
	s, err := registry.ParseStatus([]byte(msg.Compact()))
	must(a.rt, err)
	r := a.m.records[o.id]
	at := a.m.nextTime(a.now)
	next, want := r.acc.Check(s, registry.StatusEnv{
		Now:     a.m.nextTime(a.now),
		Policy:  a.m.policy,
		Lineage: r.lineage,
		InForce: r.inForce(),
		Named: func(op registry.OpID) (uint64, *registry.Record, error) {
			return r.lineage.Seq, r.ops[r.lineage.Seq].Record, nil
		},
	})
	res, err := a.submit(a.store.Check(s, a.now))
	if res.Known {
		return
	}
	if registry.KindOf(err) != registry.KindOf(want) {
		a.rt.Fatalf("status: %v, want %v", err, want)
	}
	if err == nil {
		r.acc, r.standing = next, next.Status
		a.m.appendEntry(standingEntries[st], a.now)
		a.m.sweep(at)
	}
}

// sendAcceptance has o sign for a random strand, which is often not its own.
func (a *actor) sendAcceptance(o *org) {
	if len(a.people) == 0 || len(a.spare) == 0 {
		return
	}
	p, d := oneOf(a.rt, a.people, "of"), oneOf(a.rt, a.spare, "strand")
	a.applyAcceptance(o, a.signAcceptance(o, p.id, d.Digest, rapid.Bool().Draw(a.rt, "accept")))
}

// accept has the right provider accept or withdraw a strand that p shows.
func (a *actor) accept(p *person) {
	v := a.record(p.id)
	if len(v.Strands) == 0 {
		return
	}
	s := oneOf(a.rt, v.Strands, "shown")
	o := a.orgs[slices.IndexFunc(a.orgs, func(o *org) bool { return o.id == s.Strand.Provider })]
	a.applyAcceptance(o, a.signAcceptance(o, p.id, s.Digest, rapid.Bool().Draw(a.rt, "accept")))
}

// applyAcceptance submits an acceptance to the store and to the model, and compares the results.
func (a *actor) applyAcceptance(o *org, acc *registry.Acceptance) {
	r := a.m.records[acc.Sub]
	env := registry.AcceptanceEnv{
		Now:            a.m.nextTime(a.now),
		Policy:         a.m.policy,
		Passport:       r.lineage,
		Provider:       a.m.records[o.id].lineage,
		ProviderRecord: a.m.records[o.id].inForce(),
	}
	if x, ok := r.disclosed[acc.Strand]; ok && slices.Contains(r.inForce().Strands, acc.Strand) {
		env.Strand = &x.Strand
	}
	at := a.m.nextTime(a.now)
	next, want := r.strands[acc.Strand].Check(acc, env)
	res, err := a.submit(a.store.Check(acc, a.now))
	if known := a.m.acceptances[acc.Name] && r.lineage.Status != registry.Erased; res.Known != known {
		a.rt.Fatalf("acceptance: known %v, want %v", res.Known, known)
	}
	if res.Known {
		return
	}
	if registry.KindOf(err) != registry.KindOf(want) {
		a.rt.Fatalf("acceptance: %v, want %v", err, want)
	}
	if err == nil {
		if res.Seq != next.Count-1 {
			a.rt.Fatalf("acceptance has seq %d in the journal, want %d", res.Seq, next.Count-1)
		}
		r.strands[acc.Strand] = &next
		a.m.acceptances[acc.Name] = true
		a.acceptances = append(a.acceptances, acc)
		typ := registry.EntryWithdrawn
		if next.Accepted {
			typ = registry.EntryAccepted
		}
		a.m.appendEntry(typ, a.now)
		a.m.sweep(at)
	}
}

// advanceClock advances the clock, often to around the end of a recovery window.
func (a *actor) advanceClock() {
	a.now += rapid.SampledFrom([]registry.Millis{
		0, 1, 10, 1000, hourMillis, 10 * hourMillis, window, window + 1, window - 10,
	}).Draw(a.rt, "pass")
}

// replay submits an earlier operation and an earlier acceptance again.
func (a *actor) replay() {
	if len(a.operations) > 0 {
		a.send(nil, oneOf(a.rt, a.operations, "old"))
	}
	if len(a.acceptances) > 0 {
		acc := oneOf(a.rt, a.acceptances, "said")
		a.applyAcceptance(a.orgs[slices.IndexFunc(a.orgs, func(o *org) bool { return o.id == acc.Iss })], acc)
	}
}

func (a *actor) tick() {
	at := a.m.nextTime(a.now)
	a.propose(TickProposal().Command())
	a.m.sweep(at)
}

// sweepUntilDone proposes ticks until no disclosure is due.
func (a *actor) sweepUntilDone() {
	a.tick()
	for a.store.DueTick(a.m.nextTime(a.now)) {
		a.tick()
	}
}

// runRandomHistory runs a random history. Actions that are listed several times are drawn more often.
func (a *actor) runRandomHistory() {
	a.rt.Repeat(map[string]func(*rapid.T){
		"act":   func(*rapid.T) { a.act() },
		"act2":  func(*rapid.T) { a.act() },
		"act3":  func(*rapid.T) { a.act() },
		"due":   func(*rapid.T) { a.expireDisclosures() },
		"again": func(*rapid.T) { a.sendAgain() },
		"org":   func(*rapid.T) { a.actOrg() },
		"org2":  func(*rapid.T) { a.actOrg() },
		"pass":  func(*rapid.T) { a.advanceClock() },
		"old":   func(*rapid.T) { a.replay() },
		"idle":  func(*rapid.T) { a.tick() },
		"seal":  func(*rapid.T) { a.seal() },
		"prove": func(*rapid.T) { a.publishAndProve() },
		"rules": func(*rapid.T) { a.nextPolicy() },
	})
}

// The state after a random history agrees with the model, and the content hash agrees with a scan. The same
// entries give the same bytes when they are cut into other batches and commits.
func TestStateMatchesModelOnRandomHistories(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(rt *rapid.T) {
		a := newActor(rt, vfs.NewMem())
		defer a.store.Close()
		a.runRandomHistory()
		a.sweepUntilDone()
		a.m.compare(rt, a.store)
		a.checkIntegrity()
		want := dump(rt, a.store)

		other := a.openReplica(vfs.NewMem())
		defer other.Close()
		other.writer.limit = rapid.SampledFrom([]int{0, 5000, maxOverlay}).Draw(rt, "limit")
		for rest := a.log; len(rest) > 0; {
			n := rapid.IntRange(1, len(rest)).Draw(rt, "cut")
			_, err := other.ApplyBatch(rest[:n])
			must(rt, err)
			rest = rest[n:]
		}
		wantSameDump(rt, "other batches", dump(rt, other), want)
		wantSameTrees(rt, other, a.store)
		must(rt, other.VerifyContent(t.Context()))
		checkCounts(rt, other)
		a.m.compare(rt, other)
	})
}

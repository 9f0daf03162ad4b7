package state

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"pgregory.net/rapid"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
)

// This file generates random histories, and compares the store with the model of model_test.go.

// actor applies the same random actions to a fixture and to a model.
type actor struct {
	*fixture
	m           *model
	rt          *rapid.T
	people      []*person
	orgs        []*org
	spare       []registry.Disclosure  // strands that operations may add to a passport
	operations  []*registry.Operation  // accepted operations, which may be replayed
	acceptances []*registry.Acceptance // accepted statements, which may be replayed

	remembered provedSubjects // what a client has proved so far; that client verifies all records at each checkpoint
}

// newActor returns an actor whose store and model both have a policy and two organisations.
func newActor(rt *rapid.T, fs vfs.FS) *actor {
	fx := fixtureOn(rt, openMem(rt, fs))

	// A small sweep limit lets a backlog of expired rows build up.
	fx.store.writer.sweeps = rapid.SampledFrom([]int{1, 3, maxSweep}).Draw(rt, "sweeps")
	a := &actor{
		fixture:    fx,
		rt:         rt,
		remembered: provedSubjects{},
		m: &model{
			policy:      fx.store.Policy(),
			records:     map[registry.ID]*modelRecord{},
			acceptances: map[registry.OpID]bool{},
			entries:     []registry.EntryType{registry.EntryPolicy},
			last:        fx.store.LastLogEntryTime(),
		},
	}

	for _, name := range []string{"Vault", "Fault"} {
		o := &org{person: *newPerson(rt), signKey: testkit.Key(), name: name, url: "https://vault.example/"}
		a.orgs = append(a.orgs, o)
		a.send(&o.person, fx.signOp(&o.person, registry.Create, firstKey, noUndo, o.orgRecord()))
	}
	return a
}

// openReplica opens a store with the same sweep limit as the actor's. The store updates its Merkle trees in small chunks.
func (a *actor) openReplica(fs vfs.FS) *Store {
	s := openMem(a.rt, fs)
	s.writer.sweeps = a.store.writer.sweeps
	s.chunk = 3
	return s
}

// send applies op to the store and to the model, and compares the results. Half of the time, op is checked first, as on a leader.
// The rest of the time, op is applied unchecked, as if it came from a leader with a different state. An unchecked op may be
// preceded or followed by a seal in the same Raft entry.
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
			r.Err = err // a duplicate or a rejected operation is not proposed, so no sweep ran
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
	if registry.KindOf(err) != registry.KindOf(want) || r.Duplicate != known || (err == nil) != (want == nil) {
		a.rt.Fatalf("%s by %s: %v (known %v), want %v (known %v)", op.Act, op.Signer, err, r.Duplicate, want, known)
	}
	if err == nil && !known && p != nil {
		p.id = op.ID
		p.head = op.Name
		p.seq = op.Seq
		p.last = op
		a.operations = append(a.operations, op)
	}
}

// proposeSealed applies a Raft entry that holds a command and one or two seals: before the command, after it, or both. It checks
// that a second seal in the entry is rejected.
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

// The method seal appends a seal to the store's log and to the model's log.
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

// nextPolicy submits the next version of the policy.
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

// oneOf draws a random element. It draws the index rather than the value, so that rapid's report of a failure stays short.
func oneOf[T any](t *rapid.T, from []T, label string) T {
	return from[rapid.IntRange(0, len(from)-1).Draw(t, label)]
}

// The method pick draws an existing holder, or returns nil if the caller should create a new one.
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
		if rapid.IntRange(0, 5).Draw(a.rt, "rotate") == 0 { // reverse the keys' ranking
			slices.Reverse(r.Rotation)
		}
		a.send(p, a.signOp(p, registry.Update, k, noUndo, r, sent...))
	}
}

// expireDisclosures removes all strands from some passports, signing with each passport's weakest key. It advances the clock
// until the strands' disclosures expire. Then it immediately resends a few of the disclosures, before the sweep has deleted all
// of them.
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

// sendAgain updates a passport to include strands that their provider accepted or withdrew earlier, and resends their
// disclosures.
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

// sendStatus accredits or suspends o in the store and in the model, and compares the results.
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

	res, err := a.submit(a.store.ValidateAndBuildProposal(s, a.now))
	if res.Duplicate {
		return
	}
	if registry.KindOf(err) != registry.KindOf(want) {
		a.rt.Fatalf("status: %v, want %v", err, want)
	}
	if err == nil {
		r.acc, r.orgStatus = next, next.Status
		a.m.appendEntry(orgStatusEntries[st], a.now)
		a.m.sweep(at)
	}
}

// sendAcceptance makes o sign a statement about a random strand, which often belongs to another provider.
func (a *actor) sendAcceptance(o *org) {
	if len(a.people) == 0 || len(a.spare) == 0 {
		return
	}
	p, d := oneOf(a.rt, a.people, "of"), oneOf(a.rt, a.spare, "strand")
	a.applyAcceptance(o, a.signAcceptance(o, p.id, d.Digest, rapid.Bool().Draw(a.rt, "accept")))
}

// accept picks one of p's visible strands, and makes its provider accept or withdraw it.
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
	res, err := a.submit(a.store.ValidateAndBuildProposal(acc, a.now))
	if known := a.m.acceptances[acc.Name] && r.lineage.Status != registry.Erased; res.Duplicate != known {
		a.rt.Fatalf("acceptance: known %v, want %v", res.Duplicate, known)
	}
	if res.Duplicate {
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

// The method tick applies an entry with no other purpose than to run a sweep, which deletes the expired disclosures.
func (a *actor) tick() {
	at := a.m.nextTime(a.now)
	a.propose(TickProposal().Command())
	a.m.sweep(at)
}

// sweepUntilDone proposes ticks until no disclosure is due.
func (a *actor) sweepUntilDone() {
	a.tick()
	for a.store.IsTickDue(a.m.nextTime(a.now)) {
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

// The state after a random history agrees with the model, and the content hash agrees with a scan. The same Raft entries produce
// the same bytes, no matter how the entries are split into batches and commits.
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

		// A second store applies the same Raft log in random batches.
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

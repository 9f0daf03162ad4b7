package state

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

const untilFinal = registry.DefaultRecoveryWindow + time.Minute

// transferOf signs a transfer with the second key, which the first can undo.
func (w *world) transferOf(p *person, to registry.Country) *registry.Operation {
	op, err := registry.Content{Act: registry.Transfer, ID: p.id, Prev: p.head, Seq: p.seq + 1, Iat: w.now.Unix(), To: to,
		Record: p.last.Record}.Sign(p.keys[1])
	must(w.t, err)
	return op
}

// arrivalOf returns the arrival of p from this country, with the bundle of a record that is usually p.
func (w *world) arrivalOf(p *person, bundleOf registry.ID, known ...registry.Disclosure) []byte {
	b, pages := w.pages(bundleOf, proof.Query{Disclosures: known})
	return proof.Attach(w.signArrival(p, b), pages)
}

func (w *world) signArrival(p *person, b *proof.Bundle) string {
	m, err := registry.ArrivalContent{Sub: p.id, From: w.country, Seal: registry.DigestOf(b.Seal.Root),
		Iat: w.now.Unix()}.Sign(p.keys[1])
	must(w.t, err)
	return m.Compact()
}

// private asks for all strands of p.
func (w *world) private(p *person) (*View, error) {
	m, err := registry.AskContent{Iss: p.id, Aud: w.country, Iat: w.now.Unix()}.Sign(p.keys[1])
	must(w.t, err)
	ask, err := registry.ParseAsk([]byte(m.Compact()))
	must(w.t, err)
	return w.s.Private(ask, w.now)
}

func (n *network) close(p *person, from, to *world) {
	n.t.Helper()
	from.do(p, from.transferOf(p, to.country))
	n.pass(untilFinal)
	n.pass(time.Second)
}

func (n *network) move(p *person, from, to *world, known ...registry.Disclosure) {
	n.t.Helper()
	n.close(p, from, to)
	to.ok(to.with(ArrivalCommand, from.arrivalOf(p, p.id, known...)))
}

// report shows the donor what another country has of the passport.
func (n *network) report(p *person, from, to *world) (Result, error) {
	to.publish()
	b, err := to.s.Log().SubjectBundle(n.t.Context(), merkle.RecordKey(string(p.id)))
	must(n.t, err)
	return from.with(DepartureCommand, proof.Attach(from.signArrival(p, b), b.JSON()))
}

// livesIn checks that the passport has no other home. home is nil for none at all.
func (n *network) livesIn(p *person, home *world) {
	n.t.Helper()
	for _, w := range n.all() {
		if _, _, err := w.s.History(p.id, nil, 1000); w == home && err != nil ||
			w != home && !errors.Is(err, registry.Misdirected) {
			n.t.Fatalf("history in %s: %v", w.country, err)
		}
		if w != home {
			n.refuses(registry.Misdirected, "")(w.operation(w.op(p, registry.Deactivate, 0, "", nil)))
		}
	}
}

// traces counts the rows of a passport beside its tombstone and the counts of its strands, and its salts.
func (w *world) traces(p *person) (n int) {
	of, _ := refOf(p.id)
	it, err := w.s.db.NewIter(nil)
	must(w.t, err)
	defer it.Close()
	for it.First(); it.Valid(); it.Next() {
		switch space := it.Key()[0]; {
		case space == spaceJournal:
			if row, _ := decodeJournal(0, it.Value()); row.entry.Subject == p.id.Subject() && row.entry.Salt != nil {
				n++
			}
		case bytes.Contains(it.Value(), []byte(p.keys[0].Public().Multikey())),
			replicated(space) && space != spaceRecord && space != spaceStrand &&
				bytes.Contains(slices.Concat(it.Key(), it.Value()), of[:]):
			n++
		}
	}
	return n
}

func TestMoveSurvivesCrashAtEachStep(t *testing.T) {
	n := newNetwork(t)
	from, to := n.xa, n.xb
	near, far := from.provider("Coffre"), to.provider("Tresor")
	hidden, err := registry.NewDisclosure(registry.Strand{ID: "health", Provider: near.id, Path: "h",
		Visibility: registry.Granted})
	must(t, err)
	public := from.strand("purchases", far.id)
	alice := from.create(public, hidden)
	from.ok(from.acceptFrom(to, far, alice.id, public.Digest, true))
	from.ok(from.acceptance(near, alice.id, hidden.Digest, true))
	crash := func(home *world) {
		t.Helper()
		*from, *to = *n.fork(from), *n.fork(to)
		n.livesIn(alice, home)
	}
	from.do(alice, from.transferOf(alice, "xb"))
	crash(from)
	if v := from.record(alice.id); v.Status != registry.Active || v.To != "xb" {
		t.Errorf("while it can be undone: %+v", v)
	}
	n.pass(untilFinal)
	crash(nil)
	n.refuses(registry.Conflict, "has not arrived")(n.report(alice, from, to))
	to.ok(to.with(ArrivalCommand, from.arrivalOf(alice, alice.id, hidden)))
	crash(to)
	if v := to.record(alice.id); len(v.Strands) != 1 || len(v.Strands[0].Endpoints) != 1 || v.To != "" {
		t.Errorf("after the arrival: %+v", v)
	}
	if s := n.prove(to, alice.id, hidden).Strands; len(s) != 2 || s[0].Last == nil || s[1].Last == nil {
		t.Errorf("expected both acceptances to travel: %+v", s)
	}
	n.pass(2 * keptAfterArrival)
	n.refuses(registry.Invalid, "country xb")(n.report(alice, from, n.xc))
	n.refuses(registry.Forbidden, "")(n.report(&person{id: alice.id, keys: newPerson(t).keys}, from, to))
	from.ok(n.report(alice, from, to))
	crash(to)
	n.pass(keptAfterArrival - time.Hour)
	if n.prove(from, alice.id).Record(alice.id).History() == nil {
		t.Error("the donor has purged too early")
	}
	if v, err := from.private(alice); err != nil || v.Status != registry.Moved || len(v.Strands) != 2 || v.RecordJSON == nil {
		t.Errorf("before the purge, the holder reads %+v, %v", v, err)
	}
	n.pass(2 * time.Hour)
	if _, err := from.private(alice); !errors.Is(err, registry.Misdirected) {
		t.Errorf("after the purge, the holder reads: %v", err)
	}
	crash(to)
	if from.traces(alice) > 0 || n.prove(from, alice.id).Record(alice.id).Status() != registry.Moved ||
		from.record(alice.id).To != "xb" {
		t.Errorf("after the purge, the donor has %d rows and shows %+v", from.traces(alice), from.record(alice.id))
	}
	to.do(alice, to.op(alice, registry.Deactivate, 0, "", nil))
	n.pass(untilFinal)
	to.do(alice, to.op(alice, registry.Erase, 0, "", nil))
	if to.traces(alice) > 0 {
		t.Errorf("the erasure has left %d rows", to.traces(alice))
	}
	if _, err := to.private(alice); !errors.Is(err, registry.Gone) {
		t.Errorf("after the erasure, the holder reads: %v", err)
	}
	n.prove(to, alice.id)
	b, _ := to.pages(alice.id, proof.Query{})
	if _, err := proof.Verify(b, n.trust, nil, to.now.Time()); !errors.Is(err, registry.Unverifiable) {
		t.Errorf("any country could say that: %v", err)
	}
}

func TestMoveRefusesInvalidTransfers(t *testing.T) {
	n := newNetwork(t)
	w := n.xa
	alice, vault := w.create(), w.provider("Coffre")
	n.refuses(registry.Forbidden, "only passports")(w.operation(w.transferOf(&vault.person, "xb")))
	n.refuses(registry.Invalid, "another country")(w.operation(w.transferOf(alice, "xa")))
	n.refuses(registry.Forbidden, "cannot verify proofs from country xd")(w.operation(w.transferOf(alice, "xd")))
	w.do(alice, w.transferOf(alice, "xb"))
	n.refuses(registry.Forbidden, "is moving")(w.operation(w.op(alice, registry.Update, 0, "", alice.record())))
	n.refuses(registry.Forbidden, "is moving")(w.operation(w.transferOf(alice, "xc")))

	w.now = w.s.LastTime().Add(registry.DefaultRecoveryWindow) // the last millisecond
	w.do(alice, w.op(alice, registry.Recover, 0, alice.head, alice.record()))
	w.now = w.now.Add(untilFinal)
	w.do(alice, w.transferOf(alice, "xc"))
	longer := *w.s.Policy()
	longer.Version, longer.RecoveryWindow, longer.PerDay = 2, 2*longer.RecoveryWindow, 30
	longer.PerHour = 10
	w.ok(w.policy(longer, w.acc))
	n.pass(untilFinal)
	n.livesIn(alice, w)
	n.pass(untilFinal)
	n.livesIn(alice, nil)
	n.prove(w, alice.id)

	old := foundedAtLevel1(t, n.open(), w.acc)
	n.refuses(registry.Invalid, "level 6")(old.operation(old.transferOf(old.create(), "xb")))
}

func TestMoveRefusesInvalidArrivals(t *testing.T) {
	n := newNetwork(t)
	from, to := n.xa, n.xb
	alice, bob := from.create(), from.create()
	arrive := func(raw []byte) (Result, error) { return to.with(ArrivalCommand, raw) }
	n.close(bob, from, to)
	n.refuses(registry.Conflict, "has not closed")(arrive(from.arrivalOf(alice, alice.id)))
	n.refuses(registry.Invalid, "another record")(arrive(from.arrivalOf(alice, bob.id)))
	from.do(alice, from.transferOf(alice, "xb"))
	n.refuses(registry.Conflict, "can still be undone")(arrive(from.arrivalOf(alice, alice.id)))
	n.pass(untilFinal)
	n.refuses(registry.Misdirected, "xb")(n.xc.with(ArrivalCommand, from.arrivalOf(alice, alice.id)))
	n.refuses(registry.Forbidden, "rotation")(arrive(from.arrivalOf(&person{id: alice.id, keys: bob.keys}, alice.id)))
	_, pages := from.pages(alice.id, proof.Query{})
	n.refuses(registry.Invalid, "seal.root")(arrive(proof.Attach(from.signArrival(alice, new(proof.Bundle)), pages)))
	good := from.arrivalOf(alice, alice.id)
	to.now -= 1000
	n.refuses(registry.Unavailable, "clock is ahead")(arrive(good))
	n.livesIn(alice, nil)
	to.now += 1000

	first := to.ok(arrive(good))
	n.pass(time.Hour)
	if again := to.ok(arrive(good)); !again.Known || again.Position != first.Position {
		t.Errorf("the same arrival again: %+v, and first %+v", again, first)
	}
	n.refuses(registry.Conflict, "arrived at this registry already")(arrive(from.arrivalOf(alice, alice.id)))
	n.move(alice, to, n.xc)
	n.refuses(registry.Conflict, "arrived at this registry already")(arrive(from.arrivalOf(alice, alice.id))) // that would be a second home
	n.livesIn(alice, n.xc)
	n.xc.do(alice, n.xc.op(alice, registry.Deactivate, 0, "", nil))
	n.pass(untilFinal)
	n.xc.do(alice, n.xc.op(alice, registry.Erase, 0, "", nil))
	n.refuses(registry.Gone, "")(n.xc.with(ArrivalCommand, to.arrivalOf(alice, alice.id)))
}

func TestMoveOfLongHistoryArrivesInPages(t *testing.T) {
	n := newNetwork(t)
	from, to := n.xa, n.xb
	alice, decoys := from.create(), make([]registry.Digest, registry.MaxStrands)
	for i := range decoys {
		decoys[i] = registry.DigestOf([32]byte{byte(i)})
	}
	for range 150 {
		n.pass(time.Hour)
		from.do(alice, from.op(alice, registry.Update, 0, "", alice.record(decoys...)))
	}
	twin, double := n.fork(from), *alice
	twin.now++
	twin.do(&double, twin.transferOf(&double, "xb"))
	n.close(alice, from, to)
	twin.now = from.now

	n.refuses(registry.Unavailable, "a part")(to.once(ArrivalCommand, from.arrivalOf(alice, alice.id)))
	n.refuses(registry.Conflict, "two different versions")(to.once(ArrivalCommand, twin.arrivalOf(&double, alice.id)))
	n.pass(stagingTimeout - time.Hour)
	if to.traces(alice) == 0 {
		t.Error("nothing is staged")
	}
	n.pass(2 * time.Hour)
	if to.traces(alice) > 0 {
		t.Errorf("%d staged rows have outlived their day", to.traces(alice))
	}
	pages := 0
	for more := true; more; pages++ {
		n.livesIn(alice, nil)
		o, err := Parse(ArrivalCommand, from.arrivalOf(alice, alice.id))
		must(t, err)
		p, _, err := to.s.Check(o, to.now)
		must(t, err)
		if len(p.command.Bytes) > maxPageBytes+256 {
			t.Errorf("a page of %d bytes", len(p.command.Bytes))
		}
		more = to.propose(p.Command())[0].More
		to.propose(p.Command()) // as after a lost answer
		*to = *n.fork(to)
	}
	if got := n.prove(to, alice.id).Record(alice.id).History().Lineage(); pages < 3 || got.Head != alice.head {
		t.Errorf("after %d pages: %+v", pages, got)
	}
}

// A passport goes several ways through three countries, also back to where its old rows are, or were. A provider
// changes its mind on the way, and strands are left behind and disclosed again.
func TestFourMovesOnSampledRoutes(t *testing.T) {
	t.Parallel()
	moveFourTimes(t, 5)
}

// moveFourTimes plays one in so many of the ways through three countries.
func moveFourTimes(t *testing.T, oneIn int) {
	for way := 0; way < 1<<registry.MaxMoves; way += oneIn {
		t.Run(fmt.Sprintf("%04b", way), func(t *testing.T) {
			n, at, dice := newNetwork(t), 0, rand.New(rand.NewPCG(uint64(way), 1))
			vault := n.xa.provider("Coffre")
			d := n.xa.strand("purchases", vault.id)
			alice := n.xa.create(d)
			for hop := range registry.MaxMoves {
				from, accepted, left := n.all()[at], dice.IntN(3) > 0, dice.IntN(4) == 0
				at = (at + 1 + way>>hop&1) % 3
				to := n.all()[at]
				from.ok(from.acceptFrom(n.xa, vault, alice.id, d.Digest, accepted))
				if left {
					from.do(alice, from.op(alice, registry.Update, 1, "", alice.record()))
				}
				n.move(alice, from, to)
				before := n.prove(to, alice.id)
				if dice.IntN(3) > 0 {
					from.ok(n.report(alice, from, to))
					n.pass(time.Duration(dice.IntN(3)) * keptAfterArrival * 2 / 3)
				}
				to.do(alice, to.op(alice, registry.Update, 1, "", alice.record(d.Digest), d))
				to.do(alice, to.op(alice, registry.Recover, 0, alice.head, alice.record(d.Digest), d))
				b, _ := to.pages(alice.id, proof.Query{From: before.Record(alice.id).From()})
				after, err := proof.Verify(b, n.trust, before.Subject, to.now.Time())
				must(t, err)
				shown := to.record(alice.id).Strands[0].Acceptance
				proved := slices.ContainsFunc(after.Strands,
					func(s proof.Strand) bool { return s.Last != nil && s.Last.Accepted })
				if (shown == nil) != left || !left && shown.Accepted != accepted || proved != (accepted && !left) {
					t.Errorf("move %d: shown %+v, proved %t: expected accepted %t, left behind %t", hop, shown, proved,
						accepted, left)
				}
				n.prove(from, alice.id)
			}
			home := n.all()[at]
			n.pass(2 * keptAfterArrival) // no purge of an earlier stay may touch it
			for _, o := range n.prove(home, alice.id).Record(alice.id).History().Operations() {
				if v, err := home.s.RecordAtVersion(alice.id, o.Operation.Name); err != nil || v.Undone != o.Undone {
					t.Errorf("operation %d: %+v, %v", o.Operation.Seq, v, err)
				}
			}
			n.refuses(registry.Forbidden, "moved 4 times")(home.operation(home.transferOf(alice, n.all()[(at+1)%3].country)))
			home.do(alice, home.op(alice, registry.Deactivate, 0, "", nil))
			n.pass(untilFinal)
			home.do(alice, home.op(alice, registry.Erase, 0, "", nil))
			if n.fork(home).traces(alice) > 0 {
				t.Errorf("the erasure has left %d rows", home.traces(alice))
			}
		})
	}
}

func TestVerifyRefusesForgedMove(t *testing.T) {
	n := newNetwork(t)
	alice, bob := n.xa.create(), n.xa.create()
	for _, p := range []*person{alice, bob} {
		n.move(p, n.xa, n.xb)
		n.close(p, n.xb, n.xc)
	}
	other, _ := n.xb.pages(bob.id, proof.Query{})
	later, _ := n.xa.pages(alice.id, proof.Query{})
	for want, alter := range map[string]func(*proof.History){
		`belongs to country "xa"`:      func(h *proof.History) { h.Closings = nil },
		`belongs to country "xb" here`: func(h *proof.History) { h.Closings = append(h.Closings, h.Closings...) },
		"proof of its move 1":          func(h *proof.History) { h.Closings = other.Record.Closings },
		"not the last leaf":            func(h *proof.History) { h.Closings[0].Seal.Time++ },
		"not the one that country xa":  func(h *proof.History) { h.Entries[0].Salt[0]++ },
		"transfer can be undone":       func(h *proof.History) { h.Entries[2].Time = h.Entries[1].Time + 1 },
		"transfer names another":       func(h *proof.History) { h.To = "xa" },
		"expected another country in":  func(h *proof.History) { h.To = "" },
		"the arrival statement is about": func(h *proof.History) {
			h.Entries[3].JWS = n.xa.signArrival(bob, &proof.Bundle{Seal: h.Closings[0].Seal})
			h.Entries[3].Time = n.xa.now
		},
		"the arrival names another seal": func(h *proof.History) {
			h.Closings[0] = proof.Closing{Log: later.Log, Seal: later.Seal, Policy: *later.Policy, Map: later.Record.Map}
		},
	} {
		b, _ := n.xb.pages(alice.id, proof.Query{})
		alter(b.Record)
		_, err := proof.Verify(b, n.trust, nil, n.xb.now.Time())
		n.refuses(registry.Unverifiable, want)(Result{}, err)
	}
}

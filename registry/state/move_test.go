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

// A passport moves between countries in four steps. The holder submits a transfer to the old country. When that is
// final, the old country closes the record. The holder submits an arrival, with the proof of the closing, to the new
// country. Last, the holder reports the arrival to the old country, which later purges its rows.

const untilFinal = registry.DefaultRecoveryWindow + time.Minute

// transferOf signs a transfer with the second key, which the first can undo.
func (w *world) transferOf(p *person, to registry.Country) *registry.Operation {
	op, err := registry.Content{Act: registry.Transfer, ID: p.id, Prev: p.head, Seq: p.seq + 1, Iat: w.now.Unix(), To: to,
		Record: p.last.Record}.Sign(p.keys[1])
	must(w.t, err)
	return op
}

// arrivalOf returns the request with which p arrives from this country. It attaches the bundle of the record bundleOf,
// which is p's own in a valid request.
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

// private reads the record as its holder, with all strands.
func (w *world) private(p *person) (*View, error) {
	m, err := registry.AskContent{Iss: p.id, Aud: w.country, Iat: w.now.Unix()}.Sign(p.keys[1])
	must(w.t, err)
	ask, err := registry.ParseAsk([]byte(m.Compact()))
	must(w.t, err)
	return w.s.Private(ask, w.now)
}

// close submits a transfer, and waits until the old country has closed the record.
func (n *network) close(p *person, from, to *world) {
	n.t.Helper()
	from.do(p, from.transferOf(p, to.country))
	n.pass(untilFinal)
	n.pass(time.Second)
}

// move closes the record in the old country, and submits the arrival to the new one.
func (n *network) move(p *person, from, to *world, known ...registry.Disclosure) {
	n.t.Helper()
	n.close(p, from, to)
	to.ok(to.with(ArrivalCommand, from.arrivalOf(p, p.id, known...)))
}

// report sends the old country the new country's proof about the passport.
func (n *network) report(p *person, from, to *world) (Result, error) {
	to.publish()
	b, err := to.s.Log().SubjectBundle(n.t.Context(), merkle.RecordKey(string(p.id)))
	must(n.t, err)
	return from.with(DepartureCommand, proof.Attach(from.signArrival(p, b), b.JSON()))
}

// livesIn checks that home serves the passport, and that all other countries answer Misdirected. home is nil while the
// passport is between countries.
func (n *network) livesIn(p *person, home *world) {
	n.t.Helper()
	for _, w := range n.all() {
		_, _, err := w.s.History(p.id, nil, 1000)
		if w == home {
			if err != nil {
				n.t.Fatalf("History in the home country %s: unexpected error: %v", w.country, err)
			}
			continue
		}
		if !errors.Is(err, registry.Misdirected) {
			n.t.Fatalf("History in %s: got %v, want misdirected", w.country, err)
		}
		_, err = w.operation(w.op(p, registry.Deactivate, firstKey, noUndo, nil))
		n.refuses(registry.Misdirected, "", err)
	}
}

// traces counts the rows and journal salts that still refer to a passport. Its tombstone and the counters of its
// strands do not count.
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

	// crash rebuilds both countries from their Raft logs, and checks where the passport lives.
	crash := func(home *world) {
		t.Helper()
		*from, *to = *n.fork(from), *n.fork(to)
		n.livesIn(alice, home)
	}

	// The transfer.
	from.do(alice, from.transferOf(alice, "xb"))
	crash(from)
	switch v := from.record(alice.id); {
	case v.Status != registry.Active:
		t.Errorf("while the transfer can be undone: Status = %v, want %v", v.Status, registry.Active)
	case v.To != "xb":
		t.Errorf("while the transfer can be undone: To = %v, want xb", v.To)
	}

	// The closing.
	n.pass(untilFinal)
	crash(nil)
	n.refuses(registry.Conflict, "has not arrived", second(n.report(alice, from, to)))

	// The arrival.
	to.ok(to.with(ArrivalCommand, from.arrivalOf(alice, alice.id, hidden)))
	crash(to)
	switch v := to.record(alice.id); {
	case len(v.Strands) != 1:
		t.Errorf("after the arrival: len(Strands) = %v, want 1", len(v.Strands))
	case len(v.Strands[0].Endpoints) != 1:
		t.Errorf("after the arrival: len(Strands[0].Endpoints) = %v, want 1", len(v.Strands[0].Endpoints))
	case v.To != "":
		t.Errorf("after the arrival: To = %q, want it empty", v.To)
	}
	if s := n.prove(to, alice.id, hidden).Strands; len(s) != 2 || s[0].Last == nil || s[1].Last == nil {
		t.Errorf("after the arrival: proved strands %+v, want 2, each with its acceptance", s)
	}

	// The report. Without a valid one, the old country purges nothing.
	n.pass(2 * keptAfterArrival)
	n.refuses(registry.Invalid, "country xb", second(n.report(alice, from, n.xc)))
	n.refuses(registry.Forbidden, "", second(n.report(&person{id: alice.id, keys: newPerson(t).keys}, from, to)))
	from.ok(n.report(alice, from, to))
	crash(to)

	// The purge.
	n.pass(keptAfterArrival - time.Hour)
	if n.prove(from, alice.id).Record(alice.id).History() == nil {
		t.Error("the old country has purged the history an hour early")
	}
	switch v, err := from.private(alice); {
	case err != nil:
		t.Errorf("holder's read before the purge: unexpected error: %v", err)
	case v.Status != registry.Moved:
		t.Errorf("holder's read before the purge: Status = %v, want %v", v.Status, registry.Moved)
	case len(v.Strands) != 2:
		t.Errorf("holder's read before the purge: len(Strands) = %v, want 2", len(v.Strands))
	case v.RecordJSON == nil:
		t.Error("holder's read before the purge: RecordJSON is not set")
	}
	n.pass(2 * time.Hour)
	if _, err := from.private(alice); !errors.Is(err, registry.Misdirected) {
		t.Errorf("holder's read after the purge: got %v, want misdirected", err)
	}
	crash(to)
	if rows := from.traces(alice); rows > 0 {
		t.Errorf("after the purge: the old country has %d rows, want 0", rows)
	}
	if status := n.prove(from, alice.id).Record(alice.id).Status(); status != registry.Moved {
		t.Errorf("after the purge: the old country proves %s, want moved", status)
	}
	if destination := from.record(alice.id).To; destination != "xb" {
		t.Errorf("after the purge: the old country points to %q, want xb", destination)
	}

	// An erasure in the new country.
	to.mustDeactivate(alice)
	n.pass(untilFinal)
	to.mustErase(alice)
	if to.traces(alice) > 0 {
		t.Errorf("the erasure has left %d rows", to.traces(alice))
	}
	if _, err := to.private(alice); !errors.Is(err, registry.Gone) {
		t.Errorf("holder's read after the erasure: got %v, want gone", err)
	}

	// The erasure has deleted the proof of the move, so only a verifier that knows the new home accepts it.
	n.prove(to, alice.id)
	b, _ := to.pages(alice.id, proof.Query{})
	if _, err := proof.Verify(b, n.trust, nil, to.now.Time()); !errors.Is(err, registry.Unverifiable) {
		t.Errorf("Verify without knowing the home: got %v, want unverifiable", err)
	}
}

func TestMoveRefusesInvalidTransfers(t *testing.T) {
	n := newNetwork(t)
	w := n.xa
	alice, vault := w.create(), w.provider("Coffre")
	n.refuses(registry.Forbidden, "only passports", second(w.operation(w.transferOf(&vault.person, "xb"))))
	n.refuses(registry.Invalid, "another country", second(w.operation(w.transferOf(alice, "xa"))))
	n.refuses(registry.Forbidden, "cannot verify proofs from country xd", second(w.operation(w.transferOf(alice, "xd"))))
	w.do(alice, w.transferOf(alice, "xb"))
	n.refuses(registry.Forbidden, "is moving", second(w.operation(w.op(alice, registry.Update, firstKey, noUndo, alice.record()))))
	n.refuses(registry.Forbidden, "is moving", second(w.operation(w.transferOf(alice, "xc"))))

	// A transfer can be undone until the recovery window ends.
	w.now = w.s.LastTime().Add(registry.DefaultRecoveryWindow) // the last millisecond
	w.do(alice, w.op(alice, registry.Recover, firstKey, alice.head, alice.record()))

	// A policy with a longer window delays a pending move.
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

	// Moves need level 6.
	old := foundedAtLevel1(t, n.open(), w.acc)
	n.refuses(registry.Invalid, "level 6", second(old.operation(old.transferOf(old.create(), "xb"))))
}

func TestMoveRefusesInvalidArrivals(t *testing.T) {
	n := newNetwork(t)
	from, to := n.xa, n.xb
	alice, bob := from.create(), from.create()
	arrive := func(raw []byte) (Result, error) { return to.with(ArrivalCommand, raw) }
	n.close(bob, from, to)
	n.refuses(registry.Conflict, "has not closed", second(arrive(from.arrivalOf(alice, alice.id))))
	n.refuses(registry.Invalid, "another record", second(arrive(from.arrivalOf(alice, bob.id))))
	from.do(alice, from.transferOf(alice, "xb"))
	n.refuses(registry.Conflict, "can still be undone", second(arrive(from.arrivalOf(alice, alice.id))))
	n.pass(untilFinal)
	n.refuses(registry.Misdirected, "xb", second(n.xc.with(ArrivalCommand, from.arrivalOf(alice, alice.id))))
	n.refuses(registry.Forbidden, "rotation", second(arrive(from.arrivalOf(&person{id: alice.id, keys: bob.keys}, alice.id))))
	_, pages := from.pages(alice.id, proof.Query{})
	n.refuses(registry.Invalid, "seal.root", second(arrive(proof.Attach(from.signArrival(alice, new(proof.Bundle)), pages))))
	good := from.arrivalOf(alice, alice.id)
	to.now -= 1000
	n.refuses(registry.Unavailable, "clock is ahead", second(arrive(good)))
	n.livesIn(alice, nil)
	to.now += 1000

	// An arrival is idempotent, and an old closing cannot be used a second time.
	first := to.ok(arrive(good))
	n.pass(time.Hour)
	switch again := to.ok(arrive(good)); {
	case !again.Known:
		t.Error("the same arrival again: again.Known = false, want true")
	case again.Position != first.Position:
		t.Errorf("the same arrival again: again.Position = %v, want %v", again.Position, first.Position)
	}
	n.refuses(registry.Conflict, "arrived at this registry already", second(arrive(from.arrivalOf(alice, alice.id))))
	n.move(alice, to, n.xc)
	n.refuses(registry.Conflict, "arrived at this registry already", second(arrive(from.arrivalOf(alice, alice.id)))) // that would be a second home
	n.livesIn(alice, n.xc)
	n.xc.mustDeactivate(alice)
	n.pass(untilFinal)
	n.xc.mustErase(alice)
	n.refuses(registry.Gone, "", second(n.xc.with(ArrivalCommand, to.arrivalOf(alice, alice.id))))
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
		from.mustUpdate(alice, firstKey, alice.record(decoys...))
	}

	// A fork of the old country closes the passport with a different history.
	twin, double := n.fork(from), *alice
	twin.now++
	twin.do(&double, twin.transferOf(&double, "xb"))
	n.close(alice, from, to)
	twin.now = from.now

	// One page is staged. The fork's history cannot continue it, and it expires after a day.
	n.refuses(registry.Unavailable, "a part", second(to.once(ArrivalCommand, from.arrivalOf(alice, alice.id))))
	n.refuses(registry.Conflict, "two different versions", second(to.once(ArrivalCommand, twin.arrivalOf(&double, alice.id))))
	n.pass(stagingTimeout - time.Hour)
	if to.traces(alice) == 0 {
		t.Error("the staged page is gone before its timeout")
	}
	n.pass(2 * time.Hour)
	if to.traces(alice) > 0 {
		t.Errorf("%d staged rows are left after the timeout, want 0", to.traces(alice))
	}

	// Send all pages, each twice, with a crash after each.
	pages := 0
	for more := true; more; pages++ {
		n.livesIn(alice, nil)
		o, err := Parse(ArrivalCommand, from.arrivalOf(alice, alice.id))
		must(t, err)
		p, _, err := to.s.Check(o, to.now)
		must(t, err)
		if len(p.command.Bytes) > maxPageBytes+256 {
			t.Errorf("got a page of %d bytes, want at most %d", len(p.command.Bytes), maxPageBytes+256)
		}
		more = to.propose(p.Command())[0].More
		to.propose(p.Command()) // as after a lost answer
		*to = *n.fork(to)
	}
	if got := n.prove(to, alice.id).Record(alice.id).History().Lineage(); pages < 3 || got.Head != alice.head {
		t.Errorf("after %d pages: got %+v, want at least 3 pages and the head %s", pages, got, alice.head)
	}
}

// A passport moves four times among three countries, also back to one that has or had its rows. On the way, its
// provider accepts or withdraws at random, and the strand is sometimes removed and disclosed again.
func TestFourMovesOnSampledRoutes(t *testing.T) {
	t.Parallel()
	moveFourTimes(t, 5)
}

// moveFourTimes plays one route out of oneIn. Each bit of a route's number chooses one of the two other countries.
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
					from.mustUpdate(alice, secondKey, alice.record())
				}
				n.move(alice, from, to)
				before := n.prove(to, alice.id)
				if dice.IntN(3) > 0 {
					from.ok(n.report(alice, from, to))
					n.pass(time.Duration(dice.IntN(3)) * keptAfterArrival * 2 / 3)
				}
				to.mustUpdate(alice, secondKey, alice.record(d.Digest), d)
				to.do(alice, to.op(alice, registry.Recover, firstKey, alice.head, alice.record(d.Digest), d))
				b, _ := to.pages(alice.id, proof.Query{From: before.Record(alice.id).From()})
				after, err := proof.Verify(b, n.trust, before.Subject, to.now.Time())
				must(t, err)
				shown := to.record(alice.id).Strands[0].Acceptance
				proved := slices.ContainsFunc(after.Strands,
					func(s proof.Strand) bool { return s.Last != nil && s.Last.Accepted })
				if (shown == nil) != left || !left && shown.Accepted != accepted || proved != (accepted && !left) {
					t.Errorf("move %d: shown %+v, proved %t, want accepted %t, left behind %t", hop, shown, proved,
						accepted, left)
				}
				n.prove(from, alice.id)
			}
			home := n.all()[at]
			n.pass(2 * keptAfterArrival) // no purge of an earlier stay may touch it
			for _, o := range n.prove(home, alice.id).Record(alice.id).History().Operations() {
				if v, err := home.s.RecordAtVersion(alice.id, o.Operation.Name); err != nil || v.Undone != o.Undone {
					t.Errorf("operation %d: got %+v, %v, want undone: %t", o.Operation.Seq, v, err, o.Undone)
				}
			}
			n.refuses(registry.Forbidden, "moved 4 times", second(home.operation(home.transferOf(alice, n.all()[(at+1)%3].country))))
			home.mustDeactivate(alice)
			n.pass(untilFinal)
			home.mustErase(alice)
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

	// Each case tampers with Alice's history. Its key is a part of the expected error.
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
		n.refuses(registry.Unverifiable, want, err)
	}
}

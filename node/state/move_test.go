package state

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/view"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
)

// A passport moves between countries in four steps. The holder submits a transfer to the old country. Once the transfer is final,
// the old country closes the record. The holder then submits an arrival to the new country, with proof that the record was
// closed. Finally, the holder reports the arrival to the old country, which later purges the passport's rows.

const untilFinal = registry.DefaultRecoveryWindow + time.Minute

// signTransfer signs a transfer with p's second key, so that the first key can undo it.
func (fx *fixture) signTransfer(p *person, to registry.Country) *registry.Operation {
	op, err := registry.Content{
		Act:    registry.Transfer,
		ID:     p.id,
		Prev:   p.head,
		Seq:    p.seq + 1,
		Iat:    fx.now.Unix(),
		To:     to,
		Record: p.last.Record,
	}.Sign(p.keys[1])
	must(fx.t, err)
	return op
}

// arrivalOf returns p's signed arrival statement for a move out of fx's country, with a record's bundle attached. In a valid
// request, that record is p's own passport, so bundleOf is p.id.
func (fx *fixture) arrivalOf(p *person, bundleOf registry.ID, known ...registry.Disclosure) []byte {
	b, pages := fx.publishBundle(bundleOf, proof.Query{Disclosures: known})
	return proof.Attach(fx.signArrival(p, b), pages)
}

func (fx *fixture) signArrival(p *person, b *proof.Bundle) string {
	m, err := registry.ArrivalContent{
		Sub:  p.id,
		From: fx.country,
		Seal: registry.DigestOf(b.Seal.Root),
		Iat:  fx.now.Unix(),
	}.Sign(p.keys[1])
	must(fx.t, err)
	return m.Compact()
}

// readAsHolder reads the record as its holder, with all strands.
func (fx *fixture) readAsHolder(p *person) (*view.Record, error) {
	m, err := registry.AskContent{Iss: p.id, Aud: fx.country, Iat: fx.now.Unix()}.Sign(p.keys[1])
	must(fx.t, err)
	ask, err := registry.ParseAsk([]byte(m.Compact()))
	must(fx.t, err)
	return fx.store.RecordWithPrivateStrands(ask, fx.now)
}

// transferAndClose submits a transfer, and waits until the old country has closed the record.
func (n *network) transferAndClose(p *person, from, to *fixture) {
	n.t.Helper()
	from.mustApply(p, from.signTransfer(p, to.country))
	n.advance(untilFinal)
	n.advance(time.Second)
}

// The method move closes the record in the old country, and submits the arrival to the new one.
func (n *network) move(p *person, from, to *fixture, known ...registry.Disclosure) {
	n.t.Helper()
	n.transferAndClose(p, from, to)
	to.mustSucceed(to.submitAllPages(ArrivalCommand, from.arrivalOf(p, p.id, known...)))
}

// reportArrival submits the new country's proof of the passport's arrival to the old country.
func (n *network) reportArrival(p *person, from, to *fixture) (Result, error) {
	to.publish()
	b, err := to.store.Log().BuildSubjectBundle(n.t.Context(), merkle.RecordKey(string(p.id)))
	must(n.t, err)
	return from.submitAllPages(DepartureCommand, proof.Attach(from.signArrival(p, b), b.JSON()))
}

// wantHome checks that only the given registry serves the passport, and that all others return Misdirected. Pass a nil registry
// while the passport is between countries.
func (n *network) wantHome(p *person, home *fixture) {
	n.t.Helper()
	for _, fx := range n.all() {
		_, _, err := fx.store.RecordHistory(p.id, nil, 1000)
		if fx == home {
			if err != nil {
				n.t.Fatalf("History in the home country %s: unexpected error: %v", fx.country, err)
			}
			continue
		}
		if !errors.Is(err, registry.Misdirected) {
			n.t.Fatalf("History in %s: got %v, want misdirected", fx.country, err)
		}

		_, err = fx.submitOp(fx.signOp(p, registry.Deactivate, firstKey, noUndo, nil))
		n.wantRefused(registry.Misdirected, "", err)
	}
}

// countTraces counts the rows and log entry salts that still refer to a passport. It skips the passport's tombstone and the
// counters of its strands.
func (fx *fixture) countTraces(p *person) (n int) {
	of, _ := refOf(p.id)
	it, err := fx.store.db.NewIter(nil)
	must(fx.t, err)
	defer it.Close()

	for it.First(); it.Valid(); it.Next() {
		switch space := it.Key()[0]; {
		case space == spaceLog:
			if row, _ := decodeLogEntry(0, it.Value()); row.entry.Subject == p.id.Subject() && row.entry.Salt != nil {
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

// A passport with a public and a private strand moves from xa to xb, and both countries crash after each step. The passport is
// never served by two countries, and it keeps its strands and their acceptances.
func TestMoveSurvivesCrashAtEachStep(t *testing.T) {
	n := newNetwork(t)
	from, to := n.xa, n.xb
	near := from.createProvider("Coffre")
	far := to.createProvider("Tresor")

	private, err := registry.NewDisclosure(registry.Strand{
		ID:         "health",
		Provider:   near.id,
		Path:       "h",
		Visibility: registry.Granted,
	})
	must(t, err)

	public := from.newStrand("purchases", far.id)
	alice := from.createPassport(public, private)
	from.mustSucceed(from.acceptFrom(to, far, alice.id, public.Digest, true))
	from.mustAccept(near, alice.id, private.Digest)

	// The function crash rebuilds both countries from their Raft logs, and checks where the passport lives.
	crash := func(home *fixture) {
		t.Helper()
		*from = *n.fork(from)
		*to = *n.fork(to)
		n.wantHome(alice, home)
	}

	// Submit the transfer.
	from.mustApply(alice, from.signTransfer(alice, "xb"))
	crash(from)
	switch v := from.record(alice.id); {
	case v.Status != registry.Active:
		t.Errorf("while the transfer can be undone: Status = %v, want %v", v.Status, registry.Active)
	case v.To != "xb":
		t.Errorf("while the transfer can be undone: To = %v, want xb", v.To)
	}

	// Wait until the old country closes the record.
	n.advance(untilFinal)
	crash(nil)
	n.wantRefused(registry.Conflict, "has not arrived", errorOf(n.reportArrival(alice, from, to)))

	// Submit the arrival. The public view shows only the public strand.
	to.mustSucceed(to.submitAllPages(ArrivalCommand, from.arrivalOf(alice, alice.id, private)))
	crash(to)
	switch v := to.record(alice.id); {
	case len(v.Strands) != 1:
		t.Errorf("after the arrival: len(Strands) = %v, want 1", len(v.Strands))
	case len(v.Strands[0].Endpoints) != 1:
		t.Errorf("after the arrival: len(Strands[0].Endpoints) = %v, want 1", len(v.Strands[0].Endpoints))
	case v.To != "":
		t.Errorf("after the arrival: To = %q, want it empty", v.To)
	}
	if s := n.prove(to, alice.id, private).Strands; len(s) != 2 || s[0].Last == nil || s[1].Last == nil {
		t.Errorf("after the arrival: proved strands %+v, want 2, each with its acceptance", s)
	}

	// Report the arrival to the old country, which purges nothing without a valid report.
	n.advance(2 * keptAfterArrival)
	n.wantRefused(registry.Invalid, "country xb", errorOf(n.reportArrival(alice, from, n.xc)))
	n.wantRefused(registry.Forbidden, "", errorOf(n.reportArrival(&person{id: alice.id, keys: newPerson(t).keys}, from, to)))

	from.mustSucceed(n.reportArrival(alice, from, to))
	crash(to)

	// After the report, the old country keeps the passport's rows for the duration keptAfterArrival, and then purges them.
	n.advance(keptAfterArrival - time.Hour)
	if n.prove(from, alice.id).Record(alice.id).History() == nil {
		t.Error("the old country has purged the history an hour early")
	}
	switch v, err := from.readAsHolder(alice); {
	case err != nil:
		t.Errorf("holder's read before the purge: unexpected error: %v", err)
	case v.Status != registry.Moved:
		t.Errorf("holder's read before the purge: Status = %v, want %v", v.Status, registry.Moved)
	case len(v.Strands) != 2:
		t.Errorf("holder's read before the purge: len(Strands) = %v, want 2", len(v.Strands))
	case v.RecordJSON == nil:
		t.Error("holder's read before the purge: RecordJSON is not set")
	}

	n.advance(2 * time.Hour)
	if _, err := from.readAsHolder(alice); !errors.Is(err, registry.Misdirected) {
		t.Errorf("holder's read after the purge: got %v, want misdirected", err)
	}

	crash(to)
	if rows := from.countTraces(alice); rows > 0 {
		t.Errorf("after the purge: the old country has %d rows, want 0", rows)
	}
	if status := n.prove(from, alice.id).Record(alice.id).Status(); status != registry.Moved {
		t.Errorf("after the purge: the old country proves %s, want moved", status)
	}
	if destination := from.record(alice.id).To; destination != "xb" {
		t.Errorf("after the purge: the old country points to %q, want xb", destination)
	}

	// Erase the passport in the new country.
	to.mustDeactivate(alice)
	n.advance(untilFinal)
	to.mustErase(alice)
	if to.countTraces(alice) > 0 {
		t.Errorf("the erasure has left %d rows", to.countTraces(alice))
	}
	if _, err := to.readAsHolder(alice); !errors.Is(err, registry.Gone) {
		t.Errorf("holder's read after the erasure: got %v, want gone", err)
	}

	// The erasure has deleted the proof of the move, so the bundle verifies only if the verifier already knows the new home
	// country.
	n.prove(to, alice.id)
	b, _ := to.publishBundle(alice.id, proof.Query{})
	if _, err := proof.Verify(b, n.trust, nil, to.now.Time()); !errors.Is(err, registry.Unverifiable) {
		t.Errorf("Verify without knowing the home: got %v, want unverifiable", err)
	}
}

// Only a passport can move, and only to another country of the zone (xa, xb and xc).
func TestMoveRefusesInvalidTransfers(t *testing.T) {
	n := newNetwork(t)
	fx := n.xa
	alice := fx.createPassport()
	vault := fx.createProvider("Coffre")
	n.wantRefused(registry.Forbidden, "only passports", errorOf(fx.submitOp(fx.signTransfer(&vault.person, "xb"))))
	n.wantRefused(registry.Invalid, "another country", errorOf(fx.submitOp(fx.signTransfer(alice, "xa"))))
	n.wantRefused(registry.Forbidden, "cannot verify proofs from country xd", errorOf(fx.submitOp(fx.signTransfer(alice, "xd"))))

	// A pending transfer blocks updates and further transfers.
	fx.mustApply(alice, fx.signTransfer(alice, "xb"))
	n.wantRefused(registry.Forbidden, "is moving",
		errorOf(fx.submitOp(fx.signOp(alice, registry.Update, firstKey, noUndo, alice.record()))))
	n.wantRefused(registry.Forbidden, "is moving", errorOf(fx.submitOp(fx.signTransfer(alice, "xc"))))

	// A transfer can be undone until the recovery window ends.
	fx.now = fx.store.LastLogEntryTime().Add(registry.DefaultRecoveryWindow) // the last millisecond of the window
	fx.mustRecover(alice, firstKey, alice.head, alice.record())

	// A policy with a longer window delays a pending move.
	fx.now = fx.now.Add(untilFinal)
	fx.mustApply(alice, fx.signTransfer(alice, "xc"))
	longer := *fx.store.Policy()
	longer.Version = 2
	longer.RecoveryWindow = 2 * longer.RecoveryWindow
	longer.PerDay = 30
	longer.PerHour = 10
	fx.mustSucceed(fx.submitPolicy(longer, fx.accreditationKey))
	n.advance(untilFinal)
	n.wantHome(alice, fx)

	n.advance(untilFinal)
	n.wantHome(alice, nil)
	n.prove(fx, alice.id)

	// Moves need cluster version 6.
	old := fixtureAtVersion1(t, n.open(), fx.accreditationKey)
	n.wantRefused(registry.Invalid, "needs version 6", errorOf(old.submitOp(old.signTransfer(old.createPassport(), "xb"))))
}

// An arrival needs the holder's signature, and the proof that the old country has closed this passport for this
// destination.
func TestMoveRefusesInvalidArrivals(t *testing.T) {
	n := newNetwork(t)
	from, to := n.xa, n.xb
	alice, bob := from.createPassport(), from.createPassport()
	arrive := func(raw []byte) (Result, error) { return to.submitAllPages(ArrivalCommand, raw) }

	// Bob's passport is closed, but Alice's is not.
	n.transferAndClose(bob, from, to)
	n.wantRefused(registry.Conflict, "has not closed", errorOf(arrive(from.arrivalOf(alice, alice.id))))
	n.wantRefused(registry.Invalid, "another record", errorOf(arrive(from.arrivalOf(alice, bob.id))))

	// Alice's arrival is submitted too early, then to the wrong country, and then signed with Bob's keys.
	from.mustApply(alice, from.signTransfer(alice, "xb"))
	n.wantRefused(registry.Conflict, "can still be undone", errorOf(arrive(from.arrivalOf(alice, alice.id))))
	n.advance(untilFinal)
	n.wantRefused(registry.Misdirected, "xb", errorOf(n.xc.submitAllPages(ArrivalCommand, from.arrivalOf(alice, alice.id))))
	n.wantRefused(registry.Forbidden, "rotation", errorOf(arrive(from.arrivalOf(&person{id: alice.id, keys: bob.keys}, alice.id))))

	// The arrival statement must name the seal of the attached proof. That seal must not be dated in the future, by the new
	// country's clock.
	_, pages := from.publishBundle(alice.id, proof.Query{})
	n.wantRefused(registry.Invalid, "seal.root", errorOf(arrive(proof.Attach(from.signArrival(alice, new(proof.Bundle)), pages))))
	good := from.arrivalOf(alice, alice.id)
	to.now -= 1000
	n.wantRefused(registry.Unavailable, "clock is ahead", errorOf(arrive(good)))
	n.wantHome(alice, nil)

	to.now += 1000

	// Repeating an arrival is idempotent. A new arrival statement, however, cannot reuse the proof of an earlier move.
	first := to.mustSucceed(arrive(good))
	n.advance(time.Hour)
	switch again := to.mustSucceed(arrive(good)); {
	case !again.Duplicate:
		t.Error("the same arrival again: Duplicate = false, want true")
	case again.Position != first.Position:
		t.Errorf("the same arrival again: Position = %v, want %v", again.Position, first.Position)
	}

	n.wantRefused(registry.Conflict, "arrived at this registry already", errorOf(arrive(from.arrivalOf(alice, alice.id))))
	n.move(alice, to, n.xc)
	// Alice has moved on to xc. If xb accepted her arrival from xa again, two countries would serve the passport.
	n.wantRefused(registry.Conflict, "arrived at this registry already", errorOf(arrive(from.arrivalOf(alice, alice.id))))
	n.wantHome(alice, n.xc)

	// An arrival cannot bring an erased passport back.
	n.xc.mustDeactivate(alice)
	n.advance(untilFinal)
	n.xc.mustErase(alice)
	n.wantRefused(registry.Gone, "", errorOf(n.xc.submitAllPages(ArrivalCommand, to.arrivalOf(alice, alice.id))))
}

// A history that is too large for one command arrives in pages. No country serves the passport until the last page is applied.
func TestMoveOfLongHistoryIsPaginated(t *testing.T) {
	n := newNetwork(t)
	from, to := n.xa, n.xb
	alice := from.createPassport()
	decoys := make([]registry.Digest, registry.MaxStrands)

	for i := range decoys {
		decoys[i] = registry.DigestOf([32]byte{byte(i)})
	}

	for range 150 {
		n.advance(time.Hour)
		from.mustUpdate(alice, firstKey, alice.record(decoys...))
	}

	// A fork of the old country closes the passport with a different history.
	forked := n.fork(from)
	aliceOnFork := *alice
	forked.now++
	forked.mustApply(&aliceOnFork, forked.signTransfer(&aliceOnFork, "xb"))
	n.transferAndClose(alice, from, to)
	forked.now = from.now

	// Submit only the first page. A page from the fork's history is then refused, and the staged first page expires after a day.
	n.wantRefused(registry.Unavailable, "a part", errorOf(to.submitOnePage(ArrivalCommand, from.arrivalOf(alice, alice.id))))
	n.wantRefused(registry.Conflict, "two different versions",
		errorOf(to.submitOnePage(ArrivalCommand, forked.arrivalOf(&aliceOnFork, alice.id))))

	n.advance(stagingTimeout - time.Hour)
	if to.countTraces(alice) == 0 {
		t.Error("the staged page is gone before its timeout")
	}

	n.advance(2 * time.Hour)
	if to.countTraces(alice) > 0 {
		t.Errorf("%d staged rows are left after the timeout, want 0", to.countTraces(alice))
	}

	// Send every page twice, and crash after each page.
	pages := 0
	for more := true; more; pages++ {
		n.wantHome(alice, nil)
		o, err := ParseSigned(ArrivalCommand, from.arrivalOf(alice, alice.id))
		must(t, err)
		p, _, err := to.store.ValidateAndBuildProposal(o, to.now)
		must(t, err)
		if len(p.command.Bytes) > maxPageBytes+256 {
			t.Errorf("got a page of %d bytes, want at most %d", len(p.command.Bytes), maxPageBytes+256)
		}

		more = to.propose(p.Command())[0].MorePages
		to.propose(p.Command()) // a retry, as after a lost response
		*to = *n.fork(to)
	}

	if got := n.prove(to, alice.id).Record(alice.id).History().Lineage(); pages < 3 || got.Head != alice.head {
		t.Errorf("after %d pages: got %+v, want at least 3 pages and the head %s", pages, got, alice.head)
	}
}

// A passport moves four times among three countries, including back to countries where it was registered before. Along the way,
// its provider accepts or withdraws at random, and the strand is sometimes removed and disclosed again.
func TestPassportSurvivesFourMovesBetweenCountries(t *testing.T) {
	t.Parallel()
	moveFourTimes(t, 5) // test every fifth of the 16 routes
}

// moveFourTimes tests a sample of the routes: for example, every fifth route if oneIn is 5. A route is a number with one bit per
// move. The bit picks which of the two other countries is the destination.
func moveFourTimes(t *testing.T, oneIn int) {
	for route := 0; route < 1<<registry.MaxMoves; route += oneIn {
		t.Run(fmt.Sprintf("%04b", route), func(t *testing.T) {
			n := newNetwork(t)
			at := 0
			rng := rand.New(rand.NewPCG(uint64(route), 1))
			vault := n.xa.createProvider("Coffre")
			d := n.xa.newStrand("purchases", vault.id)
			alice := n.xa.createPassport(d)

			for hop := range registry.MaxMoves {
				from := n.all()[at]
				accepted := rng.IntN(3) > 0
				removed := rng.IntN(4) == 0
				skip := (route >> hop) & 1
				at = (at + 1 + skip) % 3
				to := n.all()[at]

				// Before the move, the provider accepts or withdraws, and the holder may remove the strand.
				from.mustSucceed(from.acceptFrom(n.xa, vault, alice.id, d.Digest, accepted))
				if removed {
					from.mustUpdate(alice, secondKey, alice.record())
				}

				n.move(alice, from, to)
				before := n.prove(to, alice.id)
				if rng.IntN(3) > 0 {
					from.mustSucceed(n.reportArrival(alice, from, to))
					n.advance(time.Duration(rng.IntN(3)) * keptAfterArrival * 2 / 3)
				}

				// Disclose the strand again. Its acceptance has moved too, unless the strand was removed.
				to.mustUpdate(alice, secondKey, alice.record(d.Digest), d)
				to.mustRecover(alice, firstKey, alice.head, alice.record(d.Digest), d)
				b, _ := to.publishBundle(alice.id, proof.Query{From: before.Record(alice.id).From()})
				after, err := proof.Verify(b, n.trust, before.Subject, to.now.Time())
				must(t, err)

				shown := to.record(alice.id).Strands[0].Acceptance
				proved := slices.ContainsFunc(after.Strands,
					func(s proof.Strand) bool { return s.Last != nil && s.Last.Accepted })
				if (shown == nil) != removed || !removed && shown.Accepted != accepted || proved != (accepted && !removed) {
					t.Errorf("move %d: shown %+v, proved %t, want accepted %t, removed %t", hop, shown, proved,
						accepted, removed)
				}
				n.prove(from, alice.id)
			}

			// The last country has the whole history and can erase the passport. It refuses a fifth move.
			home := n.all()[at]
			n.advance(2 * keptAfterArrival) // deletions scheduled when the passport last left this country must not affect it

			for _, o := range n.prove(home, alice.id).Record(alice.id).History().Operations() {
				if v, err := home.store.RecordAtVersion(alice.id, o.Operation.Name); err != nil || v.Undone != o.Undone {
					t.Errorf("operation %d: got %+v, %v, want undone: %t", o.Operation.Seq, v, err, o.Undone)
				}
			}

			n.wantRefused(registry.Forbidden, "moved 4 times",
				errorOf(home.submitOp(home.signTransfer(alice, n.all()[(at+1)%3].country))))
			home.mustDeactivate(alice)
			n.advance(untilFinal)

			home.mustErase(alice)
			if n.fork(home).countTraces(alice) > 0 {
				t.Errorf("the erasure has left %d rows", home.countTraces(alice))
			}
		})
	}
}

// A verifier checks each move in a history. Alice's and Bob's passports have both moved from xa to xb, and xb has closed them for
// a move to xc. Entries 0 to 3 of each history are the create operation, the transfer, the entry with which xa closed the
// passport, and the arrival in xb.
func TestProofVerifierRejectsForgedMove(t *testing.T) {
	n := newNetwork(t)
	alice, bob := n.xa.createPassport(), n.xa.createPassport()
	for _, p := range []*person{alice, bob} {
		n.move(p, n.xa, n.xb)
		n.transferAndClose(p, n.xb, n.xc)
	}

	other, _ := n.xb.publishBundle(bob.id, proof.Query{})
	later, _ := n.xa.publishBundle(alice.id, proof.Query{})

	// Each case tampers with Alice's history. The map key is a substring of the expected error.
	cases := map[string]func(*proof.History){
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
	}

	for want, alter := range cases {
		b, _ := n.xb.publishBundle(alice.id, proof.Query{})
		alter(b.Record)
		_, err := proof.Verify(b, n.trust, nil, n.xb.now.Time())
		n.wantRefused(registry.Unverifiable, want, err)
	}
}

package restore

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
)

func TestRestoreOmitsOnlyUnverifiableWrites(t *testing.T) {
	c := newChronicle(t, state.MaxClusterVersion)
	first := c.add(c.zone())
	c.add(seal())
	sealed := c.now
	c.add(c.zone()) // this entry lies between the seal and the seal's checkpoint
	c.add(c.checkpoint(c.logKey))
	c.now += 120_000
	c.add(c.operation(nil))

	f := c.restoreWith(c.logKey, first)
	done, err := f.Run(t.Context())
	if err != nil || done.Index != c.end() || registry.Millis(done.RecoveryPoint) != sealed || done.OmittedWrites != 1 {
		t.Fatalf("got %+v, %v; want all entries, and one write left out", done, err)
	}
	_, err = f.store.Record(c.passports[0].last.ID)
	check(t, err)

	f.Trust.Unverified = true
	c.expectState(t, f, c.end())

	c.publish()
	c.expectState(t, c.restoreWith(c.logKey, first), c.end())
}

// A busy leader puts a seal and client writes into the same Raft entry. Only the unproved commands after the seal are omitted.
func TestRestoreOmitsUnprovedWritesAfterSealInSameBatch(t *testing.T) {
	c := newChronicle(t, state.MaxClusterVersion)
	for range 3 {
		c.add(c.zone(), seal(), c.zone())
		c.add(c.checkpoint(c.logKey))
	}

	f := c.restoreWith(c.logKey)
	done, err := f.Run(t.Context())
	size := uint64(c.store.Log().CurrentPublication().Size)
	if err != nil || !done.Proved || done.OmittedWrites != 1 || f.store.NextLogPosition() != size || f.store.SharedPrefix.Position != size ||
		uint64(f.store.Log().CurrentPublication().Size) != size {
		t.Errorf("got %+v, %v; want the %d entries of the last checkpoint", done, err, size)
	}
}

// The registry accepted a policy from its new operator, and therefore rejected a later policy from the old operator. The old
// operator's policy must stay rejected even if the restore omits the new operator's policy.
func TestRejectedWriteStaysRejectedAfterPartialRestore(t *testing.T) {
	c := newChronicle(t, state.MaxClusterVersion)
	late := c.policy(c.accreditation, func(p *registry.Policy) { p.PerDay++ })
	successor := testkit.Key()
	succession := c.policy(successor, func(p *registry.Policy) {
		p.Accreditation = append(p.Accreditation[:0:0], successor.Public().Multikey())
	})
	succession.Type = state.SuccessionCommand
	c.add(succession)
	c.add(late)

	f := c.restoreWith(c.logKey)
	if done, err := f.Run(t.Context()); err != nil || done.OmittedWrites != 1 || f.store.Policy().Version != 1 {
		t.Errorf("got %+v, %v, and the policy %d; want the first policy", done, err, f.store.Policy().Version)
	}
}

// outageHistory is a random history with witness outages and leader changes. It also models which writes a restore omits.
type outageHistory struct {
	*federation
	random *rand.Rand
	writes []modelWrite

	arrivals   map[registry.ID]modelArrival
	provedSize uint64 // log size at the last checkpoint
}

type modelWrite struct {
	state.Result
	kind state.CommandType
}

type modelArrival struct {
	position uint64
	asItLeft passport
}

func newOutageHistory(t *testing.T, seed uint64) *outageHistory {
	h := &outageHistory{federation: newFederation(t, 7+uint32(seed%2)), random: rand.New(rand.NewPCG(seed, 1)),
		arrivals: map[registry.ID]modelArrival{}}
	h.provedSize = uint64(h.store.Log().CurrentPublication().Size)

	witnessesDown := false
	for step := range 16 {
		switch n := h.random.IntN(8); {
		case step == 10 && seed%4 > 0, n == 0:
			witnessesDown = step >= 10 || !witnessesDown
		case n == 1:
			h.changeLeader()
		case n < 5:
			h.write(seal())
			checkpoint := h.checkpoint(h.logKey)
			size, _ := h.store.Log().SizeAndRoot()
			h.write()
			if !witnessesDown {
				h.add(checkpoint)
				h.provedSize = uint64(size)
			}
		}
		h.write()
	}
	return h
}

// changeLeader starts a new leader's term after a pause. The old leader's pending checkpoint arrives too late.
func (h *outageHistory) changeLeader() {
	h.add(seal())
	late := h.checkpoint(h.logKey)
	h.term++
	h.now += 70_000
	h.add(seal())
	h.add(late)
}

// write adds one entry with the given commands, plus a random write at a random position among them.
func (h *outageHistory) write(with ...state.Command) {
	var command state.Command
	var emigrant *passport
	switch n := h.random.IntN(6); {
	case n == 0:
		command = h.acceptance(h.createWithStrand())
	case n == 1:
		emigrant = h.emigrant()
		command = h.validated(state.ArrivalCommand, h.arrival(*emigrant))
	case n == 2 || len(h.passports) == 0:
		command = h.operation(nil)
	default:
		recent := h.passports[max(0, len(h.passports)-3):]
		command = h.operation(recent[h.random.IntN(len(recent))])
	}

	at := h.random.IntN(len(with) + 1)
	h.add(slices.Insert(with, at, command)...)
	result := h.results[at]
	check(h.t, result.Err)
	h.writes = append(h.writes, modelWrite{result, command.Type})

	if emigrant != nil {
		h.arrivals[result.ID] = modelArrival{result.Position, *emigrant}
		h.passports = append(h.passports, emigrant)
	}
}

// The method lost returns the writes that a restore must omit. These are the writes from other countries after the last
// checkpoint. If such a write moved a passport to this country, the passport's later updates are included too.
func (h *outageHistory) lost() []modelWrite {
	return slices.DeleteFunc(slices.Clone(h.writes), func(w modelWrite) bool {
		if w.kind == state.OperationCommand {
			return h.arrivals[w.ID].position < h.provedSize
		}
		return w.Position < h.provedSize
	})
}

// voter returns one voter's restore, from change files that are split at random entries.
func (h *outageHistory) voter(keys ...TrustedKeySource) *restoreFixture {
	ends := []uint64{h.random.Uint64N(h.end()), h.random.Uint64N(h.end()), h.random.Uint64N(h.end())}
	slices.Sort(ends)
	f := h.restoreWith(h.logKey, ends...)
	f.Now = func() time.Time { return timeOf(1000) }
	if keys != nil {
		f.Trust.Keys = keys
	}
	return f
}

// writesOf returns the log's entries, excluding seals and the given writes.
func writesOf(t *testing.T, store *state.Store, without []modelWrite) (writes []string) {
	entries, err := store.LogEntries(0, 1000)
	check(t, err)
	for position, e := range entries {
		isLost := slices.ContainsFunc(without, func(w modelWrite) bool { return w.Position == uint64(position) })
		if e.Type != registry.EntrySeal && !isLost {
			writes = append(writes, fmt.Sprint(e.Type, e.Seq, e.Subject, e.Commitment))
		}
	}
	return writes
}

func TestRestoreKeepsVerifiableWritesAfterLastCheckpoint(t *testing.T) {
	lostKinds := map[state.CommandType]bool{}
	for n := range uint64(8) {
		seed := 8*testkit.FaultSeed() + n
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			h := newOutageHistory(t, seed)
			lost := h.lost()
			for _, w := range lost {
				lostKinds[w.kind] = true
			}

			f := h.voter()
			done, err := f.Run(t.Context())
			check(t, err)
			if !slices.Equal(writesOf(t, f.store.Store, nil), writesOf(t, h.store, lost)) || done.OmittedWrites != len(lost) || !done.Proved {
				t.Fatalf("got %+v; want all writes but these: %+v\n%s", done, lost, f.said)
			}
			for _, w := range lost {
				if !strings.Contains(f.said, string(w.ID)) || !slices.Contains(done.OmittedRecords, w.ID) {
					t.Errorf("%s has lost a write, but is not named: %s", w.ID, f.said)
				}
			}
			check(t, f.store.VerifyContent(t.Context()))

			h.expectOtherVotersReach(t, done.State.StateHash)
			h.expectSharedPrefix(t, f, lost)
			h.expectMovesCanBeRepeated(t, f)
			h.expectAlteredFilesAreRefused(t)
		})
	}

	if testkit.FaultSeed() == 1 && len(lostKinds) != 3 {
		t.Errorf("the histories have lost %v, want acceptances, arrivals and updates", lostKinds)
	}
}

func (h *outageHistory) expectOtherVotersReach(t *testing.T, hash string) {
	defer func(before int) { maxIdleTapeBytes = before }(maxIdleTapeBytes)
	// With a limit of 0, the next voters discard their tapes sooner than the first voter did, so their rollback is shorter.
	maxIdleTapeBytes = 0

	noZone := func(context.Context, *state.Store) ([]ed25519.PublicKey, error) {
		return nil, errors.New("the zone is down")
	}
	zone := KeySourceFromLogKeys(h.rootZone.LogKeys())
	for name, f := range map[string]*restoreFixture{"with the zone": h.voter(zone), "without it": h.voter(noZone, keySource(h.logKey))} {
		if done, err := f.Run(t.Context()); err != nil || done.State.StateHash != hash {
			t.Errorf("the voter %s: got the hash %s, %v; want %s", name, done.State.StateHash, err, hash)
		}
	}
}

// expectSharedPrefix checks how much of the log the old and new timelines share. A client that has read beyond that prefix must
// rewind.
func (h *outageHistory) expectSharedPrefix(t *testing.T, f *restoreFixture, lost []modelWrite) {
	shared := f.store.SharedPrefix
	if len(lost) == 0 {
		if shared != nil || headerOf(f.store.Store).StateHash != h.hashes[h.end()] {
			t.Errorf("nothing is lost, but the state differs from %+v on", shared)
		}
		return
	}

	if shared == nil || shared.Position > lost[0].Position || shared.Position < h.provedSize || shared.Index != lost[0].Index-1 {
		t.Fatalf("the timelines share %+v, but the first omission is %+v", shared, lost[0])
	}
	if !slices.Equal(logEntriesOf(t, f.store.Store, h.now)[:shared.Position], logEntriesOf(t, h.store, h.now)[:shared.Position]) {
		t.Errorf("the journals differ before position %d", shared.Position)
	}
}

func (h *outageHistory) expectMovesCanBeRepeated(t *testing.T, f *restoreFixture) {
	restored := &chronicle{history: &history{entries: slices.Clone(h.entries), hashes: map[uint64]string{}}, t: t, store: f.store.Store}
	for id, arrival := range h.arrivals {
		if arrival.position < h.provedSize {
			continue
		}

		request := h.arrival(arrival.asItLeft)
		restored.now = h.now
		restored.add(restored.validated(state.ArrivalCommand, request))
		if _, err := restored.store.Record(id); err != nil {
			t.Errorf("after the repeated move: %v", err)
		}
	}
}

// expectAlteredFilesAreRefused checks that the restore detects tampering with entries that follow an omitted write. This case is
// special because the omission alone already makes the restored state differ from the hashes in the files.
func (h *outageHistory) expectAlteredFilesAreRefused(t *testing.T) {
	h.add(h.acceptance(h.createWithStrand()))
	index := h.add(h.operation(nil))

	own := h.entries[index-1].Data
	other, err := (&state.Batch{Time: h.now, Commands: []state.Command{h.operation(nil)}}).Encode()
	check(t, err)
	h.entries[index-1].Data = other
	expectRefusal(t, h.voter(), "does not continue this backup")

	h.entries[index-1].Data = own
	h.add(withBadSignature(h.operation(nil)))
	expectRefusal(t, h.voter(), "invalid signature")
}

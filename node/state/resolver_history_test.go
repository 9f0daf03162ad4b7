package state

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// One long-lived resolver caches record histories. After each step of a random history, its results must equal those of a newly
// created resolver. All the new resolvers share one cache of log entry counts, which they need to detect a restore or a fork. The
// SEED environment variable selects the history.
func TestHistoryCacheDoesNotAffectResolverResults(t *testing.T) {
	h := &rememberedHistory{network: newNetwork(t), random: rand.New(rand.NewPCG(testkit.FaultSeed(), 0)),
		counts: resolver.NewMemory(100), outcomes: map[resolver.Kind]int{}}
	h.remembering = resolver.New(h, resolver.Options{Now: h.clock})
	defer h.remembering.Close()
	h.provider = h.xa.createProvider("Vault")
	h.holders = []*mobileHolder{h.newHolder(), h.newHolder()}
	h.check()

	steps := slices.Repeat([]func(){h.update, h.undo, h.move, h.wait}, 3)
	steps = append(steps, h.erase, h.restore, h.lengthenWindow, h.lengthenWindow)
	h.random.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	for _, step := range append(steps, h.forkLog) { // fork the log last, because a forked log is never trusted again
		step()
		h.check()
	}

	for _, kind := range []resolver.Kind{noError, resolver.Gone, resolver.Moved, resolver.Unverifiable} {
		if h.outcomes[kind] == 0 {
			t.Errorf("no lookup had the outcome %q", kind)
		}
	}
	if h.entriesRemembering > h.entriesNew/2 {
		t.Errorf("the remembering resolver fetched %d entries, and the new ones %d", h.entriesRemembering, h.entriesNew)
	}
}

type rememberedHistory struct {
	*network
	random     *rand.Rand
	provider   *org
	holders    []*mobileHolder // the passports that the steps choose from
	ids        []registry.ID   // every ID that the test looks up
	formerLogs string          // trust file lines for the logs of earlier timelines

	remembering                    *resolver.Resolver
	counts                         resolver.Cache // the cache that all new resolvers share
	outcomes                       map[resolver.Kind]int
	entriesRemembering, entriesNew int
}

// mobileHolder is a holder whose passport moves between countries. As in a wallet, its everyday key is not the strongest.
type mobileHolder struct {
	*person
	country int // index in network.all
}

func (h *rememberedHistory) clock() time.Time { return h.xa.now.Time() }

func (h *rememberedHistory) home(p *mobileHolder) *fixture { return h.all()[p.country] }

func (h *rememberedHistory) anyHolder() *mobileHolder {
	return h.holders[h.random.IntN(len(h.holders))]
}

func (h *rememberedHistory) newHolder() *mobileHolder {
	p := &mobileHolder{person: h.xa.createPassport()}
	for range 5 {
		h.change(p)
	}
	h.ids = append(h.ids, p.id)
	return p
}

// The method change replaces a passport's grant key and its strand.
func (h *rememberedHistory) change(p *mobileHolder) {
	p.grantKey = testkit.Key()
	strand := h.xa.newStrand("s"+strconv.FormatUint(p.seq, 10), h.provider.id)
	h.home(p).mustUpdate(p.person, secondKey, p.record(strand.Digest), strand)
}

// The method check lets all cached results expire. It then compares the results of the long-lived resolver with those of a new
// resolver.
func (h *rememberedHistory) check() {
	h.t.Helper()
	h.advance(resolver.DefaultRefresh)
	for _, fx := range h.all() {
		fx.publish()
	}

	for _, id := range h.ids {
		fresh := resolver.New(h, resolver.Options{Cache: h.counts, Now: h.clock})
		got := h.answer(h.remembering, id, &h.entriesRemembering)
		want := h.answer(fresh, id, &h.entriesNew)
		fresh.Close()
		if got != want {
			h.t.Fatalf("the remembering resolver answers\n%s\nand a new one\n%s", got, want)
		}
	}
}

// The method answer looks up id and describes the outcome. It increases *entries by the number of entries that the lookup
// fetched.
func (h *rememberedHistory) answer(r *resolver.Resolver, id registry.ID, entries *int) string {
	h.entries = 0
	found, err := r.Resolve(h.t.Context(), string(id))
	*entries += h.entries

	outcome := new(resolver.Error)
	if errors.As(err, &outcome) {
		found = outcome.Result
	}
	h.outcomes[outcome.Kind]++
	if found == nil {
		return fmt.Sprintf("%s, lost %t, evidence %t", outcome.Kind, outcome.Lost, outcome.Lie != nil)
	}

	text, err := wire.Encode(found)
	must(h.t, err)
	mark, err := r.Mark(found)
	must(h.t, err)
	return fmt.Sprintf("%s %s, mark %x", outcome.Kind, text, mark)
}

// passWindow advances every country's clock past the recovery window.
func (h *rememberedHistory) passWindow() {
	h.advance(h.xa.store.Policy().Window() + time.Second)
	h.advance(time.Second)
}

// The remaining methods are the steps of the random history.

func (h *rememberedHistory) update() {
	p := h.anyHolder()
	for range 1 + h.random.IntN(3) {
		h.change(p)
	}
}

func (h *rememberedHistory) wait() { h.advance(time.Duration(h.random.IntN(100)) * time.Hour) }

func (h *rememberedHistory) undo() {
	p := h.anyHolder()
	h.change(p)
	theft := p.head
	h.update()
	h.check()
	h.home(p).mustRecover(p.person, firstKey, theft, p.record())
}

func (h *rememberedHistory) move() {
	p := h.anyHolder()
	from := h.home(p)
	p.country = (p.country + 1 + h.random.IntN(2)) % len(h.all())
	to := h.home(p)

	from.mustApply(p.person, from.signTransfer(p.person, to.country))
	h.check()
	h.passWindow()
	// The passport is between countries. Look it up in at least one move, so that the outcome Moved is tested.
	if h.outcomes[resolver.Moved] == 0 || h.random.IntN(2) == 0 {
		h.check()
	}
	to.mustSucceed(to.submitAllPages(ArrivalCommand, from.arrivalOf(p.person, p.id)))
	h.check()
}

func (h *rememberedHistory) erase() {
	p := h.newHolder()
	h.check()
	h.xa.mustApply(p.person, h.xa.signOp(p.person, registry.Deactivate, secondKey, noUndo, nil))
	h.check()
	h.passWindow()
	h.xa.mustErase(p.person)
}

// lengthenWindow extends the recovery window. An operation that was final can then be undone again, although its passport has no
// new log entry.
func (h *rememberedHistory) lengthenWindow() {
	h.change(h.anyHolder())
	h.passWindow()
	h.check()

	for _, fx := range h.all() {
		next := *fx.store.Policy()
		next.Version++
		next.Iat = fx.now.Unix()
		next.RecoveryWindow += 24 * 60 * 60
		fx.mustSucceed(fx.submitPolicy(next, fx.accreditationKey))
	}
}

// The step "restore" rolls xa back to a backup. The backup lacks a change that the resolver has already verified. The passport's
// history then grows past its former length. Finally, the holder repairs the passport with the strongest key.
func (h *rememberedHistory) restore() {
	p := h.newHolder()
	h.check()
	backup := h.fork(h.xa)
	atBackup := *p.person
	h.change(p)

	// Add the new log to the trust file before the restore. The resolver then verifies its cached histories against the same
	// trust file before and after the restore.
	backup.mustSucceed(backup.submit(TimelineProposal(backup.store.NextLogPosition(), backup.index), nil, nil))
	backup.publish()
	old := "log " + h.xa.store.Log().CurrentPublication().Key + "\n"
	h.setZone(h.formerLogs + "log " + backup.store.Log().CurrentPublication().Key + "\n")
	h.formerLogs += old
	h.check()

	backup.now = h.xa.now
	h.xa = backup
	*p.person = atBackup
	h.check()
	h.change(p)
	h.change(p)
	h.check()
	h.xa.mustUpdate(p.person, firstKey, p.record())
}

// forkLog forks xa's log: it replaces a published change with a different, longer history under the same log name.
func (h *rememberedHistory) forkLog() {
	p := h.newHolder()
	h.check()
	branch := h.fork(h.xa)
	atFork := *p.person
	h.change(p)
	h.check()

	branch.now = h.xa.now
	h.xa = branch
	*p.person = atFork
	for range 3 {
		h.change(p)
	}
	h.ids = []registry.ID{p.id}
	h.check()
	if _, err := h.remembering.Resolve(h.t.Context(), string(p.id)); !errors.Is(err, resolver.Unverifiable) {
		h.t.Errorf("after the fork: got %v, want %v", err, resolver.Unverifiable)
	}
}

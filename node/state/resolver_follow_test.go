package state

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver"
)

// A resolver follows the logs of three countries through a random history. After each step, its results and their proofs must
// equal those of a second resolver, which fetches the record anew for every lookup. The SEED environment variable selects the
// history.
func TestLogTailingDoesNotAffectResolverResults(t *testing.T) {
	useCompressorOutsideBubble(t)
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		h := newFollowedHistory(t, (*followedHistory).compareAnswers)
		defer h.turn.Unlock()

		h.runSteps()

		const typesInUse = 17 // the number of leaf types, excluding the reserved credential types
		if types := h.leafTypes(); len(types) != typesInUse {
			t.Errorf("the history has only these types of leaves: %v", types)
		}
		if h.extended < h.lookups/3 {
			t.Errorf("only %d of %d answers needed no request", h.extended, h.lookups)
		}
	})
}

// useCompressorOutsideBubble initializes the resolver's shared compressor. The compressor creates channels on first use, and
// those channels must not belong to a synctest bubble.
func useCompressorOutsideBubble(t *testing.T) {
	outside := newNetwork(t)
	outside.resolve(outside.newResolver(), outside.xa.createPassport(), noError)
}

var followedCountries = []registry.Country{"xa", "xb", "xc"}

// followedHistory drives a random history of passports in xa, for a resolver that follows the logs. Each passport has one strand
// at a provider in xa and one at a provider in xb.
type followedHistory struct {
	*network
	random     *rand.Rand
	providers  []*org // one in xa and one in xb
	holders    []followedHolder
	ids        []registry.ID          // every ID that the test looks up
	formerLogs string                 // extra trust file lines: earlier timelines' logs, and successor lines
	observe    func(*followedHistory) // runs after each change is published

	turn                 sync.Mutex // the test holds this lock while it changes the network
	cache                resolver.Cache
	following, reference *resolver.Resolver
	lookups, extended    int
	allExpire            bool // true if the step just run must invalidate all cached results for xa
}

type followedHolder struct {
	*person
	strands []registry.Disclosure
}

func (p followedHolder) current() *registry.Record {
	return p.record(p.strands[0].Digest, p.strands[1].Digest)
}

func newFollowedHistory(t *testing.T, observe func(*followedHistory)) *followedHistory {
	h := &followedHistory{network: foundNetwork(t), random: rand.New(rand.NewPCG(testkit.FaultSeed(), 0)), cache: resolver.NewMemory(100)}
	h.observe = observe
	h.turn.Lock()
	h.providers = []*org{h.xa.createProvider("Near"), h.xb.createProvider("Far")}
	h.ids = []registry.ID{h.providers[0].id}
	h.holders = []followedHolder{h.newHolder(h.providers...), h.newHolder(h.providers...)}

	h.reference = resolver.New(h, resolver.Options{Refresh: -1, Now: h.clock})
	t.Cleanup(h.reference.Close)
	h.restart()
	h.check()
	return h
}

func (h *followedHistory) Registry(ctx context.Context, c registry.Country) (resolver.Registry, error) {
	h.turn.Lock()
	defer h.turn.Unlock()
	return h.network.Registry(ctx, c)
}

func (h *followedHistory) clock() time.Time {
	h.turn.Lock()
	defer h.turn.Unlock()
	return h.xa.now.Time()
}

func (h *followedHistory) newHolder(providers ...*org) followedHolder {
	strands := []registry.Disclosure{h.xa.newStrand("near", providers[0].id), h.xa.newStrand("far", providers[1].id)}
	p := followedHolder{h.xa.createPassport(strands...), strands}
	for i, provider := range providers {
		h.xa.mustSucceed(h.xa.acceptFrom(h.all()[i], provider, p.id, strands[i].Digest, true))
	}
	h.ids = append(h.ids, p.id)
	return p
}

// runSteps runs each kind of step, in a random order.
func (h *followedHistory) runSteps() {
	steps := slices.Repeat([]func(){h.updateAndRecover, h.acceptOrWithdraw, h.acceptOrWithdraw, h.changeProvider, h.restart}, 3)
	steps = append(steps, h.suspend, h.rename, h.revoke, h.move, h.erase, h.changePolicy, h.logZone, h.changeTrust, h.restore)
	h.random.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	for _, step := range steps {
		step()
		h.check()
	}
}

// The method check advances the clock past the refresh interval, publishes all logs and calls h.observe. Advancing the clock
// expires every cached result that the resolver does not renew from the log.
func (h *followedHistory) check() {
	h.advance(resolver.DefaultRefresh)
	for _, fx := range h.all() {
		fx.publish()
	}

	h.turn.Unlock()
	defer h.turn.Lock()
	h.observe(h)
}

// compareAnswers waits until the resolver that follows the logs has polled them. It then compares each of that resolver's results
// with a fresh lookup.
func (h *followedHistory) compareAnswers() {
	time.Sleep(2 * time.Second)
	synctest.Wait()

	for _, i := range h.random.Perm(len(h.ids)) {
		id := h.ids[i]
		h.requests = nil
		got := h.answer(h.following, id)
		fetched := slices.ContainsFunc(h.requests, func(path string) bool { return strings.Contains(path, string(id)) })
		h.lookups++
		if !fetched {
			h.extended++
		}

		if want := h.answer(h.reference, id); got != want {
			h.t.Fatalf("the following resolver answers\n%s\nand a fresh lookup\n%s", got, want)
		}
		if h.allExpire && id == h.holders[0].id && !fetched {
			h.t.Fatalf("an answer has outlived a change that may affect all: %s", got)
		}
	}
	h.allExpire = false
}

func (h *followedHistory) answer(r *resolver.Resolver, id registry.ID) string {
	found, err := r.Resolve(h.t.Context(), string(id))
	kind := noError
	if e, failed := errors.AsType[*resolver.Error](err); failed {
		found = e.Result
		kind = e.Kind
	}
	if found == nil {
		return string(kind)
	}
	return fmt.Sprintf("%s %s", kind, h.text(found))
}

func (h *followedHistory) text(found *resolver.Result) string {
	// A resolver does not fetch the keys of an inactive provider, so Accepted depends on whether the keys are already cached.
	// Clear the field to make results comparable.
	for i, s := range found.Strands {
		if strings.HasPrefix(string(s.Withheld), "provider-") {
			found.Strands[i].Accepted = false
		}
	}
	text, err := wire.Encode(found)
	must(h.t, err)
	return string(text)
}

// awaitFinal advances the clock through a recovery window. An hour before the window ends, it refreshes the cached results.
// Without that refresh, the resolver would refetch the results at the end of the window merely because they are old.
func (h *followedHistory) awaitFinal() {
	h.check()
	h.advance(untilFinal - time.Hour)
	h.check()
	h.advance(time.Hour)
	h.check()
}

func (h *followedHistory) leafTypes() map[merkle.LeafType]bool {
	types := map[merkle.LeafType]bool{}
	for _, fx := range h.all() {
		leaves, err := readLeaves(fx.store.db, 0, fx.store.NextLogPosition())
		must(h.t, err)
		for _, leaf := range leaves {
			types[leaf.Type()] = true
		}
	}
	return types
}

// The remaining methods are the steps that runSteps shuffles.

func (h *followedHistory) restart() {
	h.turn.Unlock()
	defer h.turn.Lock()

	if h.following != nil {
		h.following.Close()
	}
	h.following = resolver.New(h, resolver.Options{Cache: h.cache, Now: h.clock, Follow: followedCountries})
	h.t.Cleanup(h.following.Close)
	synctest.Wait()
}

func (h *followedHistory) updateAndRecover() {
	p := h.holders[h.random.IntN(len(h.holders))]
	p.grantKey = testkit.Key()
	h.xa.mustUpdate(p.person, secondKey, p.current(), p.strands...)
	h.check()
	h.xa.mustRecover(p.person, firstKey, p.head, p.current(), p.strands...)
}

func (h *followedHistory) acceptOrWithdraw() {
	p := h.holders[h.random.IntN(len(h.holders))]
	i := h.random.IntN(len(h.providers))
	h.xa.mustSucceed(h.xa.acceptFrom(h.all()[i], h.providers[i], p.id, p.strands[i].Digest, h.random.IntN(3) > 0))
}

// changeProvider changes the URL of both providers. At random it also replaces a provider's signing key, which voids that
// provider's acceptances.
func (h *followedHistory) changeProvider() {
	for i, o := range h.providers {
		o.url = fmt.Sprintf("https://vault.example/%d/", o.seq)
		if h.random.IntN(4) == 0 {
			o.signKey = testkit.Key()
		}
		h.all()[i].mustUpdate(&o.person, firstKey, o.orgRecord())
	}
}

func (h *followedHistory) setStatus(status registry.OrgStatus) {
	for i, o := range h.providers {
		fx := h.all()[i]
		fx.mustSucceed(fx.submitStatus(o.id, o.head, status, 1))
	}
}

func (h *followedHistory) suspend() {
	h.setStatus(registry.OrgSuspended)
	h.check()
	h.setStatus(registry.OrgActive)
}

func (h *followedHistory) rename() {
	o := h.providers[0]
	o.name += " Ltd"
	h.xa.mustUpdate(&o.person, firstKey, o.orgRecord())
	h.check()
	h.setStatus(registry.OrgActive)
}

// The step "revoke" revokes a provider. The test never looks that provider up directly, so the resolver learns of its changes
// only from log leaves.
func (h *followedHistory) revoke() {
	o := h.xa.createProvider("Doomed")
	p := h.newHolder(o, h.providers[1])
	h.check()
	h.xa.mustWithdraw(o, p.id, p.strands[0].Digest)
	h.check()
	h.xa.mustSucceed(h.xa.submitStatus(o.id, o.head, registry.OrgRevoked, 1))
}

func (h *followedHistory) move() {
	p := h.newHolder(h.providers...)
	h.check()
	h.xa.mustApply(p.person, h.xa.signTransfer(p.person, h.xb.country))
	h.awaitFinal()
	h.xb.mustSucceed(h.xb.submitAllPages(ArrivalCommand, h.xa.arrivalOf(p.person, p.id)))
}

// erase deactivates a passport and later erases it. The weaker key signs the deactivation, so the resolver's result has a finalAt
// time. When that time passes, the result changes although the log has no new leaf.
func (h *followedHistory) erase() {
	p := h.newHolder(h.providers...)
	h.check()
	h.xa.mustApply(p.person, h.xa.signOp(p.person, registry.Deactivate, secondKey, noUndo, nil))
	h.awaitFinal()
	h.xa.mustErase(p.person)
}

func (h *followedHistory) changePolicy() {
	next := *h.xa.store.Policy()
	next.Version++
	next.Iat = h.xa.now.Unix()
	h.xa.mustSucceed(h.xa.submitPolicy(next, h.xa.accreditationKey))
	h.allExpire = true
}

func (h *followedHistory) logZone() {
	first := registry.RoleVersion{Version: 1, SHA256: strings.Repeat("0", 64)}
	proposal, err := h.xa.store.ZoneProposal(registry.ZoneVersion{Root: first, Targets: first})
	h.xa.mustSucceed(h.xa.submit(proposal, nil, err))
	h.allExpire = true
}

func (h *followedHistory) changeTrust() {
	h.formerLogs += proof.SuccessorLine("registry.example/xc/2", testkit.Key().Public().Multikey())
	h.setZone(h.formerLogs)
	h.allExpire = true
}

// The step "restore" rolls xa back to a backup. The backup lacks a provider's withdrawal that both resolvers have verified.
func (h *followedHistory) restore() {
	p := h.newHolder(h.providers...)
	h.check()
	backup := h.fork(h.xa)
	h.xa.mustWithdraw(h.providers[0], p.id, p.strands[0].Digest)
	h.check()

	h.formerLogs += "log " + h.xa.store.Log().CurrentPublication().Key + "\n"
	backup.now = h.xa.now
	backup.mustSucceed(backup.submit(TimelineProposal(backup.store.NextLogPosition(), backup.index), nil, nil))
	backup.publish()
	h.xa = backup
	h.setZone(h.formerLogs)
	h.allExpire = true
	h.check()

	h.changeProvider() // the strand whose withdrawal was lost must stay withheld
}

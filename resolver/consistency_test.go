package resolver

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/audit"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

func TestAForkIsProvedAndNeverForgotten(t *testing.T) {
	for name, c := range map[string]struct {
		grow  int
		epoch uint64
		claim audit.Claim
	}{
		"two checkpoints of one size":    {300, 1, audit.Fork},
		"a longer branch":                {700, 1, audit.Fork},
		"a checkpoint that shrinks":      {5, 1, audit.Shrink},
		"a restart under the old origin": {700, 2, audit.Restart},
	} {
		t.Run(name, func(t *testing.T) {
			withEachCache(t, func(w *world) {
				other := w.Fork()
				w.Grow(300)
				w.publish()
				w.resolves(w.Vault)
				w.restart()
				other.Epoch, other.Skew = c.epoch, time.Second
				other.Grow(c.grow)
				w.node.Show(other.Seal())
				e := w.fails(w.Alice, Unverifiable, "the log "+w.Origin)
				kept := rogue.Must(w.options.Cache.Get(Evidence, EvidenceKey(w.Origin, c.claim)))
				lie, err := audit.Check(bytes.NewReader(kept), rogue.Must(proof.ParseTrust([]byte(w.trustFile))))
				if err != nil || lie.Evidence.Claim != c.claim || !reflect.DeepEqual(lie, e.Lie) {
					w.Fatalf("the evidence proves %+v, %v: expected %+v", lie, err, e.Lie)
				}
				w.publish()
				w.restart()
				w.fails(w.Vault, Unverifiable, lie.Detail)
			})
		})
	}
}

func TestWrongTilesAreNoEvidence(t *testing.T) {
	withEachCache(t, func(w *world) {
		w.resolves(w.Vault)
		other := rogue.New()
		other.Grow(10)
		v, wrong := w.Seal(), other.Seal()
		w.node.Answer(func(out http.ResponseWriter, r *http.Request) {
			map[bool]rogue.View{false: v, true: wrong}[strings.HasPrefix(r.URL.Path, wire.PathTiles)].ServeHTTP(out, r)
		})
		w.fails(w.Alice, Unverifiable, "do not fit")
		w.node.Show(v)
		w.leadsTo(endpoint)
	})
}

func TestAProvedWithdrawalStays(t *testing.T) {
	withEachCache(t, func(w *world) {
		backup, again := w.Fork(), w.Fork()
		w.Accept(false)
		withdrawn := w.Fork()
		w.publish()
		w.leadsTo(string(registry.Withdrawn))
		w.pass(DefaultRefresh)
		w.restart()

		w.TakeMap(backup)
		w.publish()
		w.fails(w.Alice, Unverifiable, "hides a change")
		again.Accept(true) // as many entries as before
		w.TakeMap(again)
		w.publish()
		w.fails(w.Alice, Unverifiable, "rewritten")
		w.TakeMap(withdrawn)
		w.RepeatAcceptance()
		w.publish()
		w.fails(w.Alice, Unverifiable, "logged an outdated statement again")

		backup.Origin, backup.Epoch = w.Origin+"/2", 2
		w.node.Show(backup.Seal())
		w.fails(w.Vault, Unreachable, "new trust file")
		w.trustFile += "log " + backup.Key() + "\n"
		w.restart()
		if p := w.resolves(w.Vault).Proof; p.Restarted != w.Origin || p.Origin != backup.Origin {
			w.Errorf("after a restore: %+v", p)
		}
		w.leadsTo(string(registry.CountryUnverifiable))
		w.pass(DefaultRefresh)
		w.publish()
		w.failsAfresh(w.Vault, Stale, "which has ended")
	})
}

func TestANewKeyIsNoNewLog(t *testing.T) {
	withEachCache(t, func(w *world) {
		other := w.Fork()
		w.Grow(1)
		w.publish()
		w.resolves(w.Alice)
		other.LogKey = testkit.Key()
		other.Grow(5)
		w.node.Show(other.Seal())
		w.trustFile = "log " + other.Key() + "\nquorum none"
		w.restart()
		w.fails(w.Alice, Unverifiable, "has forked")
	})
}

func TestANodeThatIsBehindIsNoLiar(t *testing.T) {
	withEachCache(t, func(w *world) {
		older := w.Seal()
		w.Update()
		newer := w.publish()
		w.resolves(w.Alice)
		var catchesUp atomic.Bool
		w.node.Answer(func(out http.ResponseWriter, r *http.Request) {
			current := strings.HasPrefix(r.URL.Path, wire.PathTiles) || catchesUp.Load() && r.FormValue(wire.ParamConsistency) != ""
			map[bool]rogue.View{false: older, true: newer}[current].ServeHTTP(out, r)
		})
		w.pass(DefaultRefresh)
		w.resolves(w.Vault)
		w.failsAfresh(w.Alice, Stale, "older than one that was proved")
		catchesUp.Store(true)
		w.resolves(w.Alice)
	})
}

func TestTheFirstCheckpointIsAskedOfTheWitnesses(t *testing.T) {
	t.Parallel()
	w := newWorld(t, nil) // so each restart is a newcomer
	_, one := w.addWitness("one")
	_, two := w.addWitness("two")
	one.Fail(registry.Unavailable)
	two.Show(says(wire.TypeCheckpoint, rogue.New().Seal().Note)) // it cannot frame the log
	w.fails(w.Alice, Unreachable, "no witness has one")
	two.Fail(registry.NotFound) // it is in league with the registry
	w.fails(w.Alice, Unreachable, "no witness has one")

	public := w.Fork()
	one.Show(says(wire.TypeCheckpoint, w.Seal().Note))
	w.Grow(5)
	w.publish()
	w.resolves(w.Alice)
	one.Fail(registry.Unavailable)
	w.publish()
	w.resolves(w.Vault) // only the first time

	public.Accept(false)
	one.Show(says(wire.TypeCheckpoint, public.Seal().Note))
	w.restart()
	if e := w.fails(w.Alice, Unverifiable, "has forked"); e.Lie == nil {
		t.Error("there is no evidence")
	}
	public.Grow(100)
	one.Show(says(wire.TypeCheckpoint, public.Seal().Note))
	w.restart()
	w.fails(w.Alice, Unverifiable, "witness one has a checkpoint")
}

func TestWitnessesWithoutPagesAndOneThatIsDown(t *testing.T) {
	t.Parallel()
	w := newWorld(t, nil)
	one, page := w.addWitness("one")
	_, down := w.addWitness("two")
	w.trustFile = strings.Replace(w.trustFile, "quorum none", "group either any one two\nquorum either", 1)
	w.restart()
	v := w.Seal()
	v.Note += rogue.Must(one.Cosign(v.Note, v.Time))
	w.node.Show(v)
	down.Close()
	w.leadsTo(endpoint)

	page.Close()
	w.restart()
	w.fails(w.Alice, Unreachable, "no witness has one")
}

// Two resolvers share a cache while an honest registry changes. Neither accuses it, and no count falls.
func TestManyCallsAtOnce(t *testing.T) {
	withEachCache(t, func(w *world) {
		w.options.Refresh = -1
		var work sync.WaitGroup
		var done atomic.Bool
		var proved atomic.Uint64
		tried := make(chan struct{}, 1)
		for i := range 4 {
			if i%2 == 0 {
				w.restart()
			}
			resolver := w.resolver
			work.Go(func() {
				for !done.Load() {
					before := proved.Load()
					if r, err := resolver.Resolve(w.Context(), string(w.Alice)); err == nil && r.Seq >= before {
						proved.Store(r.Seq)
					} else if !errors.Is(err, Stale) {
						w.Errorf("after seq %d: %+v, %v", before, r, err)
					}
					select {
					case tried <- struct{}{}:
					default:
					}
				}
			})
		}
		for i := range 6 {
			w.Update()
			w.MoveVault(fmt.Sprintf("https://v%d.example/", i))
			w.publish()
			<-tried
		}
		done.Store(true)
		work.Wait()
		w.leadsTo("https://v5.example/s/8f3c/")
	})
}

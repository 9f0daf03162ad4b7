package resolver_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"github.com/dcann/dcann/federation/witness"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

// This file defines the simulation's registries, which accept writes continuously, and checks results against them.

const (
	customerCount = 150
	writeEvery    = 3 * time.Second
	vaultEndpoint = "https://vault.example/s/8f3c/"
)

// population is the initial state of all runs.
type population struct {
	home, abroad *rogue.Registry
	local        []registry.ID // passports of xz with a provider in xz
	foreign      []registry.ID // passports of xz with a provider in xa
	witness      *witness.Cosigner
}

// initialPopulation builds the population once, at the start of the first synctest bubble that needs it. Other bubbles can reuse
// the population, because all bubbles start at the same virtual time.
var initialPopulation = sync.OnceValue(func() population {
	p := population{home: rogue.New(), abroad: rogue.NewForCountry("xa")}
	p.witness = rogue.Must(witness.NewCosigner("witness.example", testkit.Key()))

	p.home.Skew = -time.Hour
	for range customerCount {
		p.local = append(p.local, p.home.AddCustomer(p.home))
	}
	for range customerCount / 3 {
		p.foreign = append(p.foreign, p.home.AddCustomer(p.abroad))
	}
	p.home.Skew = 0
	return p
})

// busyRegistry is a registry that changes one of its passports before each checkpoint.
type busyRegistry struct {
	mu       sync.Mutex
	state    *rogue.Registry
	random   *rand.Rand
	ids      []registry.ID
	views    []rogue.Snapshot          // oldest first
	versions map[registry.ID][]version // each passport's versions after its create operation
	returned map[registry.ID]uint64    // the highest sequence number that a caller has seen
}

type version struct {
	head      registry.OpID
	published time.Time
}

func newBusyRegistry(initial *rogue.Registry, ids []registry.ID, seed uint64) *busyRegistry {
	return &busyRegistry{state: initial.Fork(), random: rand.New(rand.NewPCG(seed, 1)), ids: ids,
		versions: map[registry.ID][]version{}, returned: map[registry.ID]uint64{}}
}

// view returns the state of a node that lags by the given number of checkpoints.
func (b *busyRegistry) view(lag int) rogue.Snapshot {
	b.mu.Lock()
	defer b.mu.Unlock()

	if len(b.views) == 0 || time.Since(b.views[len(b.views)-1].Time) >= writeEvery {
		b.write()
	}
	return b.views[max(0, len(b.views)-1-lag)]
}

func (b *busyRegistry) write() {
	id := b.ids[b.random.IntN(len(b.ids))]
	b.state.UpdateOrDeactivate(id, b.state.HeadOperation(id).Record)

	v := b.state.SealAndSnapshot()
	v.Note += rogue.Must(initialPopulation().witness.Cosign(v.Note, v.Time))
	b.views = append(b.views, v)
	b.versions[id] = append(b.versions[id], version{b.state.HeadOperation(id).Name, v.Time})
}

// The method floor returns the highest sequence number that callers have seen for each identifier. A later result with a lower
// number would be a rollback.
func (b *busyRegistry) floor(ids []registry.ID) (seqs []uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, id := range ids {
		seqs = append(seqs, b.returned[id])
	}
	return seqs
}

// check returns an error if the record is not a correct result for id, or if its sequence number is below the given floor.
func (b *busyRegistry) check(id registry.ID, got *wire.Record, floor uint64) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.returned[id] = max(b.returned[id], got.Seq)

	versions := append([]version{{head: id.Create()}}, b.versions[id]...)
	if got.ID != id || got.Seq >= uint64(len(versions)) || versions[got.Seq].head != got.Head {
		return errors.New("the passport never had this version")
	}

	asOf := got.Proof.AsOf.Millis().Time()
	later := versions[got.Seq+1:]
	switch {
	case got.Seq < floor:
		return fmt.Errorf("version %d was returned before", floor)
	case len(later) > 0 && !later[0].published.After(asOf):
		return errors.New("this version had been replaced at the time of the proof")
	case !got.Proof.Stale && time.Since(asOf) > proof.MaxAge:
		return errors.New("it is old, but not marked as stale")
	case len(got.Strands) != 1:
		return errors.New("its strand is missing")
	case got.Strands[0].Withheld != registry.CountryUnreachable && strings.Join(got.Strands[0].Endpoint, " ") != vaultEndpoint:
		return errors.New("its endpoint is wrong")
	}
	return nil
}

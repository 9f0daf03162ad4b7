//go:build e2e && linux

package distance_test

import (
	"fmt"
	"slices"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/scripts/e2e/distance"
)

// shortRefresh is a refresh interval short enough that cached results expire between rounds. It must not be shorter, or on a busy
// machine a batch's prefetched proofs would expire before they are used.
const shortRefresh = 5 * time.Second

// A reprover is a resolver that has already verified all its passports once, with the measured costs of verifying them again.
type reprover struct {
	*bench
	resolver *distance.Server

	listed, single      []registry.ID
	wide                []*distance.Person // passports with the maximum number of strands
	batch, singly, most costs
}

// compareProvingAgain measures the cost of verifying records whose cached results have expired, alternating between two binaries.
func compareProvingAgain(ourWorld, theirWorld *bench) {
	ours, theirs := newReprover(ourWorld), newReprover(theirWorld)
	turns := []*reprover{ours, theirs}
	for range ours.rounds {
		ours.Sleep(shortRefresh)
		for _, r := range turns {
			r.addCosts(&r.batch, r.resolver, r.inBatch)
		}
		for _, r := range turns {
			r.addCosts(&r.singly, r.resolver, r.oneByOne)
		}
		for _, r := range turns {
			r.addCosts(&r.most, r.resolver, r.withMostStrands)
		}
		slices.Reverse(turns)
	}

	reportAgain("in a batch", ours.batch, theirs.batch)
	reportAgain("singly", ours.singly, theirs.singly)
	reportAgain(fmt.Sprintf("with %d strands", registry.MaxStrands), ours.most, theirs.most)
}

func newReprover(b *bench) *reprover {
	size := b.batchSize()
	ids := b.country.CreatePassports(size+size/2, size+size/2)
	r := &reprover{bench: b, listed: ids[:size], single: ids[size:]}
	r.wide = b.country.NewPeopleWithStrands(size/32, b.country.Vault, registry.MaxStrands)

	r.resolver = b.country.Site.StartResolver("--refresh " + shortRefresh.String())
	r.resolver.Connect(b.country)
	r.resolveInBatches(r.resolver, ids)
	r.withMostStrands()
	return r
}

func (r *reprover) inBatch() int { return r.resolveInBatches(r.resolver, r.listed) }

func (r *reprover) oneByOne() int {
	for _, id := range r.single {
		r.Must(r.resolver.CheckLookup(id))
	}
	return len(r.single)
}

func (r *reprover) withMostStrands() int {
	for _, p := range r.wide {
		record, err := r.resolver.Lookup(p.ID)
		r.Must(err)
		if last := registry.MaxStrands - 1; len(record.Strands) <= last || len(record.Strands[last].Endpoint) == 0 {
			r.Must(fmt.Errorf("%s lacks the endpoint of its last strand", p.ID))
		}
	}
	return len(r.wide)
}

func reportAgain(how string, ours, theirs costs) {
	report("proving again "+how+", against the other dcann: processor time", "≤ 0.75",
		fmt.Sprintf("%.2f", medianRatio(ours.micros, theirs.micros)),
		fmt.Sprintf("%.0f µs against %.0f µs for each passport", median(ours.micros), median(theirs.micros)))
}

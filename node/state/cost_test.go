//go:build !race

package state

import (
	"math"
	"testing"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
)

// Building a bundle must stay within a budget of database reads, because in a large registry each read may wait for the disk. If
// a change needs fewer reads, lower the budget.
func TestCostOfBundleInStoreCalls(t *testing.T) {
	fx := newFixture(t)
	vault := fx.createProvider("Vault")
	d := fx.newStrand("purchases", vault.id)
	alice := fx.createPassport(d)
	fx.mustAccept(vault, alice.id, d.Digest)
	fx.publish()

	for _, c := range []struct {
		name   string
		query  proof.Query
		budget int
	}{
		{"cold", proof.Query{}, 10},
		{"repeated", proof.Query{From: 1}, 6},
	} {
		var counted countingReader
		_, err := fx.store.Log().prove(t.Context(), func(p *prover) error {
			counted.Reader = p.Reader
			p.Reader = &counted
			p.step = t.Context().Err
			return p.record(alice.id, c.query)
		})
		must(t, err)
		if counted.n > c.budget {
			t.Errorf("%s: got %d store calls, want at most %d", c.name, counted.n, c.budget)
		}
	}
}

// The test measures the allocations and the Raft entry's size when the leader checks, encodes and applies a create operation.
// Allocations are counted for the whole process, so the test is not parallel. The race detector adds allocations of its own.
func TestCostOfCreateInStore(t *testing.T) {
	const creates = 100
	fx := newFixture(t)
	vault := fx.createProvider("Vault")
	var pending []*registry.Operation
	for range creates {
		p := newPerson(t)
		d := fx.newStrand("purchases", vault.id)
		record := p.record(registry.PadStrands([]registry.Digest{d.Digest})...)
		pending = append(pending, fx.signOp(p, registry.Create, firstKey, noUndo, record, d))
	}
	create := func() {
		fx.mustSucceed(fx.submitOp(pending[0]))
		pending = pending[1:]
	}

	// Take the minimum over all creates, to exclude the refilling of pools and the growth of buffers.
	allocations := math.Inf(1)
	for len(pending) > 0 {
		allocations = min(allocations, testing.AllocsPerRun(1, create))
	}
	if budget := 106.0; allocations > budget {
		t.Errorf("got %v allocations, want at most %v", allocations, budget)
	}
	if got, budget := len(fx.log[len(fx.log)-1].Data), 1618; got > budget {
		t.Errorf("got a Raft entry of %d bytes, want at most %d", got, budget)
	}
}

package proof_test

import (
	"errors"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wallet"
)

// FuzzDetach parses the body of an arrival: a signed statement with a proof bundle attached. Anybody can post one, so every input
// must either parse, or fail with the kind Invalid or TooLarge.
func FuzzDetach(f *testing.F) {
	// The seed is a well-formed arrival of Alice's passport, built from an in-memory registry.
	r := rogue.New()
	b := r.SealAndSnapshot().RecordBundle(r.Alice, proof.Query{})
	b.Record.Closings = []proof.Closing{{Log: b.Log, Seal: b.Seal, Policy: *b.Policy, Map: b.Record.Map}}
	arrival := rogue.Must(wallet.Closing{Bundle: b}.Arrival(testkit.Key(), "xz", time.Now()))
	f.Add(proof.Attach(arrival, b.JSON()))

	f.Fuzz(func(t *testing.T, raw []byte) {
		statement, b, err := proof.Detach(raw)
		if err == nil {
			b.Country() // must not panic
			_, err = registry.ParseArrival(statement)
		}
		if err != nil && !errors.Is(err, registry.Invalid) && !errors.Is(err, registry.TooLarge) {
			t.Errorf("got kind %s (%v), want invalid or too-large", registry.KindOf(err), err)
		}
	})
}

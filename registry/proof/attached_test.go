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

// FuzzDetach reads what anybody can post to a registry.
func FuzzDetach(f *testing.F) {
	r := rogue.New()
	b := r.Seal().Bundle(r.Alice, proof.Query{})
	b.Record.Closings = []proof.Closing{{Log: b.Log, Seal: b.Seal, Policy: *b.Policy, Map: b.Record.Map}}
	f.Add(proof.Attach(rogue.Must(wallet.Closing{Bundle: b}.Arrival(testkit.Key(), "xz", time.Now())), b.JSON()))
	f.Fuzz(func(t *testing.T, raw []byte) {
		statement, b, err := proof.Detach(raw)
		if err == nil {
			b.Country()
			_, err = registry.ParseArrival(statement)
		}
		if err != nil && !errors.Is(err, registry.Invalid) && !errors.Is(err, registry.TooLarge) {
			t.Errorf("%s: %v", registry.KindOf(err), err)
		}
	})
}

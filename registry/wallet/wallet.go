package wallet

import (
	"context"
	"time"

	"github.com/dcann/dcann/internal/skew"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
)

// Wallet does the work that needs a registry: it sends what was signed (Send), verifies and keeps proofs
// (Prove), and moves a passport (Move). The zero Wallet works, and keeps nothing.
type Wallet struct {
	// Dir keeps granted strands and proofs. It may be empty.
	Dir Dir

	// ProofWait is how long Send waits for the proof of an operation. With 0, it keeps none.
	ProofWait time.Duration

	// Trust says whose signatures a bundle needs. If it is nil or returns ErrNoTrust, the trust file of Dir
	// decides. Without one, the wallet takes a registry's word for its key at the first proof of a record, and
	// demands that key from then on.
	Trust func(context.Context, *proof.Bundle) (Trusted, error)

	// Unkept is called if Dir cannot keep a granted strand that is about to be sent. The strand is sent if
	// Unkept returns nil. By default it is not.
	Unkept func(strand registry.Disclosure, cause error) error

	// Say tells a person of progress and warnings. It may be nil.
	Say func(format string, args ...any)

	// Now is the clock that dates operations and decides whether a proof is fresh. Default: time.Now.
	Now func() time.Time
}

func (w *Wallet) say(format string, args ...any) {
	if w.Say != nil {
		w.Say(format, args...)
	}
}

func (w *Wallet) now() time.Time {
	if w.Now == nil {
		return time.Now()
	}
	return w.Now()
}

// explainRefusal names this machine's clock in the refusal of an object that it has dated, if c's registry has another time.
func (w *Wallet) explainRefusal(c *client.Client, err error) error {
	refusal, ok := err.(*registry.Error)
	if !ok || refusal.Kind != registry.Invalid {
		return err
	}

	explained := *refusal // programs may assert the type
	explained.Detail = skew.Read(w.now(), c).Explain(err, "registry").Error()
	return &explained
}

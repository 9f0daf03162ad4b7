package wallet

import (
	"context"
	"time"

	"github.com/dcann/dcann/internal/skew"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
)

// Wallet performs the tasks that involve a registry: it submits signed objects (Send), verifies and saves proofs (Prove), and
// moves a passport (Move). The zero Wallet is usable, and saves nothing.
type Wallet struct {
	// Dir stores private strands and proofs. It may be empty.
	Dir Dir

	// ProofWait is how long Send waits for an operation's proof. With 0, Send saves no proof.
	ProofWait time.Duration

	// Trust returns the trust file for verifying a bundle. If the field is nil, or the function returns ErrNoTrust, Dir's trust
	// file applies. Without that file, the wallet trusts on first use: it pins the registry's key at a record's first proof, and
	// requires that key from then on.
	Trust func(context.Context, *proof.Bundle) (Trusted, error)

	// Unkept is called if Dir cannot save a private strand that is about to be sent. If the call returns nil, the strand is still
	// sent. If the Unkept field is not set, Send fails instead.
	Unkept func(strand registry.Disclosure, cause error) error

	// Say reports progress and warnings to the user. It may be nil.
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

// explainRefusal adds a hint to an error of kind Invalid if this machine's clock differs from the registry's, which may be the
// cause.
func (w *Wallet) explainRefusal(c *client.Client, err error) error {
	refusal, ok := err.(*registry.Error)
	if !ok || refusal.Kind != registry.Invalid {
		return err
	}

	explained := *refusal // keep the concrete type, which callers may assert
	explained.Detail = skew.CompareClocks(w.now(), c).AnnotateError(err, "registry").Error()
	return &explained
}

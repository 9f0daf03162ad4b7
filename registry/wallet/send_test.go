package wallet

import (
	"context"
	"errors"
	"path/filepath"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
)

// Send resubmits an object from the outbox, and gets an error. An earlier attempt may still have succeeded.
func TestOutcomeIsUnknownIfResendFails(t *testing.T) {
	outbox, err := OpenOutbox(t.Context(), filepath.Join(t.TempDir(), "outbox"), func() {})
	if err != nil {
		t.Fatal(err)
	}
	defer outbox.Close()

	w := &Wallet{}
	s := Submission{
		Outbox: outbox,
		Sign:   func(context.Context, time.Time) (Letter, error) { return Letter{Object: "a statement"}, nil },
		Submit: func(*client.Client, context.Context, []byte) (client.Result, error) {
			return client.Result{}, &registry.Error{Kind: registry.Unavailable, Cause: cause.NoLeader}
		},
	}

	for _, want := range []string{"no-leader", "outcome-unknown"} {
		_, _, err := w.Send(t.Context(), nil, s)
		if e, ok := errors.AsType[*registry.Error](err); !ok || e.CauseCode() != want {
			t.Errorf("got %v with the cause %q, want %s", err, cause.Of(err), want)
		}
	}
}

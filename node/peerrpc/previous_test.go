package peerrpc

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/registry"
)

// The sentences are those of 0.20.0.
func TestErrorsOfPreviousReleaseGetTheirCause(t *testing.T) {
	const unknown = "outcome unknown, safe to retry: the same signed object is never applied twice"
	for detail, want := range map[string]cause.Cause{
		unknown: cause.OutcomeUnknown,
		unknown + "; the node is shutting down: ask another":                                        cause.OutcomeUnknown,
		"the registry's disk is full or fails: outcome unknown, safe to retry (input/output error)": cause.OutcomeUnknown,
		"the node has too many files open to write its data: outcome unknown, safe to retry":        cause.OutcomeUnknown,
		"the node has stopped after a fault of its own: outcome unknown, safe to retry elsewhere":   cause.OutcomeUnknown,
		"the node is shutting down: ask another":                                                    cause.Stopping,
		"the registry's disk is nearly full, 3 MiB free: expected at least 256 MiB":                 cause.DiskFull,
		"too many writes are waiting: nothing was written, try again":                               cause.Overloaded,
		"leadership was not confirmed by a majority: try again":                                     "",
	} {
		err := (&Problem{Kind: registry.Unavailable, Detail: detail}).Err()
		planned := strings.Contains(detail, "shutting down")
		if cause.Of(err) != want || IsPlanned(err) != planned || errors.Is(err, ErrNoLeader) {
			t.Errorf("%q: got the cause %q and planned %t, want %q and %t", detail, cause.Of(err), IsPlanned(err), want, planned)
		}
	}

	for head, want := range map[registry.OpID]cause.Cause{"": cause.RecordLimit, "bhead": cause.StrandLimit} {
		if got := cause.Of((&Problem{Kind: registry.Quota, Head: head}).Err()); got != want {
			t.Errorf("a quota with the head %q has the cause %q, want %q", head, got, want)
		}
	}
}

func TestDetailsOfPreviousReleaseStayPrivate(t *testing.T) {
	err := (&Problem{Kind: registry.Forbidden, Detail: "stop one of them; details: it is already running at 10.0.0.2:7500"}).Err()
	if err.Error() != "stop one of them" || !slices.Equal(errtext.Details(err), []string{"it is already running at 10.0.0.2:7500"}) {
		t.Errorf("got %q with the details %q, want the address only in the details", err, errtext.Details(err))
	}
}

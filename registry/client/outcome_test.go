package client

import (
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

func refuseBecause(kind registry.Kind, why cause.Cause) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { writeProblem(w, why.Attach(registry.Errorf(kind, "no"))) }
}

func dropConnection(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }

func neverAnswer(_ http.ResponseWriter, r *http.Request) {
	io.Copy(io.Discard, r.Body)
	<-r.Context().Done()
}

// answerFirstWith returns a client for a node with two handlers: one for the first request, and one for all later requests.
func answerFirstWith(t *testing.T, first, later http.HandlerFunc) *Client {
	nodes, c := startNodes(t, 1, Options{Retry: time.Minute, Timeout: time.Second})
	nodes[0].setHandler(func(w http.ResponseWriter, r *http.Request) {
		nodes[0].setHandler(later)
		first(w, r)
	})
	return c
}

func causeCodeOf(err error) string {
	if e, ok := errors.AsType[*registry.Error](err); ok {
		return e.CauseCode()
	}
	return "no registry.Error"
}

func TestWriteOutcomeIsUnknownIfAnyAttemptMayHaveSucceeded(t *testing.T) {
	noLeader := refuseBecause(registry.Unavailable, cause.NoLeader)
	limited := refuseBecause(registry.Quota, cause.RateLimit)
	unknown := refuseBecause(registry.Unavailable, cause.OutcomeUnknown)
	gateway := func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "gateway", http.StatusGatewayTimeout) }
	garbled := func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, `{"id":"x","op":"y","position":`) }

	for name, tc := range map[string]struct {
		first, later http.HandlerFunc
		want         string
	}{
		"unknown, then no leader":       {unknown, noLeader, "outcome-unknown"},
		"unknown, then a rate limit":    {unknown, limited, "outcome-unknown"},
		"unknown, then erased":          {unknown, refuseWith(registry.Gone), "outcome-unknown"},
		"lost connection":               {dropConnection, limited, "outcome-unknown"},
		"timeout":                       {neverAnswer, noLeader, "outcome-unknown"},
		"proxy's page":                  {gateway, noLeader, "outcome-unknown"},
		"no cause":                      {refuseWith(registry.Unavailable), noLeader, "outcome-unknown"},
		"internal error":                {refuseWith(registry.Internal), noLeader, "outcome-unknown"},
		"success that cannot be read":   {garbled, noLeader, "outcome-unknown"},
		"no leader, then a rate limit":  {noLeader, limited, "rate-limit"},
		"a rate limit, then no leader":  {limited, noLeader, "no-leader"},
		"no leader, then a plain error": {noLeader, refuseWith(registry.Conflict), ""},
	} {
		t.Run(name, func(t *testing.T) {
			testkit.RunInVirtualTime(t, func(t *testing.T) {
				_, err := answerFirstWith(t, tc.first, tc.later).Submit(t.Context(), []byte("op~"))
				if got := causeCodeOf(err); got != tc.want {
					t.Errorf("Submit: got %v with the cause %q, want %q", err, got, tc.want)
				}

				ops := slices.Values([][]byte{[]byte("op~")})
				err = answerFirstWith(t, tc.first, tc.later).SubmitBatch(t.Context(), ops, func(wire.BatchLine) error { return nil })
				if got := causeCodeOf(err); got != tc.want {
					t.Errorf("SubmitBatch: got %v with the cause %q, want %q", err, got, tc.want)
				}
			})
		})
	}
}

func TestWriteOutcomeIsUnknownAfterFailedFailover(t *testing.T) {
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		nodes, c := startNodes(t, 2, Options{})
		nodes[0].setHandler(dropConnection)
		nodes[1].setHandler(refuseBecause(registry.Unavailable, cause.NoLeader))
		if _, err := c.Submit(t.Context(), []byte("op~")); causeCodeOf(err) != "outcome-unknown" {
			t.Errorf("a write: got %v with the cause %q, want outcome-unknown", err, causeCodeOf(err))
		}
		if _, err := c.Registry(t.Context()); causeCodeOf(err) != "no-leader" {
			t.Errorf("a read: got %v with the cause %q, want no-leader", err, causeCodeOf(err))
		}
	})
}

func TestOutcomeIsUnknownIfBatchRetryIsRejected(t *testing.T) {
	limited := func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", wire.TypeNDJSON)
		io.WriteString(w, `{"status":429,"problem":{"type":"`+wire.ProblemBase+`quota","status":429,"cause":"creation-limit"}}`+"\n")
	}

	for want, first := range map[string]http.HandlerFunc{"outcome-unknown": dropConnection, "creation-limit": limited} {
		testkit.RunInVirtualTime(t, func(t *testing.T) {
			got := ""
			err := answerFirstWith(t, first, limited).SubmitBatch(t.Context(), slices.Values([][]byte{[]byte("op~")}),
				func(line wire.BatchLine) error {
					got = line.Problem.Cause
					return nil
				})
			if err != nil || got != want {
				t.Errorf("got the cause %q and the error %v, want %q", got, err, want)
			}
		})
	}
}

func TestCancelledWriteHasUnknownOutcome(t *testing.T) {
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(time.Millisecond, cancel)
		_, err := answerFirstWith(t, neverAnswer, neverAnswer).Submit(ctx, []byte("op~"))
		if !errors.Is(err, context.Canceled) || cause.Of(err) != cause.OutcomeUnknown {
			t.Errorf("got %v with the cause %q, want a cancellation with an unknown outcome", err, cause.Of(err))
		}
	})
}

func TestUnsentWriteFailsWithConnectionRefused(t *testing.T) {
	c, err := New("http://"+testkit.FreeAddress(t), Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()

	if _, err := c.Submit(t.Context(), []byte("op~")); causeCodeOf(err) != "connection-refused" {
		t.Errorf("got %v with the cause %q, want connection-refused", err, causeCodeOf(err))
	}
}

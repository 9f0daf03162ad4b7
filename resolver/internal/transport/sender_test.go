package transport

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
)

// reply is a scripted node's response to one request: a delay and a status.
type reply struct {
	after  time.Duration
	status int
}

var lost = reply{time.Hour, http.StatusOK}

// script is a fake node that returns its replies in order, and then repeats the last. Each response body is the request's
// sequence number, followed by the request's body.
type script struct {
	replies []reply
	sent    atomic.Int64
}

func (s *script) RoundTrip(r *http.Request) (*http.Response, error) {
	n := int(s.sent.Add(1))
	next := s.replies[min(n, len(s.replies))-1]
	body, _ := io.ReadAll(cmp.Or(r.Body, io.ReadCloser(http.NoBody)))
	if !timeutil.Sleep(r.Context(), next.after) {
		return nil, r.Context().Err()
	}

	header := http.Header{}
	if next.status == http.StatusTooManyRequests {
		header.Set("Retry-After", "2")
	}
	if next.status == http.StatusGone || next.status == http.StatusTooManyRequests {
		header.Set("Content-Type", "application/problem+json")
	}
	return &http.Response{StatusCode: next.status, Header: header, Body: io.NopCloser(strings.NewReader(fmt.Sprint(n, string(body))))}, nil
}

// send sends one request to the scripted node, and returns the response body or the error's text.
func send(node *Node, s *script) string {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()

	r, _ := http.NewRequestWithContext(ctx, http.MethodPost, "http://node", strings.NewReader("?"))
	response, err := HedgingTransport{Node: node, Next: s, MaxBytes: 100}.RoundTrip(r)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	return string(body)
}

func TestHedgedRequestReturnsFirstUsableResponse(t *testing.T) {
	quick := reply{roundTrip, http.StatusOK}
	slow := reply{2 * time.Second, http.StatusOK}
	for name, c := range map[string]struct {
		replies []reply
		winner  string
		sent    int64
	}{
		"a quick node":                  {[]reply{quick}, "1?", 1},
		"a failure is not copied":       {[]reply{{0, http.StatusBadGateway}, quick}, "1?", 1},
		"a lost request":                {[]reply{lost, quick}, "2?", 2},
		"a lost hedge":                  {[]reply{lost, lost, quick}, "3?", 3},
		"a slow node":                   {[]reply{slow}, "1?", 2},
		"a rate-limited hedge":          {[]reply{slow, {0, http.StatusTooManyRequests}}, "1?", 2},
		"a hedge at another server":     {[]reply{slow, {0, http.StatusNotFound}}, "1?", 2},
		"a hedge that the node refuses": {[]reply{lost, {0, http.StatusGone}}, "2?", 2},
		"a proxy gives up":              {[]reply{{1100 * time.Millisecond, http.StatusGatewayTimeout}, quick}, "2?", 2},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := &script{replies: c.replies}
			if got := send(NewCountryState(time.Now).Node("a"), s); got != c.winner || s.sent.Load() != c.sent {
				t.Errorf("%s: got %q after %d requests, want %q after %d", name, got, s.sent.Load(), c.winner, c.sent)
			}
		})
	}
}

func TestOnlyNeedlessHedgesConsumeBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := NewCountryState(time.Now).Node("a")
		lostOnce := func() string { return send(node, &script{replies: []reply{lost, {0, http.StatusOK}}}) }
		for i := range 3 * hedgeBurst {
			if got := lostOnce(); got != "2?" {
				t.Fatalf("lost request %d: got %q, want the hedge's response", i, got)
			}
		}

		slow := &script{replies: []reply{{5 * time.Second, http.StatusOK}}}
		for range 110 {
			send(node, slow)
		}
		if hedges, most := slow.sent.Load()-110, int64(hedgeBurst+110/responsesPerHedge); hedges > most {
			t.Errorf("a slow node has got %d hedges, want at most %d", hedges, most)
		}

		time.Sleep(refillAfter)
		if got := lostOnce(); got != "2?" {
			t.Errorf("after a quiet minute: got %q, want the hedge's response", got)
		}
	})
}

// The function "usually" returns a Node whose usual latency, measured over many responses, is the given one.
func usually(latency time.Duration) *Node {
	node := NewCountryState(time.Now).Node("a")
	for range 50 {
		send(node, &script{replies: []reply{{latency, http.StatusOK}}})
	}
	time.Sleep(refillAfter)
	return node
}

func exhaust(b *budget) {
	c := &claim{budget: b}
	for range 10 * hedgeBurst {
		c.take(true)
	}
	c.settle(true)
}

// timeToHedge sends a request that gets no response, and returns the delay until its hedge was sent.
func timeToHedge(node *Node) time.Duration {
	began := time.Now()
	send(node, &script{replies: []reply{lost, {0, http.StatusOK}}})
	return time.Since(began)
}

func TestHedgeDelayAdaptsToNodeLatency(t *testing.T) {
	for latency, want := range map[time.Duration]time.Duration{
		roundTrip:               shortestStall,
		1950 * time.Millisecond: 2 * time.Second,
		5 * time.Second:         longestStall,
	} {
		synctest.Test(t, func(t *testing.T) {
			if got := timeToHedge(usually(latency)); got != want {
				t.Errorf("with responses after %s: got a hedge after %s, want %s", latency, got, want)
			}
		})
	}
}

func TestHedgeBypassesExhaustedBudgetOnlyIfNodeIsFast(t *testing.T) {
	for latency, want := range map[time.Duration]string{roundTrip: "2?", 2 * time.Second: context.DeadlineExceeded.Error()} {
		synctest.Test(t, func(t *testing.T) {
			node := usually(latency)
			exhaust(&node.country.hedges)

			time.AfterFunc(checkEvery, func() { send(node, &script{replies: []reply{{latency, http.StatusOK}}}) })
			if got := send(node, &script{replies: []reply{lost, {0, http.StatusOK}}}); got != want {
				t.Errorf("with responses after %s: got %q, want %q", latency, got, want)
			}
		})
	}
}

func TestSuccessfulHedgeConsumesBudgetIfNodeIsSlow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const requests = 40
		node := usually(2 * time.Second)
		before, _ := node.country.HedgeCounts()

		for range requests {
			send(node, &script{replies: []reply{{8 * time.Second, http.StatusOK}, {2 * time.Second, http.StatusOK}}})
		}
		after, _ := node.country.HedgeCounts()
		if hedges, most := after-before, uint64(hedgeBurst+requests/responsesPerHedge); hedges < hedgeBurst || hedges > most {
			t.Errorf("got %d hedges, want %d to %d", hedges, hedgeBurst, most)
		}
	})
}

// On a slow link, a request waits behind the responses to earlier ones.
func TestRequestQueuedBehindEarlierResponsesIsNotHedged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := NewCountryState(time.Now).Node("a")
		var earlier sync.WaitGroup
		defer earlier.Wait()
		earlier.Go(func() {
			for range 10 {
				time.Sleep(500 * time.Millisecond)
				node.received(Ordinary)
			}
		})

		s := &script{replies: []reply{{5 * time.Second, http.StatusOK}}}
		send(node, s)
		if got := s.sent.Load(); got != 1 {
			t.Errorf("got %d requests, want no hedge", got)
		}
	})
}

func TestLaterFetchesStartAtNodeThatSucceeded(t *testing.T) {
	c := NewCountryState(time.Now)
	urls := []string{"a", "b", "c"}
	c.TryNodes(t.Context(), urls, 0, func(_ context.Context, node int) AttemptOutcome {
		if node == 2 {
			return Succeeded
		}
		return Failed
	})
	if got := c.PreferredNodeIndex(urls); got != 2 {
		t.Errorf("after a failover to node 2: got the preferred node %d", got)
	}

	c.TryNodes(t.Context(), urls, 1, func(context.Context, int) AttemptOutcome { return Succeeded })
	if got := c.PreferredNodeIndex(urls); got != 1 {
		t.Errorf("after a success at node 1: got the preferred node %d", got)
	}
}

func TestFailoverFromHungNodeNeedsNoHedgeBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := NewCountryState(time.Now)
		for range hedgeBurst {
			(&claim{budget: &c.attempts}).take(false)
		}

		began := time.Now()
		winner := c.TryNodes(t.Context(), []string{"a", "b"}, 0, func(ctx context.Context, node int) AttemptOutcome {
			if node == 1 {
				return Succeeded
			}
			timeutil.Sleep(ctx, time.Hour)
			return Failed
		})
		if took := time.Since(began); winner != 1 || took != hangsAfter {
			t.Errorf("got node %d after %s, want node 1 after %s", winner, took, hangsAfter)
		}
	})
}

// A lost long-poll request is hedged before a server's deadline would pass. A request that is only waiting at the node is hedged
// at most once before that deadline, and only while the budget lasts.
func TestLostLongPollIsResentBeforeDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := usually(roundTrip)
		succeeds := func(s *script) bool {
			ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
			defer cancel()
			r, _ := http.NewRequestWithContext(ctx, http.MethodGet, "http://node", nil)
			_, err := HedgingTransport{Node: node, Next: s, Kind: LongPoll, MaxBytes: 100}.RoundTrip(r)
			return err == nil
		}

		for i := range 3 * hedgeBurst {
			if !succeeds(&script{replies: []reply{lost, {roundTrip, http.StatusOK}}}) {
				t.Fatalf("lost request %d has failed, want the hedge's response", i)
			}
		}

		for _, c := range []struct {
			wait       time.Duration
			wantHedges int64
		}{{1400 * time.Millisecond, 0}, {2900 * time.Millisecond, hedgeBurst}} {
			const requests = 15
			s := &script{replies: []reply{{c.wait, http.StatusOK}}}
			for range requests {
				succeeds(s)
			}
			if got := s.sent.Load() - requests; got != c.wantHedges {
				t.Errorf("a node that waits %s has got %d hedges, want %d", c.wait, got, c.wantHedges)
			}
		}
	})
}

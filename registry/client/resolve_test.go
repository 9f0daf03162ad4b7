package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// limiter is a fake rate-limited resolver. It returns 429 for an identifier until allowed[id] has elapsed.
type limiter struct {
	began   time.Time
	allowed map[registry.ID]time.Duration
	padding int // extra bytes in each successful line

	mu    sync.Mutex
	asked []string // for each request, its time and its identifiers
}

func (l *limiter) serve(w http.ResponseWriter, r *http.Request) {
	var ids []registry.ID
	body, _ := io.ReadAll(r.Body)
	_ = wire.Decode(body, &ids)
	now := time.Since(l.began)
	l.mu.Lock()
	l.asked = append(l.asked, fmt.Sprint(now, ids))
	l.mu.Unlock()

	for _, id := range ids {
		if now < l.allowed[id] {
			fmt.Fprintf(w, `{"id":%q,"status":429,"problem":{"status":429,"retryAfter":20}}`+"\n", id)
		} else {
			fmt.Fprintf(w, `{"id":%q,"status":200,"padding":"%s"}`+"\n", id, strings.Repeat("x", l.padding))
		}
	}
}

// The function statuses resolves the given IDs, and returns the identifier and the status of each result.
func statuses(ctx context.Context, c *Client, ids ...registry.ID) (got []string, err error) {
	err = c.Resolve(ctx, ids, func(l wire.ResolveLine) error {
		got = append(got, fmt.Sprint(l.ID, " ", l.Status))
		return nil
	})
	return got, err
}

// Resolve retries only the rate-limited identifiers, and only while the wait fits into Options.Retry. The server allows the
// identifier "d" after 1 second and "b" after 40 seconds, and always sends a retryAfter of 20 seconds. The field "asked" lists
// the time and identifiers of each request.
func TestResolveRetriesOnlyRateLimitedIDs(t *testing.T) {
	t.Parallel()
	cases := []struct {
		retry          time.Duration
		asked, answers string
	}{
		{0, "0s [a b c d e]", "a 200, b 429, c 200, d 429, e 200"},
		{10 * time.Second, "0s [a b c d e]", "a 200, b 429, c 200, d 429, e 200"},
		{30 * time.Second, "0s [a b c d e], 20s [b d]", "a 200, b 429, c 200, d 200, e 200"},
		{time.Minute, "0s [a b c d e], 20s [b d], 40s [b]", "a 200, b 200, c 200, d 200, e 200"},
	}

	for _, tt := range cases {
		t.Run(tt.retry.String(), func(t *testing.T) {
			testkit.RunInVirtualTime(t, func(t *testing.T) {
				server := &limiter{
					began:   time.Now(),
					allowed: map[registry.ID]time.Duration{"b": 40 * time.Second, "d": time.Second},
				}

				c := clientOf(t, Options{Retry: tt.retry}, server.serve)

				got, err := statuses(t.Context(), c, "a", "b", "c", "d", "e")
				if answers := strings.Join(got, ", "); err != nil || answers != tt.answers {
					t.Errorf("got %s, %v, want %s", answers, err, tt.answers)
				}
				if asked := strings.Join(server.asked, ", "); asked != tt.asked {
					t.Errorf("asked %s, want %s", asked, tt.asked)
				}
			})
		})
	}
}

// The context ends while Resolve waits to retry the identifier "b". Results are delivered in order, so "c" is held back and only
// "a" is delivered.
func TestResolveStopsRetryingWhenContextEnds(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		server := &limiter{began: time.Now(), allowed: map[registry.ID]time.Duration{"b": time.Hour}}
		c := clientOf(t, Options{Retry: time.Hour}, server.serve)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()

		got, err := statuses(ctx, c, "a", "b", "c")
		if !errors.Is(err, registry.Quota) || !slices.Equal(got, []string{"a 200"}) || time.Since(server.began) != time.Second {
			t.Errorf("got %q, %v after %v, want one answer and an error after 1s", got, err, time.Since(server.began))
		}
	})
}

// Results that follow a rate-limited line are buffered to keep their order, but only up to maxHeldBytes. The padded lines for "x"
// fill the buffer, so "last" is dropped and requested again.
func TestResolveUsesBoundedBufferWhileRateLimited(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		const padding = maxLine - 100
		server := &limiter{began: time.Now(), allowed: map[registry.ID]time.Duration{"first": time.Second}, padding: padding}
		c := clientOf(t, Options{Retry: time.Minute}, server.serve)
		ids := slices.Concat([]registry.ID{"first"}, slices.Repeat([]registry.ID{"x"}, maxHeldBytes/padding+1), []registry.ID{"last"})

		got, err := statuses(t.Context(), c, ids...)
		if err != nil || len(got) != len(ids) || got[0] != "first 200" || got[len(got)-1] != "last 200" {
			t.Errorf("got %q, %v, want %d answers", got, err, len(ids))
		}
		if len(server.asked) != 2 || server.asked[1] != "20s [first last]" {
			t.Errorf("asked %q, want the limited line again, and the one that found no room", server.asked)
		}
	})
}

// The passport "moved" is in the country xa, which is down. The server's rate limit allows one other lookup per request.
func TestRateLimitedIDsAreRetriedDuringCountryOutage(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		c := clientOf(t, Options{Retry: 30 * time.Second}, func(w http.ResponseWriter, r *http.Request) {
			var ids []registry.ID
			body, _ := io.ReadAll(r.Body)
			_ = wire.Decode(body, &ids)

			fmt.Fprintln(w, `{"id":"moved","status":503,"problem":{"status":503,"country":"xa","retryAfter":20}}`)
			for i, id := range ids[1:] {
				if i == 0 {
					fmt.Fprintf(w, `{"id":%q,"status":200}`+"\n", id)
				} else {
					fmt.Fprintf(w, `{"id":%q,"status":429,"problem":{"status":429,"retryAfter":1}}`+"\n", id)
				}
			}
		})

		began := time.Now()
		got, err := statuses(t.Context(), c, "moved", "a", "b", "c", "d")
		want := "moved 503, a 200, b 200, c 200, d 200"
		if answers := strings.Join(got, ", "); err != nil || answers != want || time.Since(began) != 23*time.Second {
			t.Errorf("got %s and %v after %s, want %s after 23 s", answers, err, time.Since(began), want)
		}
	})
}

// providerOutage is a fake resolver whose passports all use one provider in an unreachable country. Until the outage ends, each
// lookup is a cache miss and uses one unit of budget. Once the budget is spent, lookups get 429.
type providerOutage struct {
	ends   time.Time
	budget int
}

func (p *providerOutage) serve(w http.ResponseWriter, r *http.Request) {
	var ids []registry.ID
	body, _ := io.ReadAll(r.Body)
	_ = wire.Decode(body, &ids)

	provider := registry.NewID("xa", registry.OpIDOf([32]byte{}))
	for _, id := range ids {
		switch {
		case p.budget == 0:
			fmt.Fprintf(w, `{"id":%q,"status":429,"problem":{"status":429,"retryAfter":1}}`+"\n", id)
		case time.Now().Before(p.ends):
			p.budget--
			fmt.Fprintf(w, `{"id":%q,"status":200,"record":{"strands":[{"provider":%q,"withheld":%q}]}}`+"\n",
				id, provider, registry.CountryUnreachable)
		default:
			fmt.Fprintf(w, `{"id":%q,"status":200,"record":{"strands":[{"provider":%q}]}}`+"\n", id, provider)
		}
	}
}

func TestLookupIsRetriedIfProviderCountryIsDown(t *testing.T) {
	t.Parallel()
	const rows = 100
	var ids []registry.ID
	for i := range rows {
		ids = append(ids, registry.ID(fmt.Sprint("passport", i)))
	}

	for _, c := range []struct {
		name     string
		outage   time.Duration
		budget   int
		withheld registry.Withheld
	}{
		{"outage ends in time", 25 * time.Second, 2 * rows, ""},
		{"outage lasts", time.Hour, 10 * rows, registry.CountryUnreachable},
		{"budget runs out", time.Hour, rows + 5, registry.CountryUnreachable},
	} {
		t.Run(c.name, func(t *testing.T) {
			testkit.RunInVirtualTime(t, func(t *testing.T) {
				began := time.Now()
				server := &providerOutage{ends: began.Add(c.outage), budget: c.budget}
				resolver := clientOf(t, Options{Retry: 30 * time.Second}, server.serve)

				matching := 0
				err := resolver.Resolve(t.Context(), ids, func(line wire.ResolveLine) error {
					if line.Record != nil && line.Record.Strands[0].Withheld == c.withheld {
						matching++
					}
					return nil
				})
				if took := time.Since(began); err != nil || matching != rows || took > 42*time.Second {
					t.Errorf("got %d records that say %q, and %v after %s; want %d within 42 s", matching, c.withheld, err, took, rows)
				}
			})
		})
	}
}

// Format strings for the lines of a batch response, with %q for the identifier.
const (
	foundLine       = `{"id":%q,"status":200}`
	limitedLine     = `{"id":%q,"status":429,"problem":{"status":429,"retryAfter":1}}`
	unavailableLine = `{"id":%q,"status":503,"problem":{"status":503,"country":"xa","retryAfter":1}}`
)

// scriptedBatches returns a handler that responds to each identifier with a line from the function "script". If that function
// returns "", the response stalls.
func scriptedBatches(script func(id registry.ID, now time.Duration) string) http.HandlerFunc {
	began := time.Now()
	return func(w http.ResponseWriter, r *http.Request) {
		var ids []registry.ID
		body, _ := io.ReadAll(r.Body)
		_ = wire.Decode(body, &ids)

		for _, id := range ids {
			line := script(id, time.Since(began))
			if line == "" {
				<-r.Context().Done()
				return
			}
			fmt.Fprintf(w, line+"\n", id)
			w.(http.Flusher).Flush()
		}
	}
}

// The deadline is 20 s. For the identifier "down", the server responds with the case's "first" line for 3 s, and then with its
// "later" line. All other identifiers are found.
func TestOutageRetriesStopHalfwayToDeadline(t *testing.T) {
	t.Parallel()
	provider := registry.NewID("xa", registry.OpIDOf([32]byte{}))
	withheldLine := `{"id":%q,"status":200,"record":{"strands":[{"provider":"` + string(provider) +
		`","withheld":"` + string(registry.CountryUnreachable) + `"}]}}`
	longWaitLine := strings.Replace(unavailableLine, `"retryAfter":1`, `"retryAfter":12`, 1)

	for _, c := range []struct {
		name, first, later string
		want               string
		within             time.Duration
	}{
		{"country stays down", unavailableLine, unavailableLine, "down 503", 10 * time.Second},
		{"provider's country stays down", withheldLine, withheldLine, "down 200", 10 * time.Second},
		{"country returns", unavailableLine, foundLine, "down 200", 4 * time.Second},
		{"wait is too long", longWaitLine, foundLine, "down 503", 0},
		{"retry stalls", unavailableLine, "", "down 503", 10 * time.Second},
		{"retry is rate-limited", unavailableLine, limitedLine, "down 429", 10 * time.Second},
	} {
		t.Run(c.name, func(t *testing.T) {
			testkit.RunInVirtualTime(t, func(t *testing.T) {
				resolver := clientOf(t, Options{Retry: 2 * time.Minute}, scriptedBatches(func(id registry.ID, now time.Duration) string {
					switch {
					case id != "down":
						return foundLine
					case now < 3*time.Second:
						return c.first
					}
					return c.later
				}))
				ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
				defer cancel()

				began := time.Now()
				got, err := statuses(ctx, resolver, "a", "down", "b")
				want := []string{"a 200", c.want, "b 200"}
				if took := time.Since(began); err != nil || !slices.Equal(got, want) || took > c.within {
					t.Errorf("got %q and %v after %s, want %q within %s", got, err, took, want, c.within)
				}
			})
		})
	}
}

// The country of the identifier "down" never recovers. The call ends after 20 s, by a deadline or a cancellation.
func TestResolveDeliversBufferedResultsUnlessCancelled(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name      string
		last      string // the line for the identifier "last" during the first 15 s
		cancelled bool
		want      string
		fails     bool
	}{
		{name: "rate limit may use the whole time", last: limitedLine, want: "down 503, a 200, last 200"},
		{name: "first response stalls", last: "", want: "down 503, a 200", fails: true},
		{name: "cancellation", last: foundLine, cancelled: true, want: "", fails: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			testkit.RunInVirtualTime(t, func(t *testing.T) {
				options := Options{Retry: 2 * time.Minute, Timeout: time.Minute}
				resolver := clientOf(t, options, scriptedBatches(func(id registry.ID, now time.Duration) string {
					switch {
					case id == "down":
						return unavailableLine
					case id == "last" && now < 15*time.Second:
						return c.last
					}
					return foundLine
				}))

				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				if c.cancelled {
					time.AfterFunc(20*time.Second, cancel)
				} else {
					ctx, cancel = context.WithTimeout(ctx, 20*time.Second)
					defer cancel()
				}

				got, err := statuses(ctx, resolver, "down", "a", "last")
				if answers := strings.Join(got, ", "); answers != c.want || (err != nil) != c.fails {
					t.Errorf("got %q and %v, want %q, and an error: %t", answers, err, c.want, c.fails)
				}
			})
		})
	}
}

// requestsOf returns a list that Resolve splits into one full request for each given ID. Each request consists of copies of the
// filler ID "other", followed by the given ID.
func requestsOf(ids ...registry.ID) (list []registry.ID) {
	for _, id := range ids {
		list = append(list, slices.Repeat([]registry.ID{"other"}, wire.MaxResolve-1)...)
		list = append(list, id)
	}
	return list
}

// unavailableIn is unavailableLine for any country.
func unavailableIn(country string) string { return strings.Replace(unavailableLine, "xa", country, 1) }

// The deadline is 70 s, and the callback blocks on the result for "early" until 37 s have passed. The identifier "late" is in the
// next request, and hits an outage that lasts two more seconds. Resolve must retry it, although half of the time is gone.
func TestLookupIsRetriedIfOutageBeginsMidBatch(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name    string
		country string        // country of the identifier "early"
		outage  time.Duration // how long that country is down, measured from the start of the test
		failed  []string
	}{
		{"first outage", "xa", 0, nil},
		{"after a short outage", "xa", 2 * time.Second, nil},
		{"beside a country that stays down", "xb", time.Hour, []string{"early"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			testkit.RunInVirtualTime(t, func(t *testing.T) {
				resolver := clientOf(t, Options{Retry: 2 * time.Minute}, scriptedBatches(func(id registry.ID, now time.Duration) string {
					switch {
					case id == "early" && now < c.outage:
						return unavailableIn(c.country)
					case id == "late" && now < 39*time.Second:
						return unavailableLine
					}
					return foundLine
				}))
				ctx, cancel := context.WithTimeout(t.Context(), 70*time.Second)
				defer cancel()

				late := time.Now().Add(37 * time.Second)
				var failed []string
				err := resolver.Resolve(ctx, append(requestsOf("early"), "late"), func(line wire.ResolveLine) error {
					if line.Status != http.StatusOK {
						failed = append(failed, line.ID)
					}
					if line.ID == "early" {
						time.Sleep(time.Until(late))
					}
					return nil
				})
				if err != nil || !slices.Equal(failed, c.failed) {
					t.Errorf("got the failed rows %q and %v, want %q", failed, err, c.failed)
				}
			})
		})
	}
}

// Each request contains one identifier from a country that stays down. The deadline is 80 s.
func TestCountryOutagesDoNotExhaustResolveDeadline(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		countries []registry.ID
		within    time.Duration
	}{
		{[]registry.ID{"xa", "xa", "xa"}, 40 * time.Second},
		{[]registry.ID{"xa", "xb", "xc"}, 60 * time.Second},
	} {
		testkit.RunInVirtualTime(t, func(t *testing.T) {
			resolver := clientOf(t, Options{Retry: 2 * time.Minute}, scriptedBatches(func(id registry.ID, _ time.Duration) string {
				if id == "other" {
					return foundLine
				}
				return unavailableIn(string(id))
			}))
			ctx, cancel := context.WithTimeout(t.Context(), 80*time.Second)
			defer cancel()

			began := time.Now()
			list := requestsOf(c.countries...)
			got, err := statuses(ctx, resolver, list...)
			if took := time.Since(began); err != nil || len(got) != len(list) || took > c.within {
				t.Errorf("%s: got %d rows and %v after %s, want %d within %s", c.countries, len(got), err, took, len(list), c.within)
			}
		})
	}
}

// The deadline is 70 s, and one response takes 37 s. The first and the last identifier in that response both hit an outage. The
// first identifier's retry time is already over when the last line arrives. Resolve must still retry the last identifier.
func TestLastLookupInSlowBatchIsRetried(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		options := Options{Retry: 2 * time.Minute, Timeout: time.Minute}
		resolver := clientOf(t, options, scriptedBatches(func(id registry.ID, now time.Duration) string {
			if id == "slow" {
				time.Sleep(37*time.Second - now)
			} else if now < 39*time.Second {
				return unavailableLine
			}
			return foundLine
		}))
		ctx, cancel := context.WithTimeout(t.Context(), 70*time.Second)
		defer cancel()

		got, err := statuses(ctx, resolver, "early", "slow", "late")
		if err != nil || !slices.Contains(got, "late 200") {
			t.Errorf("got %q and %v, want a result for the last row", got, err)
		}
	})
}

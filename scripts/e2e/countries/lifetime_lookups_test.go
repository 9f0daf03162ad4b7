//go:build e2e && linux

package countries

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/registry/wire"
)

const (
	lookupPause = 200 * time.Millisecond

	// slowLookup is the longest acceptable gap between two results. A longer gap counts as an outage, even if no lookup failed.
	slowLookup = 2 * time.Second
)

// The type lookups queries each resolver for passports, bypassing the resolver's cache, and measures the outages.
type lookups struct {
	*network
	resolvers []*process
	people    []*person
	watchers  []*watcher
	decided   time.Time // time of the board's last decision in this step
	over      atomic.Bool
}

// A watcher polls one resolver for one passport. It starts to measure outages after its first result.
type watcher struct {
	resolver *process
	person   *person

	mu       sync.Mutex
	last     answer    // the latest fresh result
	lastAt   time.Time // when it arrived
	failure  error     // the latest lookup's error
	outage   time.Duration
	returned time.Time // the end of the latest outage
	cause    error     // the last failure of that outage; nil if the lookup was only slow
}

// watch creates a passport in a country, and starts to look it up.
func (l *lookups) watch(c *country) {
	p := newPerson(c, c.vault)
	_, err := c.client.Submit(l.Ctx, p.signed[0].Bytes())
	l.Must(err)
	l.accept(p, c)
	l.people = append(l.people, p)

	for _, resolver := range l.resolvers {
		w := &watcher{resolver: resolver, person: p, failure: errors.New("no lookup has ended")}
		l.watchers = append(l.watchers, w)
		l.Work.Go(func() {
			for !l.over.Load() {
				l.Must(w.lookUp())
				l.Sleep(lookupPause)
			}
		})
	}
}

func (l *lookups) stop() { l.over.Store(true) }

// lookUp looks the passport up once. It returns an error only for a wrong result, and records a failed or stale lookup in
// w.failure.
func (w *watcher) lookUp() error {
	got := answer{asked: time.Now()}
	res, body, failure := get(w.resolver.url() + wire.RecordPath(w.person.id) + "?consistency=linearizable")

	w.mu.Lock()
	defer w.mu.Unlock()
	if failure == nil && res.StatusCode != http.StatusOK {
		failure = wire.ReadProblem(res.StatusCode, res.Header, body, got.asked)
	}
	if failure != nil {
		w.failure = failure
		return nil
	}

	got.stale = res.Header.Get(wire.HeaderStale) == "true"
	if err := wire.Decode(body, &got.record); err != nil {
		return err
	}
	if len(got.record.Strands) == 1 && got.record.Strands[0].Endpoint == nil && w.lastAt.IsZero() {
		return nil // the provider's acceptance is not published yet
	}
	if err := got.judge(w.person.history(), w.person.endpoint(), w.last.record.Seq, time.Time{}); err != nil {
		return fmt.Errorf("WRONG RESULT of %s: %w: %s", w.resolver.Name, err, body)
	}
	if got.stale || got.record.Strands[0].Endpoint == nil {
		w.failure = fmt.Errorf("the result is stale or lacks the endpoint: %s", body)
		return nil
	}

	w.recordResult(got)
	return nil
}

// recordResult ends any outage. The caller holds mu.
func (w *watcher) recordResult(got answer) {
	now := time.Now()
	if gap := now.Sub(w.lastAt); !w.lastAt.IsZero() && (w.failure != nil || gap > slowLookup) {
		w.outage += gap
		w.returned = now
		w.cause = w.failure
	}

	w.last = got
	w.lastAt = now
	w.failure = nil
}

// await waits until each watcher has seen the passport's newest operation, in a lookup that started after this call. It makes one
// exception, because the default resolver may take a minute to learn of a new country from the root zone. A watcher of a new
// country at that resolver is skipped until it has had its first result.
func (l *lookups) await() {
	since := time.Now()
	for _, w := range l.watchers {
		mayLackCountry := w.resolver == l.resolver && w.person != l.people[0]
		l.until(fmt.Sprintf("lookups of %s at %s", w.person.id, w.resolver.Name), func() error {
			newest := uint64(len(w.person.history()) - 1)
			w.mu.Lock()
			defer w.mu.Unlock()

			isCurrent := w.last.asked.After(since) && w.last.record.Seq == newest
			if isCurrent || mayLackCountry && w.lastAt.IsZero() {
				return nil
			}
			return errors.Join(errors.New("there is no current result"), w.failure)
		})
	}
}

// changeAndAwait rotates the key of each passport, and waits until the resolvers show the new key.
func (l *lookups) changeAndAwait() {
	for _, p := range l.people {
		l.rotate(p)
	}
	l.await()
}

func (l *lookups) noteDecision() { l.decided = time.Now() }

// reset clears the outage measurements at the start of a step.
func (l *lookups) reset() {
	l.decided = time.Time{}
	for _, w := range l.watchers {
		w.mu.Lock()
		w.outage = 0
		w.returned = time.Time{}
		w.cause = nil
		w.mu.Unlock()
	}
}

// report returns a description of each watched country's longest outage, at any resolver, since the last call to l.reset.
func (l *lookups) report() string {
	var parts []string
	for _, p := range l.people {
		outage, returned := l.longestOutage(p)
		part := fmt.Sprintf("%s %4.1f s without lookups", p.home.code, outage.Seconds())
		if !l.decided.IsZero() && returned.After(l.decided) {
			part += fmt.Sprintf(", back %.1f s after the decision", returned.Sub(l.decided).Seconds())
		}
		parts = append(parts, part)
	}
	return strings.Join(parts, "; ")
}

// causes returns a line for each watcher that has had a failed lookup since the last call to l.reset.
func (l *lookups) causes() (lines string) {
	for _, w := range l.watchers {
		w.mu.Lock()
		if w.cause != nil {
			lines += fmt.Sprintf("\n%s at %s, %.1f s: %.400v", w.person.home.code, w.resolver.Name, w.outage.Seconds(), w.cause)
		}
		w.mu.Unlock()
	}
	return lines
}

func (l *lookups) longestOutage(p *person) (outage time.Duration, returned time.Time) {
	for _, w := range l.watchers {
		if w.person != p {
			continue
		}

		w.mu.Lock()
		outage = max(outage, w.outage)
		if w.returned.After(returned) {
			returned = w.returned
		}
		w.mu.Unlock()
	}
	return outage, returned
}

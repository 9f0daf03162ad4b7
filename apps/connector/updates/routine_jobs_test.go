package updates_test

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/keyfile"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
)

// These tests count the row writes and requests made by routine jobs, which scan all customers. They use a virtual clock.

// onToken makes a vault call the hook function before the vault handles each token request for a grant.
func onToken(v *gatetest.Vault, hook func(*http.Request, grant.Name)) {
	v.SetHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		form, _ := url.ParseQuery(string(body))
		if name, ok := strings.CutPrefix(form.Get("scope"), "grant:"); ok {
			hook(r, grant.Name(name))
		}
		v.Gate.ServeHTTP(w, r)
	}))
}

// requestLog records request times.
type requestLog struct {
	mu    sync.Mutex
	times []time.Time
}

func (l *requestLog) add(*http.Request, grant.Name) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.times = append(l.times, time.Now())
}

// expectPaced fails unless there were n requests, at no more than 100 a second.
func (l *requestLog) expectPaced(t *testing.T, n int) {
	t.Helper()
	l.mu.Lock()
	defer l.mu.Unlock()

	if len(l.times) != n {
		t.Fatalf("got %d requests, want %d", len(l.times), n)
	}
	const burst = 2
	if took, least := l.times[n-1].Sub(l.times[0]), time.Duration(n-burst)*10*time.Millisecond; took < least {
		t.Errorf("%d requests took %s, want at least %s", n, took, least)
	}
}

// writeCounter counts the rows that are written or deleted.
type writeCounter struct {
	storage.Rows
	written atomic.Int64
}

func (*writeCounter) Exclusive() {}

func (c *writeCounter) Update(ctx context.Context, fn func(storage.Tx) error) error {
	return c.Rows.Update(ctx, func(tx storage.Tx) error { return fn(countingTx{tx, &c.written}) })
}

type countingTx struct {
	storage.Tx
	written *atomic.Int64
}

func (t countingTx) Put(key string, value []byte) error {
	t.written.Add(1)
	return t.Tx.Put(key, value)
}

func (t countingTx) Delete(key string) error {
	t.written.Add(1)
	return t.Tx.Delete(key)
}

func newCountedFixture(t *testing.T) (*fixture, *writeCounter) {
	s := newStoppedFixture(t)
	counter := &writeCounter{Rows: s.rows}
	s.connector = s.startOn(counter)
	return s, counter
}

// restartAfter stops the connector, advances the clock by d, and restarts the connector on the given rows. The restart makes the
// connector forget the gates' old clock offsets.
func (s *fixture) restartAfter(d time.Duration, rows storage.Rows) {
	s.stop()
	s.AdvanceClock(d)
	s.connector = s.startOn(rows)
}

// pauseAll creates n customers, and restores their vault without its revocation journal. Such a restore pauses all grants.
// pauseAll returns when the connector has suspended all n permissions.
func (s *fixture) pauseAll(n int) (all []*holder) {
	for range n {
		all = append(all, s.newCustomer(s.vault))
	}
	s.drain(s.vault)

	var backup bytes.Buffer
	rogue.Must(0, s.vault.Gate.WriteBackup(s.Context(), &backup, true))
	s.vault.Config.Rows = nil
	s.vault.Config.Blobs = nil
	s.CreateMissingStores(&s.vault.Config)
	rogue.Must(gate.Restore(s.Context(), &backup, s.vault.Config.Rows, s.vault.Config.Blobs, gate.RestoreOptions{}))
	s.vault.Gate = s.vault.StartAnotherGate()
	s.vault.SetHandler(s.vault.Gate)

	s.notify(s.vault.ID)
	for _, h := range all {
		s.expectEvents(h, "granted", "suspended")
	}
	s.awaitJobs()
	return all
}

// When the company's accredited scope changes, the connector checks each grant once. All vaults share one rate limit, and the
// connector does not look up the holders.
func TestGrantChecksAfterAccreditationChangeAreThrottled(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		const n = 12
		s, counter := newCountedFixture(t)
		vaults := []*gatetest.Vault{s.vault, s.NewVault(nil)}
		var all []*holder
		for i := range n {
			all = append(all, s.newCustomer(vaults[i%2]))
		}
		s.restartAfter(time.Minute, counter) // the checks scheduled by the sign-ins become due
		s.awaitJobs()

		lookups := func() (sum int) {
			for _, h := range all {
				sum += s.LookupCount(h.ID)
			}
			return sum
		}
		before := lookups()
		counter.written.Store(0)

		var tokens requestLog
		for _, v := range vaults {
			onToken(v, tokens.add)
			rogue.Must(0, s.store.FeedCursorStore().SetAccreditationDigest(s.Context(), v.ID, "another scope"))
		}
		s.restartAfter(91*time.Second, counter)
		s.awaitJobs()

		tokens.expectPaced(t, n)
		if got := lookups() - before; got != n {
			t.Errorf("got %d lookups of holders, want only the %d of their gates", got, n)
		}
		if got, most := counter.written.Load(), int64(2*n+3*len(vaults)); got > most {
			t.Errorf("wrote %d rows, want at most %d: each job is stored and removed", got, most)
		}
	})
}

func TestRechecksOfPausedGrantsAreRateLimited(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		const n = 10
		s, counter := newCountedFixture(t)
		s.pauseAll(n)
		s.restartAfter(time.Minute, counter) // the checks scheduled by the sign-ins become due
		s.awaitJobs()

		var tokens requestLog
		onToken(s.vault, tokens.add)
		counter.written.Store(0)
		s.restartAfter(time.Hour, counter)
		s.awaitJobs()

		tokens.expectPaced(t, n)
		if got, most := counter.written.Load(), int64(3*n); got > most {
			t.Errorf("wrote %d rows, want at most %d: the customer, the old job and the next one", got, most)
		}
	})
}

// The rechecks of paused grants hang, and occupy every worker of their lane. A job from the same vault's grant feed must still
// run, because it is in another lane.
func TestGrantFeedIsProcessedWhileRechecksHang(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		paused := map[grant.Name]bool{}
		for _, h := range s.pauseAll(10) {
			paused[h.grant.Name] = true
		}

		var hanging, ended atomic.Int64
		onToken(s.vault, func(r *http.Request, name grant.Name) {
			if paused[name] {
				hanging.Add(1)
				<-r.Context().Done()
				ended.Add(1)
			}
		})
		s.restartAfter(time.Hour+time.Minute, s.rows)
		testkit.Eventually(t, "the rechecks fill a lane", func() bool { return hanging.Load() >= 8 })

		accepted := s.acceptOffer(s.vault)
		s.notify(s.vault.ID)
		s.expectEvents(accepted, "granted")
		if ended.Load() > 0 {
			t.Error("the event came only after a recheck had timed out")
		}
	})
}

func TestRoutineJobsPauseWhileHSMIsBusy(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		s.pauseAll(3)
		s.restartAfter(time.Minute, s.rows) // the checks scheduled by the sign-ins become due
		s.awaitJobs()

		s.stop()
		var busy atomic.Bool
		key := s.shop.Signer.Key
		s.shop.Signer.Key = jws.ExternalKey(key.Public(), func(input []byte) ([]byte, error) {
			if busy.Load() {
				return nil, keyfile.ErrAgentBusy
			}
			return key.Sign(input)
		})
		s.restartAfter(time.Hour, s.rows)
		busy.Store(true)
		testkit.Eventually(t, "a job fails", func() bool { return s.updater.Stats().JobFailures > 0 })

		time.Sleep(5 * time.Second)
		if got := s.updater.Stats().JobFailures; got != 1 {
			t.Errorf("the module has refused %d jobs, want only the first", got)
		}
	})
}

// After a routine grant check, the cached access is still usable without a registry lookup, even if the vault was down during the
// check.
func TestBackgroundGrantCheckKeepsVaultSessionCached(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		for _, vaultDown := range []bool{false, true} {
			s := newFixture(t)
			h := s.newCustomer(s.vault)
			s.restartAfter(time.Minute, s.rows) // the check scheduled by the sign-in becomes due
			s.awaitJobs()
			s.stop()
			s.expectReadable(h)

			if vaultDown {
				takeDown(s.vault)
			}
			job := customers.Job{Kind: customers.CheckGrant, Provider: s.vault.ID, Subject: string(h.grant.Name)}
			if err := s.store.JobQueue().RunJob(s.Context(), job); (err != nil) != vaultDown {
				t.Fatalf("vault down %t: the check returned %v", vaultDown, err)
			}

			s.vault.SetHandler(s.vault.Gate)
			before := s.LookupCount(h.ID)
			rogue.Must(s.access(h))
			if got := s.LookupCount(h.ID) - before; got != 0 {
				t.Errorf("vault down %t: her next access took %d lookups, want none", vaultDown, got)
			}
		}
	})
}

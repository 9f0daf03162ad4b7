package updates_test

import (
	"bytes"
	"context"
	"encoding/json/v2"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/apps/connector/updates"
	"github.com/dcann/dcann/apps/connector/webhooks"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/apps/storage/boltdb"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver/company"
)

// fixture consists of a real gate, a shop, the database of the shop's connector, and an application that collects the webhooks.
type fixture struct {
	testing.TB
	*gatetest.World
	*connector // the running connector

	vault     *gatetest.Vault
	shop      gatetest.Organisation
	rows      storage.Rows
	transport http.RoundTripper // the connector's transport; nil for the default
	webhook   string
	public    atomic.Pointer[http.ServeMux]
	poll      time.Duration
	feed      chan http.HandlerFunc // handlers for the next requests to the registry's event stream

	clockError atomic.Int64 // offset added to the connector store's clock, in nanoseconds

	mu          sync.Mutex
	delivered   []customers.Event
	deliveredAt []time.Time
	log         bytes.Buffer
}

// connector is one running instance of the updater and the webhook sender.
type connector struct {
	store   *customers.Store
	updater *updates.Updater
	mux     *http.ServeMux
	stop    func()
}

// newFixture returns a fixture with a running connector. Call it, or newStoppedFixture, within gatetest.RunInSynctest.
func newFixture(t *testing.T) *fixture {
	s := newStoppedFixture(t)
	s.start()
	return s
}

func newStoppedFixture(t *testing.T) *fixture {
	s := newFixtureIn(gatetest.NewWithHTTPS(t))
	s.transport = s.Transport
	return s
}

func newFixtureIn(w *gatetest.World) *fixture {
	t := w.T
	s := &fixture{TB: t, World: w, poll: time.Hour, feed: make(chan http.HandlerFunc)}
	s.vault = s.NewVault(nil)
	s.shop = s.NewCompany(nil)
	rows := rogue.Must(boltdb.Open(filepath.Join(t.TempDir(), "rows")))
	t.Cleanup(func() { rows.Close() })

	application := w.StartServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var e customers.Event
		if json.UnmarshalRead(r.Body, &e) == nil {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.delivered = append(s.delivered, e)
			s.deliveredAt = append(s.deliveredAt, time.Now())
		}
	}))

	s.rows = rows
	s.webhook = application.URL
	s.World.SetLookupFault(gatetest.EventStreamPlaceholderID, func(w http.ResponseWriter, r *http.Request) {
		select {
		case answer := <-s.feed:
			answer(w, r)
		case <-r.Context().Done():
		}
	})
	return s
}

// Write collects the connector's log output.
func (s *fixture) Write(line []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.log.Write(line)
}

// coffee is the shop's only offer.
var coffee = grant.Listing{
	ID:    "coffee",
	Title: "Coffee for less",
	Tags:  []string{"coffee"},
	Ask: grant.Ask{
		Life:        90,
		RedirectURI: "https://shop.example/thanks",
		Permission: grant.Permission{
			Actions: []grant.Action{grant.Read},
			Class:   []string{gatetest.Purchases},
			Purpose: gatetest.Purpose,
		},
	},
}

func (s *fixture) start() { s.connector = s.startOn(s.rows) }

// startOn starts a connector on the given database.
func (s *fixture) startOn(rows storage.Rows) *connector {
	r := s.NewResolver()
	log := slog.New(slog.NewTextHandler(s, &slog.HandlerOptions{Level: slog.LevelDebug}))
	shop := company.New(s.shop.Signer, r, company.Options{Transport: s.transport})
	c := &connector{mux: http.NewServeMux()}

	c.store = rogue.Must(customers.Open(s.Context(), rows, shop, customers.Options{
		Company: s.shop.ID,
		Now:     func() time.Time { return s.Now().Add(time.Duration(s.clockError.Load())) },
		Log:     log,
		Applications: []customers.Application{
			{
				ID:            "shop",
				WebhookURL:    s.webhook,
				WebhookSecret: webhooks.NewSigningSecret(),
			},
			{ID: "club"},
		},
	}))

	c.updater = rogue.Must(updates.New(updates.Config{
		Store:     c.store,
		Company:   shop,
		ID:        s.shop.ID,
		Resolver:  r,
		Trust:     s.Trust,
		Transport: s.transport,
		Poll:      s.poll,
		Log:       log,
		Offers:    []updates.Offer{{Listing: coffee, Application: "shop"}},
		URL:       "https://shop.example/id",
	}))

	c.updater.RegisterRoutes(c.mux)
	s.public.Store(c.mux)
	sender := rogue.Must(webhooks.New(c.store, webhooks.Config{Transport: s.transport, Log: log}))

	ctx, cancel := context.WithCancel(s.Context())
	var running sync.WaitGroup
	running.Go(func() { c.updater.Run(ctx) })
	running.Go(func() { sender.Run(ctx) })
	c.stop = func() {
		cancel()
		running.Wait()
		shop.Close()
	}
	s.Cleanup(c.stop)
	return c
}

func (c *connector) serve(method, target, body string) *httptest.ResponseRecorder {
	answer := httptest.NewRecorder()
	c.mux.ServeHTTP(answer, httptest.NewRequest(method, target, strings.NewReader(body)))
	return answer
}

// notify posts a gate's notice, and returns the status.
func (c *connector) notify(provider registry.ID) int {
	return c.serve("POST", "/.well-known/dcann-notices", fmt.Sprintf(`{"provider":%q}`, provider)).Code
}

// holder is a passport with a purchases strand at a vault, and a grant for that strand.
type holder struct {
	gatetest.Passport
	vault      *gatetest.Vault
	strand     registry.Disclosure
	grant      *grant.Grant
	permission string
}

// newHolder creates a holder and deposits a grant for the shop at v. The connector is not told about the grant.
func (s *fixture) newHolder(v *gatetest.Vault, edits ...func(*grant.Content)) *holder {
	h := &holder{Passport: s.NewPassport(), vault: v}
	h.strand = h.AddStrand(v, "purchases", registry.Granted, gatetest.Purchases)
	c := s.DraftGrant(v, s.shop, h.strand.Strand.Path)
	c.Retention = 30
	for _, edit := range edits {
		edit(&c)
	}
	h.grant = h.GiveGrant(v, c)
	return h
}

// admit signs the holder in at an application.
func (s *fixture) admit(application string, h *holder) *holder {
	h.permission = rogue.Must(s.store.AddCustomer(s.Context(), customers.AddCustomerParams{
		Application: application,
		Passport:    h.ID,
		Key:         h.Grant.Key.Public().Multikey(),
		Grant:       h.grant,
		Scopes:      []string{"purchases"},
		Subscribe:   h.grant.Allows(grant.Subscribe),
	}))
	return h
}

// newCustomer makes a customer of the shop, and waits until the resulting jobs are done.
func (s *fixture) newCustomer(v *gatetest.Vault, edits ...func(*grant.Content)) *holder {
	h := s.admit("shop", s.newHolder(v, edits...))
	s.awaitJobs()
	return h
}

// acceptOffer creates a holder who has accepted the shop's offer.
func (s *fixture) acceptOffer(v *gatetest.Vault, edits ...func(*grant.Content)) *holder {
	offer := rogue.Must(grant.ParseOffer(strings.TrimSpace(s.serve("GET", grant.PathOffers, "").Body.String())))
	answer := func(c *grant.Content) { *c = offer.Request().Approve(v.ID, c.Paths, 1, 0, s.Now()) }
	return s.newHolder(v, append([]func(*grant.Content){answer}, edits...)...)
}

func subscribe(c *grant.Content) { c.Actions = append(c.Actions, grant.Subscribe) }

func (s *fixture) revoke(h *holder) {
	rogue.Must(h.SessionAt(h.vault).Revoke(s.Context(), h.grant.Name))
}

// The method move deposits a successor to the holder's grant at another vault, without informing the old vault.
func (s *fixture) move(h *holder, to *gatetest.Vault) *holder {
	next := &holder{Passport: h.Passport, vault: to, permission: h.permission}
	next.strand = h.AddStrand(to, "purchases", registry.Granted, gatetest.Purchases)
	c := h.grant.Successor(s.Now())
	c.Aud = to.ID
	c.Paths = []string{next.strand.Strand.Path}
	next.grant = h.GiveGrant(to, c)
	return next
}

// The method replace is like fixture.move, but also tells the old vault about the successor grant.
func (s *fixture) replace(h *holder, to *gatetest.Vault) *holder {
	next := s.move(h, to)
	rogue.Must(h.SessionAt(h.vault).Replace(s.Context(), h.grant.Name, next.grant))
	return next
}

// passAtGates first sleeps until the connector has forgotten the gates' clock offsets, and then calls AdvanceClock. Use it if the
// connector will request a token after the clock has advanced.
func (s *fixture) passAtGates(d time.Duration) {
	time.Sleep(11 * time.Minute)
	s.AdvanceClock(d)
}

// awaitJobs waits until no job is due.
func (s *fixture) awaitJobs() {
	s.Helper()
	testkit.Eventually(s.TB, "no job is due", func() bool { return len(rogue.Must(s.store.JobQueue().LanesWithDueJobs(s.Context()))) == 0 })
}

// drain waits until the connector has processed a vault's whole grant feed. To find the end of the feed, it adds one more
// customer and revokes that customer's grant.
func (s *fixture) drain(v *gatetest.Vault) {
	s.Helper()
	last := s.newCustomer(v)
	s.revoke(last)
	s.notify(v.ID)
	s.expectEvents(last, "granted", "revoked")
	s.awaitJobs()
}

// expectEvents waits for the webhooks about a holder, and checks that they have exactly the given types. It also checks that the
// store has no further events about the holder. It returns the last event.
func (s *fixture) expectEvents(h *holder, types ...string) (last customers.EventData) {
	s.Helper()
	about := func(all []customers.Event) (got []string) {
		seen := map[string]bool{}
		for _, e := range all {
			_, kind, _ := strings.Cut(string(e.Type), ".")
			if e.Data.Customer == h.ID && !seen[e.ID] {
				got = append(got, kind)
				last = e.Data
				seen[e.ID] = true
			}
		}
		return got
	}

	testkit.RetryUntilOK(s.TB, func() error {
		s.mu.Lock()
		defer s.mu.Unlock()
		if got := about(s.delivered); len(got) < len(types) {
			return fmt.Errorf("webhooks %v: expected %v\n%s", got, types, &s.log)
		} else if !slices.Equal(got, types) {
			s.Fatalf("webhooks %v, want %v", got, types)
		}
		return nil
	})

	if got := about(rogue.Must(s.store.ListEvents(s.Context(), "shop", "", 1000))); len(got) > len(types) {
		s.Fatalf("events %v, want %v", got, types)
	}
	return last
}

func (s *fixture) access(h *holder) (*company.Access, error) {
	return s.store.VaultAccess(s.Context(), "shop", h.ID, h.permission)
}

// expectReadable fails unless the connector reads the holder's file under the current grant.
func (s *fixture) expectReadable(h *holder) {
	s.Helper()
	a := rogue.Must(s.access(h))
	answer := rogue.Must(a.Client().Get(a.Locations()[0] + "a.txt"))
	defer answer.Body.Close()
	if text := rogue.Must(io.ReadAll(answer.Body)); string(text) != "hello" || a.Grant().Name != h.grant.Name {
		s.Fatalf("read %q under %s, want hello under %s", text, a.Grant().Name, h.grant.Name)
	}
}

// The variable "position" numbers the events that fixture.announce sends.
var position atomic.Uint64

// announce sends an update event for a passport on the registry's event stream, and waits until the connector reconnects.
func (s *fixture) announce(id registry.ID) {
	s.feed <- func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", wire.TypeNDJSON)
		at := position.Add(1) + 1e6
		e := wire.Event{Position: at, Cursor: wire.CursorAt(0, at), Type: "update", Subject: wire.Subject(id.Subject())}
		_, _ = w.Write(append(rogue.Must(json.Marshal(e)), '\n'))
	}
	s.feed <- func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Content-Type", wire.TypeNDJSON) }
}

// dump returns all keys and values in the connector's database.
func (s *fixture) dump() string {
	var all strings.Builder
	rogue.Must(0, s.rows.View(s.Context(), func(r storage.Reader) error {
		return r.Scan("", "", func(key string, value []byte) bool {
			fmt.Fprintf(&all, "%s %s\n", key, value)
			return true
		})
	}))
	return all.String()
}

// countRequests returns a counter of the requests that v receives after the call.
func countRequests(v *gatetest.Vault) *atomic.Int64 {
	n := new(atomic.Int64)
	v.SetHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n.Add(1)
		v.Gate.ServeHTTP(w, r)
	}))
	return n
}

func takeDown(v *gatetest.Vault) { v.SetHandler(http.HandlerFunc(gatetest.RespondUnavailable)) }

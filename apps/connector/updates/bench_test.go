package updates_test

import (
	"flag"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

var nOthers = flag.Int("others", 100_000, "customers who revoke nothing in BenchmarkRevocation")

// BenchmarkRevocation measures the latency from a holder's revocation request to the application's webhook, at 20 revocations a
// second across ten real gates. It then counts the requests that the gates receive while the connector is idle.
//
// The b.N customers who revoke are real. The other customers are fake: they exist only in the connector's store, not at any gate
// or registry. The run without fake customers is the baseline.
func BenchmarkRevocation(b *testing.B) {
	for _, n := range []int{0, testkit.BenchmarkProblemSize(*nOthers, 100)} {
		b.Run(fmt.Sprintf("others=%d", n), func(b *testing.B) { revocations(b, n) })
	}
}

func revocations(b *testing.B, others int) {
	s := newFixtureIn(gatetest.New(b))
	vaults := []*gatetest.Vault{s.vault}
	for len(vaults) < 10 {
		vaults = append(vaults, s.NewVault(nil))
	}

	s.listen()
	s.addFakeCustomers(others, vaults)
	s.ExpireCaches()
	s.start()
	holders := make([]*holder, b.N)
	sessions := make([]*vault.Session, b.N)
	for i := range holders {
		holders[i] = s.admit("shop", s.newHolder(vaults[i%len(vaults)]))
	}

	for i, h := range holders {
		sessions[i] = h.SessionAt(h.vault)
		rogue.Must(sessions[i].Token(b.Context()))
	}

	s.AdvanceClock(11 * time.Second)
	s.awaitJobs()

	began := map[registry.ID]time.Time{}
	pace := time.NewTicker(time.Second / 20)
	defer pace.Stop()
	var revoking sync.WaitGroup
	for i, h := range holders {
		<-pace.C
		began[h.ID] = time.Now()
		revoking.Go(func() { rogue.Must(sessions[i].Revoke(b.Context(), h.grant.Name)) })
	}
	revoking.Wait()
	var took []time.Duration
	testkit.Eventually(b, "all webhooks", func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		took = nil
		for i, e := range s.delivered {
			if e.Type == customers.EventRevoked {
				took = append(took, s.deliveredAt[i].Sub(began[e.Data.Customer]))
			}
		}
		return len(took) >= b.N
	})

	slices.Sort(took)
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(took[len(took)/2].Seconds(), "p50-s")
	b.ReportMetric(took[len(took)*99/100].Seconds(), "p99-s")
	b.ReportMetric(s.idleRequestRate(vaults), "requests/vault/interval")
}

// addFakeCustomers stores n customers, each with one grant and one event. It then deletes the jobs that would check these
// customers at gates and registries.
func (s *fixture) addFakeCustomers(n int, vaults []*gatetest.Vault) {
	store := rogue.Must(customers.Open(s.Context(), s.rows, nil, customers.Options{
		Company:      s.shop.ID,
		Applications: []customers.Application{{ID: "shop"}},
	}))

	model := *rogue.Must(s.DraftGrant(s.vault, s.shop, "purchases").Sign(s.NewPassport().Grant))
	var writers sync.WaitGroup
	const width = 500
	for first := range width {
		writers.Go(func() {
			for i := first; i < n; i += width {
				g := model
				g.Iss = registry.ID(fmt.Sprintf("did:dcann:xz:%056d", i))
				g.Aud = vaults[i%len(vaults)].ID
				g.Name = grant.Name(fmt.Sprintf("%056d", i))
				rogue.Must(store.AddCustomer(s.Context(), customers.AddCustomerParams{Application: "shop", Passport: g.Iss, Grant: &g}))
			}
		})
	}
	writers.Wait()
	rogue.Must(0, s.rows.Update(s.Context(), func(tx storage.Tx) error {
		var checks []string
		err := tx.Scan("job/", "", func(key string, _ []byte) bool {
			if strings.Contains(key, "/check-") {
				checks = append(checks, key)
			}
			return true
		})
		for _, key := range checks {
			rogue.Must(0, tx.Delete(key))
		}
		return err
	}))
}

// idleRequestRate returns the number of requests per vault and polling interval. It starts counting after the connector has
// fetched its tokens.
func (s *fixture) idleRequestRate(vaults []*gatetest.Vault) float64 {
	const intervals = 3
	s.stop()
	s.poll = time.Second
	s.start()
	time.Sleep(s.poll * 3 / 2)
	var counts []*atomic.Int64
	for _, v := range vaults {
		counts = append(counts, countRequests(v))
	}

	time.Sleep(intervals * s.poll)
	var sum int64
	for _, n := range counts {
		sum += n.Load()
	}
	return float64(sum) / float64(len(vaults)*intervals)
}

// The method listen gives the shop a localhost domain that routes to the connector, so that gates can send notices to the
// connector. Call it before the connector is started.
func (s *fixture) listen() {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { s.public.Load().ServeHTTP(w, r) }))
	s.Cleanup(server.Close)
	s.shop = s.NewCompanyWithDomain(fmt.Sprint("localhost:", server.Listener.Addr().(*net.TCPAddr).Port), nil)
}

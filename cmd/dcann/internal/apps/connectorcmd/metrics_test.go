package connectorcmd

import (
	"context"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/dcann/dcann/apps/connector"
	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/apps/connector/webhooks"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/storage/boltdb"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
)

// Once a webhook has failed for five minutes, the connector warns and sets a metric, but stays ready. The warning and the metric
// clear when a retry succeeds.
func TestFailingWebhookRaisesWarningAndMetric(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		w := gatetest.NewWithHTTPS(t)
		v := w.NewVault(nil)
		shop := w.NewCompany(nil)
		alice := w.NewPassport()
		var repaired atomic.Bool
		receiver := w.StartServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if !repaired.Load() {
				w.WriteHeader(http.StatusGone)
			}
		}))

		rows := rogue.Must(boltdb.Open(filepath.Join(t.TempDir(), "rows")))
		defer rows.Close()
		c := rogue.Must(connector.Open(t.Context(), connector.Config{Signer: shop.Signer, Rows: rows, Resolver: w.NewResolver(),
			Vaults: w.Transport, Hooks: w.Transport, Settings: connector.Settings{URL: "https://shop.example",
				Applications: []customers.Application{{ID: "shop", Secret: "the-secret-of-the-shop-application",
					RedirectURIs: []string{"https://shop.example/back"}, WebhookURL: receiver.URL, WebhookSecret: webhooks.NewSigningSecret()}}}}))
		defer c.Close()

		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer func() {
			cancel()
			running.Wait()
		}()
		running.Go(func() { c.Webhooks.Run(ctx) })

		gathered := prometheus.NewRegistry()
		gathered.MustRegister(metrics(c))

		// The "after" function waits for d, and then checks the connector's warning and the value of its metric.
		after := func(d time.Duration, warning, value string) {
			t.Helper()
			time.Sleep(d)
			if warnings, notReady := c.ReadinessChecks().Warnings(), c.ReadinessChecks().Err(); strings.Join(warnings, "; ") != warning || notReady != nil {
				t.Errorf("warnings %q, not ready: %v: expected %q", warnings, notReady, warning)
			}
			page := httptest.NewRecorder()
			promhttp.HandlerFor(gathered, promhttp.HandlerOpts{}).ServeHTTP(page, httptest.NewRequest(http.MethodGet, "/metrics", nil))
			line := `dcann_connector_webhook_failing{application="shop"} ` + value + "\n"
			if !strings.Contains(page.Body.String(), line) {
				t.Errorf("expected %sin:\n%s", line, page.Body)
			}
		}

		// A new customer causes a webhook, which fails until the receiver is repaired.
		path := alice.AddStrand(v, "purchases", registry.Granted, gatetest.Purchases).Strand.Path
		rogue.Must(c.Store.AddCustomer(ctx, customers.AddCustomerParams{Application: "shop", Passport: alice.ID,
			Grant: alice.GiveGrant(v, w.DraftGrant(v, shop, path))}))
		after(4*time.Minute, "", "0")
		after(2*time.Minute, "the webhook of the application shop keeps failing: "+
			"the application answered with status 410: expected 2xx", "1")
		repaired.Store(true)
		after(6*time.Minute, "", "0")
	})
}

package root

import (
	"io"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
)

// startLogin returns the status of the connector's login page, and where it sends the browser instead.
func (c *runningConnector) startLogin() (status int, location string) {
	query := url.Values{"client_id": {"app"}, "redirect_uri": {connectorCallback}, "response_type": {"code"},
		"scope": {"openid"}, "state": {"state"}, "nonce": {"nonce"}}
	browser := &http.Client{CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	page := rogue.Must(browser.Get(c.issuer + "/authorize?" + query.Encode()))
	defer page.Body.Close()
	_, _ = io.Copy(io.Discard, page.Body)
	return page.StatusCode, page.Header.Get("Location")
}

// outageFixture is a connector with one customer. It and her gate reach their registry only while down is false.
type outageFixture struct {
	*runningConnector
	down     atomic.Bool
	customer *person
	id       string
}

// newOutageFixture lets the gate serve for two hours without the registry, so that a test meets the connector's limit first.
func newOutageFixture(t *testing.T) *outageFixture {
	f := new(outageFixture)
	node, accreditation := devNode(t)
	toNode := httputil.NewSingleHostReverseProxy(rogue.Must(url.Parse(node)))
	front := newServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if f.down.Load() {
			rogue.Refuse(w, registry.Unavailable)
			return
		}
		toNode.ServeHTTP(w, r)
	}))
	t.Cleanup(front.Close)

	d := newDeploymentAt(t, front.URL, accreditation)
	v := d.addVault("Vault")
	v.gate.Load().Close()
	v.config.Outage = 2 * time.Hour
	d.start(v)

	f.runningConnector = d.startConnector("--scope purchases")
	f.customer, f.id = d.addHolder(v)
	f.signIn(f.customer, "openid", "purchases")
	f.check(f.read())
	return f
}

func (f *outageFixture) read() error {
	return getWithToken("http://"+f.api+"/v1/customers/"+f.id+"/records/purchase", f.secret("app.secret"))
}

func TestConnectorReadsButSignsNobodyInWithoutItsRegistry(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		f := newOutageFixture(t)
		f.down.Store(true)
		time.Sleep(6 * time.Minute) // longer than a token lasts, and than a proof counts as recent

		f.check(f.read())
		if status, location := f.startLogin(); !strings.Contains(location, "error=temporarily_unavailable") {
			t.Errorf("a login during the outage: got %d %s, want the error temporarily_unavailable", status, location)
		}
	})
}

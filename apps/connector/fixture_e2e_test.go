//go:build e2e && linux

package connector_test

import (
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/apps/connector/webhooks"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/shape"
)

func TestMain(m *testing.M) {
	defer proc.RemoveBinaries()
	m.Run()
}

const (
	secret   = "the-secret-of-the-application"
	callback = "https://app.shop.example/back"
)

// fixture runs connector processes that share one store, a real gate, and an application's webhook endpoint.
type fixture struct {
	*testing.T
	*gatetest.World
	vault      *gatetest.Vault
	connectors []*process

	random       *rand.Rand
	victims      []*process               // the connectors that may currently be killed
	lastDuration map[string]time.Duration // duration of the last request of each kind
	interrupted  int                      // number of requests interrupted by a kill

	loseNotices, webhookDown, killAtWebhook atomic.Bool

	unanswered string // ID of the event during whose delivery the connectors were killed

	mu       sync.Mutex
	attempts []attempt
}

// attempt is one request to the webhook.
type attempt struct {
	customers.Event
	header, body string // the Webhook-Id header and the raw body
	accepted     bool
}

// newFixture configures the connectors without starting them. The store argument is a database URL, or "" for the embedded store.
func newFixture(t *testing.T, store string, connectors int, seed uint64) *fixture {
	binary := proc.DcannBinaryPath(t)
	dir := t.TempDir()
	w := gatetest.New(t)

	s := &fixture{
		T:            t,
		World:        w,
		vault:        w.NewVault(nil),
		random:       rand.New(rand.NewPCG(seed, 0)),
		lastDuration: map[string]time.Duration{},
	}

	domain := httptest.NewUnstartedServer(http.HandlerFunc(s.notice))
	webhook := httptest.NewServer(http.HandlerFunc(s.webhook))
	t.Cleanup(domain.Close)
	t.Cleanup(webhook.Close)

	shop := w.NewCompanyWithDomain(fmt.Sprint("localhost:", domain.Listener.Addr().(*net.TCPAddr).Port), nil)
	for name := range personalRecords {
		sh, _ := shape.Find(name)
		shop.Uses[0].Class = append(shop.Uses[0].Class, sh.Class)
	}

	shop.PublishChanges()
	shop.PublishAccreditation(registry.OrgActive, 1)

	write := func(name string, content []byte) string {
		storagetest.Must(t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
		return filepath.Join(dir, name)
	}

	type m = map[string]any
	settings := m{
		"company":        shop.ID,
		"sign-key":       write("sign.pem", rogue.Must(shop.Signer.Key.(jws.PrivateKey).PEM())),
		"url":            "http://" + shop.Domain,
		"trust":          write("trust.txt", []byte(w.TrustFile)),
		"registry":       w.Node,
		"poll":           "1s",
		"log-level":      "debug",
		"scope-defaults": m{"purpose": gatetest.Purpose, "life": "P90D"},
		"scopes": m{
			"profile":   m{},
			"email":     m{},
			"address":   m{},
			"purchases": m{"shape": "purchase", "action": []string{"read", "append"}},
		},
		"applications": m{"app": m{
			"secret":         secret,
			"redirect-uris":  callback,
			"scopes":         "profile email address purchases",
			"webhook":        webhook.URL,
			"webhook-secret": webhooks.NewSigningSecret(),
		}},
	}

	if store != "" {
		settings["store"] = store
	}
	for i := range connectors {
		p := &process{
			binary: binary,
			data:   filepath.Join(dir, fmt.Sprint(i)),
			public: testkit.FreeAddressOn(t, "127.0.0.1"),
			api:    testkit.FreeAddressOn(t, "127.0.0.1"),
		}
		settings["http"] = p.public
		settings["api"] = p.api
		settings["data"] = p.data
		p.config = write(fmt.Sprint(i, ".yaml"), rogue.Must(json.Marshal(settings)))
		s.connectors = append(s.connectors, p)
	}

	domain.Start()
	return s
}

// The handler notice forwards a gate's notice to the last connector.
func (s *fixture) notice(w http.ResponseWriter, r *http.Request) {
	if s.loseNotices.Load() {
		w.WriteHeader(http.StatusAccepted)
		return
	}
	to := &url.URL{Scheme: "http", Host: s.connectors[len(s.connectors)-1].public}
	proxy := httputil.ReverseProxy{
		Transport:    transport,
		Rewrite:      func(r *httputil.ProxyRequest) { r.SetURL(to) },
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) },
	}
	proxy.ServeHTTP(w, r)
}

// webhook is the application's endpoint. It records each delivery attempt. It responds with 503 if webhookDown is set, and kills
// all connectors if killAtWebhook is set.
func (s *fixture) webhook(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	a := attempt{header: r.Header.Get("Webhook-Id"), body: string(body), accepted: !s.webhookDown.Load()}
	if err != nil || json.Unmarshal(body, &a.Event) != nil || !a.accepted {
		w.WriteHeader(http.StatusServiceUnavailable)
	}
	if err != nil { // the sender was killed
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.attempts = append(s.attempts, a)
	if a.accepted && s.killAtWebhook.Load() {
		for _, p := range s.connectors {
			p.kill()
		}
		s.unanswered = a.ID
		s.killAtWebhook.Store(false)
	}
}

func (s *fixture) received() []attempt {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.attempts)
}

// transport disables keep-alives, because a kill would leave dead connections in the pool.
var transport = &http.Transport{DisableKeepAlives: true}

type reply struct {
	*http.Response
	body []byte
}

// send sends a request to a connector, after starting the connector if necessary. If the connector is in s.victims, there is a
// one in four chance that it is killed at a random moment during the request. The result "ok" is false if the kill interrupted
// the request.
func (s *fixture) send(p *process, kind string, jar http.CookieJar, r *http.Request) (_ reply, ok bool) {
	s.Helper()
	p.start(s.T)
	began := time.Now()
	killed := slices.Contains(s.victims, p) && s.random.IntN(4) == 0
	if killed {
		defer p.killAfter(time.Duration(s.random.Float64() * float64(s.lastDuration[kind])))()
	}

	client := http.Client{
		Transport:     transport,
		Jar:           jar,
		Timeout:       testkit.WaitTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}

	answer, err := client.Do(r)
	if err == nil {
		defer answer.Body.Close()
		var body []byte
		if body, err = io.ReadAll(answer.Body); err == nil {
			s.lastDuration[kind] = time.Since(began)
			return reply{answer, body}, true
		}
	}
	if !killed {
		s.Fatalf("the %s request failed without a kill: %v", kind, err)
	}

	s.interrupted++
	return reply{}, false
}

func (s *fixture) log() string {
	var all strings.Builder
	for _, p := range s.connectors {
		p.mu.Lock()
		for _, run := range p.runs {
			all.WriteString(run.CapturedOutput())
		}
		p.mu.Unlock()
	}
	return all.String()
}

// process is one connector, which may be down.
type process struct {
	binary, config, data string
	public, api          string // listen addresses

	mu   sync.Mutex
	runs []*proc.Process
	up   bool // the process was started and has not been stopped
}

// start starts the connector, and waits until it serves requests. It does nothing if the connector is already running.
func (p *process) start(t *testing.T) {
	t.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.up {
		return
	}

	cmd := exec.Command(p.binary, "connector", "--config", p.config)
	cmd.Env = []string{}
	run := proc.Start(t, cmd)
	p.runs = append(p.runs, run)
	p.up = true
	storagetest.Must(t, run.AwaitCondition(t.Context(), func() error {
		answer, err := (&http.Client{Transport: transport}).Get("http://" + p.public + "/keys")
		if err != nil {
			return err
		}
		answer.Body.Close()
		return testkit.ConditionAsErrorFunc("the keys, not "+answer.Status, func() bool { return answer.StatusCode == http.StatusOK })()
	}))
}

func (p *process) kill() { p.end(os.Kill) }

// killAfter kills the connector after d. It returns a function that waits until the kill has happened.
func (p *process) killAfter(d time.Duration) (wait func()) {
	done := make(chan struct{})
	time.AfterFunc(d, func() {
		p.kill()
		close(done)
	})
	return func() { <-done }
}

// The method end stops the connector with a signal, if the connector is running.
func (p *process) end(signal os.Signal) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.up {
		p.runs[len(p.runs)-1].SignalAndWait(signal)
		p.up = false
	}
}

//go:build e2e && linux

package connector_test

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/oauth2"

	"github.com/dcann/dcann/apps/connector/api"
	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/shape"
	"github.com/dcann/dcann/registry/vault"
)

var seed = flag.Uint64("seed", testkit.FaultSeed(), "chooses the moments at which TestKilledConnectorLosesNoCustomerOrEvent kills")

// personalRecords maps each shape to a customer's record. The variable "secrets" holds substrings of those records that must not
// appear in any of a connector's files.
var (
	personalRecords = map[string]string{
		"name":    `{"id":"n","name":"Ada Quillfeather"}`,
		"email":   `{"id":"e","email":"countess@example.org"}`,
		"address": `{"id":"a","address":{"street_address":"7 Marrowbone Lane"}}`,
	}
	secrets = []string{"Quillfeather", "countess", "Marrowbone"}
)

// The test kills connectors at random moments, in two setups: one connector on the embedded store, and two that share PostgreSQL.
func TestKilledConnectorLosesNoCustomerOrEvent(t *testing.T) {
	t.Parallel() // slow: a killed connector's leases take 15 seconds to expire
	t.Run("embedded", func(t *testing.T) {
		t.Parallel()
		newFixture(t, "", 1, *seed).runWithKills()
	})
	t.Run("PostgreSQL", func(t *testing.T) {
		t.Parallel()
		newFixture(t, storagetest.StartPostgres(t)(t), 2, *seed).runWithKills()
	})
}

// runWithKills signs customers in and revokes their grants while connectors are killed. It then checks that nothing was lost.
func (s *fixture) runWithKills() {
	first := s.connectors[0]
	survivor := s.connectors[len(s.connectors)-1]
	var all []*holder

	addCustomers := func(n int) {
		for range n {
			h := &holder{Passport: s.NewPassport()}
			all = append(all, h)
			s.logIn(h)
			if len(all)%3 == 0 {
				s.logIn(h) // a second login emits no event
			} else if len(all) > 1 {
				s.revoke(h)
			}
		}
	}

	// The first connector becomes the leader, because the second is not started until the first login is under way.
	addCustomers(1)
	s.awaitWebhooks(all)
	s.appendAcrossKill(all[0])

	// Events queue up while the application is down.
	s.victims = []*process{survivor}
	s.webhookDown.Store(true)
	addCustomers(4)
	first.start(s.T)
	testkit.Eventually(s.T, "a refused webhook", func() bool { return slices.ContainsFunc(s.received(), refused) })

	// Kill all connectors after the application has received an event, but before they see the application's response.
	s.killAtWebhook.Store(true)
	s.webhookDown.Store(false)
	testkit.RetryUntilOKWithin(s.T, 5*time.Minute+testkit.WaitTimeout, testkit.ConditionAsErrorFunc("a webhook after the outage", func() bool {
		return !s.killAtWebhook.Load()
	}))

	seen := len(s.received())
	s.victims = s.connectors
	addCustomers(6)

	// Stop the kills. The surviving connector must deliver all remaining events.
	s.victims = nil
	first.kill()
	survivor.start(s.T)
	s.awaitWebhooks(all)
	testkit.Eventually(s.T, "the repetition of "+s.unanswered, func() bool {
		return slices.ContainsFunc(s.received()[seen:], func(a attempt) bool { return a.ID == s.unanswered })
	})

	// Drop the gate's notices, so that the surviving connector has to poll the grant feed. It starts polling once it has taken
	// over the lease.
	s.loseNotices.Store(true)
	s.revoke(all[0])
	s.awaitWebhooks(all)

	s.checkCustomers(survivor, all)
	s.checkEvents(survivor, all)
	s.checkFiles(survivor, all[0])
	s.Logf("seed %d: kills cut %d requests off, and the webhook got %d", *seed, s.interrupted, len(s.received()))
}

func refused(a attempt) bool { return !a.accepted }

// holder is a customer and the state of their wallet.
type holder struct {
	gatetest.Passport
	grant  *grant.Grant
	events []customers.EventType // the events that the application must receive
}

// The function request builds an HTTP request with a form body. The header arguments alternate between names and values.
func request(method, address, path, body string, header ...string) *http.Request {
	r := rogue.Must(http.NewRequest(method, "http://"+address+path, strings.NewReader(body)))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	for pair := range slices.Chunk(header, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	return r
}

const verifier = "a-verifier-of-more-than-forty-three-characters"

var loginField = regexp.MustCompile(`name="login" value="(\w+)"`)

// logIn signs h in. The login starts at one connector and finishes at the other. logIn never starts over once it has an
// authorization code: if a kill had lost the customer, a second login would add them again and hide the loss.
func (s *fixture) logIn(h *holder) {
	s.AdvanceClock(0) // publishes a new checkpoint
	begin := s.connectors[0]
	end := s.connectors[len(s.connectors)-1]
	if len(s.victims) > 0 && s.random.IntN(2) == 0 {
		begin, end = end, begin
	}

	code := ""
	for code == "" {
		code = s.code(h, begin, end)
	}

	h.events = []customers.EventType{customers.EventGranted}
	form := url.Values{
		"grant_type":    {"authorization_code"},
		"code":          {code},
		"redirect_uri":  {callback},
		"code_verifier": {verifier},
		"client_id":     {"app"},
		"client_secret": {secret},
	}

	var tokens struct {
		Access string `json:"access_token"`
	}
	for again := false; tokens.Access == ""; again = true {
		got, ok := s.send(begin, "token", nil, request("POST", begin.public, "/token", form.Encode()))
		switch {
		case !ok: // killed: try again
		case again && bytes.Contains(got.body, []byte("was used before")): // the connector was killed after it redeemed the code
			return
		case json.Unmarshal(got.body, &tokens) != nil || tokens.Access == "":
			s.Fatalf("the code brings no token: %s %s", got.Status, got.body)
		}
	}

	claims := s.get(end, end.public, "/userinfo", tokens.Access)
	for _, text := range append(secrets, string(h.ID)) {
		if !bytes.Contains(claims, []byte(text)) {
			s.Fatalf("the claims lack %s: %s", text, claims)
		}
	}
}

// The method code performs a login, and returns its authorization code, or "" if a kill interrupted the login.
func (s *fixture) code(h *holder, begin, end *process) string {
	jar := rogue.Must(cookiejar.New(nil))
	query := url.Values{
		"client_id":             {"app"},
		"redirect_uri":          {callback},
		"response_type":         {"code"},
		"scope":                 {"openid profile email address purchases"},
		"code_challenge_method": {"S256"},
		"code_challenge":        {oauth2.S256ChallengeFromVerifier(verifier)},
	}

	got, ok := s.send(begin, "authorize", jar, request("GET", begin.public, "/authorize?"+query.Encode(), ""))
	if !ok {
		return ""
	}

	id := loginField.FindSubmatch(got.body)
	if id == nil {
		s.Fatalf("the page offers no wallet: %s %s", got.Header.Get("Location"), got.body)
	}

	form := url.Values{"login": {string(id[1])}, "wallet": {"https://wallet.example/"}}
	if got, ok = s.send(begin, "wallet", jar, request("POST", begin.public, "/wallet", form.Encode())); !ok {
		return ""
	}

	asked, err := grant.ParseLink(got.Header.Get("Location"))
	storagetest.Must(s.T, err)
	if h.grant == nil {
		s.approve(h, asked)
	}

	answer := rogue.Must(url.Parse(rogue.Must(asked.SignedIn(h.Grant, h.grant, time.Now()))))
	if got, ok = s.send(end, "answer", jar, request("GET", end.public, answer.RequestURI(), "")); !ok {
		return ""
	}

	code := rogue.Must(url.Parse(got.Header.Get("Location"))).Query().Get("code")
	if code == "" {
		s.Fatalf("the answer brings no code: %s %s %s", got.Status, got.Header.Get("Location"), got.body)
	}
	return code
}

// The method approve saves the holder's records at the vault, and grants the request.
func (s *fixture) approve(h *holder, asked *grant.Request) {
	var paths []string
	for _, name := range asked.Shapes {
		sh, _ := shape.Find(name)
		path := h.AddStrand(s.vault, name, registry.Granted, sh.Class).Strand.Path
		paths = append(paths, path)
		if personalRecords[name] != "" {
			upload := vault.Upload{Body: strings.NewReader(personalRecords[name]), Size: int64(len(personalRecords[name]))}
			storagetest.Must(s.T, h.SessionAt(s.vault).Put(s.Context(), path, name+"/current.ndjson", upload))
		}
	}
	h.grant = h.GiveGrant(s.vault, asked.Approve(s.vault.ID, paths, 1, 0, s.Now()))
}

// revoke revokes h's grant, and kills a random connector from s.victims. The kill comes at about the time when the connector
// receives the gate's notice, stores the event, or sends the webhook.
func (s *fixture) revoke(h *holder) {
	if len(s.victims) > 0 {
		victim := s.victims[s.random.IntN(len(s.victims))]
		victim.start(s.T)
		defer victim.killAfter(time.Duration(s.random.Float64() * 3 * float64(s.lastDuration["answer"])))()
	}
	_, err := h.SessionAt(s.vault).Revoke(s.Context(), h.grant.Name)
	storagetest.Must(s.T, err)
	h.events = append(h.events, customers.EventRevoked)
}

// appendAcrossKill appends a record through the first connector. It then kills and restarts the last connector, and repeats the
// request there with the same idempotency key.
func (s *fixture) appendAcrossKill(h *holder) {
	const record = `{"id":"1","orderDate":"2026-01-02","seller":"Marrowbone","name":"Tea","orderQuantity":1,"price":"4.50",` +
		`"priceCurrency":"EUR"}`
	for i, p := range []*process{s.connectors[0], s.connectors[len(s.connectors)-1]} {
		if i == 1 {
			p.kill()
		}
		path := "/v1/customers/" + string(h.ID) + "/records/purchase"
		got, _ := s.send(p, "append", nil, request("POST", p.api, path, record,
			"Authorization", "Bearer "+secret, "Content-Type", "application/x-ndjson", "Idempotency-Key", "the-key-of-the-append"))
		if replayed := got.Header.Get("Idempotent-Replayed") == "true"; got.StatusCode/100 != 2 || replayed != (i == 1) {
			s.Fatalf("append %d: %s, replayed: %v: %s, want success, replayed only the second time", i+1, got.Status, replayed, got.body)
		}
		if records := s.get(p, p.api, path, secret); bytes.Count(records, []byte("Tea")) != 1 {
			s.Fatalf("got the records %s, want exactly one purchase", records)
		}
	}
}

// get sends a GET request, and retries it whenever a kill interrupts it.
func (s *fixture) get(p *process, address, path, token string) []byte {
	s.Helper()
	for {
		if got, ok := s.send(p, "get", nil, request("GET", address, path, "", "Authorization", "Bearer "+token)); ok {
			if got.StatusCode != http.StatusOK {
				s.Fatalf("GET %s: got %s %s, want 200", path, got.Status, got.body)
			}
			return got.body
		}
	}
}

// awaitWebhooks waits until the application has accepted every expected event.
func (s *fixture) awaitWebhooks(all []*holder) {
	s.Helper()
	testkit.RetryUntilOK(s.T, func() error {
		got := s.received()
		for i, h := range all {
			for _, kind := range h.events {
				if !slices.ContainsFunc(got, func(a attempt) bool { return a.accepted && a.Type == kind && a.Data.Customer == h.ID }) {
					return fmt.Errorf("the webhook lacks %s of customer %d", kind, i)
				}
			}
		}
		return nil
	})
}

func (s *fixture) checkCustomers(p *process, all []*holder) {
	for i, h := range all {
		var got api.Customer
		storagetest.Must(s.T, json.Unmarshal(s.get(p, p.api, "/v1/customers/"+string(h.ID), secret), &got))
		want := customers.Active
		if slices.Contains(h.events, customers.EventRevoked) {
			want = customers.Revoked
		}
		if len(got.Permissions) != 1 || got.Permissions[0].State != want {
			s.Errorf("customer %d has %+v, want one permission that is %s", i, got.Permissions, want)
		}
	}
}

// checkEvents checks that the API's event list matches the customers' actions, and that the webhooks match that list.
func (s *fixture) checkEvents(p *process, all []*holder) {
	var list struct{ Events []customers.Event }
	storagetest.Must(s.T, json.Unmarshal(s.get(p, p.api, "/v1/events?limit=100", secret), &list))
	kinds := map[registry.ID][]customers.EventType{}
	before := map[string]string{} // maps an event's ID to the ID of the same customer's previous event
	last := map[registry.ID]string{}
	for _, e := range list.Events {
		who := e.Data.Customer
		kinds[who] = append(kinds[who], e.Type)
		before[e.ID] = last[who]
		last[who] = e.ID
	}

	for i, h := range all {
		if !slices.Equal(kinds[h.ID], h.events) {
			s.Errorf("customer %d has the events %v, want %v", i, kinds[h.ID], h.events)
		}
	}

	bodies := map[string]string{}
	accepted := map[string]bool{"": true}
	for _, a := range s.received() {
		switch previous, listed := before[a.ID]; {
		case !listed || a.header != a.ID:
			s.Errorf("webhook %s is no event of the API: %s", a.header, a.body)
		case !accepted[previous]:
			s.Errorf("%s arrived before the customer's earlier event %s was accepted", a.body, previous)
		case bodies[a.ID] != "" && bodies[a.ID] != a.body:
			s.Errorf("%s was repeated as %s", bodies[a.ID], a.body)
		}
		bodies[a.ID] = a.body
		accepted[a.ID] = accepted[a.ID] || a.accepted
	}
}

// checkFiles searches the store, a backup and the server log for personal data, as plain text and in base64. The passport ID must
// be found in the store and the backup, which shows that the search can read them.
func (s *fixture) checkFiles(p *process, h *holder) {
	backup := filepath.Join(s.TempDir(), "backup")
	proc.Output(s.T, exec.Command(p.binary, "connector", "backup", "--config", p.config, "--to", backup))
	p.end(os.Interrupt) // a clean shutdown flushes the server log
	const log = "the log"
	files := map[string][]byte{log: []byte(s.log())}
	for _, file := range append(rogue.Must(filepath.Glob(filepath.Join(p.data, "*.db"))), backup) {
		files[file] = rogue.Must(os.ReadFile(file))
	}

	for file, content := range files {
		if named := bytes.Contains(content, []byte(h.ID)); named == (file == log) {
			s.Errorf("%s contains the passport: got %t, want %t", file, named, !named)
		}
		for _, text := range secrets {
			forms := []string{text}

			// The base64 form of a text depends on its offset modulo 3, so search for all three alignments.
			for skip := range 3 {
				forms = append(forms, base64.RawURLEncoding.EncodeToString([]byte(text[skip:skip+6])))
			}
			if slices.ContainsFunc(forms, func(form string) bool { return bytes.Contains(content, []byte(form)) }) {
				s.Errorf("%s has %q", file, text)
			}
		}
	}
}

package api_test

import (
	"encoding/json/v2"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/connector/api"
	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/apps/connector/login"
	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/apps/storage/boltdb"
	"github.com/dcann/dcann/internal/testkit/contract"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/company"
)

var (
	readAndAppend = []grant.Action{grant.Read, grant.Append}
	scopes        = login.Scopes{
		"purchases": {Life: 90, Permission: grant.Permission{Shapes: []string{"purchase"}, Actions: readAndAppend}},
		"recent":    {Life: 90, Permission: grant.Permission{Shapes: []string{"purchase"}, Actions: readAndAppend}, Months: 1},
		"read":      {Life: 90, Permission: grant.Permission{Shapes: []string{"purchase"}}},
		"files":     {Life: 90, Permission: grant.Permission{Class: []string{gatetest.Purchases}, Actions: readAndAppend}},
		"interests": {Life: 90, Permission: grant.Permission{Class: []string{gatetest.Interest}}},
		"drop": {
			Life: 90,
			Permission: grant.Permission{
				Class:   []string{gatetest.Purchases},
				Actions: []grant.Action{grant.Append},
			},
		},
		"phone":     {Life: 90, Links: []grant.LinkAsk{{Kind: grant.LinkMobile, Claims: []string{"phone_number"}}}},
		"has-phone": {Life: 90, Links: []grant.LinkAsk{{Kind: grant.LinkMobile}}},
	}
)

// futureMonth is so far ahead that the scope "recent" always covers it.
const futureMonth = "2100-01"

// fixture runs a real gate and a company's API. The API has two applications, shop and blog, whose secrets equal their IDs.
type fixture struct {
	testing.TB
	*gatetest.World
	vault       *gatetest.Vault
	shop        gatetest.Organisation
	rows        storage.Rows
	store       *customers.Store
	company     *company.Company
	contract    *contract.OpenAPISpec
	url         string
	clockOffset atomic.Int64 // added to the connector's clock, in nanoseconds
}

// The function unlimited disables a gate's rate limits.
func unlimited(c *gate.Config) {
	c.Limits = gate.Limits{}
	c.Limits.RequestsPerSecond, c.Limits.LookupsPerSecond = -1, -1
}

func newFixture(t testing.TB) *fixture {
	if t, ok := t.(*testing.T); ok {
		t.Parallel()
	}
	return newFixtureIn(gatetest.New(t))
}

func newFixtureIn(w *gatetest.World) *fixture {
	t := w.T
	s := &fixture{TB: t, World: w, contract: contract.ReadOpenAPISpec(t, "openapi.yaml", template)}
	s.vault = s.NewVault(unlimited)
	s.shop = s.NewCompany(nil)
	s.rows = rogue.Must(boltdb.Open(filepath.Join(t.TempDir(), "rows")))
	t.Cleanup(func() { s.rows.Close() })
	s.start()
	return s
}

var parameters = regexp.MustCompile(`^(/v1/customers/)[^/]+(?:(/[a-z]+/).+|(/[a-z]+))?$`)

// The function template converts a request's path to the matching path template in openapi.yaml.
func template(path string) string {
	m := parameters.FindStringSubmatch(path)
	if m == nil {
		return path
	}
	prefix := m[1]
	collection := m[2]
	suffix := m[3]
	placeholders := map[string]string{"/permissions/": "{id}", "/records/": "{shape}", "/files/": "{name}"}
	return prefix + "{did}" + collection + suffix + placeholders[collection]
}

// start starts a new connector on the same store. The new connector shares no memory with the earlier ones.
func (s *fixture) start() {
	s.company = company.New(s.shop.Signer, s.NewResolver(), company.Options{Transport: s.Transport})
	s.Cleanup(s.company.Close)
	all := []string{"purchases", "recent", "read", "files", "interests", "drop", "phone", "has-phone"}
	s.store = rogue.Must(customers.Open(s.Context(), s.rows, s.company, customers.Options{
		Company: s.shop.ID,
		Now:     func() time.Time { return time.Now().Add(time.Duration(s.clockOffset.Load())) },
		Applications: []customers.Application{
			{ID: "shop", Secret: "shop", Scopes: all},
			{ID: "blog", Secret: "blog", Scopes: all},
		},
	}))
	s.url = s.StartServer(api.New(api.Config{Store: s.store, Rows: s.rows, Company: s.company, Resolver: s.NewResolver(), ScopeRequest: scopes.BuildGrantRequest})).URL
}

// holder is a passport with one strand, and a grant for it.
type holder struct {
	gatetest.Passport
	vault   *gatetest.Vault
	path    string // the strand's path at the vault
	grant   *grant.Grant
	apiPath string // /v1/customers/{did}
}

// newHolder creates a holder who has granted read and append access. If edit is not nil, it modifies the grant before signing.
func (s *fixture) newHolder(v *gatetest.Vault, edit func(*holder, *grant.Content)) *holder {
	h := &holder{Passport: s.NewPassport(), vault: v}
	h.path = h.AddStrand(v, "purchases", registry.Granted, gatetest.Purchases).Strand.Path
	h.apiPath = "/v1/customers/" + string(h.ID)
	c := s.DraftGrant(v, s.shop, h.path)
	c.Actions = readAndAppend
	if edit != nil {
		edit(h, &c)
	}
	h.grant = h.GiveGrant(v, c)
	return h
}

func withShapes(_ *holder, c *grant.Content) { c.Shapes = []string{"purchase"} }

// admit signs the holder in at an application, and returns the permission's ID.
func (s *fixture) admit(h *holder, application string, scopes ...string) (permission string) {
	return rogue.Must(s.store.AddCustomer(s.Context(), customers.AddCustomerParams{
		Application: application,
		Passport:    h.ID,
		Key:         h.Grant.Key.Public().Multikey(),
		Grant:       h.grant,
		Scopes:      scopes,
	}))
}

// newBuyer creates a customer of the shop who has two purchases: "a" in 2020-01, and "b" in futureMonth.
func (s *fixture) newBuyer(v *gatetest.Vault) *holder {
	h := s.newHolder(v, withShapes)
	s.put(h, "purchase/2020-01.own.ndjson", purchase("a", "2020-01")+"not a record\n")
	s.put(h, "purchase/"+futureMonth+".own.ndjson", purchase("b", futureMonth))
	s.admit(h, "shop", "purchases")
	return h
}

// purchase returns one record as a line of NDJSON.
func purchase(id, month string) string {
	return fmt.Sprintf(`{"id":%q,"orderDate":"%s-01","seller":"Shop","name":"Green tea","orderQuantity":1,"price":"4.50",`+
		`"priceCurrency":"EUR"}`+"\n", id, month)
}

func (s *fixture) put(h *holder, name, text string) {
	s.Helper()
	u := vault.Upload{Body: strings.NewReader(text), Size: int64(len(text)), Type: "text/html"}
	if err := h.SessionAt(h.vault).Put(s.Context(), h.path, name, u); err != nil {
		s.Fatal(err)
	}
}

// intercept routes some of the vault's requests to the handler h: those whose "METHOD /path" contains the given substring. All
// other requests go to the gate.
func intercept(v *gatetest.Vault, part string, h http.HandlerFunc) {
	v.SetHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.Contains(r.Method+" "+r.URL.Path, part) {
			h(w, r)
		} else {
			v.Gate.ServeHTTP(w, r)
		}
	}))
}

// answer is a response whose body has been read.
type answer struct {
	*http.Response
	s       *fixture
	body    string
	readErr error // set if the response body was cut off
}

// send sends a request such as "GET /v1/events". The header arguments alternate between names and values.
func (s *fixture) send(secret, request, body string, headers ...string) answer {
	s.Helper()
	method, path, _ := strings.Cut(request, " ")
	r := rogue.Must(http.NewRequestWithContext(s.Context(), method, s.url+path, strings.NewReader(body)))
	r.Header.Set("Authorization", "Bearer "+secret)
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}

	a := answer{Response: rogue.Must(s.Transport.RoundTrip(r)), s: s}
	text, readErr := io.ReadAll(a.Body)
	a.Body.Close()
	a.body = string(text)
	a.readErr = readErr
	a.Body = io.NopCloser(strings.NewReader(string(text)))
	if a.StatusCode != http.StatusMethodNotAllowed && !strings.Contains(a.body, "no such path") {
		s.contract.CheckResponse(r, a.Response)
	}
	return a
}

func (s *fixture) get(path string, headers ...string) answer {
	s.Helper()
	return s.send("shop", "GET "+path, "", headers...)
}

// expect checks that the response is complete, has the given status, and contains every string in parts. A string that starts
// with "!" must be absent instead.
func (a answer) expect(status int, parts ...string) answer {
	a.s.Helper()
	ok := a.StatusCode == status && a.readErr == nil
	for _, part := range parts {
		part, absent := strings.CutPrefix(part, "!")
		ok = ok && strings.Contains(a.body, part) != absent
	}
	if !ok {
		a.s.Errorf("%s %s: got %d, %v, %.900s, want %d with %q",
			a.Request.Method, a.Request.URL, a.StatusCode, a.readErr, a.body, status, parts)
	}
	return a
}

// member returns a string member of the JSON body.
func (a answer) member(name string) string {
	var members map[string]any
	_ = json.Unmarshal([]byte(a.body), &members)
	text, _ := members[name].(string)
	return text
}

// permanentError and temporaryError return the JSON fragment that an error response with this reason must contain.
func permanentError(reason string) string { return `"reason":"` + reason + `","temporary":false` }
func temporaryError(reason string) string { return `"reason":"` + reason + `","temporary":true` }

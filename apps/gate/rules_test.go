package gate_test

import (
	"bufio"
	"cmp"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math/big"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/vault"
)

// rule is a test case from testdata/rules.json. It lists the changes to a valid deposit, assertion or request, and the expected
// response. A null removes a JSON member, and $NAME is replaced with a value from the scene.
type rule struct {
	Name, As, Key        string
	Header, Payload      map[string]any
	Form, Headers        map[string]string
	Method, Target, Body string

	Status      int
	Error, Says string
}

// rulesScene holds the values, keys and sessions that the test cases refer to by name.
type rulesScene struct {
	*scene
	values    *strings.Replacer
	keys      map[string]jws.Signer
	sessions  map[string]*vault.Session
	deposited *grant.Grant
}

func newRulesScene(t *testing.T) *rulesScene {
	s := &rulesScene{scene: newScene(t, nil)}
	bob := s.NewPassport()
	other := s.NewProvider("https://other.example/")
	bounded := s.NewCompany(&registry.Bounds{Life: 90, Retention: 90, Frequency: registry.Frequency{N: 4, Per: 30}})

	s.keys = map[string]jws.Signer{
		"grant":     s.alice.Grant.Key,
		"auth":      s.alice.Auth.Key,
		"shop":      s.shop.Signer.Key,
		"bounded":   bounded.Signer.Key,
		"retired":   s.alice.AddKey("old", registry.UseGrant, jws.Ed25519).Key,
		"p256-high": highS{s.shop.AddKey("p256", registry.UseSign, jws.ES256).Key},
	}

	// Key 2 is the key "old" that was added above.
	s.alice.Keys[2].Retired = new(s.Now().Unix() - 1)
	s.deposited = s.giveGrant(nil)
	elsewhere := s.strand.Strand
	elsewhere.Provider = other.ID
	request := must(grant.Ask{Permission: s.deposited.Permission, Life: 1, RedirectURI: "https://shop.example/", State: "s", Nonce: "n"}.
		Sign(s.shop.Signer, s.Now(), time.Minute))
	path := func(p gatetest.Passport, id string, class ...string) string {
		return p.AddStrand(s.vault, id, registry.Granted, class...).Strand.Path
	}

	s.values = strings.NewReplacer(
		"$ALICE", string(s.alice.ID),
		"$BOBS", path(bob, "purchases", gatetest.Purchases),
		"$BOB", string(bob.ID),
		"$SHOP", string(s.shop.ID),
		"$BOUNDED", string(bounded.ID),
		"$OTHER", string(other.ID),
		"$PATH", s.path,
		"$TWOCLASSES", path(s.alice, "two", gatetest.Purchases, gatetest.Interest),
		"$NOCLASS", path(s.alice, "none"),
		"$WAITING", must(s.holder().Place(t.Context(), "waiting", "")).Path,
		"$ISSUER", s.vault.URL,
		"$PURCHASES", gatetest.Purchases,
		"$INTEREST", gatetest.Interest,
		"$HEALTH", gatetest.Health,
		"$LONG", strings.Repeat("x", 9000),
		"$DIGEST", string(s.strand.Digest),
		"$NONAME", jws.NameOf(nil),
		"$GRANTTEXT", s.deposited.Text(),
		"$REQUEST", request.Text(),
		"$DISCLOSURE", s.strand.Text,
		"$ELSEWHERE", must(registry.NewDisclosure(elsewhere)).Text,
	)

	s.sessions = map[string]*vault.Session{
		"alice":   s.holder(),
		"bob":     bob.SessionAt(s.vault),
		"shop":    s.shopSession(s.deposited),
		"grantee": s.vault.Client().As(s.shop.Signer, vault.ScopeGrantee),
	}
	return s
}

// highS makes ES256 signatures with a high S, as most libraries do half of the time.
type highS struct{ jws.Signer }

func (h highS) Sign(input []byte) ([]byte, error) {
	signature, err := h.Signer.Sign(input)
	s := new(big.Int).SetBytes(signature[32:])
	s.Sub(elliptic.P256().Params().N, s).FillBytes(signature[32:])
	return signature, err
}

var relativeTime = regexp.MustCompile(`"\$NOW([+-][0-9]+)?"`)

// sign applies the rule's changes to a header and a payload, and signs them. Unlike the production signer, it also signs
// malformed content.
func (s *rulesScene) sign(r rule, key string, header, payload map[string]any) string {
	now := s.Now().Unix()
	part := func(base, patch map[string]any) string {
		maps.Copy(base, patch)
		maps.DeleteFunc(base, func(_ string, v any) bool { return v == nil })
		text := relativeTime.ReplaceAllStringFunc(string(must(json.Marshal(base))), func(found string) string {
			offset, _ := strconv.ParseInt(relativeTime.FindStringSubmatch(found)[1], 10, 64)
			return fmt.Sprint(now + offset)
		})
		return jws.EncodeBase64([]byte(s.values.Replace(text)))
	}

	input := part(header, r.Header) + "." + part(payload, r.Payload)
	return input + "." + jws.EncodeBase64(must(s.keys[cmp.Or(r.Key, key)].Sign([]byte(input))))
}

// The method deposit sends a valid grant with the rule's changes.
func (s *rulesScene) deposit(r rule) (*http.Response, string) {
	header := map[string]any{"alg": "Ed25519", "kid": "$ALICE#grant-1", "typ": grant.TypGrant}
	payload := map[string]any{
		"v":       1,
		"iss":     "$ALICE",
		"aud":     s.vault.ID,
		"grantee": map[string]any{"id": "$SHOP", "epoch": 1},
		"nonce":   "n",
		"jti":     jws.EncodeBase64([]byte(rand.Text()[:16])),
		"iat":     "$NOW",
		// The grant lasts 90 days.
		"exp":     "$NOW+7776000",
		"paths":   []string{"$PATH"},
		"actions": []string{"read"},
		"class":   []string{"$PURCHASES"},
		"purpose": gatetest.Purpose,
	}

	text := s.sign(r, "grant", header, payload)
	return s.send(s.sessions[cmp.Or(r.As, "alice")], "POST", vault.PathGrants, text, "Content-Type", "application/jwt")
}

// The method token sends a valid token request with the rule's changes.
func (s *rulesScene) token(r rule) (*http.Response, string) {
	header := map[string]any{"alg": "Ed25519", "kid": "$SHOP#sign-1", "typ": "JWT"}
	payload := map[string]any{"iss": "$SHOP", "sub": "$SHOP", "aud": "$ISSUER", "jti": rand.Text(), "iat": "$NOW", "exp": "$NOW+300"}
	form := tokenForm(vault.ScopeOf(s.deposited.Name), s.sign(r, "shop", header, payload))
	for name, value := range r.Form {
		form.Set(name, s.values.Replace(value))
	}
	return s.post(form)
}

func tokenForm(scope vault.Scope, assertion string) url.Values {
	return url.Values{
		"grant_type":            {"client_credentials"},
		"scope":                 {string(scope)},
		"client_assertion_type": {vault.AssertionType},
		"client_assertion":      {assertion},
	}
}

// post sends a form to the token endpoint.
func (s *scene) post(form url.Values) (*http.Response, string) {
	return s.send(nil, "POST", vault.PathToken, form.Encode(), "Content-Type", "application/x-www-form-urlencoded")
}

// The method request sends the rule's request as raw bytes, because an HTTP client would normalise it.
func (s *rulesScene) request(r rule) (*http.Response, string) {
	host := must(url.Parse(s.vault.URL)).Host
	body := s.values.Replace(r.Body)
	header := map[string]string{"Host": host, "Content-Length": fmt.Sprint(len(body))}
	if as := s.sessions[r.As]; as != nil {
		header["Authorization"] = "Bearer " + must(as.Token(s.Context())).AccessToken
	}

	maps.Copy(header, r.Headers)
	text := r.Method + " " + r.Target + " HTTP/1.1\r\n"
	for name, value := range header {
		text += name + ": " + value + "\r\n"
	}
	connection := must(s.Transport.DialContext(s.Context(), "tcp", host))
	defer connection.Close()
	must(io.WriteString(connection, s.values.Replace(text)+"\r\n"+body))
	answer := must(http.ReadResponse(bufio.NewReader(connection), nil))
	defer answer.Body.Close()
	return answer, string(must(io.ReadAll(answer.Body)))
}

// Each case in testdata/rules.json is sent to one gate, and must get the expected status, error code and text.
func TestInvalidRequestsGetTheExpectedErrors(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		var all struct{ Deposits, Tokens, Requests []rule }
		table := json.NewDecoder(strings.NewReader(string(must(os.ReadFile("testdata/rules.json")))))
		table.DisallowUnknownFields()
		if err := table.Decode(&all); err != nil || min(len(all.Deposits), len(all.Tokens), len(all.Requests)) == 0 {
			t.Fatalf("rules.json: got error %v, want deposits, tokens and requests", err)
		}

		s := newRulesScene(t)
		for _, kind := range []struct {
			name  string
			rules []rule
			try   func(rule) (*http.Response, string)
		}{
			{name: "deposit", rules: all.Deposits, try: s.deposit},
			{name: "token", rules: all.Tokens, try: s.token},
			{name: "request", rules: all.Requests, try: s.request},
		} {
			for _, r := range kind.rules {
				answer, body := kind.try(r)
				var p vault.Problem
				if answer.StatusCode >= 400 && json.Unmarshal([]byte(body), &p) != nil {
					t.Errorf("%s, %s: the refusal is not JSON: %s", kind.name, r.Name, body)
				}
				if answer.StatusCode != r.Status || cmp.Or(p.Error, string(p.Reason)) != r.Error || !strings.Contains(body, r.Says) {
					t.Errorf("%s, %s: %d %.300s\nexpected %d %s, with %q", kind.name, r.Name, answer.StatusCode, body, r.Status, r.Error, r.Says)
				}
				if challenge := answer.Header.Get("WWW-Authenticate"); r.Error == "unauthorised" && !strings.HasPrefix(challenge, "Bearer") {
					t.Errorf("%s, %s: got WWW-Authenticate %q, want a Bearer challenge", kind.name, r.Name, challenge)
				}
			}
		}
	})
}

package sitetest

import (
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"
	"time"

	"golang.org/x/oauth2"

	"github.com/dcann/dcann/internal/testkit/probe"
)

// GetOrPostForm posts form to address, or sends a GET if form is nil. It follows no redirect, and returns the body and the
// Location header.
func (s *Site) GetOrPostForm(jar http.CookieJar, address string, form url.Values) (body, location string) {
	s.T.Helper()
	c := &http.Client{Jar: jar, Timeout: Timeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	var res *http.Response
	var err error
	if form == nil {
		res, err = c.Get(address)
	} else {
		res, err = c.PostForm(address, form)
	}

	res, text, err := probe.ReadResponse(res, err)
	s.Must(err)
	if res.StatusCode >= 400 {
		s.T.Fatalf("%s: %s\n%s", address, res.Status, text)
	}
	return string(text), res.Header.Get("Location")
}

// FormFieldValue returns the value of the named form field in an HTML page.
func (s *Site) FormFieldValue(pageHTML, fieldName string) string {
	s.T.Helper()
	m := regexp.MustCompile(`name="` + fieldName + `" value="([^"]*)"`).FindStringSubmatch(pageHTML)
	if m == nil {
		s.T.Fatalf("the page has no field %s:\n%s", fieldName, pageHTML)
	}
	return m[1]
}

// StartFailingWebhookReceiver starts a fake application that rejects every webhook with 503. The connector therefore keeps the
// events queued, no matter how old they are. The returned function waits for the next webhook, and returns its JSON values.
func (s *Site) StartFailingWebhookReceiver(address string) (awaitWebhook func() []any) {
	l, err := net.Listen("tcp", address)
	s.Must(err)
	bodies := make(chan string)

	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, err := io.ReadAll(r.Body); err == nil {
			select {
			case bodies <- string(body):
			case <-r.Context().Done():
			}
		}
		w.WriteHeader(http.StatusServiceUnavailable)
	})}

	go server.Serve(l)
	s.T.Cleanup(func() { server.Close() })
	return func() []any {
		select {
		case body := <-bodies:
			return s.DecodeJSONValues(body)
		case <-time.After(Timeout):
			s.T.Fatal("no webhook comes")
			return nil
		}
	}
}

// A Connector describes the connector that StartConnector has started.
type Connector struct {
	Company                  string
	Public, API, Application string // listen addresses
	Webhook                  []any  // the login's webhook event, which the application rejects
}

// StartConnector starts a connector, and signs in the holder that StartGate created, with a grant for purchases.
func (s *Site) StartConnector() Connector {
	public := s.FreeAddressOn("127.0.0.1")
	api := s.FreeAddressOn("127.0.0.1")
	application := s.FreeAddressOn("127.0.0.1")
	issuer := "http://" + ReplaceIPWithLocalhost(public)
	callback := "http://" + ReplaceIPWithLocalhost(application) + "/callback"
	s.Run("connector init --dir connector --name Tea --url %s --scope purchases --redirect-uri %s --webhook http://%s/webhook",
		issuer, callback, ReplaceIPWithLocalhost(application))
	company := DIDPattern.FindString(s.ReadFile("connector/connector.yaml"))
	s.Accredit(company)
	s.Run("wallet init --wallet dora --sheet dora.txt") // waits for a checkpoint, which also publishes the accreditation
	webhook := s.StartFailingWebhookReceiver(application)
	s.StartServer("connector", "connector --config connector/connector.yaml --http %s --api %s", public, api)
	s.AwaitResponseContaining(issuer+"/readyz", "")

	// Sign in as a browser would: start the login, choose a wallet, and approve in that wallet.
	jar, _ := cookiejar.New(nil)
	page, _ := s.GetOrPostForm(jar, issuer+"/authorize?"+url.Values{
		"client_id":             {"app"},
		"redirect_uri":          {callback},
		"response_type":         {"code"},
		"scope":                 {"openid purchases"},
		"code_challenge_method": {"S256"},
		"code_challenge":        {oauth2.S256ChallengeFromVerifier(oauth2.GenerateVerifier())},
	}.Encode(), nil)

	_, link := s.GetOrPostForm(jar, issuer+"/wallet", url.Values{"login": {s.FormFieldValue(page, "login")}, "wallet": {"https://wallet.example/"}})
	if _, back := s.GetOrPostForm(jar, s.Run("grant approve --yes %s", link), nil); !strings.Contains(back, "code=") {
		s.T.Fatalf("the login ends at %s, want a code", back)
	}

	return Connector{Company: company, Public: public, API: api, Application: application, Webhook: webhook()}
}

// FetchCustomers returns the response to GET /v1/customers from the connector's API at the given address.
func (s *Site) FetchCustomers(connectorAddress string) []any {
	r, err := http.NewRequest(http.MethodGet, "http://"+connectorAddress+"/v1/customers", nil)
	s.Must(err)
	r.Header.Set("Authorization", "Bearer "+s.ReadFile("connector/app.secret"))
	_, body, err := probe.ReadResponse((&http.Client{Timeout: Timeout}).Do(r))
	s.Must(err)
	return s.DecodeJSONValues(string(body))
}

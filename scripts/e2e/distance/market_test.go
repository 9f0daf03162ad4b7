//go:build e2e && linux

package distance

import (
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/probe"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

const (
	connectorURL = "https://shop.example"
	connectorAPI = "http://127.0.0.1:7481"
	callbackURL  = connectorURL + "/app/callback"

	receipt = "one pot of tea"
)

// addGateAndConnector adds a vault, a shop and their customer, each at its own site. All three must be registered in country xa,
// because every site has a private address, and a wallet refuses to follow a referral to another country's private address.
func (r *run) addGateAndConnector() {
	// Use HTTP/2, as wallets and browsers do. An HTTP/1.1 server closes a connection on which no header arrives in time. The
	// client may reuse such a connection just as the server closes it, and net/http does not retry a POST or PUT.
	r.Site("holder").Client.Transport.(*http.Transport).ForceAttemptHTTP2 = true

	var provider *Provider
	var customer registry.ID
	r.setUp(r.addConnector,
		func() { provider = r.addGate() },
		func() { customer = registry.ID(r.mustAsHolder("wallet init --sheet sheet.txt")) })

	r.WriteFile("receipt.txt", receipt)
	r.mustAsHolder("vault add purchases --allow-private --class %s --provider %s", dataClass, provider.ID)
	r.mustAsHolder("vault put purchases --allow-private receipt.txt")

	signedIn := false
	r.addRepeated("the connector signs in and reads", func() error {
		if signedIn && testing.Short() { // logins are slow, because each one makes the wallet wait for several checkpoints
			return r.readReceipt(customer)
		}

		if err := r.signIn(); err != nil {
			return fmt.Errorf("sign in: %w", err)
		}
		signedIn = true
		return r.readReceipt(customer)
	})
}

func (r *run) asHolder(format string, args ...any) (string, error) {
	return r.Site("holder").TryRun("%s --registry %s"+ZoneFlags, fmt.Sprintf(format, args...), r.Countries[0].URL())
}

// mustAsHolder runs a set-up command as the holder. It allows brief retries, since this is the holder's first contact with the
// servers.
func (r *run) mustAsHolder(format string, args ...any) string {
	out, err := r.asHolder("%s --retry %s", fmt.Sprintf(format, args...), briefRetries)
	r.Must(err)
	return out
}

// addGate adds a gate, and a job in which new customers log in there and get a folder for a strand.
func (r *run) addGate() *Provider {
	provider := r.Countries[0].StartGate(r.Site("vault"))
	r.addServer(provider.gate)

	record := &registry.Record{Endpoints: []registry.Endpoint{{URL: provider.endpoint}}}
	gate, err := vault.Discover(r.Ctx, provider.ID, record, r.Site("holder").Client.Transport)
	r.Must(err)

	r.addForStrangers("the gate takes a customer", 0, func(p *Person) error {
		session := gate.As(grant.Signer{ID: p.ID, KeyID: authKeyID, Key: p.auth}, vault.ScopeHolder)
		_, err := session.Place(r.Ctx, "orders", "")
		return err
	})
	return provider
}

func (r *run) addConnector() {
	site := r.Site("shop")
	home := r.Countries[0]
	site.Run("connector init --dir connector --name Shop --url %s --scope purchases --redirect-uri %s --registry %s"+ZoneFlags,
		connectorURL, callbackURL, home.URL())

	// By default, the connector requests monthly records of a given shape. Make it request the strand's files by data class.
	const file = "connector/connector.yaml"
	settings := regexp.MustCompile(`\{shape: .*\}`).ReplaceAllString(r.readFile(file), "{class: "+dataClass+"}")
	r.WriteFile(file, settings)

	company := regexp.MustCompile(`did:dcann:\w+:\w+`).FindString(settings)
	home.SetStatus(registry.ID(company), "active")
	home.AwaitPublication()
	r.addServer(site.serve("connector", connectorURL, "connector --config %s --allow-private --http :443"+tlsFlags, file))
}

var loginField = regexp.MustCompile(`name="login" value="([^"]*)"`)

// signIn acts as the holder's browser: it starts a login, chooses a wallet, and returns the wallet's response to the connector.
func (r *run) signIn() error {
	browser := *r.Site("holder").Client
	browser.Jar, _ = cookiejar.New(nil) // never fails

	query := url.Values{"client_id": {"app"}, "redirect_uri": {callbackURL}, "response_type": {"code"},
		"scope": {"openid purchases"}, "state": {"1"}, "nonce": {"2"}}
	page, err := probe.ReadOKBody(browser.Get(connectorURL + "/authorize?" + query.Encode()))
	if err != nil {
		return err
	}
	login := loginField.FindStringSubmatch(string(page))
	if login == nil {
		return fmt.Errorf("the page has no login: %s", page)
	}

	choice := url.Values{"login": {login[1]}, "wallet": {"https://wallet.example/"}}
	link, err := locationOf(browser.PostForm(connectorURL+"/wallet", choice))
	if err != nil {
		return err
	}
	answer, err := r.asHolder("grant approve --yes --allow-private --retry 0 %s", link)
	if err != nil {
		return err
	}

	back, err := locationOf(browser.Get(answer))
	if err == nil && !strings.Contains(back, "code=") {
		return fmt.Errorf("the login ends at %s: expected a code", back)
	}
	return err
}

// locationOf returns the target of a redirect.
func locationOf(res *http.Response, err error) (string, error) {
	if err != nil {
		return "", err
	}
	page, err := probe.ReadOKBody(res, nil)
	if location := res.Header.Get("Location"); location != "" {
		return location, nil
	}
	if err != nil {
		return "", err
	}
	return "", fmt.Errorf("expected a redirect, and got the page %s", page)
}

// readReceipt has the shop's application read the customer's file, through the connector and the gate.
func (r *run) readReceipt(customer registry.ID) error {
	address := fmt.Sprintf("%s/v1/customers/%s/files/receipt.txt", connectorAPI, customer)
	request, err := http.NewRequestWithContext(r.Ctx, http.MethodGet, address, nil)
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(r.readFile("connector/app.secret")))

	text, err := probe.ReadOKBody(r.Site("shop").Client.Do(request))
	if err == nil && string(text) != receipt {
		return fmt.Errorf("the file has %q: expected %q", text, receipt)
	}
	return err
}

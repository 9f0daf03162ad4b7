package clitest

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"filippo.io/age"
	"github.com/coreos/go-oidc/v3/oidc"
	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
	"golang.org/x/oauth2"

	"github.com/dcann/dcann/apps/connector/webhooks"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
)

// This file has the cases of program_secrets_test.go for gates and connectors.

// getWithToken sends a GET request with a bearer token, and returns an error unless the status is 200.
func getWithToken(address, token string) error {
	r := rogue.Must(http.NewRequest(http.MethodGet, address, nil))
	r.Header.Set("Authorization", "Bearer "+strings.TrimSpace(token))
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return err
	}
	defer answer.Body.Close()

	body, err := io.ReadAll(answer.Body)
	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("%d %s", answer.StatusCode, body)
	}
	return err
}

func leakTokenSecret(t *testing.T) leak {
	f := newGateFixture(t, "")
	f.start()
	alice := f.onboardAlice("")
	token := rogue.Must(alice.Token(t.Context())).AccessToken

	return leak{
		useOld:  func() error { return getWithToken(f.ready.Load().HTTP+"/v/"+f.path+"/a.txt", token) },
		remedy:  func() { f.expectGate(program.ExitOK, "replaced", "rotate-secret") },
		refusal: "401.*has replaced its secret",
		useNew: func() error {
			_, err := alice.readFile(alice.Session, "a.txt") // the session still holds the old token
			return err
		},
	}
}

// leakInvitation leaks two invitation codes. The test uses up one of them to show that the codes work before the remedy.
func leakInvitation(t *testing.T) leak {
	p := goLive(t)
	listAccounts(p.person, p.storage, 2)
	p.runLine(inviteAccounts)
	leaked := readCodes(t, p.file("codes.csv"), ',')

	account := -1
	return leak{
		useOld: func() error {
			account++
			return p.newHolder().tryLine("vault join %s", leaked[strconv.Itoa(account)])
		},
		remedy: func() {
			list := p.runLine("gate invitation list --config ./vault/gate.yaml -o csv")
			open := regexp.MustCompile(`(\w+),1,.*,open,`).FindStringSubmatch(list)
			p.runLine("gate invitation cancel --config ./vault/gate.yaml %s", open[1])
			p.writeFile("codes.csv", "")
			p.runLine(inviteAccounts)
		},
		refusal: "used or expired",
		useNew: func() error {
			return p.newHolder().tryLine("vault join %s", readCodes(t, p.file("codes.csv"), ',')["1"])
		},
	}
}

func leakBackupKey(t *testing.T) leak {
	f := newGateFixture(t, "")
	f.start()

	backUpTo := func(keyFile string) {
		//lint:ignore SA1019 X25519 keys are supported
		key := rogue.Must(age.GenerateX25519Identity())
		f.writeFile(keyFile, key.String()+"\n")
		f.expectGate(program.ExitOK, "", "backup", "--to", f.file("backup.age"), "--recipient", key.Recipient().String())
	}
	backUpTo("old.txt")

	return leak{
		useOld: func() error { return f.tryLine("backup show --identity ./old.txt ./backup.age") },
		remedy: func() {
			f.check(os.Remove(f.file("backup.age")))
			backUpTo("new.txt")
		},
		refusal: "does not open this backup",
		useNew:  func() error { return f.tryLine("backup show --identity ./new.txt ./backup.age") },
	}
}

// runningConnector is a running connector. "dcann connector init" has written its configuration to the subdirectory "c" of
// orgAdmin's directory.
type runningConnector struct {
	*deployment
	issuer, api, admin string
	restart            func()
	deliveries         chan delivery
}

// delivery is a webhook as the application receives it.
type delivery struct {
	header http.Header
	body   []byte
}

const connectorCallback = "http://localhost:3000/callback"

func startConnector(t *testing.T) *runningConnector { return newDeployment(t).startConnector("") }

// startConnector runs "dcann connector init" with the extra flags, accredits the company, and starts the connector.
func (d *deployment) startConnector(flags string) *runningConnector {
	t := d.t
	short := testkit.SocketDir(t)

	address := freeAddress(t)
	c := &runningConnector{deployment: d, api: freeAddress(t), deliveries: make(chan delivery, 10),
		issuer: "http://" + strings.Replace(address, "127.0.0.1", "localhost", 1), admin: "unix:" + short + "/s"}
	application := newServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // a partial body fails the signature check
		c.deliveries <- delivery{r.Header, body}
	}))
	t.Cleanup(application.Close)

	p := c.orgAdmin
	p.writeFile("trust.txt", p.runLine("trust")+"\n")
	p.runLine("connector init --dir ./c --trust ./trust.txt --name Tea --url %s --redirect-uri %s --webhook %s "+flags,
		c.issuer, connectorCallback, application.URL)
	id := regexp.MustCompile(`did:\S+`).FindString(textOf(p.file("c/connector.yaml")))
	c.setStatus(registry.ID(id), "active")

	c.restart = p.serveLine("connector --config ./c/connector.yaml --http %s --api %s --admin %s", address, c.api, c.admin)
	return c
}

func (c *runningConnector) secret(file string) string {
	return strings.TrimSpace(textOf(c.orgAdmin.file("c/" + file)))
}

func (c *runningConnector) changeSecret(file, secret string) {
	c.orgAdmin.writeFile("c/"+file, secret+"\n")
	c.restart()
}

// signInNewCustomer creates a passport, and signs it in through the connector.
func (c *runningConnector) signInNewCustomer() (customer *person, id, idToken string) {
	customer = newPerson(c.t, c.address)
	id = customer.runLine("wallet init --sheet ./sheet")
	return customer, id, c.signIn(customer, "openid")
}

// signIn signs a customer in through the connector, and returns the ID token.
func (c *runningConnector) signIn(customer *person, scopes ...string) string {
	application := oauth2.Config{ClientID: "app", ClientSecret: c.secret("app.secret"), RedirectURL: connectorCallback,
		Scopes: scopes, Endpoint: oauth2.Endpoint{AuthURL: c.issuer + "/authorize", TokenURL: c.issuer + "/token"}}
	browser := &http.Client{Jar: rogue.Must(cookiejar.New(nil)),
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}

	page := rogue.Must(browser.Get(application.AuthCodeURL("state", oidc.Nonce("nonce"))))
	defer page.Body.Close()
	login := regexp.MustCompile(`name="login" value="([^"]*)"`).FindSubmatch(rogue.Must(io.ReadAll(page.Body)))
	if login == nil {
		c.t.Fatalf("expected the login page, got %s %s", page.Status, page.Header.Get("Location"))
	}

	choice := url.Values{"login": {string(login[1])}, "wallet": {"https://wallet.example"}}
	toWallet := rogue.Must(browser.PostForm(c.issuer+"/wallet", choice))
	defer toWallet.Body.Close()
	toApplication := rogue.Must(browser.Get(customer.mustRun("grant", "approve", "--yes", toWallet.Header.Get("Location"))))
	defer toApplication.Body.Close()

	tokens, err := application.Exchange(c.t.Context(), rogue.Must(toApplication.Location()).Query().Get("code"))
	c.check(err)
	return tokens.Extra("id_token").(string)
}

// verifyIDToken verifies token against freshly fetched keys, as an application does after a restart.
func (c *runningConnector) verifyIDToken(ctx context.Context, token string) error {
	provider, err := oidc.NewProvider(ctx, c.issuer)
	c.check(err)
	_, err = provider.Verifier(&oidc.Config{ClientID: "app"}).Verify(ctx, token)
	return err
}

func leakLoginKeys(t *testing.T) leak {
	c := startConnector(t)
	_, _, oldToken := c.signInNewCustomer()

	return leak{
		useOld:  func() error { return c.verifyIDToken(t.Context(), oldToken) },
		remedy:  func() { c.orgAdmin.runLine("connector rotate-keys --admin %s", c.admin) },
		refusal: "failed to verify id token signature",
		useNew: func() error {
			_, _, token := c.signInNewCustomer()
			return c.verifyIDToken(t.Context(), token)
		},
	}
}

func leakApplicationSecret(t *testing.T) leak {
	c := startConnector(t)
	old := c.secret("app.secret")
	customers := "http://" + c.api + "/v1/customers"

	return leak{
		useOld:  func() error { return getWithToken(customers, old) },
		remedy:  func() { c.changeSecret("app.secret", rand.Text()) },
		refusal: "401.*wrong-secret",
		useNew:  func() error { return getWithToken(customers, c.secret("app.secret")) },
	}
}

func leakWebhookSecret(t *testing.T) leak {
	c := startConnector(t)

	// Deactivating a passport signs the customer out, which triggers a webhook.
	nextDelivery := func() (d delivery) {
		customer, id, _ := c.signInNewCustomer()
		customer.runLine("passport deactivate --yes %s", id)
		select {
		case d = <-c.deliveries:
		case <-time.After(waitTimeout):
			t.Fatal("no webhook has arrived")
		}
		synctest.Wait() // wait until the connector has recorded the delivery
		return d
	}
	verify := func(d delivery) error {
		return rogue.Must(standardwebhooks.NewWebhook(c.secret("app.webhook-secret"))).Verify(d.body, d.header)
	}
	old := nextDelivery()

	return leak{
		useOld:  func() error { return verify(old) },
		remedy:  func() { c.changeSecret("app.webhook-secret", webhooks.NewSigningSecret()) },
		refusal: "no matching signature",
		useNew:  func() error { return verify(nextDelivery()) },
	}
}

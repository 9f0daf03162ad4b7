//go:build e2e

// Package logins_test signs in at a real connector with third-party OpenID Connect libraries, configured as in
// docs/apps/connector.md.
package logins_test

import (
	"html"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/rogue"
)

func TestMain(m *testing.M) {
	defer proc.RemoveBinaries()
	m.Run()
}

// The wallet's URL is never fetched, because the test approves the sign-in links with the CLI.
const wallet = "https://wallet.example/"

// This table has an example shop for each OpenID Connect library.
var clients = []struct {
	name, program, source, callback string
	// tryStolenCode is set for libraries with only one defence against a stolen authorization code: passport-openidconnect uses
	// only a nonce, and Auth.js uses only PKCE.
	tryStolenCode bool
}{
	{name: "passport-openidconnect", program: "node", source: "shop.mjs", callback: "/callback", tryStolenCode: true},
	{name: "Auth.js", program: "node", source: "shop.mjs", callback: "/auth/callback/dcann", tryStolenCode: true},
	{name: "better-auth", program: "node", source: "shop.mjs", callback: "/api/auth/callback/dcann"},
	{name: "express-openid-connect", program: "node", source: "shop.mjs", callback: "/callback"},
	{name: "go-oidc", source: "gooidc_test.go", callback: "/callback"},
	{name: "OmniAuth", program: "ruby", source: "shop.rb", callback: "/auth/openid_connect/callback"},
	{name: "django-allauth", program: "django-admin", source: "shop.py", callback: "/accounts/oidc/dcann/login/callback/"},
}

func TestConnectorWorksWithThirdPartyOIDCLibraries(t *testing.T) {
	_, err := os.Stat("node_modules/better-auth")
	testkit.FailIfToolMissing(t, "the npm packages of scripts/e2e/logins", err)
	w := startDemo(t)

	// Start a connector that allows each shop's callback.
	issuer := localURL(t)
	shops := map[string]string{}
	setUp := []string{"connector", "init", "--dir", "c", "--name", "Tea Shop", "--url", issuer}
	for _, c := range clients {
		shops[c.name] = localURL(t)
		setUp = append(setUp, "--redirect-uri", shops[c.name]+c.callback)
	}

	w.dcann(t, setUp...)
	w.startServer(t, w.command("connector", "--config", "c/connector.yaml", "--api", "127.0.0.1:0"), issuer)
	company := regexp.MustCompile(`did:\S+`).FindString(read(filepath.Join(w.dir, "c/connector.yaml")))
	w.dcann(t, "org", "accredit", "--accreditation-key", w.vars["operator"], "--yes", company)
	secret := strings.TrimSpace(read(filepath.Join(w.dir, "c/app.secret")))

	// Create a holder with an email address. Each shop must show the passport and that address.
	wantPage := w.dcann(t, "wallet", "init", "--sheet", "sheet") + " ada@example.org"
	w.dcann(t, "vault", "add", "email", "--class", "EmailAddress", "--provider", w.vars["vault"])
	rogue.Must(0, os.WriteFile(filepath.Join(w.dir, "record"), []byte(`{"id":"1","email":"ada@example.org"}`), 0o600))
	w.dcann(t, "vault", "put", "email/email/current.ndjson", "record")

	// Wait until the connector's /readyz stops warning that nobody can sign in.
	testkit.RetryUntilOK(t, func() error {
		answer, err := http.Get(issuer + "/readyz")
		if err != nil {
			return err
		}
		defer answer.Body.Close()
		if body, _ := io.ReadAll(answer.Body); strings.Contains(string(body), "nobody can sign in") {
			return os.ErrPermission
		}
		return nil
	})

	manual := read("../../../docs/apps/connector.md")
	for _, c := range clients {
		t.Run(c.name, func(t *testing.T) {
			if c.name != "express-openid-connect" {
				testkit.SkipIfShort(t)
			}

			// The shop's source must contain the setting that the manual gives for its library.
			row := regexp.MustCompile(`(?m)^\| ` + c.name + " \\| (?:nothing|`(.*?)`)").FindStringSubmatch(manual)
			source := strings.Join(strings.Fields(read(c.source)), " ") // a setting may span lines
			if row == nil || !strings.Contains(source, row[1]) {
				t.Fatalf("%s lacks the line of the manual's table: %q", c.source, row)
			}

			shop := shops[c.name]
			if c.program == "" {
				serveGoOIDC(t, issuer, secret, shop)
			} else {
				program := testkit.ToolPath(t, c.program)
				if c.program == "django-admin" { // use the Python of django-admin's environment
					program = filepath.Join(filepath.Dir(rogue.Must(filepath.EvalSymlinks(program))), "python")
				}
				cmd := exec.Command(program, c.source, c.name)
				cmd.Env = append(os.Environ(), "ISSUER="+issuer, "SECRET="+secret, "SHOP="+shop)
				w.startServer(t, cmd, shop)
			}

			b := newBrowser(t)
			if page := b.open(w.login(b, shop), nil); page.body != wantPage {
				t.Fatalf("%s shows %.2000s, want %s", page.Request.URL, page.body, wantPage)
			}
			if !c.tryStolenCode {
				return
			}

			// An authorization code from one browser's login must not work in another browser.
			thief := newBrowser(t)
			stolen := rogue.Must(url.Parse(w.login(newBrowser(t), shop)))
			own := rogue.Must(url.Parse(w.login(thief, shop)))
			query := own.Query()
			query.Set("code", stolen.Query().Get("code"))
			own.RawQuery = query.Encode()
			if page := thief.open(own.String(), nil); page.StatusCode == http.StatusOK && strings.Contains(page.body, "did:") {
				t.Errorf("a stolen code signs in: %s", page.body)
			}
		})
	}
}

func read(path string) string { return string(rogue.Must(os.ReadFile(path))) }

func localURL(t *testing.T) string {
	return "http://" + strings.Replace(testkit.FreeAddressOn(t, "127.0.0.1"), "127.0.0.1", "localhost", 1)
}

// demoEnv is a running "dcann demo", with the variables from its env file.
type demoEnv struct {
	binary, dir string
	vars        map[string]string
}

func startDemo(t *testing.T) *demoEnv {
	w := &demoEnv{proc.DcannBinaryPath(t), t.TempDir(), map[string]string{}}
	env := filepath.Join(w.dir, "demo", "env")
	demo := proc.Start(t, w.command("demo", "--no-story", "--data", filepath.Dir(env), "--http", "127.0.0.1:0"))
	if err := demo.AwaitCondition(t.Context(), func() error {
		_, err := os.Stat(env)
		return err
	}); err != nil {
		t.Fatal(err)
	}

	for _, line := range regexp.MustCompile(`(\w+)='(.*)'`).FindAllStringSubmatch(read(env), -1) {
		w.vars[line[1]] = line[2]
	}
	return w
}

func (w *demoEnv) command(args ...string) *exec.Cmd {
	cmd := exec.Command(w.binary, args...)
	cmd.Dir = w.dir
	cmd.Env = []string{"HOME=" + w.dir}
	for name, value := range w.vars {
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	return cmd
}

func (w *demoEnv) dcann(t *testing.T, args ...string) string {
	t.Helper()
	return strings.TrimSpace(proc.Output(t, w.command(args...)))
}

func (w *demoEnv) startServer(t *testing.T, cmd *exec.Cmd, address string) {
	t.Helper()
	err := proc.Start(t, cmd).AwaitCondition(t.Context(), func() error {
		conn, err := net.Dial("tcp", strings.TrimPrefix(address, "http://"))
		if err != nil {
			return err
		}
		return conn.Close()
	})
	if err != nil {
		t.Fatal(err)
	}
}

// The method login opens a shop's login page, submits the first form on each page, and approves the request in the wallet. It
// returns the shop's callback URL, which contains the authorization code, but does not open that URL.
func (w *demoEnv) login(b *browser, shop string) string {
	b.Helper()
	p := b.open(shop+"/login", nil)
	for range 5 {
		if to := p.Header.Get("Location"); strings.HasPrefix(to, wallet) {
			p = b.open(w.dcann(b.T, "grant", "approve", "--yes", to), nil)
			continue
		} else if to != "" {
			return to
		}

		form := regexp.MustCompile(`(?s)<form([^>]*)>(.*?)</form>`).FindStringSubmatch(p.body)
		if form == nil {
			break
		}

		fields := url.Values{"wallet": {wallet}}
		for _, input := range regexp.MustCompile(`<input[^>]*>`).FindAllString(form[2], -1) {
			fields.Add(attribute(input, "name"), attribute(input, "value"))
		}
		p = b.open(rogue.Must(p.Request.URL.Parse(attribute(form[1], "action"))).String(), fields)
	}

	b.Fatalf("the login stops at %s with status %d: %.2000s", p.Request.URL, p.StatusCode, p.body)
	return ""
}

func attribute(tag, name string) string {
	_, rest, _ := strings.Cut(tag, " "+name+`="`)
	value, _, _ := strings.Cut(rest, `"`)
	return html.UnescapeString(value)
}

// browser is an HTTP client that keeps cookies. It follows redirects, except to the wallet or to a URL with an authorization
// code.
type browser struct {
	*testing.T
	client *http.Client
}

func newBrowser(t *testing.T) *browser {
	return &browser{
		t,
		&http.Client{
			Jar: rogue.Must(cookiejar.New(nil)),
			CheckRedirect: func(r *http.Request, via []*http.Request) error {
				if r.URL.Hostname() != "localhost" || r.URL.Query().Has("code") || len(via) > 10 {
					return http.ErrUseLastResponse
				}
				return nil
			},
		},
	}
}

type page struct {
	*http.Response
	body string
}

// The method open sends the form to the address in a POST request. If the form is nil, the method sends a GET request.
func (b *browser) open(address string, form url.Values) page {
	b.Helper()
	var answer *http.Response
	var err error
	if form == nil {
		answer, err = b.client.Get(address)
	} else {
		answer, err = b.client.PostForm(address, form)
	}
	if err != nil {
		b.Fatal(err)
	}
	defer answer.Body.Close()
	return page{answer, string(rogue.Must(io.ReadAll(answer.Body)))}
}

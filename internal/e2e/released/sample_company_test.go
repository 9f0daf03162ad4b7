//go:build e2e

package released_test

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"regexp"
	"strings"
	"syscall"
	"time"

	"golang.org/x/oauth2"
)

// This file has the connector's and the accreditation desk's parts of the vault sample. A release runs the store functions once.
// The open functions check the stored result with the current program.

// visit sends a form, or GET without one. It follows no redirect, and returns the answer's body and location.
func (s *site) visit(jar http.CookieJar, address string, form url.Values) (body, location string) {
	s.t.Helper()
	c := &http.Client{Jar: jar, Timeout: stepTimeout, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	var res *http.Response
	var err error
	if form == nil {
		res, err = c.Get(address)
	} else {
		res, err = c.PostForm(address, form)
	}

	s.must(err)
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	s.must(err)
	if res.StatusCode >= 400 {
		s.t.Fatalf("%s: %s\n%s", address, res.Status, text)
	}
	return string(text), res.Header.Get("Location")
}

// field returns the value of a form's field in a page.
func (s *site) field(page, name string) string {
	s.t.Helper()
	m := regexp.MustCompile(`name="` + name + `" value="([^"]*)"`).FindStringSubmatch(page)
	if m == nil {
		s.t.Fatalf("the page has no field %s:\n%s", name, page)
	}
	return m[1]
}

func (s *site) read(name string) string {
	s.t.Helper()
	text, err := os.ReadFile(s.path(name))
	s.must(err)
	return strings.TrimSpace(string(text))
}

// refuseWebhooks is an application that takes no webhook, so the connector keeps their events on any date. The function
// that it returns waits for the next one.
func (s *site) refuseWebhooks(address string) (next func() []any) {
	l, err := net.Listen("tcp", address)
	s.must(err)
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
	s.t.Cleanup(func() { server.Close() })
	return func() []any {
		select {
		case body := <-bodies:
			return s.jsonValues(body)
		case <-time.After(stepTimeout):
			s.t.Fatal("no webhook comes")
			return nil
		}
	}
}

// storeConnector signs the holder in at a connector, with a permission for purchases.
func (s *site) storeConnector() {
	public := s.addressOn("127.0.0.1")
	api := s.addressOn("127.0.0.1")
	application := s.addressOn("127.0.0.1")
	issuer := "http://" + localhost(public)
	callback := "http://" + localhost(application) + "/callback"
	s.run("connector init --dir connector --name Tea --url %s --scope purchases --redirect-uri %s --webhook http://%s/webhook",
		issuer, callback, localhost(application))
	company := didPattern.FindString(s.read("connector/connector.yaml"))
	s.run("org status --accreditation-key xa/accreditation.pem --status active %s", company)
	s.run("wallet init --wallet dora --sheet dora.txt") // it waits for its proof, so the accreditation is proved too
	webhook := s.refuseWebhooks(application)
	s.start("connector", "connector --config connector/connector.yaml --http %s --api %s", public, api)
	s.awaitText(issuer+"/readyz", "")

	// Sign in as a browser would: start the login, choose a wallet, and approve there.
	jar, _ := cookiejar.New(nil)
	page, _ := s.visit(jar, issuer+"/authorize?"+url.Values{
		"client_id":             {"app"},
		"redirect_uri":          {callback},
		"response_type":         {"code"},
		"scope":                 {"openid purchases"},
		"code_challenge_method": {"S256"},
		"code_challenge":        {oauth2.S256ChallengeFromVerifier(oauth2.GenerateVerifier())},
	}.Encode(), nil)

	_, link := s.visit(jar, issuer+"/wallet", url.Values{"login": {s.field(page, "login")}, "wallet": {"https://wallet.example/"}})
	if _, back := s.visit(jar, s.run("grant approve --yes %s", link), nil); !strings.Contains(back, "code=") {
		s.t.Fatalf("the login ends at %s, want a code", back)
	}

	// Note what openConnector needs and compares.
	s.notes.Shown["webhook"] = webhook()
	s.notes.Shown["customers"] = s.customers(api)
	s.notes.Texts["connector"] = company
	s.notes.Texts["connector address"] = public
	s.notes.Texts["api"] = api
	s.notes.Texts["application"] = application
	s.run("connector backup --config connector/connector.yaml --to connector.backup")
}

// customers asks the connector's API.
func (s *site) customers(api string) []any {
	r, err := http.NewRequest(http.MethodGet, "http://"+api+"/v1/customers", nil)
	s.must(err)
	r.Header.Set("Authorization", "Bearer "+s.read("connector/app.secret"))
	res, err := (&http.Client{Timeout: stepTimeout}).Do(r)
	s.must(err)
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	s.must(err)
	return s.jsonValues(string(body))
}

// openConnector runs a connector on the stored rows, and another on the backup.
func (s *site) openConnector() {
	// The connector has another address in this run, so its domain is updated and accredited again.
	s.run("org update --key connector/rotation.pem --domain %s %s", localhost(s.text("connector address")), s.text("connector"))
	s.run("org status --accreditation-key xa/accreditation.pem --status active %s", s.text("connector"))
	s.run("connector restore --config connector/connector.yaml --data restored connector.backup")
	webhook := s.refuseWebhooks(s.text("application"))
	for _, flags := range []string{"", " --data restored"} {
		s.start("connector", "%s", s.text("start connector")+flags)
		s.expectPreserved("the webhook"+flags, s.notes.Shown["webhook"], webhook())
		was := without(s.notes.Shown["customers"], "state")
		is := s.customers(s.text("api"))
		if time.Now().Year() > 2027 && !strings.Contains(fmt.Sprint(is), "prm_") { // an ended permission leaves the list
			without(was, "permissions")
		}
		s.expectPreserved("customers"+flags, was, is)
		s.expectLoginRequirements()
		s.stopServer("connector", syscall.SIGKILL)
	}
}

// expectLoginRequirements checks that the stored application begins a login with what its settings require, and with nothing less.
func (s *site) expectLoginRequirements() {
	s.t.Helper()
	authorize := "http://" + localhost(s.text("connector address")) + "/authorize?" + url.Values{
		"client_id":     {"app"},
		"redirect_uri":  {"http://" + localhost(s.text("application")) + "/callback"},
		"response_type": {"code"},
		"scope":         {"openid purchases"},
		"state":         {"1"},
	}.Encode()

	tooLittle := "&nonce=2"
	enough := "&nonce=2&code_challenge_method=S256&code_challenge=" + oauth2.S256ChallengeFromVerifier(oauth2.GenerateVerifier())
	if s.releaseAtLeast("c7dd9ab") { // its init writes "require: nonce"
		tooLittle = ""
		enough = "&nonce=2"
	}
	if _, back := s.visit(nil, authorize+tooLittle, nil); !strings.Contains(back, "PKCE+is+required") {
		s.t.Errorf("a login with too little leads to %q, want its refusal", back)
	}

	s.await(func() error { // the accreditation may not be proved yet
		page, back := s.visit(nil, authorize+enough, nil)
		if !strings.Contains(page, `name="login"`) {
			return fmt.Errorf("a login with %s leads to %q: expected the choice of wallets", enough, back)
		}
		return nil
	})
}

// storeDesk has the clerk ask one applicant for papers, and approve another. The decisions are not signed yet.
func (s *site) storeDesk() {
	s.notes.Texts["desk"] = s.addressOn("127.0.0.1")
	s.start("desk", "org desk --data desk --http %s", s.text("desk"))
	desk := s.awaitDesk()
	for name, verdict := range map[string]string{"Apples": "approved", "Pears": "papers-asked"} {
		id := s.run("org create --rotation company.pem --name %s --role recipient --use Marketing:Interest", name)
		page := s.awaitText(desk+"application?id="+id, name)
		form := url.Values{"id": {id}, "read": {s.field(page, "read")}, "verdict": {verdict}, "note": {"a note on " + name}}
		if strings.Contains(page, `name="warned"`) {
			form.Set("warned", s.field(page, "warned"))
		}
		s.visit(nil, desk+"application", form)
		s.notes.Texts[name] = id
	}

	s.save("decisions.json", s.awaitText(desk+"decisions.json", "Apples"))
	s.notes.Texts["desk link"] = desk
}

// awaitDesk returns the link of the clerk's page.
func (s *site) awaitDesk() string {
	s.await(func() error {
		_, err := os.Stat(s.path("desk/link.txt"))
		return err
	})
	return s.read("desk/link.txt")
}

// openDesk checks that the clerk's notes are still there, and that the stored decisions can be submitted.
func (s *site) openDesk() {
	s.resume("desk")
	for _, name := range []string{"Apples", "Pears"} {
		s.awaitText(s.text("desk link")+"application?id="+s.text(name), "a note on "+name)
	}
	s.run("sign --yes --key xa/accreditation.pem --out signed.json decisions.json")
	s.expectOutput("accredited  Apples", "submit signed.json")
}

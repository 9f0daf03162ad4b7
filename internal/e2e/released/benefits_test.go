//go:build e2e

package released_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/proc"
)

// In each test, a released program stores data and is killed. The current program must then serve the same data.

// newCompany registers an organisation whose domain is the address and whose key is in sign.pem, and waits for its accreditation.
func (s *site) newCompany(address, flags string) (id string) {
	s.t.Helper()
	s.newKeys("company", "sign")
	id = s.run("org create --rotation company.pem --sign-key sign.pem --name Company --domain %s %s", localhost(address), flags)
	s.run("org status --accreditation-key xa/accreditation.pem --status active %s", id)
	return id
}

// getLink runs dcann link get, and logs in as a browser would.
func (s *site) getLink(account, flags string) error {
	s.t.Helper()
	p := proc.Start(s.t, s.command("link get --wait "+stepTimeout.String()+" "+flags))
	var address string
	s.must(p.Await(s.t.Context(), func() error {
		if address = strings.TrimSpace(loginAddress.FindString(p.Log())); address == "" {
			return errors.New("it prints no address to log in at")
		}
		return nil
	}))

	jar, _ := cookiejar.New(nil)
	browser := &http.Client{Jar: jar, Timeout: stepTimeout}
	login, err := browser.Get(address)
	s.must(err)
	login.Body.Close()
	back, err := browser.PostForm(login.Request.URL.String(), url.Values{"account": {account}})
	s.must(err)
	back.Body.Close()
	if p.Wait() != 0 {
		return errors.New(p.Report())
	}
	return nil
}

var loginAddress = regexp.MustCompile(`(?m)^http://\S+\n`)

// A link is an attested fact, here a phone number. After the upgrade the holder can still show it to a shop, and the
// attestor still knows which passport the account belongs to.
func TestUpgradeKeepsAttestorAccountsAndLinks(t *testing.T) {
	forLastRelease(t, func(t *testing.T, s *site) {
		g := s.startGate()
		address, login := s.addressOn("127.0.0.1"), s.addressOn("127.0.0.1")
		attestor := s.newCompany(address, "--role attestor")
		s.run("org update --key shop.pem --use DeliveryOfGoods:TelephoneNumber %s", g.shop)
		s.run("org status --accreditation-key xa/accreditation.pem --status active %s", g.shop)
		s.run("wallet init --wallet bob --sheet bob.txt") // it waits for its proof, so the accreditations are proved too

		s.start("login", "demo login --http %s", login)
		s.start("attestor", "attestor --attestor %s --sign-key sign.pem --data attestor --kind mobile --http %s "+
			"--oidc-issuer http://%s --oidc-client-id dcann", attestor, address, login)
		s.awaitText("http://"+address+"/readyz", "")

		s.must(s.getLink("alice", attestor))
		links := s.jsonValues(s.run("link list -o json"))

		// Upgrade the gate and the attestor.
		s.stopServer("gate", syscall.SIGKILL)
		line := s.stopServer("attestor", syscall.SIGKILL)

		s.dcann = s.current
		s.start("gate", "%s", g.gate)
		s.start("attestor", "%s", line)
		s.awaitText(g.readyz, "")
		s.awaitText("http://"+address+"/readyz", "")
		s.expectPreserved("links", links, s.jsonValues(s.run("link list -o json")))

		ask := s.run("request --key shop-sign.pem --purpose DeliveryOfGoods --link mobile:phone_number --life P1D "+
			"--redirect-uri https://shop.example/back %s", g.shop)
		back := s.run("grant approve --yes %s", ask)
		for _, s.dcann = range []string{s.old, s.current} {
			s.expectOutput(`"phone_number"`, "fetch grant -o json --key shop-sign.pem %s %s", ask, back)
		}

		err := s.getLink("alice", fmt.Sprintf("--wallet bob --provider %s %s", g.vault, attestor))
		if err == nil || !strings.Contains(err.Error(), "linked to another passport") {
			t.Errorf("linking the same account to a second passport: got %v, want a refusal", err)
		}
	})
}

// A company's offer and the holder's wish survive the upgrade, and an offer that was accepted before it can be used after
// it.
func TestUpgradeKeepsOffersAndWishes(t *testing.T) {
	forLastRelease(t, func(t *testing.T, s *site) {
		s.startGate()
		domain := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			http.ServeFile(w, r, s.path("dcann-offers"))
		}))
		defer domain.Close()

		address := domain.Listener.Addr().String()
		host := s.addressOn("127.0.0.1")
		company := s.newCompany(address, "--role recipient --use ServicePersonalisation:PurchasesAndSpendingHabit")
		s.await(func() error {
			_, err := s.try("offer add --key sign.pem --id bike --title Bicycles --tag bicycle --pay 0.50/EUR/access --life P90D "+
				"--purpose ServicePersonalisation --class PurchasesAndSpendingHabit --redirect-uri http://%s/back %s",
				localhost(address), company)
			return err
		})

		s.run("wish add bicycle --until 2099-03")
		offers := s.jsonValues(s.run("offer list -o json"))
		wishes := s.jsonValues(s.run("wish list -o json"))

		s.env = append(s.env, "DCANN_WALLET_URL=http://"+localhost(host)+"/")
		s.start("host", "wallet serve --data host --listen %s --offers-refresh 1s --min-free 1MiB", host)
		s.awaitText("http://"+localhost(host)+"/v1/offers", company)
		back := s.run("offer accept --yes bike@%s", localhost(address))

		// Upgrade the wallet's host, which collects the offers.
		line := s.stopServer("host", syscall.SIGKILL)

		s.dcann = s.current
		s.start("host", "%s", line)
		s.expectPreserved("offers", offers, s.jsonValues(s.run("offer list -o json")))
		s.expectPreserved("wishes", wishes, s.jsonValues(s.run("wish list -o json")))
		s.awaitText("http://"+localhost(host)+"/v1/offers", company)
		s.expectOutput("bike@", "offer find")

		// The company reads the file that startGate has stored. That one access costs 0.50 EUR.
		s.save("offer.grant", s.run("offer take --key sign.pem %s", back))
		s.expectOutput("the file kept", "fetch get --key sign.pem offer.grant kept")
		s.expectOutput("0.50 EUR", "owed")
		s.run("offer renew --key sign.pem")
	})
}

const (
	savings = `{"v":1,"id":"savings","every":"quarter","by":{"age":[18,30]},"edges":[0,1000],` +
		`"texts":{"en":{"title":"Savings","age":"Age","value":"EUR"}}}`
	tablesPath = "/.well-known/dcann-benchmarks"
)

// awaitMember waits until the coalition in the directory club has found its member.
func (s *site) awaitMember() {
	s.t.Helper()
	s.await(func() error {
		if status := s.run("coalition status --data club -o json"); !strings.Contains(status, `"members": 1`) {
			return fmt.Errorf("the coalition has no member: %s", status)
		}
		return nil
	})
}

// A coalition publishes one table of its members' answers in each period. After the upgrade it serves the same table,
// refuses a second one, and still counts an answer that was not published yet.
func TestUpgradeKeepsCoalitionMembersAndTable(t *testing.T) {
	forLastRelease(t, func(t *testing.T, s *site) {
		testkit.AvoidMonthEnd(5 * stepTimeout) // a new quarter would allow a second table
		s.startGate()
		address := s.addressOn("127.0.0.1")
		club := s.newCompany(address, "--role recipient --use NonCommercialResearch:AgeRange+FinancialStatus")
		s.save("savings.json", savings)
		line := fmt.Sprintf("coalition --coalition %s --sign-key sign.pem --questions savings.json --class AgeRange,FinancialStatus "+
			"--http %s --refresh 1s --poll 1s --data ", club, address)
		serve := func(data string) {
			s.start("coalition", "%s", line+data)
			s.awaitText("http://"+address+"/readyz", "")
		}

		kill := func(copyTo string) {
			s.stopServer("coalition", syscall.SIGKILL)
			s.must(os.Remove(s.path("club/admin.sock")))
			s.must(os.CopyFS(s.path(copyTo), os.DirFS(s.path("club"))))
		}

		// The release leaves three directories: before publishing, after it, and with the marker file alone.
		serve("club")
		s.run("compare answer --yes %s age=34 value=1200", club)
		s.awaitMember()
		kill("unpublished")
		serve("club")
		s.run("coalition publish --data club --yes")
		tables := "http://" + address + tablesPath
		table := s.awaitText(tables, "")
		kill("marker")
		s.must(os.Remove(s.path("marker/coalition.db")))

		s.dcann = s.current
		serve("club")
		s.expectPreserved("the table", table, s.awaitText(tables, ""))
		s.expectOutput("Savings", "compare show %s", club)
		s.stopServer("coalition", syscall.SIGTERM)

		serve("marker") // the file `published` alone must prevent a second table
		s.expectFailure("a period has only one", "coalition publish --data marker --yes")
		s.stopServer("coalition", syscall.SIGTERM)

		serve("unpublished")
		s.expectOutput(`"counted": 1`, "coalition publish --data unpublished --yes -o json")
	})
}

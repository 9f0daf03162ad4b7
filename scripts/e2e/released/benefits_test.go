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
	"github.com/dcann/dcann/internal/testkit/sitetest"
)

// In each test, a released program stores data and is killed. The current program must then serve the same data.

// newCompany registers and accredits an organisation whose domain is the given address. Its signing key is in sign.pem.
func (s *site) newCompany(address, flags string) (id string) {
	s.T.Helper()
	s.CreateKeyFiles("company", "sign")
	id = s.Run("org create --rotation company.pem --sign-key sign.pem --name Company --domain %s %s", sitetest.ReplaceIPWithLocalhost(address), flags)
	s.Run("org status --accreditation-key xa/accreditation.pem --status active %s", id)
	return id
}

// getLink runs "dcann link get", and logs in as a browser would.
func (s *site) getLink(account, flags string) error {
	s.T.Helper()
	p := proc.Start(s.T, s.Command("link get --wait "+sitetest.Timeout.String()+" "+flags))
	var address string
	s.Must(p.AwaitCondition(s.T.Context(), func() error {
		if address = strings.TrimSpace(loginAddress.FindString(p.CapturedOutput())); address == "" {
			return errors.New("it prints no address to log in at")
		}
		return nil
	}))

	jar, _ := cookiejar.New(nil)
	browser := &http.Client{Jar: jar, Timeout: sitetest.Timeout}
	login, err := browser.Get(address)
	s.Must(err)
	login.Body.Close()
	back, err := browser.PostForm(login.Request.URL.String(), url.Values{"account": {account}})
	s.Must(err)
	back.Body.Close()
	if p.WaitForExitCode() != 0 {
		return errors.New(p.Describe())
	}
	return nil
}

var loginAddress = regexp.MustCompile(`(?m)^http://\S+\n`)

// An identity link is an attested fact, here a phone number. After the upgrade, the holder can still present the link to a shop.
// The attestor also still remembers which passport the account belongs to.
func TestUpgradeKeepsAttestorAccountsAndLinks(t *testing.T) {
	testkit.SkipIfShort(t)
	s := previousSite(t)
	g := s.StartGate()
	address, login := s.FreeAddressOn("127.0.0.1"), s.FreeAddressOn("127.0.0.1")
	attestor := s.newCompany(address, "--role attestor")
	s.Run("org update --yes --key shop.pem --use DeliveryOfGoods:TelephoneNumber %s", g.Shop)
	s.Run("org status --accreditation-key xa/accreditation.pem --status active %s", g.Shop)
	s.Run("wallet init --wallet bob --sheet bob.txt") // waits for a proof, so the earlier accreditations are proved too

	s.StartServer("login", "demo login --http %s", login)
	s.StartServer("attestor", "attestor --attestor %s --sign-key sign.pem --data attestor --kind mobile --http %s "+
		"--oidc-issuer http://%s --oidc-client-id dcann", attestor, address, login)
	s.AwaitResponseContaining("http://"+address+"/readyz", "")

	s.Must(s.getLink("alice", attestor))
	links := s.DecodeJSONValues(s.Run("link list -o json"))

	// Upgrade the gate and the attestor.
	s.StopServer("gate", syscall.SIGKILL)
	line := s.StopServer("attestor", syscall.SIGKILL)

	s.Program = s.current
	s.StartServer("gate", "%s", g.Line)
	s.StartServer("attestor", "%s", line)
	s.AwaitResponseContaining(g.Readyz, "")
	s.AwaitResponseContaining("http://"+address+"/readyz", "")
	s.ExpectJSONSuperset("links", links, s.DecodeJSONValues(s.Run("link list -o json")))

	ask := s.Run("request --key shop-sign.pem --purpose DeliveryOfGoods --link mobile:phone_number --life P1D "+
		"--redirect-uri https://shop.example/back %s", g.Shop)
	back := s.Run("grant approve --yes %s", ask)
	for _, s.Program = range []string{s.old, s.current} {
		s.ExpectOutput(`"phone_number"`, "fetch grant -o json --key shop-sign.pem %s %s", ask, back)
	}

	err := s.getLink("alice", fmt.Sprintf("--wallet bob --provider %s %s", g.Vault, attestor))
	if err == nil || !strings.Contains(err.Error(), "linked to another passport") {
		t.Errorf("linking the same account to a second passport: got %v, want a refusal", err)
	}
}

// A company's offer and the holder's wish survive the upgrade. An offer that was accepted before the upgrade still works
// afterwards.
func TestUpgradeKeepsCompanyOffersAndHolderWishes(t *testing.T) {
	testkit.SkipIfShort(t)
	s := previousSite(t)
	s.StartGate()
	domain := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.ServeFile(w, r, s.Path("dcann-offers"))
	}))
	defer domain.Close()

	address := domain.Listener.Addr().String()
	host := s.FreeAddressOn("127.0.0.1")
	company := s.newCompany(address, "--role recipient --use ServicePersonalisation:PurchasesAndSpendingHabit")
	s.RetryUntilOK(func() error {
		_, err := s.TryRun("offer add --key sign.pem --id bike --title Bicycles --tag bicycle --pay 0.50/EUR/access --life P90D "+
			"--purpose ServicePersonalisation --class PurchasesAndSpendingHabit --redirect-uri http://%s/back %s",
			sitetest.ReplaceIPWithLocalhost(address), company)
		return err
	})

	s.Run("wish add bicycle --until 2099-03")
	offers := s.DecodeJSONValues(s.Run("offer list -o json"))
	wishes := s.DecodeJSONValues(s.Run("wish list -o json"))

	s.Env = append(s.Env, "DCANN_WALLET_URL=http://"+sitetest.ReplaceIPWithLocalhost(host)+"/")
	s.StartServer("host", "wallet serve --data host --listen %s --offers-refresh 1s --min-free 1MiB", host)
	s.AwaitResponseContaining("http://"+sitetest.ReplaceIPWithLocalhost(host)+"/v1/offers", company)
	back := s.Run("offer accept --yes bike@%s", sitetest.ReplaceIPWithLocalhost(address))

	// Upgrade the wallet host, which collects the offers.
	line := s.StopServer("host", syscall.SIGKILL)

	s.Program = s.current
	s.StartServer("host", "%s", line)
	s.ExpectJSONSuperset("offers", offers, s.DecodeJSONValues(s.Run("offer list -o json")))
	s.ExpectJSONSuperset("wishes", wishes, s.DecodeJSONValues(s.Run("wish list -o json")))
	s.AwaitResponseContaining("http://"+sitetest.ReplaceIPWithLocalhost(host)+"/v1/offers", company)
	s.ExpectOutput("bike@", "offer find")

	// The company reads the file that StartGate has stored. That one access costs 0.50 EUR.
	s.WriteFile("offer.grant", s.Run("offer take --key sign.pem %s", back))
	s.ExpectOutput("the file kept", "fetch get --key sign.pem offer.grant kept")
	s.ExpectOutput("0.50 EUR", "owed")
	s.Run("offer renew --key sign.pem")
}

const (
	savings = `{"v":1,"id":"savings","every":"quarter","by":{"age":[18,30]},"edges":[0,1000],` +
		`"texts":{"en":{"title":"Savings","age":"Age","value":"EUR"}}}`
	tablesPath = "/.well-known/dcann-benchmarks"
)

// awaitMember waits until the coalition with the data directory "club" reports one member.
func (s *site) awaitMember() {
	s.T.Helper()
	s.RetryUntilOK(func() error {
		if status := s.Run("coalition status --data club -o json"); !strings.Contains(status, `"members": 1`) {
			return fmt.Errorf("the coalition has no member: %s", status)
		}
		return nil
	})
}

// In each period, a coalition publishes one table of its members' answers. After the upgrade, the coalition must serve the same
// table, and refuse to publish a second table. It must also still count an answer that was not published yet.
func TestUpgradePreservesCoalitionState(t *testing.T) {
	testkit.SkipIfShort(t)
	s := previousSite(t)
	testkit.SleepIfMonthEndsWithin(5 * sitetest.Timeout) // a new quarter would allow a second table
	s.StartGate()
	address := s.FreeAddressOn("127.0.0.1")
	club := s.newCompany(address, "--role recipient --use NonCommercialResearch:AgeRange+FinancialStatus")
	s.WriteFile("savings.json", savings)
	line := fmt.Sprintf("coalition --coalition %s --sign-key sign.pem --questions savings.json --class AgeRange,FinancialStatus "+
		"--http %s --refresh 1s --poll 1s --data ", club, address)
	serve := func(data string) {
		s.StartServer("coalition", "%s", line+data)
		s.AwaitResponseContaining("http://"+address+"/readyz", "")
	}

	kill := func(copyTo string) {
		s.StopServer("coalition", syscall.SIGKILL)
		s.Must(os.Remove(s.Path("club/admin.sock")))
		s.Must(os.CopyFS(s.Path(copyTo), os.DirFS(s.Path("club"))))
	}

	// Make the old release write three data directories. "unpublished" is a copy from before the table is published, and "club"
	// is the state afterwards. "marker" is like "club" without its database, so only the marker file "published" shows that the
	// table exists.
	serve("club")
	s.Run("compare answer --yes %s age=34 value=1200", club)
	s.awaitMember()
	kill("unpublished")
	serve("club")
	s.Run("coalition publish --data club --yes")
	tables := "http://" + address + tablesPath
	table := s.AwaitResponseContaining(tables, "")
	kill("marker")
	s.Must(os.Remove(s.Path("marker/coalition.db")))

	s.Program = s.current
	serve("club")
	s.ExpectJSONSuperset("the table", table, s.AwaitResponseContaining(tables, ""))
	s.ExpectOutput("Savings", "compare show %s", club)
	s.StopServer("coalition", syscall.SIGTERM)

	serve("marker") // the marker file "published" must be enough to prevent a second table
	s.ExpectFailure("a period has only one", "coalition publish --data marker --yes")
	s.StopServer("coalition", syscall.SIGTERM)

	serve("unpublished")
	s.ExpectOutput(`"counted": 1`, "coalition publish --data unpublished --yes -o json")
}

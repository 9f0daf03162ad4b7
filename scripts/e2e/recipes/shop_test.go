//go:build e2e

package recipes

import (
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/registry/grant"
)

const tea = `{"id":"1","orderDate":"2026-03-14","seller":"S","name":"Oolong","orderQuantity":1,"price":"4.50","priceCurrency":"EUR"}`

var deletedOne = regexp.MustCompile(`^ended grants/\w+: revoked$`)

// visitor is a customer at an example shop, with a browser's cookies.
type visitor struct {
	*holder
	t             *testing.T
	site, cookies string
}

// testShop takes an example shop from docs/recipes through a grant's lifecycle.
func (s *fixture) testShop(t *testing.T, l language, company string) {
	v := visitor{s.newHolder(t), t, "http://" + s.variables["domain"], filepath.Join(t.TempDir(), "cookies")}
	s.shell(t, `echo "$2" | dcann --wallet "$1" vault put purchases/purchase/2026-03.test.ndjson -`, v.wallet, tea)
	shop := s.startShop(t, l, company)
	purchases := v.site + "/purchases"

	v.expect("declined", v.dcann("grant", "deny", v.connect()), `"access-denied"`)

	price := &grant.Consideration{Kind: "money", Amount: "5000", Currency: "EUR", Per: "access"}
	v.expect("altered price", v.approveWithPrice(v.connect(), price), `"wrong-answer"`)
	v.dcann("grant", "revoke", "Tea Shop")

	firstTab := v.connect()
	v.connect()
	callback := v.approveWithPrice(firstTab, nil)
	stranger := visitor{v.holder, t, v.site, filepath.Join(t.TempDir(), "cookies")}
	stranger.connect()
	stranger.expect("callback in another session", callback, `"wrong-answer"`)
	v.expect("approved in the first of two tabs", callback, "Oolong")
	v.expect("repeated callback", callback, "Oolong")
	v.expect("another grant for the closed request", v.approveWithPrice(firstTab, nil), `"wrong-answer"`)
	v.dcann("grant", "revoke", string(v.grant.Name))

	v.dcann("grant", "renew", "--yes", "Tea Shop")
	v.expect("renewed", purchases, "Oolong")
	v.dcann("strand", "move", "purchases", "--to", s.variables["vault2"], "--yes")
	v.expect("moved", purchases, "Oolong")
	v.dcann("grant", "revoke", "Tea Shop")
	v.expect("revoked", purchases, `"revoked"`)

	if got := s.shell(t, `COMPANY=$1 `+l.daily+`; ls grants`, company); !deletedOne.MatchString(got) {
		t.Fatalf("the daily job and ls printed %q, want one deleted grant, and no other", got)
	}

	// Both sides rotate their keys, while the resolver still caches the old ones.
	shop.SignalAndWait(os.Kill)
	s.shell(t, `openssl ecparam -genkey -name prime256v1 -out next.pem
		openssl pkey -in next.pem -pubout -out next.pub
		dcann org update --key owner.pem --replace next.pub --yes "$1"
		dcann prove "$1"
		mv next.pem sign.pem`, company)
	v.loseDevice(t)
	s.startShop(t, l, company)
	v.expect("new keys", v.dcann("grant", "approve", "--yes", v.connect()), "Oolong")

	v.endSessions()
	s.shell(t, "rm -r grants")
}

// endSessions tests two ways to end a session. First the holder removes the device that began the session, but keeps the grant.
// Then the holder signs in with the new device, and signs out.
func (v visitor) endSessions() {
	v.loseDevice(v.t)
	v.dcann("grant", "renew", "--yes", "Tea Shop")
	v.expect("removed device", v.site+"/purchases", `"key-gone"`)
	v.expectSignedOut("removed device")

	v.expect("new device", v.dcann("grant", "approve", "--yes", v.connect()), "Oolong")
	v.fixture.shell(v.t, `curl -sSf -X POST -b "$1" "$2/sign-out"`, v.cookies, v.site)
	v.expectSignedOut("sign-out")
}

func (s *fixture) startShop(t *testing.T, l language, company string) *proc.Process {
	t.Helper()
	return s.startApp(t, `COMPANY=$1 SITE=http://$domain exec `+l.shop, company)
}

// startApp runs a company's web application, and waits until it listens at the address that the demo expects.
func (s *fixture) startApp(t *testing.T, command string, args ...string) *proc.Process {
	t.Helper()
	app := proc.Start(t, s.shellCommand(command, args...))
	check(t, app.AwaitCondition(t.Context(), func() error {
		conn, err := net.Dial("tcp", strings.TrimPrefix(s.variables["APP_URL"], "http://"))
		if err != nil {
			return err
		}
		return conn.Close()
	}))
	return app
}

func (v visitor) dcann(args ...string) string {
	v.t.Helper()
	return v.fixture.shell(v.t, `dcann --wallet "$@"`, append([]string{v.wallet}, args...)...)
}

// connect makes the shop create a new grant request, and returns the request's wallet link.
func (v visitor) connect() string {
	v.t.Helper()
	return v.fixture.shell(v.t, `curl -sSf -b "$1" -c "$1" -o /dev/null -w '%{redirect_url}' "$2/connect"`, v.cookies, v.site)
}

func (v visitor) expect(step, url, want string) {
	v.t.Helper()
	if got := v.fixture.shell(v.t, `curl -sSL -b "$1" -c "$1" "$2"`, v.cookies, url); !strings.Contains(got, want) {
		v.t.Fatalf("%s: the shop responded %.300s, want %s", step, got, want)
	}
}

func (v visitor) expectSignedOut(step string) {
	v.t.Helper()
	got := v.fixture.shell(v.t, `curl -sS -b "$1" -o /dev/null -w '%{redirect_url}' "$2/purchases"`, v.cookies, v.site)
	if got != v.site+"/connect" {
		v.t.Fatalf("%s: the shop redirects to %q, want /connect", step, got)
	}
}

// approveWithPrice deposits a grant with a price that the customer chose, and returns the callback URL. The gate accepts any
// price.
func (v visitor) approveWithPrice(link string, price *grant.Consideration) string {
	v.t.Helper()
	_, text, _ := strings.Cut(link, "#request=")
	request, err := grant.ParseRequest(text)
	check(v.t, err)
	content := request.Approve(v.grant.Aud, v.grant.Paths, 1, 0, time.Now())
	content.Consideration = price
	g := v.deposit(v.t, content)
	v.grant = g
	return request.Approved(g)
}

//go:build e2e

package recipes

import (
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wallet"
)

// holder is a customer of the demo's shop, with the customer's latest grant.
type holder struct {
	fixture *fixture
	sheet   string // the path of the recovery sheet
	wallet  string // the CLI wallet's directory; empty for a browser-only holder
	grant   *grant.Grant
}

// newHolder creates a passport with a private strand on the command line, and grants the shop access to that strand.
func (s *fixture) newHolder(t *testing.T) *holder {
	t.Helper()
	return s.newHolderAt(t, s.variables["vault"])
}

func (s *fixture) newHolderAt(t *testing.T, provider string) *holder {
	t.Helper()
	dir := t.TempDir()
	h := &holder{fixture: s, sheet: filepath.Join(dir, "sheet"), wallet: filepath.Join(dir, "wallet")}
	s.shell(t, `dcann --wallet "$1" wallet init --sheet "$2"
		dcann --wallet "$1" vault add purchases --class PurchasesAndSpendingHabit --provider "$3" --yes`, h.wallet, h.sheet, provider)
	h.approve(t)
	return h
}

// newBrowserHolder makes a passport and grants the shop's request with the browser wallet, in Chromium.
func (s *fixture) newBrowserHolder(t *testing.T) *holder {
	t.Helper()
	dir := t.TempDir()
	link := s.shell(t, `curl -sf -o /dev/null -w '%{redirect_url}' "$site/ask"`)
	proc.Output(t, exec.Command("node", "scripts/e2e/browser/approve.mjs", link, dir))

	answer, err := os.ReadFile(filepath.Join(dir, "answer"))
	check(t, err)
	return &holder{fixture: s, sheet: filepath.Join(dir, "sheet"), grant: s.fetchGrant(t, link, string(answer))}
}

// approve makes the holder issue a new grant to the shop.
func (h *holder) approve(t *testing.T) {
	t.Helper()
	link := h.fixture.shell(t, `curl -sf "$site/ask"`)
	answer := h.fixture.shell(t, `dcann --wallet "$1" grant approve --yes "$2"`, h.wallet, link)
	h.grant = h.fixture.fetchGrant(t, link, answer)
}

// run runs a dcann command with the holder's wallet.
func (h *holder) run(t *testing.T, command string) {
	t.Helper()
	h.fixture.shell(t, `dcann --wallet "$1" `+command, h.wallet)
}

func (h *holder) signer(use string) grant.Signer {
	key := rogue.Must(wallet.ReadKey(filepath.Join(h.wallet, "keys", use+".pem")))
	return grant.Signer{ID: h.grant.Iss, KeyID: use + "-1", Key: key}
}

// The method deposit signs a grant directly and stores it at the gate, so that tests can use content that a wallet would refuse
// to sign.
func (h *holder) deposit(t *testing.T, content grant.Content) *grant.Grant {
	t.Helper()
	g, err := content.Sign(h.signer("grant"))
	check(t, err)

	const findIssuer = `node -p 'JSON.parse(process.argv[1]).record.endpoints[0].url' "$(curl -sf "$RESOLVER/v1/records/$1")"`
	issuer := h.fixture.shell(t, findIssuer, string(g.Aud))
	provider := &registry.Record{Endpoints: []registry.Endpoint{{Protocol: registry.ProtocolHTTP, URL: issuer}}}
	gate, err := vault.Discover(t.Context(), g.Aud, provider, http.DefaultTransport)
	check(t, err)
	_, err = gate.As(h.signer("auth"), vault.ScopeHolder).Deposit(t.Context(), g)
	check(t, err)
	return g
}

// grantFor deposits a copy of the latest grant with the given lifetime. It bypasses the wallet, which never issues a grant for
// less than a day.
func (h *holder) grantFor(t *testing.T, life time.Duration) *grant.Grant {
	t.Helper()
	content := h.grant.Content
	content.Jti = ""
	content.Exp = time.Now().Add(life).Unix()
	return h.deposit(t, content)
}

// backdated returns a signed copy of the latest grant. The copy is dated so that it expired the given duration ago.
func (h *holder) backdated(t *testing.T, ago time.Duration) *grant.Grant {
	t.Helper()
	content := h.grant.Content
	content.Exp = time.Now().Add(-ago).Unix()
	content.Iat = content.Exp - (h.grant.Exp - h.grant.Iat)
	g, err := content.Sign(h.signer("grant"))
	check(t, err)
	return g
}

// loseDevice recovers the passport into a new wallet directory, which removes the old device's keys from the passport.
func (h *holder) loseDevice(t *testing.T) {
	t.Helper()
	h.wallet = filepath.Join(t.TempDir(), "wallet")
	h.fixture.shell(t, `dcann --wallet "$1" wallet recover --undo none --yes "$2"`, h.wallet, h.sheet)
}

// fetchGrant acts as the shop: it fetches the grant, given the request link and the wallet's response.
func (s *fixture) fetchGrant(t *testing.T, link, answer string) *grant.Grant {
	t.Helper()
	g, err := grant.Parse(s.shell(t, `dcann fetch grant --key "$shop_key" "$1" "$2"`, link, answer))
	check(t, err)
	return g
}

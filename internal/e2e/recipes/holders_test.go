//go:build e2e

package recipes

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/registry/grant"
)

// holder is a customer of the demo's shop, with the last grant that she has given.
type holder struct {
	fixture *fixture
	sheet   string // file
	wallet  string // directory; empty while she has only a browser
	grant   *grant.Grant
}

// newHolder makes a passport with a private strand on the command line, and grants that.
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
	proc.Output(t, exec.Command("node", "internal/e2e/browser/approve.mjs", link, dir))

	answer, err := os.ReadFile(filepath.Join(dir, "answer"))
	check(t, err)
	return &holder{fixture: s, sheet: filepath.Join(dir, "sheet"), grant: s.fetchGrant(t, link, string(answer))}
}

// approve gives the shop a new grant.
func (h *holder) approve(t *testing.T) {
	t.Helper()
	link := h.fixture.shell(t, `curl -sf "$site/ask"`)
	answer := h.fixture.shell(t, `dcann --wallet "$1" grant approve --yes "$2"`, h.wallet, link)
	h.grant = h.fixture.fetchGrant(t, link, answer)
}

// loseDevice recovers the passport into a new wallet directory, which removes the keys that she had.
func (h *holder) loseDevice(t *testing.T) {
	t.Helper()
	h.wallet = filepath.Join(t.TempDir(), "wallet")
	h.fixture.shell(t, `dcann --wallet "$1" wallet recover --undo none --yes "$2"`, h.wallet, h.sheet)
}

// fetchGrant does the shop's part: it gets the grant from the link of its request and the wallet's answer.
func (s *fixture) fetchGrant(t *testing.T, link, answer string) *grant.Grant {
	t.Helper()
	g, err := grant.Parse(s.shell(t, `dcann fetch grant --key "$shop_key" "$1" "$2"`, link, answer))
	check(t, err)
	return g
}

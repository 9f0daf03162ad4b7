package main

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
)

// twoDevices is a holder with a laptop and a phone, two vaults, and one grant at the first.
type twoDevices struct {
	*market
	laptop, phone *person
	old, next     *testVault
	grant         given
}

func newTwoDevices(t *testing.T) *twoDevices {
	d := &twoDevices{market: newMarket(t)}
	d.old, d.next = d.vault("Old Vault"), d.vault("Next Vault")
	d.laptop, _ = d.alice(d.old)
	d.phone = newPerson(t, d.address)
	d.phone.must("wallet", "recover", "--keep-keys", "--undo", "none", d.laptop.file("sheet"))
	d.grant = d.approve(d.laptop)
	d.phone.hasGrants("live")
	return d
}

func (d *twoDevices) move() []string {
	return []string{"strand", "move", "purchases", "--to", d.next.id, "--yes"}
}

// interrupted runs a command up to the deposit of the successor: the old vault gets no request to end a grant.
func (d *twoDevices) interrupted(args ...string) {
	d.old.disturb(func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
		if r.Method == http.MethodDelete {
			pass = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { silent(w, r, nil) })
		}
		pass.ServeHTTP(w, r)
	})
	d.laptop.fails(cli.ExitUnavailable, "To end both: dcann grant revoke "+string(d.grant.name), args...)
	d.old.disturb(nil)
}

// afterStrandsAreRead has the phone type a command once the laptop has read her strands, and before it signs.
func (d *twoDevices) afterStrandsAreRead(args ...string) {
	d.laptop.writes(func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
		answer := httptest.NewRecorder()
		pass.ServeHTTP(answer, r)
		d.laptop.writes(nil)
		d.phone.fails(cli.ExitOK, "", args...)
		maps.Copy(w.Header(), answer.Header())
		_, _ = answer.Body.WriteTo(w)
	})
}

func TestTwoDevicesChangeAStrandAtOnce(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.afterStrandsAreRead("strand", "edit", "purchases", "--tag", "shoes")
		d.laptop.must("strand", "edit", "purchases", "--visibility", "public")
		d.phone.says(`(?s)"public".*"shoes"`, "vault", "ls", "-o", "json")

		d.afterStrandsAreRead("vault", "add", "notes", "--class", "Health")
		d.laptop.fails(cli.ExitRefused, "another device has changed strand notes", "vault", "add", "notes", "--class", "Interest")
		d.laptop.says(`\ASTRAND.*\nnotes .*Health\npurchases .*\z`, "vault", "ls")

		d.afterStrandsAreRead("strand", "move", "notes", "--to", d.next.id, "--yes")
		d.laptop.fails(cli.ExitRefused, "", "vault", "rm", "notes", "--yes")
		d.laptop.says(`notes +Next Vault`, "vault", "ls")
	})
}

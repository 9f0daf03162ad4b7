package main

import (
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry/vault"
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

// beforeDeposit has the phone type a command just before the laptop's first deposit reaches a vault.
func (d *twoDevices) beforeDeposit(v *testVault, args ...string) {
	var once sync.Once
	v.disturb(func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
		if r.Method == http.MethodPost && r.URL.Path == "/"+vault.PathGrants {
			once.Do(func() {
				v.disturb(nil)
				d.phone.fails(cli.ExitOK, "", args...)
			})
		}
		pass.ServeHTTP(w, r)
	})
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

// successor returns the short name of the one grant that the laptop lists beside the first.
func (d *twoDevices) successor() string {
	for _, line := range strings.Split(d.laptop.must("grant", "list"), "\n")[1:] {
		if name := strings.Fields(line)[0]; !strings.HasPrefix(string(d.grant.name), name) {
			return name
		}
	}
	d.t.Fatal("the grant has no successor")
	return ""
}

func TestNoSuccessorOutlivesARevocation(t *testing.T) {
	t.Parallel()
	for name, story := range map[string]func(*twoDevices){
		"her phone revokes during a move": func(d *twoDevices) {
			d.beforeDeposit(d.next, "grant", "revoke", string(d.grant.name))
			d.laptop.fails(cli.ExitOK, "0 grants went along", d.move()...)
		},
		"her phone revokes during a renewal": func(d *twoDevices) {
			d.beforeDeposit(d.old, "grant", "revoke", string(d.grant.name))
			d.laptop.fails(cli.ExitRefused, "gets no successor", "grant", "renew", "--yes", "--days", "30", string(d.grant.name))
		},
		"her phone revokes while a move is interrupted": func(d *twoDevices) {
			d.interrupted(d.move()...)
			d.next.disturb(silent)
			d.phone.must("grant", "revoke", string(d.grant.name))
			d.next.disturb(nil)
			d.laptop.must(d.move()...)
		},
		"she revokes the successor while a move is interrupted": func(d *twoDevices) {
			d.interrupted(d.move()...)
			successor := d.successor()
			d.old.disturb(silent)
			d.phone.must("grant", "revoke", successor)
			d.old.disturb(nil)
			d.laptop.fails(cli.ExitOK, "0 grants went along", d.move()...)
		},
		"she revokes the successor of an interrupted renewal": func(d *twoDevices) {
			d.interrupted("grant", "renew", "--yes", "--days", "30", string(d.grant.name))
			d.phone.must("grant", "revoke", d.successor())
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := newTwoDevices(t)
			story(d)
			d.laptop.hasGrants("revoked", "revoked")
			d.reads(d.grant, "revoked")
		})
	}
}

func TestTwoDevicesRenewAtOnce(t *testing.T) {
	t.Parallel()
	d := newTwoDevices(t)
	d.beforeDeposit(d.old, "grant", "renew", "--yes", "--days", "7", string(d.grant.name))
	d.laptop.fails(cli.ExitRefused, "gets no successor", "grant", "renew", "--yes", "--days", "30", string(d.grant.name))
	d.laptop.hasGrants("live", "replaced", "revoked")
	d.reads(d.grant, "shoes")
}

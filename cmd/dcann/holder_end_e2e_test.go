//go:build e2e

package main

import (
	"bytes"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate"
)

// The first tier has a sample of these stories, in holder_end_test.go.

func TestWalletDoesNotRevealGranteesToRegistry(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		p, _ := m.alice(m.vault("Vault"))
		g := m.approve(p)
		phone := p.secondDevice(m)
		phone.must("grant", "list")

		to, err := url.Parse(m.address)
		m.check(err)
		var lookups atomic.Int32
		watched := newServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.Contains(r.URL.String(), string(m.shop.ID[len(m.shop.ID)-20:])) {
				lookups.Add(1)
			}
			httputil.NewSingleHostReverseProxy(to).ServeHTTP(w, r)
		}))
		defer watched.Close()
		p.line, phone.line = watched, watched
		for _, device := range []*person{p, phone} {
			device.shows("Corner Shop", "grant", "list")
			device.shows("Corner Shop", "receipts")
		}
		p.shows("Corner Shop", "grant", "renew", "--yes", string(g.name))
		phone.shows("Corner Shop", "grant", "list")
		p.fails(cli.ExitOK, "does not cover the strand", "strand", "edit", "purchases", "--class", "Health")
		if n := lookups.Load(); n != 0 {
			t.Errorf("the shop was looked up %d times", n)
		}
		p.must("grant", "list", "--check")
		if lookups.Load() == 0 {
			t.Error("--check has not looked the shop up")
		}
	})
}

func TestGrantsCanBeConfirmedOrRevokedAfterVaultRestore(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		v := m.vault("Vault")
		p, _ := m.alice(v)
		kept, revoked := m.approve(p), m.approve(p)
		var backup bytes.Buffer
		m.check(v.gate.Load().Backup(t.Context(), &backup, true))
		p.must("vault", "add", "returns", "--class", purchases)
		later, unwanted := m.approve(p, "--strand", "purchases"), m.approve(p, "--strand", "purchases")
		placeless := m.approve(p, "--strand", "returns")
		m.reads(kept, "shoes")
		m.reads(later, "shoes")
		p.must("receipts")
		m.reads(revoked, "shoes") // she never sees this receipt
		p.must("grant", "revoke", string(revoked.name))
		nextSecond := time.After(time.Until(time.Now().Truncate(time.Second).Add(time.Second)))
		m.newStores(v)
		_, err := gate.Restore(t.Context(), &backup, v.config.Rows, v.config.Blobs)
		m.check(err)
		m.start(v)
		<-nextSecond // a second deposit then has another receipt

		p.hasGrants("missing", "missing", "missing", "paused", "revoked")
		p.fails(cli.ExitOK, "between numbers 0 and 2 are missing", "receipts")
		m.reads(kept, "paused")
		p.fails(cli.ExitRefused, "is revoked", "grant", "confirm", "--yes", string(revoked.name))
		p.must("grant", "confirm", "--yes", string(kept.name), string(later.name))
		m.reads(kept, "shoes")
		m.reads(later, "shoes")
		m.reads(revoked, "revoked") // the wallet has found it paused, and has repeated its ending

		v.disturb(silentAt(http.MethodPost, vault.PathGrants))
		p.fails(cli.ExitUnavailable, "NOT revoked", "grant", "revoke", string(unwanted.name))
		v.disturb(nil)
		p.must("grant", "revoke", string(unwanted.name), string(placeless.name), string(revoked.name))
		m.reads(unwanted, "revoked")
		m.reads(revoked, "revoked")
		p.hasGrants("dropped", "live", "live", "revoked", "revoked")
		p.fails(cli.ExitRefused, "is dropped", "grant", "renew", "--yes", string(placeless.name))

		p.shows("restored from a backup", "receipts")
		p.shows("promised you 0.50 EUR", "receipts", string(kept.name))
		_, text, _ := strings.Cut(p.must("grant", "show", "-o", "json", string(kept.name)), `"grant":`)
		m.check(os.WriteFile(p.file("kept.grant"), []byte(strings.Split(text, `"`)[1]), 0o600))
		m.check(os.WriteFile(p.file("trust"), []byte(m.office.must("trust")+"\n"), 0o600))
		m.office.shows("restored from a backup", "fetch", "receipts", "--trust", p.file("trust"),
			"--key", m.office.file("Corner Shop sign"), p.file("kept.grant"))
	})
}

func TestRevokeByCompanyName(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		p, _ := m.alice(m.vault("Vault"))
		g := m.approve(p)
		p.must("grant", "revoke", "corner shop")
		m.reads(g, "revoked")
		m.office = newPerson(t, m.address)
		m.shop = m.organisation("Corner Shop", "--role", "recipient", "--domain", "shop.example", "--use", "Marketing:"+purchases)
		m.approve(p)
		p.fails(cli.ExitUsage, "2 companies are called", "grant", "revoke", "Corner Shop")
	})
}

func TestRevokeByGrantNameWorksWithoutStrandList(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.phone.writes(silent) // her strands are read with a POST
		d.phone.must("grant", "revoke", string(d.grant.name))
		d.reads(d.grant, "revoked")
	})
}

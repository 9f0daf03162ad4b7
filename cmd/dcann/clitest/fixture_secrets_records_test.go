package clitest

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wallet"
	"github.com/dcann/dcann/resolver"
)

// This file has the cases of program_secrets_test.go for the keys of passports and organisations.

func leakRotationKey(t *testing.T) leak {
	address, _ := devNode(t)
	phone := newPerson(t, address)
	laptop := newPerson(t, address)
	id := phone.runLine("wallet init --sheet ./sheet")

	addKey := func(device *person) error {
		key := string(testkit.Key().Public().Multikey())
		return device.tryLine("passport update --yes --auth-key %s %s", key, id)
	}
	return leak{
		useOld:  func() error { return addKey(phone) },
		remedy:  func() { laptop.mustRun("wallet", "recover", "--yes", "--undo", "none", phone.file("sheet")) },
		refusal: "forbidden.*rotation key list",
		useNew:  func() error { return addKey(laptop) },
	}
}

func leakSheet(t *testing.T) leak {
	address, _ := devNode(t)
	p := newPerson(t, address)
	p.runLine("wallet init --sheet ./sheet")

	addDevice := func(sheet string) error {
		return p.tryLine("wallet recover --wallet %s --keep-keys --yes ./%s", t.TempDir(), sheet)
	}
	return leak{
		useOld:  func() error { return addDevice("sheet") },
		remedy:  func() { p.runLine("wallet recover --yes --new-sheet ./new ./sheet") },
		refusal: "removed from the passport",
		useNew:  func() error { return addDevice("new") },
	}
}

func leakDeviceKeys(t *testing.T) leak {
	d := newDeployment(t)
	v := d.addVault("Vault")
	phone, _ := d.addHolder(v)
	laptop := newPerson(t, d.address)
	granted := d.approve(phone)
	d.expectShopReads(granted, "shoes")

	// After the recovery, the stolen wallet would see that its key is gone, and would not contact the gate. To test that the gate
	// rejects the stolen token, capture a request before the recovery and replay its token afterwards.
	var read *http.Request
	v.intercept(func(w http.ResponseWriter, r *http.Request, gate http.Handler) {
		if strings.HasSuffix(r.URL.Path, "/2026.json") {
			read = r.Clone(t.Context())
		}
		gate.ServeHTTP(w, r)
	})
	phone.runLine("vault get purchases/2026.json")
	v.intercept(nil)

	return leak{
		useOld: func() error {
			return getWithToken(v.url+read.URL.Path[1:], strings.TrimPrefix(read.Header.Get("Authorization"), "Bearer "))
		},
		remedy: func() {
			laptop.mustRun("wallet", "recover", "--yes", "--undo", "none", phone.file("sheet"))
			d.expectShopReads(granted, "key-gone")
		},
		refusal: "403.*key-gone",
		useNew:  func() error { return laptop.tryLine("vault get purchases/2026.json") },
	}
}

// reportStolen reports an organisation's signing key as stolen, replaces it with a new key in the file "next", and waits until
// all caches have expired.
func (d *deployment) reportStolen(name string, id registry.ID) {
	d.orgAdmin.runLine("key new --out ./next")
	d.orgAdmin.mustRun("org", "update", "--yes", "--key", d.orgAdmin.file(name), "--stolen", "sign-1", "--sign-key", d.orgAdmin.file("next"),
		string(id))
	time.Sleep(resolver.DefaultRefresh + 5*time.Second)
}

func leakProviderKey(t *testing.T) leak {
	d := newDeployment(t)
	v := d.addVault("Vault")
	alice, id := d.addHolder(v)
	alice.runLine("strand edit purchases --visibility public")

	accepted := func() error {
		if !strings.Contains(d.orgAdmin.runLine("resolve %s", id), v.url) {
			return errors.New("the strand has no endpoint")
		}
		return nil
	}
	return leak{
		useOld:  accepted,
		remedy:  func() { d.reportStolen("Vault", registry.ID(v.id)) },
		refusal: "no endpoint",
		useNew: func() error {
			d.check(v.gate.Load().Close())
			v.config.Key = rogue.Must(wallet.ReadKey(d.orgAdmin.file("next")))
			d.start(v)
			time.Sleep(10 * time.Second)
			return accepted()
		},
	}
}

func leakCompanyKey(t *testing.T) leak {
	d := newDeployment(t)
	v := d.addVault("Vault")
	alice, _ := d.addHolder(v)
	granted := d.approve(alice)
	record := &registry.Record{Endpoints: []registry.Endpoint{{URL: v.url}}}
	gate := rogue.Must(vault.Discover(t.Context(), granted.provider, record, http.DefaultTransport))

	signIn := func(as grant.Signer) error {
		_, err := gate.Token(t.Context(), as, vault.ScopeOf(granted.name))
		return err
	}
	return leak{
		useOld:  func() error { return signIn(d.shop) },
		remedy:  func() { d.reportStolen("Corner Shop", d.shop.ID) },
		refusal: "not signed with a current sign key",
		useNew: func() error {
			return signIn(grant.Signer{ID: d.shop.ID, KeyID: "sign-2", Key: rogue.Must(wallet.ReadKey(d.orgAdmin.file("next")))})
		},
	}
}

func leakAttestorKey(t *testing.T) leak {
	d := newDeployment(t)
	state := d.addOrganisation("State", "--role", "attestor")
	alice, id := d.addHolder(d.addVault("Vault"))
	trust := d.orgAdmin.writeFile("trust.txt", d.orgAdmin.runLine("trust")+"\n")

	attest := func(key string) {
		link := d.orgAdmin.mustRun("attest", "--trust", trust, "--attestor", string(state.ID), "--kind", "passport",
			"--sign-key", d.orgAdmin.file(key), "--claim", "given_name=Alice", id)
		alice.writeFile("link", link)
	}
	attest("State sign")

	return leak{
		useOld:  func() error { return alice.tryLine("link add ./link") },
		remedy:  func() { d.reportStolen("State", state.ID) },
		refusal: "key-gone",
		useNew: func() error {
			attest("next")
			return alice.tryLine("link add ./link")
		},
	}
}

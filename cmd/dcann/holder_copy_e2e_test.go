//go:build e2e

package main

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry/grant"
)

// The first tier has a sample of these stories, in holder_copy_test.go.

func TestRevocationAfterExportEndsSuccessorGrant(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		move := d.fromCopy(d.export(), "--grant", string(d.grant.name))
		d.phone.must("grant", "revoke", string(d.grant.name))
		d.old.disturb(silent)
		d.phone.fails(cli.ExitRefused, "cannot be transferred: it is revoked", move...)
		d.laptop.must("strand", "remove", "--id", "purchases") // as advised for a silent vault
		successor := d.told(d.laptop, move...)
		d.reads(successor, "shoes")
		d.old.disturb(nil)
		d.laptop.fails(cli.ExitOK, "so the grant that replaced it ends too", "grant", "list")
		d.reads(successor, "revoked")
	})
}

func TestRevokeAfterMoveFromCopy(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		path := d.export()
		d.old.disturb(silent)
		d.laptop.fails(cli.ExitOK, "0 grants went along", d.fromCopy(path)...)
		successor := d.told(d.laptop, d.fromCopy(path, "--grant", "Corner Shop")...)
		d.laptop.fails(cli.ExitOK, "keeps trying", "grant", "revoke", "Corner Shop")
		d.reads(successor, "revoked")
		d.laptop.fails(cli.ExitRefused, "cannot be transferred", d.fromCopy(path, "--grant", string(d.grant.name))...)
		d.old.disturb(nil)
		d.laptop.hasGrants("revoked", "revoked")
	})
}

func TestMoveBackToOldVaultRevivesNoGrant(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		unnamed, kept, revoked := d.grant, d.approve(d.laptop), d.approve(d.laptop)
		path := d.export()
		d.laptop.must("grant", "revoke", string(revoked.name))
		d.old.disturb(silent)
		d.phone.must(d.fromCopy(path, "--grant", string(kept.name), "--grant", string(revoked.name))...)
		d.old.disturb(nil)
		d.laptop.must("strand", "move", "purchases", "--to", d.old.id, "--yes") // it knows nothing of the move from the copy
		d.reads(unnamed, "revoked")
		d.reads(kept, "shoes")
		d.laptop.hasGrants("live", "replaced", "replaced", "revoked", "revoked", "revoked")
	})
}

func TestSecondMoveFromCopyRevivesNoGrant(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		move := d.fromCopy(d.export(), "--grant", string(d.grant.name))
		d.phone.must("grant", "revoke", string(d.grant.name))
		d.old.disturb(silent)
		successor := d.told(d.laptop, move...)
		d.next.disturb(silent)
		d.old.disturb(nil)
		d.laptop.fails(cli.ExitRefused, "had ended at your earlier vault", "strand", "move", "purchases", "--to", d.old.id, "--yes",
			"--from-copy", d.laptop.file("copy.zip"), "--grant", string(successor.name))
	})
}

func TestUndeleteOfRemovedStrandRevivesNoGrant(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.old.disturb(silent)
		d.laptop.fails(cli.ExitUnavailable, "strand remove", "grant", "revoke", string(d.grant.name))
		d.laptop.must("strand", "remove", "--id", "purchases")
		d.old.disturb(nil)
		d.phone.must("vault", "undelete", "purchases")
		d.phone.prints("shoes", "vault", "get", "purchases/2026.json")
		d.reads(d.grant, "revoked")
	})
}

func TestIncompleteExportDoesNotReplaceCompleteOne(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		first, second := m.vault("First Vault"), m.vault("Second Vault")
		root := m.withBlobsInFolder(first)
		p, _ := m.alice(first)
		large := strings.Repeat("large", 1<<19)
		p.put("purchases/1-large", large)
		p.put("purchases/deleted", "deleted")
		p.must("vault", "add", "health", "--class", "Health", "--provider", second.id)
		p.put("health/pulse", "60")
		folder := t.TempDir()
		path := filepath.Join(folder, "copy.zip")
		p.must("vault", "export", path)
		p.must("vault", "rm", "purchases/deleted")
		p.must("vault", "export", path)

		p.put("purchases/2026.json", "boots") // so the worse copies are worth keeping
		m.change(root, large, "L"+large[1:])
		second.disturb(silent)
		for _, named := range []string{"purchases/1-large is left out", "files of health are left out"} {
			p.fails(cli.ExitUnavailable, named, "vault", "export", path)
		}
		worse, _ := filepath.Glob(filepath.Join(folder, "copy.2*"))
		if all, _ := os.ReadDir(folder); len(worse) != 2 || len(all) != 3 {
			t.Fatalf("the folder has %v", all)
		}
		if entries := m.unzip(worse[0]); entries["purchases/2026.json"] != "boots" || len(entries) != 2 {
			t.Errorf("the worse copy has %d entries, and %q", len(entries), entries["purchases/2026.json"])
		}
		p.fails(cli.ExitRefused, "copy may lack files of health", "strand", "move", "health", "--to", first.id, "--from-copy",
			worse[0])
		p.must("vault", "rm", "purchases/1-large")
		p.must("strand", "remove", "--id", "health")
		p.fails(cli.ExitRefused, "since it has strand health", "vault", "export", path)
		if entries := m.unzip(path); entries["purchases/1-large"] != large || entries["health/pulse"] != "60" || len(entries) != 4 {
			t.Errorf("the good copy has changed: it has %d entries", len(entries))
		}
	})
}

func TestPassportCloseAbandonsNoFileOnTransientError(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.laptop.copiesOnly(d.next)
		d.next.disturb(silent) // so she needs --abandon
		closing := []string{"passport", "close", "--out", d.phone.file("last.zip"), "--yes", "--abandon"}
		for _, ending := range []string{"/", "/2026.json"} { // the listing, and the file
			d.old.disturb(func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
				if r.Method == http.MethodGet && strings.HasPrefix(r.URL.Path, "/s/") && strings.HasSuffix(r.URL.Path, ending) {
					w.WriteHeader(http.StatusBadGateway)
					return
				}
				pass.ServeHTTP(w, r)
			})
			d.phone.fails(cli.ExitUnavailable, "nothing is deleted", closing...)
		}
		d.old.disturb(nil)
		d.phone.must(closing...)
		if saved := d.unzip(d.phone.file("last.zip")); saved["purchases/2026.json"] != "shoes" {
			t.Errorf("her copy has %.40q", saved)
		}
	})
}

func TestMoveFromDeactivatedProvider(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.laptop.put("purchases/kept", "mine")
		d.laptop.put("purchases/unwanted", "old")
		second := d.approve(d.laptop)
		d.office.must("org", "deactivate", "--key", d.office.file("Old Vault"), d.old.id)
		d.office.must("prove", d.old.id)

		d.phone.prints("mine", "vault", "get", "purchases/kept")
		d.phone.fails(cli.ExitRefused, "has closed its record", "vault", "put", "purchases", d.phone.saves("new", "secret"))
		d.phone.must("vault", "rm", "purchases/unwanted")
		d.phone.must("grant", "revoke", string(second.name))
		d.phone.must(d.move()...)
		d.laptop.prints("mine", "vault", "get", "purchases/kept")
		d.laptop.hasGrants("live", "replaced", "revoked")
		if n := d.places(d.old); n != 0 {
			t.Errorf("the closed vault still has %d places", n)
		}
	})
}

func TestCompanyFollowsMoveFromCopy(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		shop, file, link := d.office, d.office.file("alice.grant"), d.office.must(d.asks()...)
		text := shop.must(d.fetch("grant", link, d.laptop.must("grant", "approve", "--yes", link))...)
		d.check(os.WriteFile(file, []byte(text), 0o600))
		stored, err := grant.Parse(text)
		d.check(err)
		d.laptop.put("purchases/other", "other")
		good := d.export()
		d.old.disturb(silent)
		d.laptop.fails(cli.ExitUnavailable, "add --from-copy FILE", d.move()...)

		damaged := d.rezip(good, func(entries map[string]string) { entries["purchases/other"] = "0ther" })
		successor := d.told(d.laptop, d.fromCopy(damaged, "--abandon", "--grant", string(stored.Name))...)
		for _, says := range []string{"purchases lacks these files of the exported copy: other. ", "dcann vault put purchases/NAME",
			"dcann fetch successor --key FILE GRANT " + string(successor.name) + " " + d.next.id} {
			d.laptop.fails(cli.ExitOK, says, d.fromCopy(good)...)
		}

		unrelated := d.approve(d.laptop)
		shop.fails(cli.ExitUsage, "NAME", d.fetch("successor", file, "none", d.next.id)...)
		shop.fails(cli.ExitRefused, "false-successor", d.fetch("successor", file, string(unrelated.name), d.next.id)...)
		shop.fails(cli.ExitUnavailable, "unreachable", d.fetch("get", file, "2026.json")...)
		for range 2 {
			shop.must(d.fetch("successor", file, string(successor.name), d.next.id)...)
		}
		shop.prints("shoes", d.fetch("get", file, "2026.json")...)
	})
}

func TestRecoveryFromWipedVault(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		path := d.export()
		loses := func(v *testVault) {
			d.newStores(v)
			d.start(v)
			d.laptop.fails(cli.ExitRefused, "may have lost your files", "vault", "put", "purchases", path)
		}
		loses(d.old)
		d.laptop.must(d.fromCopy(path)...)
		d.laptop.prints("shoes", "vault", "get", "purchases/2026.json")
		loses(d.next)
		d.laptop.must("vault", "add", "purchases", "--class", purchases)
		d.laptop.put("purchases/2026.json", "shoes")
	})
}

func TestMoveFromInvalidCopyChangesNothing(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.laptop.put("purchases/other", "other")
		path := d.export()
		d.old.disturb(silent)
		stranger := newPerson(t, d.address)
		stranger.must("wallet", "init")
		stranger.fails(cli.ExitUsage, "a copy of another passport", d.fromCopy(path)...)
		stranger.fails(cli.ExitUsage, "not written over", "vault", "export", path)
		d.laptop.fails(cli.ExitUsage, "not a ZIP file", d.fromCopy(d.laptop.file("sheet"))...)
		d.laptop.fails(cli.ExitRefused, "you have no grant", d.fromCopy(path, "--grant", "Other Shop")...)
		d.laptop.fails(cli.ExitRefused, "of the copy is damaged", d.fromCopy(d.rezip(path, func(entries map[string]string) {
			name := "dcann.copy/grants/" + string(d.grant.name) + ".json"
			signature := regexp.MustCompile(`\.[\w-]{86}"`).FindAllString(entries[name], 2)
			entries[name] = strings.Replace(entries[name], signature[0], signature[1], 1)
		}))...)
		damaged := d.rezip(path, func(entries map[string]string) { entries["purchases/other"] = "0ther" })
		d.laptop.fails(cli.ExitRefused, "damaged or absent in the copy: other. Nothing has changed", d.fromCopy(damaged)...)
		if d.places(d.next) != 0 {
			t.Error("the new vault has a place")
		}

		root := d.beforeUpstream(d.next)
		d.next.disturb(func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
			d.change(root, "shoes", "sh0es")
			pass.ServeHTTP(w, r)
		})
		d.laptop.fails(cli.ExitRefused, "does not keep this file", d.fromCopy(damaged, "--abandon")...)
		d.laptop.shows("Old Vault", "vault", "ls")
		d.next.disturb(nil)
		d.laptop.fails(cli.ExitOK, "the file from the copy is saved as 2026.json.conflict-", d.fromCopy(damaged, "--abandon")...)
	})
}

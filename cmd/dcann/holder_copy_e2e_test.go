//go:build e2e

package main

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
)

// The first tier has a sample of these stories, in holder_copy_test.go.

func TestARevocationAfterTheCopyEndsTheSuccessor(t *testing.T) {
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

func TestSheRevokesAfterAMoveFromACopy(t *testing.T) {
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

func TestAReturnToTheOldVaultRevivesNoGrant(t *testing.T) {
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

func TestASecondMoveFromACopyRevivesNoGrant(t *testing.T) {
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

func TestAStrandThatWasTakenOutComesBackWithoutItsGrants(t *testing.T) {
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

func TestAWorseCopyReplacesNoBetterOne(t *testing.T) {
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

func TestClosingGivesUpNoFileForAPassingFailure(t *testing.T) {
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

//go:build e2e

package main

import (
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/holder"
	"github.com/dcann/dcann/internal/holder/walletfile"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/registry/wire"
	"github.com/dcann/dcann/resolver/gate"
)

// The first tier has a sample of these stories, in holder_move_test.go.

func TestMoveLosesNoUploadBeforeOldPlaceIsDeleted(t *testing.T) {
	bothKindsOfGate(t, func(d *twoDevices) {
		by := d.laptop.session(d, d.old)
		var refused error
		d.old.before(http.MethodDelete, vault.PathPlaces, func() {
			places, _ := by.Places(d.t.Context())
			refused = by.Put(d.t.Context(), places[0].Path, "late", vault.Upload{Body: strings.NewReader("precious"), Size: 8})
		})
		d.laptop.must(d.move()...)
		if refused == nil {
			d.phone.prints("precious", "vault", "get", "purchases/late")
		}
		if (refused == nil) != d.old.earlier.Load() || d.places(d.old) != 0 {
			d.t.Errorf("the upload got %v, and the old vault has %d places", refused, d.places(d.old))
		}
	})
}

func TestCancelOfMoveToDeadVaultUnfreezesStrand(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.next.disturb(func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
			if r.ContentLength > 250 && r.Method == http.MethodPut { // the disclosure
				d.next.disturb(silent)
				d.old.disturb(silent)
				silent(w, r, pass)
				return
			}
			pass.ServeHTTP(w, r)
		})
		d.laptop.fails(cli.ExitUnavailable, "is read-only until", d.move()...)
		d.old.disturb(nil)
		d.phone.fails(cli.ExitRefused, "is moving", "vault", "rm", "purchases/2026.json")
		d.phone.fails(cli.ExitUnavailable, "--abandon", "strand", "move", "purchases", "--cancel")
		d.phone.put("purchases/new", "new")
		d.phone.must("strand", "move", "purchases", "--cancel", "--abandon")
		d.phone.prints("", "strand", "move", "--list")
	})
}

func TestMoveChecksQuotaAndKeepsModificationTimes(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.restart(d.next, func(c *gate.Config) { c.Limits.Bytes = 4 })
		d.laptop.fails(cli.ExitRefused, "needs room for 1 files with 5 bytes", d.move()...)
		d.laptop.prints("", "strand", "move", "--list")
		d.restart(d.next, func(c *gate.Config) { c.Limits.Bytes = 100 })
		by := d.laptop.session(d, d.old)
		places, err := by.Places(t.Context())
		d.check(err)
		d.check(by.Put(t.Context(), places[0].Path, "empty", vault.Upload{Body: strings.NewReader(""), Modified: time.Unix(1e9, 0)}))
		d.laptop.must(d.move()...)
		d.phone.shows("2001-09-09T01:46:40Z", "vault", "ls", "purchases")
	})
}

func TestMoveVerifiesFilesBeforeSwapAndDeletion(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		root := d.beforeUpstream(d.next)
		d.next.disturb(func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
			d.change(root, "shoes", "sh0es")
			pass.ServeHTTP(w, r)
		})
		d.laptop.fails(cli.ExitRefused, "purchases/2026.json: the vault Next Vault does not keep this file", d.move()...)
		d.phone.shows("Old Vault", "vault", "ls")
		d.phone.put("purchases/new", "new")

		d.next.before(http.MethodPost, vault.PathGrants, func() { d.change(root, "shoes", "") })
		d.laptop.must(d.move()...)
		d.reads(d.grant, "shoes")
	})
}

func TestCancelOfUndoneMoveMergesNewVaultsFiles(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.laptop.must(d.move()...)
		d.laptop.put("purchases/2026.json", "boots")
		d.laptop.put("purchases/new", "new")
		p := newPerson(t, d.address)
		_, _, changes := p.types(t.Context(), "wallet", "recover", "--keep-keys", d.laptop.file("sheet"))
		all := regexp.MustCompile(`\(operation (\w+)\)`).FindAllStringSubmatch(changes, -1)
		p.must("wallet", "recover", "--undo", all[len(all)-1][1], d.laptop.file("sheet"))
		p.fails(cli.ExitOK, "Next Vault was undone", "vault", "undelete", "purchases")
		p.fails(cli.ExitUsage, "purchases/new", "strand", "move", "purchases", "--cancel")
		p.must("strand", "move", "purchases", "--cancel", "--yes")
		for name, want := range map[string]string{"2026.json": "shoes", "2026.json.conflict-40cafc18": "boots", "new": "new"} {
			p.prints(want, "vault", "get", "purchases/"+name)
		}
		if d.places(d.next) != 0 {
			t.Error("the other place is still there")
		}
	})
}

func TestMoveBegunByOlderWalletResumes(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.old.earlier.Store(true) // so that neither gate notes the move
		d.next.earlier.Store(true)
		d.interrupted(d.move()...)
		d.old.earlier.Store(false)
		d.next.earlier.Store(false)
		var note map[string]any
		path := d.laptop.file("wallet/moves/purchases.json")
		d.check(walletfile.Read(path, &note))
		delete(note, "to")
		delete(note, "fresh")
		d.check(walletfile.Write(path, note))
		d.laptop.put("purchases/2026.json", "boots")
		d.laptop.must(d.move()...)
		d.reads(d.grant, "boots")
		if files := d.phone.must("vault", "ls", "purchases"); strings.Contains(files, "conflict") || d.places(d.old) != 0 {
			t.Errorf("the old vault has %d places, and her files are\n%s", d.places(d.old), files)
		}
	})
}

func TestUndeleteToTimeBeforeMove(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		var ahead atomic.Int64
		d.restart(d.next, func(c *gate.Config) {
			c.Resolver.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
		})
		p := d.laptop
		p.put("purchases/deleted", "hers")
		p.put("purchases/untouched", "hers")
		before := time.Now().UTC().Format(time.RFC3339)
		ahead.Store(int64(2 * time.Second))
		p.must(d.move()...)
		after := time.Now().Add(2 * time.Second).UTC().Format(time.RFC3339)
		ahead.Store(int64(4 * time.Second))
		p.put("purchases/2026.json", "thief")
		p.must("vault", "rm", "purchases/deleted")
		for range 2 { // the second must not bring the thief's version back
			p.fails(cli.ExitOK, "its oldest version", "vault", "undelete", "purchases", "--at", before)
			for name, want := range map[string]string{"2026.json": "shoes", "deleted": "hers", "untouched": "hers"} {
				p.prints(want, "vault", "get", "purchases/"+name)
			}
		}
		p.put("purchases/planted", "thief")
		p.must("vault", "rm", "purchases/planted")
		p.fails(cli.ExitOK, "purchases/planted was stored and deleted after", "vault", "undelete", "purchases", "--at", after)
		p.fails(cli.ExitRefused, "no such file", "vault", "get", "purchases/planted")
	})
}

func TestFailedMoveCanBeListedAndCancelled(t *testing.T) {
	bothKindsOfGate(t, func(d *twoDevices) {
		d.laptop.copiesOnly(d.next)
		d.phone.put("purchases/z", "later")
		cancel := []string{"strand", "move", "purchases", "--cancel"}
		if d.old.earlier.Load() { // only the laptop knows
			d.laptop.shows("copying", "strand", "move", "--list")
			cancel = append(cancel, "--to", d.next.id, "--yes")
		} else {
			d.phone.fails(cli.ExitOK, "Next Vault is not finished", "vault", "ls", "purchases")
		}
		d.phone.fails(cli.ExitOK, "cancelled 1 move", cancel...)
		if _, _, said := d.laptop.types(d.t.Context(), "vault", "ls", "purchases"); said != "" && !d.old.earlier.Load() {
			d.t.Errorf("the laptop still says: %s", said)
		}
		d.laptop.prints("", "strand", "move", "--list")
		if d.places(d.next) != 0 {
			d.t.Error("the copies are still there")
		}
		d.reads(d.grant, "shoes")
	})
}

func TestReceiptsSurviveRemovalOfLastStrand(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.reads(d.grant, "shoes")
		d.laptop.must("vault", "rm", "purchases", "--yes")
		d.phone.fails(cli.ExitOK, "verified 3 receipts", "receipts")
		d.old.disturb(silent)
		d.laptop.shows("0.25 EUR", "receipts")
	})
}

func TestMoveMergesConcurrentChanges(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		first, second := m.vault("First Vault"), m.vault("Second Vault")
		first.earlier.Store(true) // it cannot freeze a place
		p, _ := m.alice(first)
		for _, name := range []string{"a-early", "both", "deleted", "hers", "z"} {
			p.put("purchases/"+name, "first")
		}
		move := []string{"strand", "move", "purchases", "--to", second.id, "--yes"}
		second.disturb(func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
			if strings.HasSuffix(r.URL.Path, "/z") {
				pass = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { silent(w, r, nil) })
			}
			pass.ServeHTTP(w, r)
		})
		p.fails(cli.ExitUnavailable, "copy purchases/z", move...)
		p.must("vault", "rm", "purchases/a-early")
		second.disturb(nil)

		// Once all is copied, and before the passport changes, her phone writes to the old place.
		phone := p.secondDevice(m)
		m.approve(p)
		p.writes(func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
			if strings.HasSuffix(r.URL.Path, "/operations") {
				p.writes(nil)
				for _, name := range []string{"2026.json", "both", "new"} {
					phone.put("purchases/"+name, "phone")
				}
				first.disturb(silent)
			}
			pass.ServeHTTP(w, r)
		})
		p.fails(cli.ExitUnavailable, "again", move...)
		first.disturb(nil)
		p.must("vault", "rm", "purchases/deleted")
		p.put("purchases/hers", "laptop")
		p.put("purchases/both", "laptop")
		p.fails(cli.ExitOK, "purchases/both has changed at both vaults", move...)

		for name, want := range map[string]string{"2026.json": "phone", "new": "phone", "hers": "laptop", "both": "laptop",
			"both.conflict-45569da5": "phone", "z": "first"} {
			p.prints(want, "vault", "get", "purchases/"+name)
		}
		if files := p.must("vault", "ls", "purchases"); strings.Contains(files, "deleted") || strings.Contains(files, "early") {
			t.Errorf("files that she has deleted are back:\n%s", files)
		}
	})
}

func TestGrantsFollowTheirStrand(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		v, other := m.vault("Vault"), m.vault("Other Vault")
		p, _ := m.alice(v)
		p.must("vault", "add", "returns", "--class", purchases)
		both := m.approve(p)
		p.fails(cli.ExitUsage, "also covers strand returns", "strand", "move", "purchases", "--to", other.id, "--yes")
		p.must("grant", "revoke", string(both.name[:holder.ShortName]))

		g := m.approve(p, "--strand", "purchases")
		p.writes(func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
			if !strings.HasSuffix(r.URL.Path, wire.SuffixPrivate) { // the gate hears nothing once the registry has the edit
				v.disturb(silent)
			}
			pass.ServeHTTP(w, r)
		})
		p.fails(cli.ExitUnavailable, "again", "strand", "edit", "purchases", "--tag", "shoes")
		p.writes(nil)
		v.disturb(nil)
		if strands := p.must("vault", "ls", "-o", "json"); !strings.Contains(strands, `"shoes"`) {
			t.Errorf("the edit was not made: %s", strands)
		}
		p.hasGrants("live", "revoked") // her sign-in makes the gate see the new record
		m.reads(g, "shoes")

		p.must("grant", "renew", "--yes", string(g.name))
		m.reads(g, "shoes")
		p.fails(cli.ExitUsage, "is not public", "grant", "open", "--yes", "returns", "--licence", "https://licence.example/")
		p.must("strand", "edit", "returns", "--visibility", "public")
		p.must("grant", "open", "--yes", "returns", "--licence", "https://licence.example/")
		p.must("strand", "remove", "--id", "purchases")
		p.hasGrants("live", "replaced", "revoked", "revoked")
		v.disturb(silent)
		p.fails(cli.ExitUnavailable, "NOT revoked", "grant", "revoke", "anyone")
		p.fails(cli.ExitOK, "WARNING: the strand's grants are not revoked", "strand", "remove", "--id", "returns")
	})
}

func TestUndeleteToPointInTime(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		v := m.vault("Vault")
		var ahead atomic.Int64
		m.restart(v, func(c *gate.Config) {
			c.Resolver.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
		})
		p, _ := m.alice(v)
		for _, name := range []string{"deleted", "untouched", "gone-before"} {
			p.put("purchases/"+name, "hers")
		}
		p.must("vault", "rm", "purchases/gone-before")
		at := time.Now().UTC().Format(time.RFC3339)
		ahead.Store(int64(2 * time.Second))
		for _, name := range []string{"2026.json", "2026.json", "deleted", "planted", "planted"} {
			p.put("purchases/"+name, "thief")
		}
		p.must("vault", "rm", "purchases/deleted")
		p.fails(cli.ExitUsage, "with its zone", "vault", "undelete", "purchases", "--at", "yesterday")
		p.fails(cli.ExitOK, "purchases/planted was stored after", "vault", "undelete", "purchases", "--at", at)
		p.fails(cli.ExitOK, "no file of purchases had a different version", "vault", "undelete", "purchases", "--at", at)
		for name, want := range map[string]string{"2026.json": "shoes", "deleted": "hers", "untouched": "hers"} {
			p.prints(want, "vault", "get", "purchases/"+name)
		}
		p.fails(cli.ExitRefused, "no such file", "vault", "get", "purchases/gone-before")
	})
}

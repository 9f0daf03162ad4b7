//go:build e2e

package main

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/registry/vault"
)

// The first tier has a sample of these stories, in holder_move_loss_test.go.

// reportsLoss has a gate say that its store has gone back.
func reportsLoss(w http.ResponseWriter, r *http.Request, pass http.Handler) {
	if !strings.HasSuffix(r.URL.Path, vault.PathHolder) {
		pass.ServeHTTP(w, r)
		return
	}
	answer := httptest.NewRecorder()
	pass.ServeHTTP(answer, r)
	passEdited(w, answer, bytes.Replace(answer.Body.Bytes(), []byte(`"places":`),
		[]byte(`"lost":[{"from":"2026-01-01T00:00:00Z","to":"2026-06-11T00:00:00Z"}],"places":`), 1))
}

func TestMoveKeepsFilesThatOldVaultLost(t *testing.T) {
	t.Parallel()
	for name, flag := range map[string]string{"repeated": "--cancel=false", "cancelled": "--cancel"} {
		t.Run(name, func(t *testing.T) {
			virtually(t, func(t *testing.T) {
				d := newTwoDevices(t)
				d.laptop.put("purchases/2026.json", "boots")
				d.laptop.put("purchases/lost", "draft")
				d.laptop.copiesOnly(d.next)
				d.phone.put("purchases/2026.json", "shoes")
				d.phone.put("purchases/lost", "precious")
				d.phone.must("vault", "rm", "purchases/lost")
				d.old.disturb(reportsLoss)
				d.laptop.must(append(d.move(), flag)...)
				d.phone.prints("precious", "vault", "get", "purchases/lost")
				d.phone.prints("boots", "vault", "get", "purchases/2026.json.conflict-40cafc18")
			})
		})
	}
}

// The vault has a place of that name, but only with what the move had copied by then.
func TestUndeleteReturnsToOldVaultAfterNewVaultRollsBack(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		snapshot, restore := d.withSnapshots(d.next)
		d.laptop.copiesOnly(d.next)
		snapshot()
		d.laptop.must(d.move()...)
		restore()
		d.phone.put("purchases/since", "since")

		d.phone.fails(cli.ExitOK, "points back to the old vault, Old Vault", "vault", "undelete", "purchases")
		d.phone.prints("z", "vault", "get", "purchases/z")
		d.phone.must(append(d.move(), "--cancel")...)
		d.laptop.must(d.move()...)
		for name, content := range map[string]string{"z": "z", "2026.json": "shoes", "since": "since"} {
			d.phone.prints(content, "vault", "get", "purchases/"+name)
		}
	})
}

func TestMoveKeepsFilesCopiedByEarlierMove(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		third := d.vault("Third Vault")
		d.laptop.copiesOnly(d.next)
		d.laptop.must("vault", "rm", "purchases", "--yes")
		d.laptop.must("vault", "add", "purchases", "--class", "PurchasesAndSpendingHabit", "--provider", third.id)
		d.laptop.copiesOnly(d.next)
		d.phone.must(d.move()...)
		d.phone.prints("shoes", "vault", "get", "purchases/2026.json")
	})
}

func TestMoveAfterUnfinishedMoveNeedsAbandon(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.interrupted(d.move()...)
		on := []string{"strand", "move", "purchases", "--to", d.vault("Third Vault").id, "--yes"}
		d.laptop.fails(cli.ExitRefused, "add --abandon", on...)
		d.laptop.fails(cli.ExitOK, "was left unchanged at Old Vault", append(on, "--abandon")...)
		d.phone.prints("shoes", "vault", "get", "purchases/2026.json")
		if d.places(d.old) != 1 {
			t.Error("the abandoned place is deleted")
		}
	})
}

func TestMoveDoesNotDeleteAbandonedPlace(t *testing.T) {
	bothKindsOfGate(t, func(d *twoDevices) {
		d.interrupted(d.move()...)
		if d.old.earlier.Load() { // as earlier releases advise
			d.check(os.Remove(d.laptop.file("wallet/moves/purchases.json")))
		} else {
			d.old.disturb(silent)
			d.laptop.must(append(d.move(), "--abandon")...)
		}
		d.old.disturb(silent)
		d.laptop.fails(cli.ExitOK, "", d.move()...)
		d.old.disturb(nil)
		d.laptop.fails(cli.ExitOK, "--finish", d.move()...)
		d.laptop.must("strand", "move", "purchases", "--to", d.vault("Third Vault").id, "--yes")
		if d.places(d.old) != 1 {
			d.t.Error("the old place is deleted")
		}
	})
}

func TestMoveReportsFilesThatItCopiesAgain(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.beforeUpstream(d.next)
		d.interrupted(d.move()...)
		d.laptop.must("vault", "rm", "purchases/2026.json")
		d.phone.fails(cli.ExitOK, "no longer has purchases/2026.json", append(d.move(), "--finish")...)
		d.phone.prints("shoes", "vault", "get", "purchases/2026.json")
	})
}

func TestResumedMoveDoesNotResurrectDeletedFile(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.beforeUpstream(d.next) // it keeps no trace of a deletion, like any vault after four days
		d.interrupted(d.move()...)
		d.laptop.must("vault", "rm", "purchases/2026.json")
		for _, p := range []*person{d.phone, d.phone, d.laptop} {
			p.fails(cli.ExitRefused, "add --keep-deleted", append(d.move(), "--abandon")...)
		}
		if d.places(d.old) != 1 {
			t.Error("the old place is deleted, and may have had the last copy")
		}
		d.phone.must(append(d.move(), "--keep-deleted")...)
		d.phone.fails(cli.ExitRefused, "not-found", "vault", "get", "purchases/2026.json")
		if d.places(d.old) != 0 {
			t.Error("the old place is still there")
		}
	})
}

func TestMoveContinuesPastUnreadableFileAtLegacyGate(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.old.earlier.Store(true)
		d.laptop.put("purchases/0-missing", "missing")
		failsAt := func(name string) {
			d.old.disturb(func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
				if r.Method == http.MethodGet && strings.Contains(r.URL.Path, name) {
					w.WriteHeader(http.StatusInternalServerError)
					_, _ = w.Write([]byte(`{"type":"https://dcann.org/problems/internal","reason":"internal"}`))
					return
				}
				pass.ServeHTTP(w, r)
			})
		}
		d.laptop.must("vault", "put", "purchases/2026-missing", d.laptop.file("sheet"))
		d.laptop.must("vault", "rm", "purchases/2026.json")
		failsAt("missing") // all files: its storage is down
		d.laptop.fails(cli.ExitUnavailable, "copy purchases/0-missing", append(d.move(), "--abandon")...)
		d.old.disturb(nil)
		d.laptop.put("purchases/2026.json", "shoes")
		failsAt("0-missing")
		d.laptop.fails(cli.ExitRefused, "damaged at the old vault Old Vault: 0-missing.", d.move()...)
		d.reads(d.grant, "shoes")
		d.old.disturb(nil) // the provider restores it
		d.laptop.must(d.move()...)
		d.laptop.prints("missing", "vault", "get", "purchases/0-missing")
	})
}

func TestUndeleteRepairsRollbackToAnyStepOfMove(t *testing.T) {
	t.Parallel()
	for n, more := int32(1), true; more; n++ {
		more = false
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			inBubble(t, func(t *testing.T) { more = goesBackIntoAMove(t, n) })
		})
	}
}

func TestRepeatedMoveRestoresFilesThatNewVaultLost(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		snapshot, restore := d.withSnapshots(d.next)
		d.laptop.copiesOnly(d.next)
		snapshot()
		d.laptop.must(d.move()...)
		restore()
		d.next.disturb(reportsLoss)
		d.laptop.must(d.move()...)
		d.phone.prints("z", "vault", "get", "purchases/z")
	})
}

func TestMoveFromEmptiedUpstreamKeepsCopiedFiles(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		first, second := m.vault("First Vault"), m.vault("Second Vault")
		root := m.beforeUpstream(first)
		p, _ := m.alice(first)
		p.put("purchases/2026.json", "boots")
		p.copiesOnly(second)
		m.change(root, "boots", "")
		m.change(root, "z", "")
		p.fails(cli.ExitOK, "might be out of date", "strand", "move", "purchases", "--to", second.id, "--yes")
		p.prints("boots", "vault", "get", "purchases/2026.json.conflict-40cafc18")
	})
}

func TestMoveSkipsDamagedFilesWithoutDeletingThem(t *testing.T) {
	virtually(t, func(t *testing.T) {
		m := newMarket(t)
		first, second := m.vault("First Vault"), m.vault("Second Vault")
		root := m.withBlobsInFolder(first)
		p, _ := m.alice(first)
		large := strings.Repeat("large", 1<<19)
		for name, content := range map[string]string{"0-flipped": "flipped", "1-large": large, "2-missing": "missing"} {
			p.put("purchases/"+name, content)
		}
		g := m.approve(p)
		m.change(root, "flipped", "flapped")
		m.change(root, large, "L"+large[1:])
		m.change(root, "missing", "")
		move := []string{"strand", "move", "purchases", "--to", second.id, "--yes"}
		p.fails(cli.ExitRefused, "damaged at the old vault First Vault: 0-flipped, 1-large, 2-missing.", move...)
		m.reads(g, "shoes")
		m.change(root, "flapped", "flipped") // the provider restores one
		p.fails(cli.ExitOK, "left out of the move: 1-large, 2-missing", append(move, "--abandon")...)
		p.prints("flipped", "vault", "get", "purchases/0-flipped")
		p.fails(cli.ExitRefused, "no such file", "vault", "get", "purchases/1-large")
	})
}

func TestMoveWithFailedSwapLeavesStrandWritable(t *testing.T) {
	virtually(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.next.disturb(func(w http.ResponseWriter, r *http.Request, pass http.Handler) {
			if r.ContentLength > 250 && r.Method == http.MethodPut { // the disclosure
				silent(w, r, pass)
				return
			}
			pass.ServeHTTP(w, r)
		})
		d.laptop.fails(cli.ExitUnavailable, "add --cancel", d.move()...)
		d.phone.put("purchases/new", "new")
	})
}

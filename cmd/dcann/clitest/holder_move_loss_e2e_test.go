//go:build e2e

package clitest

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry/vault"
)

// This file tests "dcann strand move" when a vault loses or corrupts files. A move must never delete the last good copy of a
// file. The cases that run without the e2e tag are in holder_move_loss_test.go.
//
// In the twoDevices fixture, a holder with a laptop and a phone has "shoes" in purchases/2026.json at d.oldVault. Corner Shop may
// read that file under d.grant. The tests use these helpers:
//   - d.moveArgs() returns the command line that moves the strand to d.newVault.
//   - addHolder creates a holder with the same file.
//   - expectShopReads takes the content that the shop must get, or the expected error reason.

// reportDataLoss makes a gate report that it has lost writes, as after a restore.
func reportDataLoss(w http.ResponseWriter, r *http.Request, backend http.Handler) {
	if !strings.HasSuffix(r.URL.Path, vault.PathHolder) {
		backend.ServeHTTP(w, r)
		return
	}
	answer := httptest.NewRecorder()
	backend.ServeHTTP(answer, r)
	sendWithBody(w, answer, bytes.Replace(answer.Body.Bytes(), []byte(`"places":`),
		[]byte(`"lost":[{"from":"2026-01-01T00:00:00Z","to":"2026-06-11T00:00:00Z"}],"places":`), 1))
}

// A move is interrupted, and the old vault then reports data loss. Some copied files are now missing or different at the old
// vault. The copies of those files must be kept, whether the move is repeated or cancelled.
func TestMoveKeepsFilesThatOldVaultLost(t *testing.T) {
	t.Parallel()
	for name, flag := range map[string]string{"repeated": "--cancel=false", "cancelled": "--cancel"} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				d := newTwoDevices(t)
				d.laptop.upload("purchases/2026.json", "boots")
				d.laptop.upload("purchases/lost", "draft")
				d.laptop.interruptMoveWhileCopying(d.newVault)

				d.phone.upload("purchases/2026.json", "shoes")
				d.phone.upload("purchases/lost", "precious")
				d.phone.mustRun("vault", "rm", "purchases/lost")
				d.oldVault.intercept(reportDataLoss)

				d.laptop.mustRun(append(d.moveArgs(), flag)...)
				d.phone.expectStdout("precious", "vault", "get", "purchases/lost")

				// The suffix of a conflict file comes from the SHA-256 hash of its content.
				d.phone.expectStdout("boots", "vault", "get", "purchases/2026.json.conflict-40cafc18")
			})
		})
	}
}

// The new vault is rolled back to the middle of the move, so its folder lacks the file z. "vault undelete" must point the strand
// back to the old vault, which still has that file.
func TestUndeleteUsesOldVaultIfNewOneRollsBack(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		snapshot, restore := d.withSnapshots(d.newVault)
		d.laptop.interruptMoveWhileCopying(d.newVault)
		snapshot()
		d.laptop.mustRun(d.moveArgs()...)
		restore()
		d.phone.upload("purchases/since", "since")

		d.phone.expectExit(program.ExitOK, "points back to the old vault, Old Vault", "vault", "undelete", "purchases")
		d.phone.expectStdout("z", "vault", "get", "purchases/z")
		d.phone.mustRun(append(d.moveArgs(), "--cancel")...)
		d.laptop.mustRun(d.moveArgs()...)
		for name, content := range map[string]string{"z": "z", "2026.json": "shoes", "since": "since"} {
			d.phone.expectStdout(content, "vault", "get", "purchases/"+name)
		}
	})
}

// An interrupted move leaves the only copy of 2026.json at the new vault. A later move to that vault must keep the file.
func TestMoveKeepsLastCopyLeftByInterruptedMove(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		third := d.addVault("Third Vault")
		d.laptop.interruptMoveWhileCopying(d.newVault)

		d.laptop.mustRun("vault", "rm", "purchases", "--yes")
		d.laptop.mustRun("vault", "add", "purchases", "--class", "PurchasesAndSpendingHabit", "--provider", third.id)
		d.laptop.interruptMoveWhileCopying(d.newVault)

		d.phone.mustRun(d.moveArgs()...)
		d.phone.expectStdout("shoes", "vault", "get", "purchases/2026.json")
	})
}

// A move to a third vault is refused while the first move is unfinished. --abandon allows it, and keeps the old folder.
func TestUnfinishedMoveMustBeAbandonedBeforeNextMove(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.interruptAfterDeposit(d.moveArgs()...)
		on := []string{"strand", "move", "purchases", "--to", d.addVault("Third Vault").id, "--yes"}

		d.laptop.expectExit(program.ExitRefused, "add --abandon", on...)
		d.laptop.expectExit(program.ExitOK, "was left unchanged at Old Vault", append(on, "--abandon")...)
		d.phone.expectStdout("shoes", "vault", "get", "purchases/2026.json")
		d.expectFolders(d.oldVault, 1)
	})
}

// Once the holder has abandoned the old folder, neither repeating the move nor a later move may delete that folder.
func TestMoveDoesNotDeleteAbandonedFolder(t *testing.T) {
	withTwoDevices(t, func(d *twoDevices) {
		d.interruptAfterDeposit(d.moveArgs()...)
		d.oldVault.intercept(badGateway)
		d.laptop.mustRun(append(d.moveArgs(), "--abandon")...)

		d.oldVault.intercept(badGateway)
		d.laptop.expectExit(program.ExitOK, "", d.moveArgs()...)
		d.oldVault.intercept(nil) // back to normal service
		d.laptop.expectExit(program.ExitOK, "--finish", d.moveArgs()...)
		d.laptop.mustRun("strand", "move", "purchases", "--to", d.addVault("Third Vault").id, "--yes")
		d.expectFolders(d.oldVault, 1)
	})
}

// With --finish, a file that is missing at the new vault is copied again, and the command says so.
func TestMoveReportsFilesThatItCopiesAgain(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.useWebDAVUpstream(d.newVault)
		d.interruptAfterDeposit(d.moveArgs()...)
		d.laptop.mustRun("vault", "rm", "--yes", "purchases/2026.json")

		d.phone.expectExit(program.ExitOK, "no longer has purchases/2026.json", append(d.moveArgs(), "--finish")...)
		d.phone.expectStdout("shoes", "vault", "get", "purchases/2026.json")
	})
}

// The holder deletes a file at the new vault while the move is unfinished. The resumed move cannot tell whether that file was
// deleted or lost, so it stops until the holder decides.
func TestResumedMoveDoesNotResurrectDeletedFile(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		// Use an upstream, because a gate without one would remember the deletion for four days.
		d.useWebDAVUpstream(d.newVault)
		d.interruptAfterDeposit(d.moveArgs()...)
		d.laptop.mustRun("vault", "rm", "--yes", "purchases/2026.json")

		for _, p := range []*person{d.phone, d.phone, d.laptop} {
			p.expectExit(program.ExitRefused, "add --keep-deleted", append(d.moveArgs(), "--abandon")...)
		}
		d.expectFolders(d.oldVault, 1) // the old folder may hold the last copy

		d.phone.mustRun(append(d.moveArgs(), "--keep-deleted")...)
		d.phone.expectExit(program.ExitRefused, "not-found", "vault", "get", "purchases/2026.json")
		d.expectFolders(d.oldVault, 0)
	})
}

// A gate that lacks the feature "digests" responds with 500 both for a damaged file and for a storage outage. If every read
// fails, the move assumes an outage. If only one read fails, the move reports that file as damaged.
func TestMoveDistinguishesDamagedFileFromOutageWithoutDigests(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.oldVault.hideFeature(vault.FeatureDigests)

		d.laptop.upload("purchases/0-missing", "missing")
		failReads := func(name string) {
			d.oldVault.intercept(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
				if r.Method == http.MethodGet && strings.Contains(r.URL.Path, name) {
					w.WriteHeader(http.StatusInternalServerError)
					_, _ = w.Write([]byte(`{"type":"https://dcann.org/problems/internal","reason":"internal"}`))
					return
				}
				backend.ServeHTTP(w, r)
			})
		}

		d.laptop.mustRun("vault", "put", "purchases/2026-missing", d.laptop.file("sheet"))
		d.laptop.mustRun("vault", "rm", "--yes", "purchases/2026.json")
		failReads("missing") // this matches every file, and so simulates a storage outage
		d.laptop.expectExit(program.ExitUnavailable, "copy purchases/0-missing", append(d.moveArgs(), "--abandon")...)

		d.oldVault.intercept(nil)
		d.laptop.upload("purchases/2026.json", "shoes")
		failReads("0-missing")
		d.laptop.expectExit(program.ExitRefused, "missing at the old vault Old Vault: 0-missing.", d.moveArgs()...)
		d.expectShopReads(d.grant, "shoes")

		d.oldVault.intercept(nil) // the provider has restored the file
		d.laptop.mustRun(d.moveArgs()...)
		d.laptop.expectStdout("missing", "vault", "get", "purchases/0-missing")
	})
}

// Subtest n rolls the new vault back to just before the move's nth write. The loop ends after the last write.
func TestUndeleteRecoversFilesAfterRollbackAtAnyStep(t *testing.T) {
	t.Parallel()
	for n := int32(1); ; n++ {
		reached := false
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			inBubble(t, func(t *testing.T) { reached = checkUndeleteAfterRollback(t, n) })
		})
		if !reached {
			break
		}
	}
}

// The new vault is rolled back to a time before it received the file z. Repeating the finished move must copy z again.
func TestRepeatedMoveRestoresFilesThatNewVaultLost(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		snapshot, restore := d.withSnapshots(d.newVault)
		d.laptop.interruptMoveWhileCopying(d.newVault)
		snapshot()
		d.laptop.mustRun(d.moveArgs()...)
		restore()

		d.newVault.intercept(reportDataLoss)
		d.laptop.mustRun(d.moveArgs()...)
		d.phone.expectStdout("z", "vault", "get", "purchases/z")
	})
}

func TestMoveKeepsCopiesIfUpstreamLosesOriginals(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		first := d.addVault("First Vault")
		second := d.addVault("Second Vault")
		root := d.useWebDAVUpstream(first)
		p, _ := d.addHolder(first)
		p.upload("purchases/2026.json", "boots")
		p.interruptMoveWhileCopying(second)

		// The old vault's storage loses both files. tamperWithFiles deletes a file if the replacement is empty.
		d.tamperWithFiles(root, "boots", "")
		d.tamperWithFiles(root, "z", "")
		p.expectExit(program.ExitOK, "might be out of date", "strand", "move", "purchases", "--to", second.id, "--yes")
		p.expectStdout("boots", "vault", "get", "purchases/2026.json.conflict-40cafc18")
	})
}

func TestMoveSkipsDamagedFilesWithoutDeletingThem(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		first := d.addVault("First Vault")
		second := d.addVault("Second Vault")
		root := d.useBlobDirectory(first)
		p, _ := d.addHolder(first)
		large := strings.Repeat("large", 1<<19)
		for name, content := range map[string]string{"0-flipped": "flipped", "1-large": large, "2-missing": "missing"} {
			p.upload("purchases/"+name, content)
		}
		g := d.approve(p)

		// Corrupt a small and a large file, and delete a third.
		d.tamperWithFiles(root, "flipped", "flapped")
		d.tamperWithFiles(root, large, "L"+large[1:])
		d.tamperWithFiles(root, "missing", "")

		move := []string{"strand", "move", "purchases", "--to", second.id, "--yes"}
		p.expectExit(program.ExitRefused, "missing at the old vault First Vault: 0-flipped, 1-large, 2-missing.", move...)
		d.expectShopReads(g, "shoes")

		d.tamperWithFiles(root, "flapped", "flipped") // the provider restores one file
		p.expectExit(program.ExitOK, "left out of the move: 1-large, 2-missing", append(move, "--abandon")...)
		p.expectStdout("flipped", "vault", "get", "purchases/0-flipped")
		p.expectExit(program.ExitRefused, "no such file", "vault", "get", "purchases/1-large")
	})
}

func TestFailedSwitchToNewVaultLeavesStrandWritable(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newTwoDevices(t)
		d.newVault.intercept(func(w http.ResponseWriter, r *http.Request, backend http.Handler) {
			if isDisclosure(r) {
				badGateway(w, r, backend)
				return
			}
			backend.ServeHTTP(w, r)
		})

		d.laptop.expectExit(program.ExitUnavailable, "add --cancel", d.moveArgs()...)
		d.phone.upload("purchases/new", "new")
	})
}

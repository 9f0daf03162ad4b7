package clitest

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry/vault"
)

// In the twoDevices fixture, a holder with a laptop and a phone has "shoes" in purchases/2026.json at d.oldVault. Corner Shop may
// read that file under d.grant. The tests use these helpers:
//   - d.moveArgs() returns the command line that moves the strand to d.newVault.
//   - addHolder creates a holder with the same file.
//   - expectShopReads takes the content that the shop must get, or the expected error reason.

func TestMoveCanBeFinishedOnSecondDevice(t *testing.T) {
	withTwoDevices(t, func(d *twoDevices) {
		d.laptop.upload("purchases/deleted", "old")
		d.laptop.mustRun("vault", "rm", "purchases/deleted")
		d.newVault.beforeRequest(http.MethodPut, "/2026.json", func() { d.phone.upload("purchases/during", "phone") })

		// The laptop's move stops after the passport has been pointed to the new vault. The phone can finish the move, but cannot
		// cancel it.
		d.interruptAfterDeposit(d.moveArgs()...)

		d.phone.expectStdoutContains("leaving", "strand", "move", "--list")
		d.phone.expectExit(program.ExitRefused, "cannot be cancelled", "strand", "move", "purchases", "--cancel")

		d.phone.expectExit(program.ExitRefused, "is not finished", "strand", "move", "purchases", "--to", d.oldVault.id)
		d.phone.expectExit(program.ExitOK, "1 grant went along", d.moveArgs()...)
		d.expectShopReads(d.grant, "shoes")
		d.phone.expectStdout("phone", "vault", "get", "purchases/during")
		d.laptop.expectStdout("", "strand", "move", "--list")

		// Deleted versions are still available after the move.
		d.phone.expectStdoutContains("purchases/deleted", "vault", "ls", "--deleted", "purchases")
		d.phone.mustRun("vault", "undelete", "purchases")
		d.laptop.expectStdout("old", "vault", "get", "purchases/deleted")
		d.expectFolders(d.oldVault, 0)
	})
}

// A gate in front of a WebDAV server keeps no deleted files. Each command that deletes files at such a gate must warn about that.
func TestDeletionPrintsWarningIfVaultHasNoTrash(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		first := d.addVault("First Vault")
		second := d.addVault("Second Vault")
		root := d.useWebDAVUpstream(first)
		p, _ := d.addHolder(first)
		p.upload("purchases/a", "a")
		put := []string{"vault", "put", "purchases/a", p.writeFile("other", "other")}
		p.expectExit(program.ExitUsage, "overwrites 1 file, starting with purchases/a", put...)
		p.mustRun(append(put, "--yes")...)
		p.expectExit(program.ExitUsage, "keeps no deleted files", "vault", "rm", "purchases/a")
		p.expectExit(program.ExitOK, "keeps no deleted files", "vault", "rm", "--yes", "purchases/a")
		p.expectExit(program.ExitRefused, "keeps no deleted files", "vault", "undelete", "purchases")
		p.expectExit(program.ExitUsage, "keeps no deleted files", "vault", "rm", "purchases")

		// The move deletes the old folder only with --yes.
		for _, step := range []struct {
			wantText, yes string
			left          int
		}{
			{wantText: "To delete it: dcann strand move --yes", yes: "--yes=false", left: 1},
			{wantText: "cannot be brought back", yes: "--yes", left: 0},
		} {
			p.expectExit(program.ExitOK, step.wantText, "strand", "move", "purchases", "--to", second.id, step.yes)
			if left, _ := filepath.Glob(root + "/s/*/2026.json"); len(left) != step.left {
				t.Errorf("after %s, the upstream has %v: expected %d files", step.yes, left, step.left)
			}
		}
		p.expectStdout("shoes", "vault", "get", "purchases/2026.json")
	})
}

func TestMoveIsRefusedIfEitherGateLacksMoveSupport(t *testing.T) {
	withTwoDevices(t, func(d *twoDevices) {
		for _, v := range []*testVault{d.oldVault, d.newVault} {
			v.hideFeature(vault.FeatureMoves)
			d.laptop.expectExit(program.ExitRefused, "does not support moves", d.moveArgs()...)
			v.hideFeature("")
		}
		d.expectFolders(d.newVault, 0)
		d.phone.upload("purchases/later", "still writable")
	})
}

// The upstream lists a file or a directory, but always responds with 404 for it. The move must fail with an error that names the
// path. With --abandon, the move skips the path.
func TestUnreadablePathBlocksMoveUnlessAbandoned(t *testing.T) {
	for unserved, wantText := range map[string]string{
		"/2025/":       "cannot list all of purchases/2025/",
		"/2025/a.json": "damaged or missing at the old vault First Vault: 2025/a.json",
	} {
		t.Run(unserved, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				d := newDeployment(t)
				first := d.addVault("First Vault")
				var broken atomic.Bool
				root := d.useUpstream(first, func(w http.ResponseWriter, r *http.Request, dav http.Handler) {
					if broken.Load() && r.Method != http.MethodDelete && strings.HasSuffix(r.URL.Path, unserved) {
						dav = http.NotFoundHandler()
					}
					dav.ServeHTTP(w, r)
				})
				p, _ := d.addHolder(first)
				p.upload("purchases/2025/a.json", "old")
				broken.Store(true)

				move := []string{"strand", "move", "purchases", "--to", d.addVault("Second Vault").id, "--yes"}
				p.expectExit(program.ExitRefused, wantText, move...)
				expectFilesAtUpstream(t, root, 2)
				p.expectExit(program.ExitOK, "stays in the storage of First Vault", append(move, "--abandon")...)
				expectFilesAtUpstream(t, root, 1)
				p.expectStdout("shoes", "vault", "get", "purchases/2026.json")
			})
		})
	}
}

// A cancelled move deletes the files that it copied. It must not delete directories, because they may hold files that the
// upstream does not list.
func TestCancelledMoveDoesNotDeleteUpstreamDirectories(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		d := newDeployment(t)
		second := d.addVault("Second Vault")
		root := d.useUpstream(second, func(w http.ResponseWriter, r *http.Request, dav http.Handler) {
			if r.Method == http.MethodDelete && strings.HasSuffix(r.URL.Path, "/") && !strings.Contains(r.URL.Path, "scratch") {
				t.Errorf("the gate has deleted the folder %s", r.URL.Path)
			}
			dav.ServeHTTP(w, r)
		})
		p, _ := d.addHolder(d.addVault("First Vault"))
		p.interruptMoveWhileCopying(second)
		expectFilesAtUpstream(t, root, 1)
		p.mustRun("strand", "move", "purchases", "--cancel")
		expectFilesAtUpstream(t, root, 0)
	})
}

func expectFilesAtUpstream(t *testing.T, root string, want int) {
	t.Helper()
	var files []string
	err := filepath.WalkDir(root, func(path string, entry os.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			files = append(files, path)
		}
		return err
	})
	if err != nil || len(files) != want {
		t.Errorf("the upstream has %q (%v): expected %d files", files, err, want)
	}
}

func TestGrantToSuspendedCompanyBlocksStrandMove(t *testing.T) {
	withTwoDevices(t, func(d *twoDevices) {
		d.setStatus(d.shop.ID, "suspended")
		d.laptop.expectExit(program.ExitRefused, "first end it: dcann grant revoke "+string(d.grant.name), d.moveArgs()...)
		d.expectFolders(d.newVault, 0)

		// If the company's accreditation is permanently revoked, its grant does not block the move. The move ends that grant.
		d.setStatus(d.shop.ID, "revoked")
		d.phone.expectExit(program.ExitOK, "it ends with the move", d.moveArgs()...)
		d.phone.expectGrants("revoked")
	})
}

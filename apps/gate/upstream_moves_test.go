package gate_test

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// An upstream with a harmless quirk must still pass "dcann gate check", a move and an erasure. The check must report the quirk.
func TestHarmlessUpstreamQuirksAreTolerated(t *testing.T) {
	t.Parallel()
	for quirk, note := range map[string]string{
		refusesPercent: `"5% more.txt"`,
		storesNFD:      `"caf\u00e9"`,
		lowersCase:     `it stores "Case" as "case"`,
		bareColons:     "",
		bareETags:      "lack quotes",
	} {
		t.Run(quirk, func(t *testing.T) {
			gatetest.RunInSynctest(t, func(t *testing.T) {
				server := &contractServer{mistake: quirk, files: map[string]string{}}
				s := newUpstreamScene(t, server)
				var notes string
				for _, finding := range s.vault.Config.Upstream.RunCompatibilityChecks(t.Context()) {
					s.noError(finding.Err)
					notes += finding.Quirk
				}
				s.contains(notes, note)
				s.notContains(notes, "MOVE")

				server.with(func() {
					for _, name := range []string{"a:b", "12:30.txt", "c:/d"} {
						server.files["/"+s.path+"/"+name] = "x"
					}
				})
				s.equal("copied files", must(s.moveAway()), 4)
				s.noError(errOf(s.vault.Gate.CustomerManager().Erase(t.Context(), s.alice.ID)))
				s.equal("files", server.count("/"), 0)
			})
		})
	}
}

// A wallet echoes the ETag that it received in If-Match, even if the ETag has a proxy's "-gzip" suffix or lacks quotes.
func TestConditionalWriteAcceptsUnquotedOrGzipETag(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		gzipped := func(etag string) string { return strings.TrimSuffix(etag, `"`) + `-gzip"` }
		for _, c := range []struct {
			*scene
			spell func(etag string) string
		}{
			{newScene(t, nil), gzipped},
			{newUpstreamScene(t, webDAV(t.TempDir())), gzipped},
			{newUpstreamScene(t, &contractServer{mistake: bareETags, files: map[string]string{}}), strings.Clone},
		} {
			read, _ := c.send(c.holder(), "GET", c.path+"/a.txt", "")
			etag := c.spell(read.Header.Get("Etag"))
			for _, want := range []int{http.StatusNoContent, http.StatusPreconditionFailed} {
				written, _ := c.send(c.holder(), "PUT", c.path+"/a.txt", "changed", "If-Match", etag)
				c.equal("status with "+etag, written.StatusCode, want)
			}
		}
	})
}

func TestMoveCannotFinishWhileUncopiedFilesRemain(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s, server := newContractScene(t, "", true)
		ctx := t.Context()
		end := func(as *vault.Session, copied vault.Copied, names ...string) error {
			return as.DeleteMoved(ctx, "purchases", s.path, names, copied)
		}
		s.wantReason(grant.NotYours, end(s.NewPassport().SessionAt(s.vault), vault.CopiedAll, "a.txt"))
		for _, name := range []string{"2026/", "../other", ""} {
			s.wantReason(vault.Invalid, end(s.holder(), vault.CopiedAll, name))
		}
		s.wantReason(vault.Precondition, end(s.holder(), vault.CopiedAll, "a.txt"))
		s.equal("places", len(must(s.holder().Places(ctx))), 1)

		s.noError(end(s.holder(), vault.CopiedSome, "a#b"))
		s.noError(end(s.holder(), vault.CopiedAll))                 // a retry
		s.noError(s.holder().DeletePlace(ctx, "purchases", s.path)) // a 0.21.0 wallet retries with this call
		s.equal("places", len(must(s.holder().Places(ctx))), 0)
		s.equal("files", server.count("/"), aliceFiles("")-2)
	})
}

// A folder that may still hold files after a move stays reserved for its former customer, even if the operator tries to unassign
// it.
func TestFolderWithLeftoverFilesCannotBeUnassigned(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		server := &contractServer{mistake: hidesDotFiles, recursive: true, files: map[string]string{}}
		s := newJournalScene(t, upstreamOf(t, server))
		server.with(func() { server.files["/"+s.path+"/.hidden"] = "x" })
		must(s.moveAway())

		s.errorIs(s.vault.Gate.UnassignFolder(t.Context(), s.path), vault.Conflict)
		_, err := s.vault.Gate.AssignFolder(t.Context(), s.NewPassport().ID, "purchases", s.path)
		s.equal("the folder is reserved", errors.Is(err, vault.Conflict) && strings.Contains(err.Error(), "earlier customer"), true)
	})
}

func TestRollbackDoesNotReleaseFolderWithLeftoverFiles(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		server := &contractServer{mistake: hidesDotFiles, recursive: true, files: map[string]string{}}
		s := newJournalScene(t, upstreamOf(t, server))
		ctx := t.Context()
		server.with(func() { server.files["/"+s.path+"/.hidden"] = "x" })
		rollBack := s.snapshot()
		must(s.moveAway())
		rollBack(withReconnect)
		s.checkForRollback()

		s.AdvanceClock(30 * 24 * time.Hour)
		s.noError(s.vault.Gate.RunMaintenance(ctx))
		s.equal("orphans", fmt.Sprint(must(s.vault.Gate.FindOrphanedData(ctx, ""))), "[]")
		_, err := s.vault.Gate.AssignFolder(ctx, s.NewPassport().ID, "purchases", s.path)
		s.equal("the folder is reserved", errors.Is(err, vault.Conflict) && strings.Contains(err.Error(), "earlier customer"), true)
		s.equal("files", server.count("/"), 1)

		// The folder can still be assigned to its former customer.
		must(s.vault.Gate.AssignFolder(ctx, s.alice.ID, "purchases", s.path))
		s.noError(s.holder().DeletePlace(ctx, "purchases", s.path))
		s.equal("files after the deletion", server.count("/"), 0)
	})
}

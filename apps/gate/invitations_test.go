package gate_test

import (
	"bytes"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
)

// foldersWithFile returns a directory with the given folders. Each contains old.txt, whose content is the folder's name.
func foldersWithFile(t testing.TB, folders ...string) string {
	root := t.TempDir()
	for _, folder := range folders {
		dir := filepath.Join(root, folder)
		if err := errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(filepath.Join(dir, "old.txt"), []byte(folder), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	return root
}

func newFolderScene(t *testing.T, folders ...string) *journalScene {
	return newJournalScene(t, upstreamOf(t, webDAV(foldersWithFile(t, folders...))))
}

func requestFor(account string, folders ...string) gate.InvitationRequest {
	r := gate.InvitationRequest{Profile: gate.Profile{Label: account}}
	for _, folder := range folders {
		r.Folders = append(r.Folders, gate.InvitedFolder{Path: folder, Class: []string{"PersonalDocuments"}})
	}
	return r
}

// inviteList sends the requests as one batch, with a new run ID.
func (s *scene) inviteList(requests ...gate.InvitationRequest) []gate.InvitationResult {
	batch := gate.InvitationBatch{Requests: requests, Valid: day, Run: rows.RandomName()}
	return must(s.vault.Gate.CustomerManager().IssueInvitations(s.Context(), batch))
}

func (s *scene) inviteTo(account string, folders ...string) gate.InvitationResult {
	s.Helper()
	invited := s.inviteList(requestFor(account, folders...))[0]
	s.noError(invited.Refusal)
	return invited
}

func (s *scene) redeem(p gatetest.Passport, code string, taken ...string) ([]vault.InvitedPlace, error) {
	return p.SessionAt(s.vault).Redeem(s.Context(), vault.Redemption{Invitation: code, Taken: taken})
}

func TestInvitationBatchRejectsOnlyInvalidRequests(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFolderScene(t, "a/1/x", "a/10", "a/2/x", "a/3", "b/1")
		must(s.vault.Gate.AssignFolder(t.Context(), s.alice.ID, "mail", "b/1"))
		noClass := requestFor("no class", "a/3")
		noClass.Folders[0].Class = nil
		wrongClass := requestFor("wrong class", "a/3")
		wrongClass.Folders[0].Class = []string{"Nonsense"}

		list := []struct {
			request gate.InvitationRequest
			refusal string
		}{
			{requestFor("1", "a/1"), ""},
			{requestFor("10", "/a/10/"), ""},
			{requestFor("no folder"), ""},
			{requestFor("1", "a/1"), "repeated from an earlier row"},
			{requestFor("repeated", "a/1"), "a/1 is already in the invitation"},
			{requestFor("inside", "a/1/x"), "overlaps with a/1,"},
			{requestFor("around", "a"), "overlaps with a/1,"},
			{requestFor("nested in itself", "a/2/x", "a/2"), "repeats or overlaps with a/2/x"},
			{requestFor("assigned", "b"), "overlaps with another strand's folder"},
			{requestFor("mistyped", "a/3", "a/4"), "has no folder a/4"},
			{requestFor("outside", "../a"), "expected 1 to 4 folder names"},
			{requestFor("two\nlines", "a/3"), "expected one line"},
			{noClass, "needs a class"},
			{wrongClass, "there is no such"},
			{requestFor("3", "a/3", "a/2"), ""}, // the rejected requests above have not reserved their folders
		}
		var requests []gate.InvitationRequest
		for _, row := range list {
			requests = append(requests, row.request)
		}

		for run := range 2 {
			for i, result := range s.inviteList(requests...) {
				if want := list[i].refusal; want != "" {
					s.equal("a refused row has no code", result.Code == "" && result.Refusal != nil, true)
					s.contains(result.Refusal.Error(), want)
					continue
				}
				s.noError(result.Refusal)
				s.equal("only the first run gives a code", result.Code != "", run == 0)
			}
			s.equal("invitations", len(s.invitations()), 4)
		}
		s.contains(s.inviteList(requestFor("1", "a/1/x"))[0].Refusal.Error(), "with other folders")
	})
}

func TestFolderIsReleasedWhenItsInvitationEnds(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFolderScene(t, "a/1")
		cancelled := s.inviteTo("anna", "a/1")
		s.wantReason(vault.Conflict, errOf(s.vault.Gate.AssignFolder(t.Context(), s.alice.ID, "mail", "a")))
		s.noError(s.vault.Gate.CustomerManager().CancelInvitation(t.Context(), cancelled.ID))

		expired := s.inviteTo("anna", "a/1")
		s.AdvanceClock(day)
		s.ExpireCaches()
		valid := s.inviteTo("anna", "a/1")
		s.noError(s.vault.Gate.CustomerManager().CancelInvitation(t.Context(), expired.ID))
		s.wantReason(vault.Conflict, s.inviteList(requestFor("bob", "a/1"))[0].Refusal)

		s.wantReason(vault.InvitationNeeded, errOf(s.redeem(s.alice, cancelled.Code)))
		s.wantReason(vault.InvitationNeeded, errOf(s.redeem(s.alice, expired.Code)))
		s.noError(errOf(s.redeem(s.alice, valid.Code)))
		s.equal("the code of a rerun", s.inviteTo("anna", "a/1").Code, "")
	})
}

func TestRecoveringInvitationCodesIssuesNoNewOnes(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFolderScene(t, "a/1", "a/2")
		issued, lost := requestFor("1", "a/1"), requestFor("2", "a/2")
		issued.Secret, lost.Secret = rows.RandomName(), rows.RandomName()
		code := s.inviteList(issued)[0].Code

		batch := gate.InvitationBatch{Requests: []gate.InvitationRequest{issued, lost}, Valid: day, Recover: true}
		results := must(s.vault.Gate.CustomerManager().IssueInvitations(t.Context(), batch))
		s.equal("the issued code", results[0].Code, code)
		s.equal("the other code", results[1].Code, "")
		s.equal("invitations", len(s.invitations()), 1)

		lost.Secret = issued.Secret
		s.wantReason(vault.Conflict, s.inviteList(lost)[0].Refusal)
	})
}

func TestRedeemedInvitationGivesAccessToExistingFiles(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		folders := []string{"a/1", "anna@example.org"}
		s := newFolderScene(t, folders...)
		customers := s.vault.Gate.CustomerManager()
		s.noError(customers.UpdateProfile(t.Context(), s.alice.ID, func(p *gate.Profile) { p.Plan = "plus" }))
		code := s.inviteTo("Anna Berg", folders...).Code

		// Alice is already a customer, and her passport already uses the strand id "files".
		places := must(s.redeem(s.alice, code, "files"))
		s.equal("ids", places[0].ID+" "+places[1].ID, "files-2 files-3")
		s.equal("profile", s.customer().Profile, gate.Profile{Label: "Anna Berg", Plan: "plus"})
		for i, p := range places {
			s.path = s.alice.AddStrand(s.vault, p.ID, registry.Granted, p.Class...).Strand.Path
			s.equal("the old file", must(s.get(s.holder(), "old.txt")), folders[i])
		}
		s.notContains(s.path, "anna")

		// Only Alice can redeem the code again, and her second redemption does not undo the provider's later changes.
		s.wantReason(vault.InvitationNeeded, errOf(s.redeem(s.NewPassport(), code)))
		s.noError(s.vault.Gate.UnassignFolder(t.Context(), "a/1"))
		again := must(s.redeem(s.alice, code, "files", "files-3"))
		s.equal("the remaining place", len(again) == 1 && again[0].ID == "files-3", true)

		must(customers.Erase(t.Context(), s.alice.ID))
		s.noError(s.vault.Gate.RunMaintenance(t.Context()))
		for _, trace := range []string{"anna@", "Anna Berg", rows.HashedAlias("account", "Anna Berg")} {
			s.equal("rows with "+trace, rowsWith(s.rows, trace), "")
		}
	})
}

// When a 0.21.0 wallet creates a folder, it sends along any invitation code that it has. If that invitation names existing
// folders, the gate must reject the request, even if invitations are optional.
func TestFolderCreationRejectsInvitationToExistingFolders(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFolderScene(t, "a/1")
		code := s.inviteTo("anna", "a/1").Code
		bob := s.NewPassport()
		for _, session := range []*vault.Session{s.holder(), bob.SessionAt(s.vault)} {
			for _, id := range []string{"purchases", "new"} {
				answer, text := s.send(session, http.MethodPut, vault.PathPlaces+id, `{"invitation":"`+code+`"}`,
					"Content-Type", "application/json")
				s.equal("status", answer.StatusCode, http.StatusBadRequest)
				s.contains(text, "dcann vault join")
			}
		}

		// A 0.21.0 gate decodes an invitation row as a time. Decoding this row must fail, so that the older gate rejects the
		// request.
		s.contains(errOf(rows.ReadPage[int64](t.Context(), rows.NewStore(s.rows), rows.PrefixInvitation, "", 1)).Error(), "damaged")

		// A current wallet does not send the code to a different vault.
		other := s.NewVault(nil)
		session := bob.SessionAt(other)
		other.SetHandler(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("another vault has got a request") }))
		s.wantReason(vault.Invalid, errOf(session.Place(t.Context(), "new", code)))
		s.noError(errOf(s.redeem(bob, code)))
	})
}

func TestInvitationRemainsUnusedIfQuotaIsExceeded(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFolderScene(t, "a/1", "a/2")
		s.restart(func(c *gate.Config) { c.Limits.Places = 2 })
		code := s.inviteTo("anna", "a/1", "a/2").Code
		s.wantReason(vault.Quota, errOf(s.redeem(s.alice, code)))
		s.equal("places", len(must(s.redeem(s.NewPassport(), code))), 2)
	})
}

func TestInvitationIsRedeemedOnceAcrossTwoGates(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFolderScene(t, "a/1")
		first := s.vault.Gate
		s.roundRobin([2]*gate.Gate{first, s.start("b")})
		checkCodeWorksOnce(s.scene, "a/1")
	})
}

// checkCodeWorksOnce concurrently requests several invitations, each for a different account but the same folder. Exactly one
// request must succeed. Several passports then try to redeem that invitation's code at the same time, and exactly one must
// succeed.
func checkCodeWorksOnce(s *scene, folder string) {
	var all sync.WaitGroup
	codes := make(chan string, 8)
	var sessions []*vault.Session
	for range cap(codes) {
		sessions = append(sessions, s.signedIn(s.NewPassport().SessionAt(s.vault)))
	}
	for range cap(codes) {
		all.Go(func() {
			if invited := s.inviteList(requestFor(rows.RandomName(), folder))[0]; invited.Refusal == nil {
				codes <- invited.Code
			}
		})
	}
	all.Wait()
	s.equal("invitations", len(codes), 1)

	request := vault.Redemption{Invitation: <-codes}
	var redeemed atomic.Int32
	for _, session := range sessions {
		all.Go(func() {
			if _, err := session.Redeem(s.Context(), request); err == nil {
				redeemed.Add(1)
			} else if !errors.Is(err, vault.InvitationNeeded) {
				s.Errorf("got the error %v, want %q", err, vault.InvitationNeeded)
			}
		})
	}
	all.Wait()
	s.equal("redemptions", redeemed.Load(), int32(1))
}

func TestInvitationCannotBeReusedAfterRollbackOrRestore(t *testing.T) {
	for _, loss := range []string{"rollback", "restore", "restore without journal"} {
		t.Run(loss, func(t *testing.T) {
			gatetest.RunInSynctest(t, func(t *testing.T) { testUsedCodeAfter(t, loss) })
		})
	}
}

func testUsedCodeAfter(t *testing.T, loss string) {
	ctx := t.Context()
	s := newFolderScene(t, "a/0", "a/1", "a/2")
	s.restart(func(c *gate.Config) { c.Invitations = true })
	early, used, open := s.inviteTo("0", "a/0"), s.inviteTo("1", "a/1"), s.inviteTo("2", "a/2")
	plain := s.inviteFor(day)
	must(s.redeem(s.alice, early.Code))

	var backup bytes.Buffer
	s.noError(s.vault.Gate.WriteBackup(ctx, &backup, true))
	rollBack := s.snapshot()
	must(s.redeem(s.NewPassport(), used.Code))
	must(s.NewPassport().SessionAt(s.vault).Place(ctx, "a", plain))

	if loss == "rollback" {
		rollBack(withReconnect)
		s.checkForRollback()
	} else {
		s.noError(s.vault.Gate.Close())
		var journals []string
		if loss == "restore" {
			journals = append(journals, string(must(os.ReadFile(s.vault.Config.Revocations))))
		} else {
			s.vault.Config.Revocations = filepath.Join(t.TempDir(), "new")
		}
		s.vault.Config.Rows = nil
		s.CreateMissingStores(&s.vault.Config)
		must((&backupScene{scene: s.scene}).restore(backup.Bytes(), journals...))
		s.AdvanceClock(3 * time.Second)
	}
	s.ExpireCaches()

	thief := s.NewPassport()
	s.wantReason(vault.InvitationNeeded, errOf(s.redeem(thief, used.Code)))
	s.equal("the redemption in the backup", must(s.vault.Gate.CustomerManager().InvitationRedeemer(ctx, early.ID)), s.alice.ID)

	if loss == "restore without journal" { // the gate cannot know which codes were used, so all must be reissued
		s.wantReason(vault.InvitationNeeded, errOf(s.redeem(thief, open.Code)))
		open = s.inviteTo("2", "a/2")
	} else {
		s.wantReason(vault.InvitationNeeded, errOf(thief.SessionAt(s.vault).Place(ctx, "a", plain)))

		// The folder stays reserved for its passport, until the provider releases it for a new code.
		s.wantReason(vault.Conflict, s.inviteList(requestFor("1", "a/1"))[0].Refusal)
		s.noError(s.vault.Gate.UnassignFolder(ctx, "a/1"))
		s.noError(errOf(s.redeem(s.NewPassport(), s.inviteTo("1", "a/1").Code)))
	}
	s.noError(errOf(s.redeem(s.NewPassport(), open.Code)))
}

func TestRedemptionAfterRollbackWaitsForAllJournals(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFolderScene(t, "a/1", "a/2")
		used, open := s.inviteTo("1", "a/1"), s.inviteTo("2", "a/2")
		first := s.vault.Gate
		second := s.start("b")
		s.checkForRollback()
		rollBack := s.snapshot()

		// Only the second gate's journal records the redemption, and that gate is down after the rollback.
		must(s.redeem(s.NewPassport(), used.Code))
		s.noError(second.Close())
		s.routeTo(first)
		s.noError(s.put("b.txt", "lost"))
		rollBack(withReconnect)
		s.checkForRollback()
		s.ExpireCaches()
		thief := s.NewPassport()
		s.wantReason(vault.Unavailable, errOf(s.redeem(thief, used.Code)))

		s.start("b")
		s.checkForRollback()
		s.wantReason(vault.InvitationNeeded, errOf(s.redeem(thief, used.Code)))
		s.noError(errOf(s.redeem(s.NewPassport(), open.Code)))
	})
}

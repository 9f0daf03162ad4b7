package gate_test

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
)

// claimScene has a gate, an upstream with an existing folder, and Carol, who is not yet a customer. The upstream omits one of the
// folder's files from listings, so that file is left behind when Carol moves to another vault.
type claimScene struct {
	*backupScene
	server *contractServer
	folder string
	carol  gatetest.Passport
	saved  bytes.Buffer // the last backup made by backUp
}

// withEachFolder runs a test twice: with a folder name that is a valid strand path, and with one that is not.
func withEachFolder(t *testing.T, test func(*claimScene)) {
	for _, folder := range []string{"accounts/4711", "carol@example.org"} {
		t.Run(filepath.Base(folder), func(t *testing.T) {
			gatetest.RunInSynctest(t, func(t *testing.T) {
				server := &contractServer{mistake: hidesDotFiles, recursive: true,
					files: map[string]string{"/" + folder + "/.hidden": "x", "/" + folder + "/old.txt": "x", "/accounts/1/a": "x"}}
				s := &claimScene{server: server, folder: folder, backupScene: &backupScene{scene: newScene(t, func(c *gate.Config) {
					c.Upstream = upstreamOf(t, server)
					c.Revocations = filepath.Join(t.TempDir(), "revocations")
				})}}
				s.carol = s.NewPassport()
				test(s)
			})
		})
	}
}

func (s *claimScene) assign(p gatetest.Passport, folder string) error {
	return errOf(s.vault.Gate.AssignFolder(s.Context(), p.ID, "mail", folder))
}

func (s *claimScene) carolMovesAway() {
	path := must(s.vault.Gate.AssignFolder(s.Context(), s.carol.ID, "mail", s.folder)).Path
	s.noError(s.carol.SessionAt(s.vault).DeleteMoved(s.Context(), "mail", path, []string{"old.txt"}, vault.CopiedAll))
}

func (s *claimScene) erase(id registry.ID) error {
	return errOf(s.vault.Gate.CustomerManager().Erase(s.Context(), id))
}

func (s *claimScene) filesLeft() int { return s.server.count("/" + s.folder + "/") }

func (s *claimScene) backUp() {
	s.saved.Reset()
	s.noError(s.vault.Gate.WriteBackup(s.Context(), &s.saved, true))
}

func (s *claimScene) journalText() string {
	return string(must(os.ReadFile(s.vault.Config.Revocations)))
}

// restoreWith restores the backup as if on a new machine, replays the given journals, and promotes the gate.
func (s *claimScene) restoreWith(journals ...string) {
	s.noError(s.vault.Gate.Close())
	s.AdvanceClock(time.Minute)
	s.vault.Config.Rows = nil
	s.vault.Config.Revocations = filepath.Join(s.TempDir(), "revocations")
	s.CreateMissingStores(&s.vault.Config)
	must(s.restore(s.saved.Bytes(), journals...))
	s.noError(s.vault.Gate.PromoteRestoredStore(s.Context()))
	s.AdvanceClock(time.Minute)
	s.ExpireCaches()
}

// wantReserved expects that the folder, its parent and a subfolder cannot be assigned to another passport.
func (s *claimScene) wantReserved() {
	s.Helper()
	parent, _, _ := strings.Cut(s.folder, "/")
	for _, folder := range []string{s.folder, parent, s.folder + "/inside"} {
		err := s.assign(s.NewPassport(), folder)
		s.wantReason(vault.Conflict, err)
		s.contains(err.Error(), gate.PassportAlias(s.carol.ID))
	}
}

func TestRestoreKeepsAssignmentThatIsNewerThanBackup(t *testing.T) {
	for _, moved := range []bool{false, true} {
		t.Run(fmt.Sprint("moved ", moved), func(t *testing.T) {
			withEachFolder(t, func(s *claimScene) {
				s.backUp()
				s.noError(s.assign(s.carol, s.folder))
				if moved {
					s.carolMovesAway()
				}
				s.carol.AddStrand(s.vault, "photos", registry.Granted, gatetest.Purchases) // a folder that the gate creates
				journal := s.journalText()
				s.notContains(journal, filepath.Base(s.folder)+" ")
				s.notContains(journal, string(s.carol.ID))

				s.restoreWith(journal)
				s.wantReserved()
				s.noError(s.assign(s.NewPassport(), "accounts/1"))
				s.contains(fmt.Sprint(must(s.vault.Gate.FindOrphanedData(s.Context(), s.carol.ID))), "{"+s.folder+" true}")
				if moved {
					s.wantReason(vault.Conflict, s.vault.Gate.UnassignFolder(s.Context(), s.folder))
				} else {
					advice := s.assign(s.NewPassport(), s.folder).Error()
					s.contains(advice, "gate place add")
					s.notContains(advice, "customer erase")
				}

				s.equal("the customer is known", must(s.vault.Gate.CustomerManager().Erase(s.Context(), s.carol.ID)), true)
				s.equal("files", s.filesLeft(), 0)
				s.equal("files in created folders", s.server.count("/s/"), 1) // only Alice's file remains
				s.equal("the neighbour's files", s.server.count("/accounts/1/"), 1)

				// The erasure has released the folder, whichever journal is replayed first.
				s.restoreWith(s.journalText(), journal)
				s.noError(s.assign(s.NewPassport(), s.folder))
			})
		})
	}
}

func TestEraseDeletesFolderAssignedAfterBackup(t *testing.T) {
	withEachFolder(t, func(s *claimScene) {
		s.backUp()
		s.noError(s.assign(s.alice, s.folder))
		s.restoreWith(s.journalText())
		s.noError(s.erase(s.alice.ID))
		s.equal("files of others", s.server.count("/"), 1)
	})
}

func TestLostFolderAssignmentCanBeRepaired(t *testing.T) {
	withEachFolder(t, func(s *claimScene) {
		s.backUp()
		s.noError(s.assign(s.carol, s.folder))
		journal := s.journalText()

		s.restoreWith(journal)
		s.noError(s.assign(s.carol, s.folder))
		s.equal("orphans", len(must(s.vault.Gate.FindOrphanedData(s.Context(), s.carol.ID))), 0)

		s.restoreWith(journal)
		s.noError(s.vault.Gate.UnassignFolder(s.Context(), s.folder))
		s.wantReason(vault.NotFound, s.vault.Gate.UnassignFolder(s.Context(), s.folder))
		s.noError(s.erase(s.carol.ID))
		s.equal("files", s.filesLeft(), 2)
		s.noError(s.assign(s.alice, s.folder))
	})
}

func TestUnassignedFolderCanBeReassignedAfterRestore(t *testing.T) {
	withEachFolder(t, func(s *claimScene) {
		s.backUp()
		s.noError(s.assign(s.carol, s.folder))
		s.noError(s.vault.Gate.UnassignFolder(s.Context(), s.folder))
		lines := strings.Split(s.journalText(), "\n")
		slices.Reverse(lines[1:])

		s.restoreWith(strings.Join(lines, "\n"))
		s.noError(s.erase(s.carol.ID))
		s.equal("files", s.filesLeft(), 2)
		s.noError(s.assign(s.alice, s.folder))
	})
}

// The machine is lost after the erasure has reached the journal, but before the upstream has deleted the folder.
func TestHalfErasedFolderCannotBeReassignedAfterRestore(t *testing.T) {
	withEachFolder(t, func(s *claimScene) {
		s.carolMovesAway()
		s.backUp()
		s.server.with(func() {
			s.server.refuses = func(method, path string) int {
				if method == "DELETE" && strings.HasPrefix(path, "/"+s.folder) {
					return http.StatusInternalServerError
				}
				return 0
			}
		})
		s.errorIs(s.erase(s.carol.ID), vault.UpstreamFailed)

		s.restoreWith(s.journalText())
		s.server.with(func() { s.server.refuses = nil })
		s.wantReserved()
		s.noError(s.erase(s.carol.ID))
		s.equal("files", s.filesLeft(), 0)
		s.noError(s.assign(s.alice, s.folder))
	})
}

func TestEraseWarnsIfUpstreamCannotListFiles(t *testing.T) {
	withEachFolder(t, func(s *claimScene) {
		s.backUp()
		s.carolMovesAway()
		s.restoreWith(s.journalText())
		s.server.with(func() {
			s.server.refuses = func(method, path string) int {
				if method == "GET" && path == "/" {
					return http.StatusForbidden
				}
				return 0
			}
		})

		s.errorIs(s.erase(s.carol.ID), gate.ErrFilesMayRemainUpstream)
		s.wantReserved()
		s.equal("confirmed folders", len(must(s.vault.Gate.CustomerManager().ConfirmUpstreamFoldersDeleted(s.Context(), s.carol.ID))), 1)
		s.noError(s.erase(s.carol.ID))
		s.noError(s.assign(s.alice, s.folder))
	})
}

// Carol's folder is unassigned after the backup, and only the journal records that. Without the journal, erasing Carol must not
// delete the folder.
func TestEraseKeepsFolderIfOwnerIsUncertain(t *testing.T) {
	withEachFolder(t, func(s *claimScene) {
		s.noError(s.assign(s.carol, s.folder))
		s.backUp()
		s.noError(s.vault.Gate.UnassignFolder(s.Context(), s.folder))
		s.restoreWith()

		for range 2 {
			err := s.erase(s.carol.ID)
			s.errorIs(err, gate.ErrFilesMayRemainUpstream)
			s.contains(err.Error(), s.folder+"/")
			s.equal("files", s.filesLeft(), 2)
		}
		s.wantReason(vault.NotFound, errOf(s.vault.Gate.CustomerManager().Get(s.Context(), s.carol.ID)))
		s.wantReserved()

		s.noError(s.vault.Gate.UnassignFolder(s.Context(), s.folder))
		s.noError(s.erase(s.carol.ID))
		s.noError(s.assign(s.NewPassport(), s.folder))
		s.equal("files", s.filesLeft(), 2)
	})
}

func TestEraseDeletesFolderIfOwnerIsCertain(t *testing.T) {
	withEachFolder(t, func(s *claimScene) {
		s.noError(s.assign(s.carol, s.folder))
		s.backUp()
		s.restoreWith()

		s.noError(s.assign(s.carol, s.folder))
		s.noError(s.erase(s.carol.ID))
		s.noError(s.erase(s.alice.ID)) // Alice's folder was created by the gate, not assigned
		s.equal("files of others", s.server.count("/"), 1)
	})
}

func TestEraseDeletesFolderAfterOwnerIsConfirmed(t *testing.T) {
	withEachFolder(t, func(s *claimScene) {
		s.noError(s.assign(s.carol, s.folder))
		s.backUp()
		s.restoreWith()
		s.contains(fmt.Sprint(s.erase(s.carol.ID)), "gate place add")

		s.noError(s.assign(s.carol, s.folder))
		s.noError(s.erase(s.carol.ID))
		s.equal("files", s.filesLeft(), 0)
	})
}

func TestFolderOwnerCanBeConfirmedAfterPassportDeactivation(t *testing.T) {
	withEachFolder(t, func(s *claimScene) {
		s.noError(s.assign(s.carol, s.folder))
		s.backUp()
		s.restoreWith()
		s.carol.Deactivate()
		s.ExpireCaches()
		s.errorIs(s.erase(s.carol.ID), gate.ErrFilesMayRemainUpstream)

		s.wantReason(vault.NotFound, s.assign(s.carol, "accounts/1")) // never Carol's folder
		s.noError(s.assign(s.carol, s.folder))
		s.noError(s.erase(s.carol.ID))
		s.equal("files", s.filesLeft(), 0)
		s.wantReason(vault.NotFound, s.assign(s.carol, s.folder)) // the erasure has released the folder
	})
}

// The restore brings Carol's deleted folder back into the trash, although the upstream folder has since been assigned to Alice.
func TestRestoredTrashDoesNotAffectReassignedFolder(t *testing.T) {
	withEachFolder(t, func(s *claimScene) {
		s.noError(s.assign(s.carol, s.folder))
		s.backUp()
		s.noError(s.vault.Gate.RemoveFolder(s.Context(), s.folder))
		s.noError(s.vault.Gate.CustomerManager().PurgeTrash(s.Context(), s.carol.ID))
		s.noError(s.assign(s.alice, s.folder))
		s.server.with(func() { s.server.files["/"+s.folder+"/alice.txt"] = "x" })

		// Drop the journal's purge entry, to simulate a folder that simply expired from the trash. Expiry writes no entry.
		s.restoreWith(regexp.MustCompile(`(?m)^purge .*`).ReplaceAllString(s.journalText(), ""))
		carol := s.carol.SessionAt(s.vault)
		deleted := must(carol.Deleted(s.Context()))[0]
		s.wantReason(vault.Conflict, carol.Undelete(s.Context(), deleted.ID))
		s.noError(carol.DeletePlace(s.Context(), "mail", deleted.Path))
		s.noError(s.erase(s.carol.ID))
		s.equal("files", s.filesLeft(), 1)
		s.noError(s.assign(s.alice, s.folder))
	})
}

package gate_test

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// backupScene is a scene with a backup. After the backup, one existing grant was revoked, and another grant was deposited and
// revoked.
type backupScene struct {
	*scene
	backup, revocations  []byte
	live, revoked, later *grant.Grant
	receipts             []*grant.Receipt // the holder's receipts before the restore
}

func (s *backupScene) listReceipts() (all []*grant.Receipt) {
	for line, err := range s.holder().Receipts(s.Context(), "") {
		all = append(all, must(grant.ParseReceipt(must(line, err).Receipt)))
	}
	return all
}

// newBackupScene returns a backupScene whose gate is stopped, with empty stores to restore into.
func newBackupScene(t *testing.T) *backupScene {
	file := filepath.Join(t.TempDir(), "revocations")
	s := &backupScene{scene: newScene(t, func(c *gate.Config) { c.Revocations = file })}
	s.live, s.revoked = s.giveGrant(nil), s.giveGrant(nil)
	s.noError(s.put("empty", ""))
	s.noError(s.put("big", "overwritten"))
	s.noError(s.put("big", strings.Repeat("0123456789", 60_000)))
	var backup bytes.Buffer
	s.noError(s.vault.Gate.WriteBackup(t.Context(), &backup, true))

	// After the backup, two revocations reach the journal, with a torn line between them.
	s.later = s.giveGrant(nil)
	s.noError(s.read(s.shopSession(s.live)))
	s.noError(s.read(s.shopSession(s.revoked)))
	must(s.holder().Revoke(t.Context(), s.revoked.Name))
	torn := must(os.OpenFile(file, os.O_WRONLY|os.O_APPEND, 0))
	must(torn.WriteString("\n" + string(s.live.Name) + " 12"))
	s.noError(torn.Close())
	must(s.holder().Revoke(t.Context(), s.later.Name))

	// Lose the stores.
	s.backup = backup.Bytes()
	s.revocations = must(os.ReadFile(file))
	s.receipts = s.listReceipts()
	s.noError(s.vault.Gate.Close())
	s.vault.Config.Rows, s.vault.Config.Blobs = nil, nil
	s.CreateMissingStores(&s.vault.Config)
	return s
}

// The method restore loads a backup, and replays the given journals. Each of the variadic arguments is the content of one
// journal. If the restore succeeds, the gate is started.
func (s *backupScene) restore(backup []byte, revocations ...string) (gate.RestoreResult, error) {
	var files []io.Reader
	for _, text := range revocations {
		files = append(files, strings.NewReader(text))
	}
	done, err := gate.Restore(s.Context(), bytes.NewReader(backup), s.vault.Config.Rows, s.vault.Config.Blobs,
		gate.RestoreOptions{Journals: files})
	if err == nil {
		s.vault.Gate = s.vault.StartAnotherGate()
		s.vault.SetHandler(s.vault.Gate)
	}
	return done, err
}

// A gate writes each revocation both to its store and to a journal outside the store. A restore replays that journal, so that
// grants revoked after the backup stay revoked.
func TestRestoreReplaysRevocations(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newBackupScene(t)
		ctx := t.Context()
		oldAssertion := must(grant.Assert(s.shop.Signer, s.vault.URL, s.Now().Add(-grant.ClockSkew/30)))
		used := tokenForm(vault.ScopeOf(s.live.Name), oldAssertion)

		journalWithCRLF := strings.ReplaceAll(string(s.revocations), "\n", "\r\n")
		done := must(s.restore(s.backup, journalWithCRLF))
		s.equal("revoked grants", done.Revoked, 2)
		s.equal("paused grants", done.Paused, 0)
		s.noError(s.vault.Gate.RunMaintenance(ctx))
		s.equal("receipts", s.events(s.holder()), "granted granted restored revoked")
		s.noError(s.read(s.shopSession(s.live)))

		// All receipts but the first two were written since the restore. They must continue the chain of receipts that the holder
		// received earlier.
		chains := grant.Chains{}
		for _, r := range append(s.receipts, s.listReceipts()[2:]...) {
			s.noError(chains.Add(r))
		}
		s.wantReason(grant.Revoked, s.read(s.shopSession(s.revoked)))
		s.wantReason(grant.Revoked, errOf(s.holder().Deposit(ctx, s.later)))

		// The files are back, and so is an overwritten version.
		s.equal("content of big", must(s.get(s.holder(), "big")), strings.Repeat("0123456789", 60_000))
		s.equal("content of empty", must(s.get(s.holder(), "empty")), "")
		s.noError(s.holder().Undelete(ctx, must(s.holder().Deleted(ctx))[0].ID))
		s.equal("content of big", must(s.get(s.holder(), "big")), "overwritten")
		if answer, _ := s.post(used); answer.StatusCode != 401 {
			t.Errorf("assertion from before the restore: got status %d, want 401", answer.StatusCode)
		}
		if _, err := s.restore(s.backup); err == nil || !strings.Contains(err.Error(), "has used this store") {
			t.Errorf("restore into a used store: got %v, want a refusal", err)
		}
	})
}

// Without its own journal, a restored gate cannot know what was revoked, so it pauses both grants in the backup.
func TestRestoreWithoutJournalPausesGrants(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		for _, files := range [][]string{nil, {"dcann-revocations 1 ofanothergate\n"}} {
			s := newBackupScene(t)
			s.vault.Config.Revocations += ".new"
			s.equal("paused", must(s.restore(s.backup, files...)).Paused, 2)
			s.wantReason(grant.Paused, s.read(s.shopSession(s.revoked)))
			s.wantReason(grant.Paused, s.read(s.shopSession(s.live)))
			s.equal("status", must(s.holder().Holder(t.Context())).Grants[0].Status, "paused")

			// The holder ends the pause by depositing a grant again, or by revoking it.
			must(s.holder().Deposit(t.Context(), s.live))
			s.noError(s.read(s.shopSession(s.live)))
			must(s.holder().Revoke(t.Context(), s.revoked.Name))
			s.wantReason(grant.Revoked, s.read(s.shopSession(s.revoked)))
		}
	})
}

// A bad backup or journal fails the restore, and the gate does not start until a restore has succeeded.
func TestGateRefusesToStartAfterFailedRestore(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newBackupScene(t)
		flipped := bytes.Clone(s.backup)
		flipped[len(flipped)/2] ^= 1
		for _, c := range []struct{ backup, revocations, wantText string }{
			// The backup has a flipped bit, is truncated, is a ZIP file, or has a newer format.
			{backup: string(flipped), revocations: string(s.revocations), wantText: "damaged"},
			{backup: string(s.backup[:len(s.backup)-40]), revocations: string(s.revocations), wantText: "cut off"},
			{backup: "PK\x03\x04", revocations: string(s.revocations), wantText: "not the backup"},
			{
				backup:      strings.Replace(string(s.backup), "Format\x03", "Format\x04", 1),
				revocations: string(s.revocations),
				wantText:    "newer release",
			},
			// A grant's name in the journal is altered.
			{
				backup:      string(s.backup),
				revocations: strings.Replace(string(s.revocations), "\nbciq", "\nbcir", 1),
				wantText:    "line 3",
			},
			// The journal has the unknown format 2.
			{backup: string(s.backup), revocations: "dcann-revocations 2 x\n", wantText: "newer release"},
			// The journal has an entry of the unknown kind "later". With a wrong checksum, the entry is reported as damage. With
			// a correct checksum, it is reported as coming from a newer release.
			{
				backup:      string(s.backup),
				revocations: "dcann-revocations 1 x\nlater 1 a - - 00000000 ;\n",
				wantText:    "line 2 of the journal: the entry is damaged",
			},
			{
				backup:      string(s.backup),
				revocations: "dcann-revocations 1 x\nlater 1 a - - 9bca9577 ;\n",
				wantText:    "newer release",
			},
			{backup: string(s.backup), revocations: "", wantText: "not a gate's file"},
		} {
			if _, err := s.restore([]byte(c.backup), c.revocations); err == nil || !strings.Contains(err.Error(), c.wantText) {
				t.Errorf("Restore: got %v, want an error with %q", err, c.wantText)
			}
			if _, err := gate.New(t.Context(), s.vault.Config); err == nil || !strings.Contains(err.Error(), "restore again") {
				t.Fatalf("New after a restore that failed with %q: got %v, want the advice to restore again", c.wantText, err)
			}
		}

		must(s.restore(s.backup, string(s.revocations)))
		s.noError(s.read(s.shopSession(s.live)))
	})
}

func TestGateRefusesToStartOnAnotherProvidersStore(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		s.vault.Config.Provider = s.shop.ID
		s.vault.Config.Revocations = filepath.Join(t.TempDir(), "revocations")
		if _, err := gate.New(t.Context(), s.vault.Config); err == nil || !strings.Contains(err.Error(), string(s.vault.ID)) {
			t.Fatalf("%v, want a refusal that names the owner", err)
		}
	})
}

// A backup uses the first directory in which it can create its temporary file, and leaves nothing behind.
func TestBackupUsesFirstWritableTemporaryDirectory(t *testing.T) {
	for _, c := range []struct {
		name              string
		variable          string // TMPDIR
		dataFull, wantOwn bool
	}{
		{name: "by default", wantOwn: true},
		{name: "TMPDIR is set", variable: t.TempDir()},
		{name: "TMPDIR is not writable", variable: filepath.Join(t.TempDir(), "absent"), wantOwn: true},
		{name: "the gate's disk is full", dataFull: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			gatetest.RunSerialInSynctest(t, func(t *testing.T) {
				own := t.TempDir()
				var full atomic.Bool
				s := newScene(t, func(config *gate.Config) {
					config.TempDir = own
					config.HasRoom = func() bool { return !full.Load() }
				})
				full.Store(c.dataFull)
				t.Setenv("TMPDIR", c.variable)

				// Detect the use of a directory by its modification time, which changes when a file is created in it.
				before := time.Unix(1, 0)
				s.noError(os.Chtimes(own, before, before))
				s.noError(s.vault.Gate.WriteBackup(t.Context(), io.Discard, true))

				usedOwn := !must(os.Stat(own)).ModTime().Equal(before)
				if left := must(os.ReadDir(own)); usedOwn != c.wantOwn || len(left) > 0 {
					t.Errorf("the gate's directory was used: %t, and has %v; want %t, and no files", usedOwn, left, c.wantOwn)
				}
			})
		})
	}
}

package gate_test

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit/gatetest"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate"
)

// backupScene is a scene with a backup. One grant was revoked after it, and one more was given and revoked.
type backupScene struct {
	*scene
	backup, revocations  []byte
	live, revoked, later *grant.Grant
	receipts             []*grant.Receipt // before the restore
}

func (s *backupScene) listReceipts() (all []*grant.Receipt) {
	for line, err := range s.holder().Receipts(s.Context(), "") {
		all = append(all, must(grant.ParseReceipt(must(line, err).Receipt)))
	}
	return all
}

func newBackupScene(t *testing.T) *backupScene {
	file := filepath.Join(t.TempDir(), "revocations")
	s := &backupScene{scene: newScene(t, func(c *gate.Config) { c.Revocations = file })}
	s.live, s.revoked = s.giveGrant(nil), s.giveGrant(nil)
	s.wantReason("", s.put("empty", ""))
	s.wantReason("", s.put("big", "overwritten"))
	s.wantReason("", s.put("big", strings.Repeat("0123456789", 60_000)))
	var backup bytes.Buffer
	s.wantReason("", s.vault.Gate.Backup(t.Context(), &backup, true))
	s.later = s.giveGrant(nil)
	s.wantReason("", errors.Join(s.read(s.shopSession(s.live)), s.read(s.shopSession(s.revoked))))
	must(s.holder().Revoke(t.Context(), s.revoked.Name))
	torn := must(os.OpenFile(file, os.O_WRONLY|os.O_APPEND, 0))
	must(torn.WriteString("\n" + string(s.live.Name) + " 12"))
	s.wantReason("", torn.Close())
	must(s.holder().Revoke(t.Context(), s.later.Name))
	s.backup, s.revocations, s.receipts = backup.Bytes(), must(os.ReadFile(file)), s.listReceipts()
	s.wantReason("", s.vault.Gate.Close())
	s.vault.Config.Rows, s.vault.Config.Blobs = nil, nil
	s.Stores(&s.vault.Config)
	return s
}

func (s *backupScene) restore(backup []byte, revocations ...string) (gate.Restored, error) {
	var files []io.Reader
	for _, text := range revocations {
		files = append(files, strings.NewReader(text))
	}
	done, err := gate.Restore(s.Context(), bytes.NewReader(backup), s.vault.Config.Rows, s.vault.Config.Blobs, files...)
	if err == nil {
		s.vault.Gate = s.vault.Sibling()
		s.vault.Serve(s.vault.Gate)
	}
	return done, err
}

func TestRestoreReplaysRevocations(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s, ctx := newBackupScene(t), t.Context()
		used := tokenForm(vault.ScopeOf(s.live.Name), must(grant.Assert(s.shop.Signer, s.vault.URL, s.Now().Add(-grant.ClockSkew/30))))
		done := must(s.restore(s.backup, strings.ReplaceAll(string(s.revocations), "\n", "\r\n")))
		s.equal([2]int{done.Revoked, done.Paused}, [2]int{2, 0})
		s.wantReason("", s.vault.Gate.Sweep(ctx))
		s.equal(s.events(s.holder()), "granted granted restored revoked")
		s.wantReason("", s.read(s.shopSession(s.live)))
		chains := grant.Chains{}
		for _, r := range append(s.receipts, s.listReceipts()[2:]...) { // what she has kept, and what is new
			s.wantReason("", chains.Add(r))
		}
		s.wantReason(grant.Revoked, s.read(s.shopSession(s.revoked)))
		s.wantReason(grant.Revoked, errOf(s.holder().Deposit(ctx, s.later)))
		s.equal(must(s.get(s.holder(), "big")), strings.Repeat("0123456789", 60_000))
		s.equal(must(s.get(s.holder(), "empty")), "")
		s.wantReason("", s.holder().Undelete(ctx, must(s.holder().Deleted(ctx))[0].ID))
		s.equal(must(s.get(s.holder(), "big")), "overwritten")
		if answer, _ := s.post(used); answer.StatusCode != 401 {
			t.Error("an assertion from before the restore was accepted")
		}
		if _, err := s.restore(s.backup); err == nil || !strings.Contains(err.Error(), "has used this store") {
			t.Errorf("a restore over a gate's rows: %v", err)
		}
	})
}

func TestRestoreWithoutJournalPausesGrants(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		for _, files := range [][]string{nil, {"dcann-revocations 1 ofanothergate\n"}} {
			s := newBackupScene(t)
			s.vault.Config.Revocations += ".new"
			s.equal(must(s.restore(s.backup, files...)).Paused, 2)
			s.wantReason(grant.Paused, s.read(s.shopSession(s.revoked)))
			s.wantReason(grant.Paused, s.read(s.shopSession(s.live)))
			s.equal(must(s.holder().Holder(t.Context())).Grants[0].Status, "paused")
			must(s.holder().Deposit(t.Context(), s.live))
			s.wantReason("", s.read(s.shopSession(s.live)))
			must(s.holder().Revoke(t.Context(), s.revoked.Name))
			s.wantReason(grant.Revoked, s.read(s.shopSession(s.revoked)))
		}
	})
}

func TestGateRefusesToStartAfterFailedRestore(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := newBackupScene(t)
		flipped := bytes.Clone(s.backup)
		flipped[len(flipped)/2] ^= 1
		for _, c := range []struct{ backup, revocations, wantText string }{
			{string(flipped), string(s.revocations), "damaged"},
			{string(s.backup[:len(s.backup)-40]), string(s.revocations), "cut off"},
			{"PK\x03\x04", string(s.revocations), "not the backup"},
			{strings.Replace(string(s.backup), "Format\x01", "Format\x03", 1), string(s.revocations), "newer release"},
			{string(s.backup), strings.Replace(string(s.revocations), "\nbciq", "\nbcir", 1), "line 3"},
			{string(s.backup), "dcann-revocations 2 x\n", "newer release"},
			{string(s.backup), "dcann-revocations 1 x\nlater 1 a - - 00000000 ;\n", "line 2 of the journal: the entry is damaged"},
			{string(s.backup), "dcann-revocations 1 x\nlater 1 a - - 9bca9577 ;\n", "newer release"},
			{string(s.backup), "", "not a gate's file"},
		} {
			if _, err := s.restore([]byte(c.backup), c.revocations); err == nil || !strings.Contains(err.Error(), c.wantText) {
				t.Errorf("%v: expected %q", err, c.wantText)
			}
			if _, err := gate.New(t.Context(), s.vault.Config); err == nil || !strings.Contains(err.Error(), "restore again") {
				t.Fatalf("a gate after a failed restore: %v", err)
			}
		}
		must(s.restore(s.backup, string(s.revocations)))
		s.wantReason("", s.read(s.shopSession(s.live)))
	})
}

func TestRowsOfAnotherProviderAreRefused(t *testing.T) {
	gatetest.Bubble(t, func(t *testing.T) {
		s := newScene(t, nil)
		s.vault.Config.Provider = s.shop.ID
		if _, err := gate.New(t.Context(), s.vault.Config); err == nil || !strings.Contains(err.Error(), string(s.vault.ID)) {
			t.Fatalf("%v: expected a refusal that names the owner", err)
		}
	})
}

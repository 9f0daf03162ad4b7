package updates_test

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

func TestGrantExpiryIsPostponedWhileVaultIsDown(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		h := s.newCustomer(s.vault)
		renewed := s.newCustomer(s.vault)

		s.stop()
		s.AdvanceClock(89 * day)
		next := renewed.GiveGrant(s.vault, renewed.grant.Successor(s.Now()))
		rogue.Must(renewed.SessionAt(s.vault).Replace(s.Context(), renewed.grant.Name, next))
		lost := s.newHolder(s.NewVault(nil), func(c *grant.Content) { c.Exp = c.Iat + 86400 })
		s.admit("shop", lost)
		takeDown(s.vault)
		takeDown(lost.vault)

		s.AdvanceClock(7 * day)
		s.start()
		for _, overdue := range []*holder{h, renewed, lost} {
			if got := s.expectEvents(overdue, "granted", "suspended"); got.Reason != grant.Expired || !got.DeleteBy.IsZero() {
				t.Errorf("got %+v, want the reason expired and no deadline", got)
			}
		}

		s.vault.SetHandler(s.vault.Gate)
		s.passAtGates(2 * time.Hour)
		s.expectEvents(h, "granted", "suspended", "expired")
		s.expectEvents(renewed, "granted", "suspended", "replaced")
		s.expectEvents(lost, "granted", "suspended")

		s.AdvanceClock(day)
		s.expectEvents(lost, "granted", "suspended", "expired")
	})
}

func TestWrongVaultClockDoesNotExpireGrant(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		h := s.newCustomer(s.vault)
		s.stop()
		s.vault.SetHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method != http.MethodPost {
				s.vault.Gate.ServeHTTP(w, r)
				return
			}
			w.Header().Set(vault.HeaderGate, "1")
			http.Error(w, `{"error":"invalid_scope","reason":"expired"}`, http.StatusBadRequest)
		}))
		s.start()

		if _, err := s.access(h); !errors.Is(err, grant.Expired) {
			t.Errorf("Access: got %v, want the vault's refusal", err)
		}
		s.expectEvents(h, "granted", "suspended")

		s.vault.SetHandler(s.vault.Gate)
		s.passAtGates(61 * time.Minute)
		s.expectEvents(h, "granted", "suspended", "resumed")
	})
}

func TestWrongConnectorClockDoesNotExpireGrant(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		h := s.newCustomer(s.vault)

		s.clockError.Store(int64(365 * day))
		time.Sleep(time.Minute)
		s.awaitJobs()
		s.clockError.Store(0)
		time.Sleep(time.Minute)
		s.expectEvents(h, "granted")
		s.expectReadable(h)

		s.passAtGates(91 * day)
		s.expectEvents(h, "granted", "expired")
	})
}

func TestRevocationIsReportedAfterGateRestoreLosesGrant(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newFixture(t)
		journal := filepath.Join(t.TempDir(), "revocations")
		v := s.NewVault(func(c *gate.Config) { c.Revocations = journal })
		var backup bytes.Buffer
		rogue.Must(0, v.Gate.WriteBackup(s.Context(), &backup, true))
		h := s.newCustomer(v)
		s.drain(v)

		s.stop()
		s.revoke(h)
		rogue.Must(0, v.Gate.Close())
		v.Config.Rows, v.Config.Blobs = nil, nil
		s.CreateMissingStores(&v.Config)
		entries := bytes.NewReader(rogue.Must(os.ReadFile(journal)))
		rogue.Must(gate.Restore(s.Context(), &backup, v.Config.Rows, v.Config.Blobs, gate.RestoreOptions{Journals: []io.Reader{entries}}))
		v.SetHandler(v.StartAnotherGate())
		s.AdvanceClock(time.Minute)

		s.start()
		s.notify(v.ID)
		s.expectEvents(h, "granted", "revoked")
	})
}

package gate_test

import (
	"bytes"
	"encoding/json/v2"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// A restore loses the grants that are newer than its backup. If such a grant has ended, only its name survives, in the journal.
// The gate must still tell the grant's company that the grant has ended, and must tell no one else.
func TestCompanyLearnsThatLostGrantHasEnded(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		ctx := t.Context()
		journal := filepath.Join(t.TempDir(), "revocations")
		s := &backupScene{scene: newScene(t, func(c *gate.Config) { c.Revocations = journal })}
		kept := s.giveGrant(nil)
		movedAway := s.giveGrant(nil)
		damaged := s.giveGrant(nil)
		var backup bytes.Buffer
		s.noError(s.vault.Gate.WriteBackup(ctx, &backup, true))

		renew := func(old *grant.Grant) *grant.Grant {
			next := must(old.Successor(s.Now()).Sign(s.alice.Grant))
			must(s.holder().Deposit(ctx, next))
			must(s.holder().Replace(ctx, old.Name, next))
			return next
		}
		live := s.giveGrant(nil)
		revoked := s.giveGrant(nil)
		must(s.holder().Revoke(ctx, revoked.Name))
		replaced := renew(kept)
		last := renew(replaced)
		must(s.holder().Revoke(ctx, last.Name))

		// A gate cannot verify a successor at another provider, so a holder can name any grant as the successor.
		elsewhere := *revoked
		elsewhere.Aud = s.shop.ID
		must(s.holder().Replace(ctx, movedAway.Name, &elsewhere))

		s.noError(s.vault.Gate.Close())
		s.vault.Config.Rows = nil
		s.vault.Config.Blobs = nil
		s.CreateMissingStores(&s.vault.Config)
		must(s.restore(backup.Bytes(), string(must(os.ReadFile(journal)))))

		s.editRow("g/"+string(damaged.Name), func(row []byte) []byte { return row[1:] })
		wrongKey := s.alice.Grant
		wrongKey.ID = s.shop.ID

		tests := []struct {
			name      string
			client    grant.Signer
			asked     *grant.Grant
			text      string
			want      grant.Reason
			successor grant.Name
		}{
			{"revoked", s.shop.Signer, revoked, revoked.Text(), grant.Revoked, ""},
			{"replaced", s.shop.Signer, replaced, replaced.Text(), grant.Replaced, last.Name},
			{"revoked successor", s.shop.Signer, last, kept.Text(), grant.Revoked, ""},
			{"never ended", s.shop.Signer, live, live.Text(), vault.Unauthorised, ""},
			{"damaged row of a live grant", s.shop.Signer, damaged, damaged.Text(), vault.Unauthorised, ""},
			{"no text", s.shop.Signer, revoked, "", vault.Unauthorised, ""},
			{"malformed text", s.shop.Signer, revoked, "a.b.c", vault.Unauthorised, ""},
			{"unrelated text", s.shop.Signer, revoked, kept.Text(), vault.Unauthorised, ""},
			{"successor at another provider", s.shop.Signer, revoked, movedAway.Text(), vault.Unauthorised, ""},
			{"another organisation", s.vault.Signer, revoked, revoked.Text(), vault.Unauthorised, ""},
			{"wrong key", wrongKey, revoked, revoked.Text(), vault.Unauthorised, ""},
		}
		for _, test := range tests {
			form := tokenForm(vault.ScopeOf(test.asked.Name), must(grant.Assert(test.client, s.vault.URL, s.Now())))
			form.Set("dcann_grant", test.text)
			answer, body := s.post(form)

			var got struct {
				Reason    grant.Reason `json:"reason"`
				Successor grant.Name   `json:"successor"`
			}
			s.noError(json.Unmarshal([]byte(body), &got))
			if answer.StatusCode == http.StatusUnauthorized { // OAuth's invalid_client error carries no grant.Reason
				got.Reason = vault.Unauthorised
			}
			if got.Reason != test.want || got.Successor != test.successor {
				t.Errorf("%s: got %s, want the reason %s and the successor %q", test.name, body, test.want, test.successor)
			}
		}
	})
}

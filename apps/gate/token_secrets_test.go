package gate_test

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"net/http"
	"path/filepath"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate"
	"github.com/dcann/dcann/apps/gate/gatetest"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/storage/boltdb"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
)

// storedSecrets holds the secrets that an attacker would learn from a copy of the database.
type storedSecrets struct {
	Secret []byte // the permanent token secret that store formats before version 3 used
	Tokens []struct{ Key []byte }
}

func (s *scene) storedSecrets() storedSecrets {
	return decodeAsLegacy[storedSecrets](s, s.vault.Config.Rows, "!gate")
}

// currentSecret signs Alice in, and returns the secret that the gate signed her token with.
func (s *scene) currentSecret() []byte {
	s.Helper()
	s.noError(s.read(s.holder()))
	secret := s.storedSecrets().Tokens[0].Key
	s.wantSecret(secret, http.StatusOK)
	return secret
}

// wantSecret forges a token with the secret, requests Alice's file with it, and checks the response's status.
func (s *scene) wantSecret(secret []byte, status int) {
	s.Helper()
	text := fmt.Appendf(nil, "holder %s %s %d", s.alice.ID, s.alice.Auth.Key.Public().Multikey(), s.Now().Unix()+60)
	mac := hmac.New(sha256.New, secret)
	mac.Write(text)
	s.wantToken(jws.EncodeBase64(append(mac.Sum(nil), text...)), status)
}

func (s *scene) wantToken(token string, status int) {
	s.Helper()
	answer, _ := s.send(nil, "GET", s.path+"/a.txt", "", "Authorization", "Bearer "+token)
	s.equal("HTTP status", answer.StatusCode, status)
}

func TestNewGateRejectsTokensSignedWithLegacySecret(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newJournalScene(t, nil)
		s.equal("store format", formatOf(s.scene, s.rows), 3)
		s.wantSecret(s.storedSecrets().Secret, http.StatusUnauthorized)
		s.wantSecret(nil, http.StatusUnauthorized)
	})
}

// Two gates take turns to issue tokens for over two hours. Each token must work at both gates, immediately and again four minutes
// later.
func TestTokensRemainValidWhileSecretIsRotated(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		gates := []*gate.Gate{s.vault.Gate, s.vault.StartAnotherGate()}
		first := s.currentSecret()
		seen := map[string]bool{}

		last := must(s.holder().Token(t.Context())).AccessToken
		for i := range 32 {
			s.AdvanceClock(4 * time.Minute)
			s.vault.SetHandler(gates[i%2])
			token := must(s.holder().Token(t.Context())).AccessToken
			seen[string(s.storedSecrets().Tokens[0].Key)] = true

			for _, g := range gates {
				s.vault.SetHandler(g)
				s.wantToken(last, http.StatusOK)
				s.wantToken(token, http.StatusOK)
			}
			last = token
		}

		s.equal("secrets", len(seen), 3)
		s.wantSecret(first, http.StatusUnauthorized)
	})
}

func TestRetiredTokenSecretIsRejectedByAllGates(t *testing.T) {
	for name, prepare := range map[string]func(*journalScene) (end func()){
		"65 minutes without a sign-in": func(s *journalScene) func() {
			return func() { s.AdvanceClock(65 * time.Minute) }
		},
		"the provider's command": func(s *journalScene) func() {
			return func() { s.noError(s.vault.Gate.RotateTokenSecret(s.Context())) }
		},
		"a stolen sign key": func(s *journalScene) func() {
			s.vault.AddKey("spare", registry.UseSign, jws.Ed25519)
			return func() {
				s.vault.Keys = s.vault.Keys[:1] // a key that is removed while in use counts as stolen
				s.vault.PublishChanges()
				s.ExpireCaches()
				time.Sleep(11 * time.Second) // a gate polls its provider's record every 5 seconds
			}
		},
		"a rollback to before the command": func(s *journalScene) func() {
			rollBack := s.snapshot()
			return func() {
				s.noError(s.vault.Gate.RotateTokenSecret(s.Context()))
				rollBack(withReconnect)
				s.checkForRollback()
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			gatetest.RunInSynctest(t, func(t *testing.T) {
				s := newJournalScene(t, nil)
				a := s.vault.Gate
				leaked := s.currentSecret()
				b := s.start("b")

				end := prepare(s)
				s.wantSecret(leaked, http.StatusOK)
				end()

				for _, g := range []*gate.Gate{a, b} {
					s.routeTo(g)
					s.wantSecret(leaked, http.StatusUnauthorized)
				}

				// Both gates switch to the same new secret.
				renewed := s.currentSecret()
				s.routeTo(a)
				s.equal("the gates share the secret", bytes.Equal(s.currentSecret(), renewed), true)
				s.wantSecret(leaked, http.StatusUnauthorized)
			})
		})
	}
}

// lowerFormat stops the gate, and downgrades its store to format 1, which signs tokens with a permanent secret. It returns that
// secret.
func (s *journalScene) lowerFormat() []byte {
	s.noError(s.vault.Gate.Close())
	s.noError(rows.NewStore(s.rows).Update(s.Context(), rows.KeyGate, func(t *rows.Txn) error {
		var row rows.StoreInfo
		t.Get(rows.KeyGate, &row)
		t.Put(rows.KeyGate, rows.StoreInfo{Format: rows.FormatFirst, Provider: row.Provider, Secret: row.Secret})
		return nil
	}))
	return s.storedSecrets().Secret
}

func TestStartupInvalidatesTokenSecretOfEarlierRelease(t *testing.T) {
	for name, readOnly := range map[string]bool{"writable": false, "read-only": true} {
		t.Run(name, func(t *testing.T) {
			gatetest.RunInSynctest(t, func(t *testing.T) {
				s := newJournalScene(t, nil)
				history := must(s.vault.Gate.TimelineID(t.Context()))
				permanent := s.lowerFormat()
				rollBack := s.snapshot()

				s.vault.Config.ReadOnly = readOnly
				g := s.start("a")
				s.equal("store format", formatOf(s.scene, s.rows), 3)
				s.equal("the store's id", must(g.TimelineID(t.Context())), history)
				s.equal("the store has the old secret", bytes.Equal(s.storedSecrets().Secret, permanent), false)
				s.wantSecret(permanent, http.StatusUnauthorized)
				s.wantSecret(s.storedSecrets().Secret, http.StatusUnauthorized)
				s.noError(s.read(s.holder()))

				// A failover brings the old format back, and the running gate upgrades the store again.
				rollBack(withReconnect)
				s.wantSecret(permanent, http.StatusUnauthorized)
				testkit.Eventually(t, "the format is raised", func() bool { return formatOf(s.scene, s.rows) == 3 })
			})
		})
	}
}

func TestStoreFormatUpgradeIsRetriedAfterFullDisk(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newJournalScene(t, nil)
		permanent := s.lowerFormat()

		s.rows.full.Store(true)
		s.start("a")
		s.equal("store format", formatOf(s.scene, s.rows), 1)
		s.wantSecret(permanent, http.StatusUnauthorized)

		s.rows.full.Store(false)
		testkit.Eventually(t, "the format is raised", func() bool { return formatOf(s.scene, s.rows) == 3 })
		s.noError(s.read(s.holder()))
	})
}

func TestBackupOmitsTokenSecret(t *testing.T) {
	gatetest.RunInSynctest(t, func(t *testing.T) {
		s := newScene(t, nil)
		secret := s.currentSecret()
		var backup bytes.Buffer
		s.noError(s.vault.Gate.WriteBackup(t.Context(), &backup, false))
		s.equal("the backup has the secret", bytes.Contains(backup.Bytes(), secret), false)

		restored := must(boltdb.Open(filepath.Join(t.TempDir(), "rows")))
		t.Cleanup(func() { restored.Close() })
		s.noError(errOf(gate.Restore(t.Context(), &backup, restored, nil, gate.RestoreOptions{})))
		s.vault.Config.Rows = restored
		s.vault.SetHandler(s.vault.StartAnotherGate())
		s.wantSecret(secret, http.StatusUnauthorized)
		s.noError(s.read(s.holder()))
	})
}

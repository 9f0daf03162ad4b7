package tokens

import (
	"context"
	"io"
	"path/filepath"
	"testing"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/lookups"
	"github.com/dcann/dcann/apps/gate/internal/rollback"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/storage/boltdb"
	"github.com/dcann/dcann/registry/vault"
)

// FuzzParseToken checks that no Authorization header yields a token other than the one that the gate has issued.
func FuzzParseToken(f *testing.F) {
	db, err := boltdb.Open(filepath.Join(f.TempDir(), "rows"))
	if err != nil {
		f.Fatal(err)
	}
	f.Cleanup(func() { db.Close() })

	secret := []byte("secret")
	row := rows.StoreInfo{Tokens: []rows.TokenSecret{{Key: secret}}}
	s := rows.NewStore(db)
	now := func() time.Time { return time.Unix(1, 0) }
	own, err := journal.Open(filepath.Join(f.TempDir(), "journal"), nil)
	if err != nil {
		f.Fatal(err)
	}
	replay := func(context.Context, rows.Store, io.Reader, map[string]bool) (int, error) { return 0, nil }
	guard, err := rollback.NewGuard(f.Context(), s, rollback.Options{Now: now, Replay: replay}, own, row, rollback.LastRunMarker{})
	if err != nil {
		f.Fatal(err)
	}
	f.Cleanup(func() { guard.CloseFiles() })

	tk := &Service{Now: now, Secrets: &Secrets{Store: s, Guard: guard, Provider: new(lookups.Provider), Now: now}}
	err = s.Update(f.Context(), rows.KeyGate, func(t *rows.Txn) error {
		t.Put(rows.KeyGate, row)
		return nil
	})
	if err != nil {
		f.Fatal(err)
	}

	// The token expires at Unix time 2, and the clock is fixed at 1.
	issued := BearerToken{vault.ScopeHolder, "did", "key", 2}
	f.Add("bearer  " + issued.Sign(secret))
	f.Fuzz(func(t *testing.T, header string) {
		if got, err := tk.ParseToken(t.Context(), header); err == nil && got != issued {
			t.Errorf("header %q: got the token %+v, want %+v or an error", header, got, issued)
		}
	})
}

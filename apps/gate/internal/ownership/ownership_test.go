package ownership

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/journal"
	"github.com/dcann/dcann/apps/gate/internal/rollback"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/apps/storage/boltdb"
	_ "github.com/dcann/dcann/internal/testkit" // skips fsync
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// storeWith returns a new store with these rows.
func storeWith(t *testing.T, content map[string]any) rows.Store {
	db, err := boltdb.Open(filepath.Join(t.TempDir(), "gate.db"))
	check(t, err)
	t.Cleanup(func() { check(t, db.Close()) })

	store := rows.NewStore(db)
	check(t, store.Update(t.Context(), rows.KeyGate, func(txn *rows.Txn) error {
		for key, row := range content {
			txn.Put(key, row)
		}
		return nil
	}))
	return store
}

// heartbeatBucket is a fake bucket that stores only a heartbeat: "STORE NONCE READ-ONLY [JOURNAL STAMP]".
type heartbeatBucket struct {
	storage.Blobs
	heartbeat string
}

func (b *heartbeatBucket) ReadHeartbeat(context.Context, string) (string, error) {
	return b.heartbeat, nil
}

func (b *heartbeatBucket) WriteHeartbeat(_ context.Context, _, text string) error {
	b.heartbeat = text
	return nil
}

// startGate runs the ownership steps of gate startup. The store's ID is "own", and the journal's ID is "none".
func startGate(t *testing.T, content map[string]any, bucket *heartbeatBucket) *DeletionGuard {
	store := storeWith(t, content)
	path := filepath.Join(t.TempDir(), "journal")
	check(t, os.WriteFile(path, []byte("dcann-revocations 1 none\n"), 0o600))
	own, err := journal.Open(path, nil)
	check(t, err)
	guard, err := rollback.NewGuard(t.Context(), store, rollback.Options{}, own, rows.StoreInfo{ID: "own"}, rollback.LastRunMarker{})
	check(t, err)
	t.Cleanup(func() { check(t, guard.CloseFiles()) })

	mark, err := ReadHeartbeat(t.Context(), bucket, "")
	check(t, err)
	check(t, store.Update(t.Context(), rows.KeyGate, func(txn *rows.Txn) error {
		PromoteStoreIfMigrated(txn, guard.StoreID(), guard.JournalID())
		DetectAndFlagCopiedStore(txn, guard.StoreID(), guard.JournalID(), mark)
		return nil
	}))
	return &DeletionGuard{Store: store, Guard: guard, Blobs: bucket}
}

func TestOnlyOriginalGateMayDeleteFiles(t *testing.T) {
	stamped := map[string]any{rows.PrefixJournalOffset + "writer/0": 5}
	for name, test := range map[string]struct {
		rows      map[string]any
		mark      string
		takesOver bool
		want      error
	}{
		"a new gate":                 {},
		"restored":                   {rows: map[string]any{rows.KeyCopy: StoreCopyMarker{}}, want: errUnpromoted},
		"migrated with this journal": {rows: map[string]any{rows.KeyCopy: StoreCopyMarker{Heir: "none"}}},
		"migrated with another":      {rows: map[string]any{rows.KeyCopy: StoreCopyMarker{Heir: "other"}}, want: errUnpromoted},
		"another gate's database":    {rows: map[string]any{rows.PrefixHeartbeat + "other": 1}, want: errNotOwner},
		"as far as the mark":         {rows: stamped, mark: "own x false writer 5"},
		"behind the mark":            {rows: stamped, mark: "own x false writer 6", want: errBehindHeartbeat},
		"an earlier release's mark":  {mark: "own x false"},
		"another store's mark":       {mark: "other x false writer 6", want: ErrBucketInUse},
		"a read-only predecessor":    {mark: "other x true"},
		"an accepted loss":           {mark: "other x false", takesOver: true},
	} {
		claim := startGate(t, test.rows, &heartbeatBucket{heartbeat: test.mark})
		claim.TakesOver = test.takesOver
		if err := claim.CheckMayDelete(t.Context()); !errors.Is(err, test.want) {
			t.Errorf("%s: got %v, want %v", name, err, test.want)
		}
	}
}

// renewedBucket simulates a bucket whose heartbeat another gate keeps renewing.
type renewedBucket struct{ *heartbeatBucket }

func (renewedBucket) ReadHeartbeat(context.Context, string) (string, error) {
	return fmt.Sprintf("other %d false", time.Now().Truncate(heartbeatInterval).Unix()), nil
}

func TestPromoteFailsWhileOriginalGateRuns(t *testing.T) {
	for _, test := range []struct {
		running       bool
		promote, hold error
	}{
		{running: false},
		{running: true, promote: ErrBucketInUse, hold: errUnpromoted},
	} {
		synctest.Test(t, func(t *testing.T) {
			bucket := &heartbeatBucket{heartbeat: "other x false"}
			claim := startGate(t, map[string]any{rows.KeyCopy: StoreCopyMarker{}}, bucket)
			if test.running {
				claim.Blobs = renewedBucket{bucket}
			}

			promote := claim.PromoteCopyToOriginal(t.Context())
			hold := claim.CheckMayDelete(t.Context())
			if !errors.Is(promote, test.promote) || !errors.Is(hold, test.hold) {
				t.Errorf("got %v from Promote and %v from Hold, want %v and %v", promote, hold, test.promote, test.hold)
			}
		})
	}
}

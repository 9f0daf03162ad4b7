package files

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/rollback"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/upstream"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
)

// UpstreamFolders tracks customers' folders at the upstream, in order to detect data loss there. An upstream that has lost its
// disk looks like one with no files. After such a loss, the gate must not tell customers that their files do not exist.
//
// To tell the two cases apart, the gate records in its own store which customers' folders it has seen at the upstream, and when.
// If the upstream has none of these folders, the gate refuses to use the upstream. A provider whose files are really lost sets
// gate.Config.AcceptLoss to a time, and the gate then ignores folders seen before that time.
type UpstreamFolders struct {
	Vault  *upstream.Client
	Store  rows.Store
	Now    func() time.Time
	Tester *UpstreamTester
}

// maxFolders limits how many folders one data-loss check requests from the upstream. Usually the first folder exists, which ends
// the check.
const maxFolders = 16

// maxFolderRows limits how many rows one data-loss check reads. The check skips rows from before an accepted loss, so without a
// limit it might read every row.
const maxFolderRows = 10 * rows.PageSize

// ExpectedUpstreamFolders returns up to maxFolders folders that the upstream should have.
func ExpectedUpstreamFolders(ctx context.Context, s rows.Store) (folders []string, _ error) {
	err := s.View(ctx, func(t *rows.Txn) error {
		lossAcceptedUntil := t.FileLossAcceptedAt()
		scanned := 0
		for after := ""; len(folders) < maxFolders && scanned < maxFolderRows; {
			next := rows.Scan[int64](t, rows.PrefixFolderSeen, after, maxFolders-len(folders))
			if len(next) == 0 {
				break
			}
			scanned += len(next)
			for _, e := range next {
				// The row "e" records when the folder e.Key was seen at the upstream. Expect that folder only if the customer
				// still has it, because earlier releases leave the row behind when they delete a folder.
				var p rows.Folder
				after = e.Key
				if e.Value > lossAcceptedUntil && t.Get(rows.PrefixStrandFolder+e.Key, &p) && p.Deleted == "" {
					folders = append(folders, t.UpstreamFolderName(e.Key))
				}
			}
		}
		return nil
	})
	return folders, err
}

// verify returns rollback.ErrDataMissing if the upstream has none of the known folders. Call it before a write, and before
// trusting a "not found" response from the upstream.
func (u UpstreamFolders) verify(ctx context.Context) error {
	for {
		known, err := ExpectedUpstreamFolders(ctx, u.Store)
		if err != nil || len(known) == 0 {
			return err
		}

		// Finding any one folder shows that the upstream still has its disk, so return nil. A failed request also ends the check,
		// with its error.
		for _, folder := range known {
			if found, err := u.Vault.HasFolder(ctx, folder); found || err != nil {
				return wrapUpstreamError(err)
			}
		}

		// None of the folders exists. If the list of expected folders has changed, one was deleted during the check, so check
		// again.
		still, err := ExpectedUpstreamFolders(ctx, u.Store)
		if err != nil {
			return err
		}
		if slices.Equal(still, known) {
			return wrapUpstreamError(rollback.DataMissingError(u.Now(), rollback.MissingData{Part: rollback.PartFiles, Cause: lostFolders}))
		}
	}
}

const lostFolders = "the upstream lacks the customers' folders. Mount its disk, or correct the setting upstream"

// RecordWhetherFolderExists updates the store's record of whether a customer's folder exists at the upstream. Failures are
// ignored, because the next call tries again.
//
// The argument expectedToExist is the caller's guess: true after an upload, for example, and false after a deletion. To keep
// ordinary requests cheap, RecordWhetherFolderExists queries the upstream only if the store disagrees with that guess. It always
// saves the upstream's response, never the guess.
func (u UpstreamFolders) RecordWhetherFolderExists(ctx context.Context, target rows.FileLocation, expectedToExist bool) {
	var known bool
	var folder string
	err := u.Store.View(ctx, func(t *rows.Txn) error {
		var seen int64
		known = t.Get(rows.PrefixFolderSeen+target.Path, &seen) && seen > t.FileLossAcceptedAt()
		folder = t.UpstreamFolderName(target.Path)
		return nil
	})
	if err != nil || known == expectedToExist {
		return // the record matches the caller's guess, so skip the query
	}

	found, err := u.Vault.HasFolder(ctx, folder)
	if err != nil || found == known {
		return // the record is right after all, or the query failed
	}

	_ = u.Store.Update(ctx, target.Holder, func(t *rows.Txn) error {
		// Add no row if the folder was deleted meanwhile, or its customer is being erased.
		_, live := t.FolderOf(target.Holder, target.Path)
		if !found {
			t.Delete(rows.PrefixFolderSeen + target.Path)
		} else if live && !t.Account(target.Holder).Erasing {
			// The data-loss check ignores folders that were last seen at or before the time in gate.Config.AcceptLoss. This
			// folder exists, so record a later time, even if the gate's clock has not reached that time yet.
			t.Put(rows.PrefixFolderSeen+target.Path, max(u.Now().Unix(), t.FileLossAcceptedAt()+1))
		}
		return nil
	})
}

// RecordSampleOfExistingFolders calls RecordWhetherFolderExists for the first few customers' folders. This initialises a store
// from an earlier release, which recorded no upstream folders.
func (u UpstreamFolders) RecordSampleOfExistingFolders(ctx context.Context) {
	first, _ := rows.ReadPage[rows.Folder](ctx, u.Store, rows.PrefixStrandFolder, "", maxFolders) // a failure is ignored, as in RecordWhetherFolderExists
	for _, e := range first {
		const expected = true
		u.RecordWhetherFolderExists(ctx, rows.FileLocation{Holder: e.Value.Holder, Path: e.Value.Path}, expected)
	}
}

// Check implements storage.HealthChecker. It reports nothing for a gate without an upstream.
func (u UpstreamFolders) Check(ctx context.Context) ([]string, error) {
	if u.Vault == nil {
		return nil, nil
	}
	if err := u.Vault.Ping(ctx); err != nil {
		return nil, err
	}

	err := u.verify(ctx)
	if errors.Is(err, rollback.ErrDataMissing) {
		return []string{lostFolders + ". If the folders are lost, start the gate once with --accept-loss TIME/files"}, nil
	}
	if err == nil && u.Tester.failed.Load() {
		return []string{errFailedTest.Error() + ", so moves are refused and erasures may leave files: run dcann gate check"}, nil
	}
	return nil, err
}

// wrapUpstreamError wraps an error as vault.UpstreamFailed. It passes through nil and any *grant.Error, which is already meant
// for the client.
func wrapUpstreamError(err error) error {
	switch refusal, refused := errors.AsType[*grant.Error](err); {
	case err == nil:
		return nil
	case refused:
		return refusal
	case errors.Is(err, upstream.ErrPath):
		return grant.Errorf(vault.Invalid, "this vault cannot store a file with that name: choose another")
	}
	return fmt.Errorf("%w: %w", vault.UpstreamFailed, err)
}

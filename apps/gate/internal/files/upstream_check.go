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

// UpstreamFolders checks the upstream, the existing storage server behind the gate that has the customers' files. An
// upstream that has lost its disk looks like one with no files, and the gate must not tell customers that their files do not
// exist.
//
// So the gate records in its own store which customers' folders it has seen at the upstream, and when. If the upstream has none
// of these folders, the gate refuses to use it. A provider whose files are really lost sets gate.Config.AcceptLoss to a time,
// and folders seen before that time no longer count.
type UpstreamFolders struct {
	Vault *upstream.Vault
	Store rows.Store
	Now   func() time.Time
	Trial *UpstreamTrial
}

// maxFolders limits the folders that one check requests. The check usually ends at the first, which exists.
const maxFolders = 16

// maxFolderRows limits the rows that one check reads. After an accepted loss, none of them may count.
const maxFolderRows = 10 * rows.PageSize

// KnownFolders returns up to maxFolders folders that the upstream should have.
func KnownFolders(ctx context.Context, s rows.Store) (known []string, _ error) {
	err := s.View(ctx, func(t *rows.Txn) error {
		lossAcceptedUntil := t.AcceptedLoss()
		scanned := 0
		for after := ""; len(known) < maxFolders && scanned < maxFolderRows; {
			next := rows.Scan[int64](t, rows.PrefixFolderSeen, after, maxFolders-len(known))
			if len(next) == 0 {
				break
			}
			scanned += len(next)
			for _, e := range next {
				// The row e says when the folder at the path e.Key was seen. The folder is expected only if its place, the
				// gate's row for a customer's folder, still exists. That must be checked, because an earlier release deletes
				// a place and leaves e behind.
				var p rows.Place
				after = e.Key
				if e.Value > lossAcceptedUntil && t.Get(rows.PrefixPlace+e.Key, &p) && p.Deleted == "" {
					known = append(known, t.Folder(e.Key))
				}
			}
		}
		return nil
	})
	return known, err
}

// verify returns rollback.ErrWrongStore if the upstream has none of the known folders. Call it before a write, and before
// trusting the upstream's answer that something does not exist.
func (u UpstreamFolders) verify(ctx context.Context) error {
	for {
		known, err := KnownFolders(ctx, u.Store)
		if err != nil || len(known) == 0 {
			return err
		}

		// One folder that exists shows that the upstream has its disk: err is then nil, and so is the result. A failed request
		// also ends the check, with its error.
		for _, folder := range known {
			if found, err := u.Vault.HasFolder(ctx, folder); found || err != nil {
				return wrapUpstreamError(err)
			}
		}

		// None was found. If the list has changed, a place was deleted during the check, so check again.
		still, err := KnownFolders(ctx, u.Store)
		if err != nil {
			return err
		}
		if slices.Equal(still, known) {
			return wrapUpstreamError(rollback.WrongStore(u.Now(), rollback.Loss{Part: rollback.PartFiles, Cause: lostFolders}))
		}
	}
}

const lostFolders = "the upstream lacks the customers' folders. Mount its disk, or correct the setting upstream"

// RecordFolder keeps the store's record of one customer's folder in step with the upstream. Failures are ignored, because the
// next call tries again.
//
// It is called after ordinary requests, so it avoids asking the upstream each time. expected is the caller's guess whether the
// folder exists: true after an upload, for example, and false after a deletion. The guess only decides whether to ask. What is
// recorded is always the upstream's answer.
func (u UpstreamFolders) RecordFolder(ctx context.Context, at rows.Target, expected bool) {
	var known bool
	var folder string
	err := u.Store.View(ctx, func(t *rows.Txn) error {
		var seen int64
		known = t.Get(rows.PrefixFolderSeen+at.Path, &seen) && seen > t.AcceptedLoss()
		folder = t.Folder(at.Path)
		return nil
	})
	if err != nil || known == expected {
		return // the record agrees with the caller's guess, so there is no reason to ask
	}

	found, err := u.Vault.HasFolder(ctx, folder)
	if err != nil || found == known {
		return // the record is right after all, or the upstream gave no answer
	}

	_ = u.Store.Update(ctx, at.Holder, func(t *rows.Txn) error {
		// The place may have been deleted meanwhile, or its customer's data may be being erased. Then add no row for it.
		_, live := t.PlaceOf(at.Holder, at.Path)
		if !found {
			t.Delete(rows.PrefixFolderSeen + at.Path)
		} else if live && !t.Account(at.Holder).Erasing {
			// Only a time after the accepted loss counts. The folder exists now, so it must count even if that time is still
			// ahead of this gate's clock.
			t.Put(rows.PrefixFolderSeen+at.Path, max(u.Now().Unix(), t.AcceptedLoss()+1))
		}
		return nil
	})
}

// RecordFirstFolders records the folders of the first few places. It is for stores of earlier releases, which recorded none.
func (u UpstreamFolders) RecordFirstFolders(ctx context.Context) {
	first, _ := rows.Page[rows.Place](ctx, u.Store, rows.PrefixPlace, "", maxFolders) // a failure is ignored, as in RecordFolder
	for _, e := range first {
		const expected = true
		u.RecordFolder(ctx, rows.Target{Holder: e.Value.Holder, Path: e.Value.Path}, expected)
	}
}

// Check implements storage.Checker. It reports nothing for a gate without an upstream.
func (u UpstreamFolders) Check(ctx context.Context) ([]string, error) {
	if u.Vault == nil {
		return nil, nil
	}
	if err := u.Vault.Ping(ctx); err != nil {
		return nil, err
	}

	err := u.verify(ctx)
	if errors.Is(err, rollback.ErrWrongStore) {
		return []string{lostFolders + ". If the folders are lost, start the gate once with --accept-loss TIME/files"}, nil
	}
	if err == nil && u.Trial.failed.Load() {
		return []string{errFailedTrial.Error() + ", so moves are refused and erasures may leave files: run dcann gate check"}, nil
	}
	return nil, err
}

// wrapUpstreamError marks an error as a failure of the upstream. It keeps nil and a *grant.Error, which is meant for the
// client.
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

package gate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate/upstream"
)

// upstreamFolders checks the upstream, the existing storage server behind the gate that has the customers' files. An
// upstream that has lost its disk looks like one with no files, and the gate must not tell customers that their files do not
// exist.
//
// So the gate's own store records each place (a strand's folder) that the gate has seen at the upstream, and when. If the
// upstream has none of these folders, the gate refuses to use it. A provider whose files are really lost sets
// Config.AcceptLoss to a time, and folders seen before that time no longer count.
type upstreamFolders struct {
	vault *upstream.Vault
	store store
	now   func() time.Time
}

// maxFolders limits the folders that one check requests. The check usually ends at the first, which exists.
const maxFolders = 16

// knownFolders returns up to maxFolders folders that the upstream should have.
func (s store) knownFolders(ctx context.Context) (known []string, _ error) {
	err := s.view(ctx, func(t *txn) error {
		lossAcceptedUntil := t.acceptedLoss()
		for after := ""; len(known) < maxFolders; {
			next := scan[int64](t, prefixFolderSeen, after, maxFolders-len(known))
			if len(next) == 0 {
				break
			}
			for _, e := range next {
				// Check the place too: an earlier release deletes a place without deleting this row.
				var p place
				after = e.key
				if e.value > lossAcceptedUntil && t.get(prefixPlace+e.key, &p) && p.Deleted == "" {
					known = append(known, t.folder(e.key))
				}
			}
		}
		return nil
	})
	return known, err
}

// verify returns ErrWrongStore if the upstream has none of the known folders. Call it before a write, and before trusting
// the upstream's answer that something does not exist.
func (u upstreamFolders) verify(ctx context.Context) error {
	for {
		known, err := u.store.knownFolders(ctx)
		if err != nil || len(known) == 0 {
			return err
		}

		for _, folder := range known {
			if found, err := u.vault.HasFolder(ctx, folder); found || err != nil {
				return wrapUpstreamError(err)
			}
		}

		// None was found. If the list has changed, a place was deleted during the check, so check again.
		still, err := u.store.knownFolders(ctx)
		if err != nil {
			return err
		}
		if slices.Equal(still, known) {
			return wrapUpstreamError(wrongStore(u.now(), lostFolders))
		}
	}
}

const lostFolders = "the upstream lacks the customers' folders. Mount its disk, or correct the setting upstream"

// recordFolder asks the upstream whether it has a place's folder, and records the answer. expected says whether the caller
// expects the folder to exist; if the store already says the same, no request is made. Failures are ignored, because the
// next call tries again.
func (u upstreamFolders) recordFolder(ctx context.Context, at target, expected bool) {
	var known bool
	var folder string
	err := u.store.view(ctx, func(t *txn) error {
		var seen int64
		known = t.get(prefixFolderSeen+at.path, &seen) && seen > t.acceptedLoss()
		folder = t.folder(at.path)
		return nil
	})
	if err != nil || known == expected {
		return
	}

	found, err := u.vault.HasFolder(ctx, folder)
	if err != nil || found == known {
		return
	}

	_ = u.store.update(ctx, at.holder, func(t *txn) error {
		_, live := t.placeOf(at.holder, at.path)
		if !found {
			t.delete(prefixFolderSeen + at.path)
		} else if live && !t.account(at.holder).Erasing {
			t.put(prefixFolderSeen+at.path, max(u.now().Unix(), t.acceptedLoss()+1))
		}
		return nil
	})
}

// recordFirstFolders records the folders of the first few places. It is for stores of earlier releases, which recorded none.
func (u upstreamFolders) recordFirstFolders(ctx context.Context) {
	var first []keyValue[place]
	_ = u.store.view(ctx, func(t *txn) error { // a failure is ignored, as in recordFolder
		first = scan[place](t, prefixPlace, "", maxFolders)
		return nil
	})

	for _, e := range first {
		const expected = true
		u.recordFolder(ctx, target{holder: e.value.Holder, path: e.value.Path}, expected)
	}
}

// Check implements storage.Checker. It reports nothing for a gate without an upstream.
func (u upstreamFolders) Check(ctx context.Context) ([]string, error) {
	if u.vault == nil {
		return nil, nil
	}
	if err := u.vault.Ping(ctx); err != nil {
		return nil, err
	}

	err := u.verify(ctx)
	if errors.Is(err, ErrWrongStore) {
		return []string{lostFolders + `. If the folders are lost, see --accept-loss in "dcann gate --help"`}, nil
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

package gate

import (
	"context"
	"errors"
	"fmt"

	"github.com/dcann/dcann/apps/gate/internal/files"
	"github.com/dcann/dcann/apps/gate/internal/ownership"
	"github.com/dcann/dcann/apps/gate/internal/rollback"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/storage"
)

// This file has the startup checks that keep a gate from running on the wrong or an empty store, as when a disk is not
// mounted (DESIGN.md, "The right store"). They compare data and not addresses, so a provider can move a store.
//
// The main evidence is the marker file, which the gate keeps outside the store, beside its journal of revocations. It says
// which store the gate last used, and when the gate last wrote customer data. A provider whose data is really lost sets
// Config.AcceptLoss to a time, and the checks then ignore data from before that time.
//
// Files at an upstream, an existing storage server behind the gate, are checked while the gate runs (files/upstream_check.go).

// claimStore checks that the store belongs to this gate, and initialises it if it is empty. It returns the row that
// describes the store, and the gate's URL and key as last stored, which may be zero. It writes nothing to a store that it
// rejects, so that a restore can still fill that store.
func claimStore(ctx context.Context, s rows.Store, c Config, journal string,
	marker rollback.Marker) (storeRow rows.Gate, last rows.Identity, _ error) {
	if err := checkNewStore(ctx, s, c); err != nil {
		return storeRow, last, err
	}

	// Read the mark before the store, or a running gate could put a stamp into it that the transaction does not see.
	lastMark, err := markAtStartup(ctx, c)
	if err != nil {
		return storeRow, last, err
	}

	err = s.Update(ctx, rows.KeyGate, func(t *rows.Txn) error {
		storeRow = rows.Gate{Format: rows.FormatNewest, Provider: c.Provider}
		t.Get(rows.KeyGate, &storeRow)
		if err := checkStoreRow(storeRow, c, marker); err != nil {
			return err
		}

		if storeRow.Secret == nil {
			storeRow.Secret = rows.NewSecret()
			t.Put(rows.KeyGate, storeRow)
			// In a restored store, rows.KeyCopy still holds back all gates.
			rollback.AddOwners(t, storeRow.StoreID(), journal, rollback.OwnersBranch(t, storeRow.StoreID()))
		}
		if c.AcceptLoss.Unix() > t.AcceptedLoss() {
			t.Put(rows.KeyLoss, c.AcceptLoss.Unix())
		}

		ownership.Inherit(t, storeRow.StoreID(), journal)
		ownership.DemoteIfBehind(t, storeRow.StoreID(), journal, lastMark)
		t.Get(rows.KeyIdentity, &last)
		return nil
	})
	return storeRow, last, err
}

// markAtStartup returns the mark in the gate's bucket, if there is one. Like checkFiles, it fails only if the bucket is down.
// After any other failure the gate starts, and Ready warns.
func markAtStartup(ctx context.Context, c Config) (ownership.Mark, error) {
	bucket, ok := c.Blobs.(storage.Marker)
	if !ok {
		return ownership.Mark{}, nil
	}

	found, err := ownership.ReadMark(ctx, bucket, c.Provider)
	if errors.Is(err, storage.ErrUnavailable) {
		return ownership.Mark{}, err
	}
	return found, nil
}

// checkStoreRow compares the store's gate row with the configuration, and with the marker file of the gate's last run.
func checkStoreRow(storeRow rows.Gate, c Config, marker rollback.Marker) error {
	if err := rows.CheckFormat("the gate's store", storeRow.Format, rows.FormatNewest); err != nil {
		return err
	}

	lossAccepted := marker.LastWrite/1e6 <= c.AcceptLoss.Unix() // LastWrite is in microseconds
	// A restore leaves Secret empty, and the first start sets it.
	firstStartAfterRestore := storeRow.Secret == nil && storeRow.Restored != 0 && storeRow.Migrated == 0

	switch {
	case storeRow.Provider != c.Provider:
		return fmt.Errorf("the gate's store belongs to the provider %s, not to %s: check the settings 'provider', 'data' and 'store'",
			storeRow.Provider, c.Provider)
	case storeRow.Rehearsal:
		return errors.New("the gate's store is from a rehearsal, and no gate starts on it: restore without --rehearse")
	case storeRow.Restoring:
		return errors.New("the restore into the gate's store did not finish: restore again")
	case !marker.MissingFrom(storeRow) || lossAccepted: // the store has the gate's last write, or need not have it
		return nil
	case firstStartAfterRestore: // the provider has chosen this backup
		return nil
	case storeRow.Unused():
		return rollback.WrongStore(c.Resolver.Now(),
			"the store is empty, but the gate with the journal %s had customers. "+findStore, c.Revocations)
	}
	return rollback.WrongStore(c.Resolver.Now(),
		"the gate with the journal %s last ran on another store, and this one lacks its latest writes. "+findStore, c.Revocations)
}

const findStore = `Mount the data disk, correct the setting data or store, or run "dcann gate restore" with the newest backup`

// maxProbes limits the number of blobs that a startup check examines.
const maxProbes = 100

// checkNewStore rejects an empty store if the blob store has blobs of this provider. That detects a missing disk even if the
// journal and its marker file were on the same disk.
func checkNewStore(ctx context.Context, s rows.Store, c Config) error {
	if used, err := s.Read(ctx, rows.KeyGate, new(rows.Raw)); used || err != nil {
		return err
	}
	lister, ok := c.Blobs.(storage.Lister)
	if !ok || !c.AcceptLoss.IsZero() {
		return nil
	}

	probes := 0
	return rows.IgnoreStop(lister.List(ctx, func(name string) error {
		if (files.Origin{Provider: c.Provider}).Matches(name) { // a blob's name includes a hash of its provider
			return rollback.WrongStore(c.Resolver.Now(),
				"the store is empty, but the bucket or the files directory has this gate's files. "+findStore)
		}
		probes++
		if probes == maxProbes {
			return rows.ErrStopIteration
		}
		return nil
	}))
}

// checkFiles rejects a directory, bucket or upstream setting under which all of the store's files would be missing. A few
// missing files count as damage, and do not stop the gate.
func checkFiles(ctx context.Context, s rows.Store, c Config) error {
	now := c.Resolver.Now()
	if folders, err := files.KnownFolders(ctx, s); err != nil {
		return err
	} else if len(folders) > 0 && c.Upstream == nil {
		return rollback.WrongStore(now, "the customers' files are at an upstream, but the setting upstream is empty. Set it again")
	}

	// One blob that exists is enough: it clears the error and ends the sample.
	var result error
	err := sampleFiles(ctx, s, func(f rows.File) error {
		if c.Blobs == nil {
			return rollback.WrongStore(now,
				"the gate has files in its directory or bucket, and the setting upstream would hide them. Remove that setting")
		}

		content, err := c.Blobs.Open(ctx, f.Blob)
		switch {
		case errors.Is(err, storage.ErrNotFound):
			result = rollback.WrongStore(now, "the customers' files are not in the bucket or the files directory. "+
				"Mount their disk, correct the setting bucket or data, or copy the files there")
			return nil
		case errors.Is(err, storage.ErrUnavailable):
			return err
		case err == nil:
			_ = content.Close() // nothing was read
		}

		result = nil
		return rows.ErrStopIteration
	})
	if err != nil {
		return err
	}
	return result
}

// sampleFiles calls fn for the first files in the store, and then for one file in every rows.PageSize, so that the sample covers
// several customers. It skips files that are known to be damaged, or whose loss the provider has accepted.
func sampleFiles(ctx context.Context, s rows.Store, fn func(rows.File) error) error {
	var lossAcceptedUntil int64
	if _, err := s.Read(ctx, rows.KeyLoss, &lossAcceptedUntil); err != nil {
		return err
	}

	scanned := 0
	probes := 0
	return rows.IgnoreStop(rows.EachReadable(ctx, s, rows.PrefixFile, func(route string, f rows.File) error {
		scanned++
		if scanned > maxProbes*rows.PageSize { // after an accepted loss, all rows may be skipped
			return rows.ErrStopIteration
		}
		inSample := probes < maxProbes/2 || scanned%rows.PageSize == 0
		if !inSample || f.Modified <= lossAcceptedUntil || storage.CheckName(f.Blob) != nil {
			return nil
		}
		if damaged, err := s.Read(ctx, rows.PrefixDamage+rows.PrefixFile+route, new(rows.Raw)); damaged || err != nil {
			return err
		}

		probes++
		if probes > maxProbes {
			return rows.ErrStopIteration
		}
		return fn(f)
	}))
}

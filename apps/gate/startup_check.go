package gate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/files"
	"github.com/dcann/dcann/apps/gate/internal/ownership"
	"github.com/dcann/dcann/apps/gate/internal/rollback"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/storage"
)

// This file has the startup checks that keep a gate from running on the wrong or an empty store, for example when a disk is not
// mounted (DESIGN.md, "The right store"). They compare data rather than addresses, so a provider can move a store.
//
// The main evidence is the marker file, which the gate keeps outside the store, next to its revocation journal. The marker file
// records which store the gate last used, and when the gate last wrote customer data. A provider whose data is really lost sets
// Config.AcceptLoss (loss.go).
//
// Files at an upstream are checked while the gate runs (files/upstream_check.go).

// lossCheck checks whether one part of the gate's data is lost, and returns nil if it is not. It writes nothing.
type lossCheck func(context.Context, rows.Store, Config) (*rollback.MissingData, error)

// checkLoss runs the given check, and returns an error if the check finds a loss that the provider has not accepted. After any
// loss, accepted or not, checkLoss also checks the files, so that the provider learns of all losses at once.
func (g *Gate) checkLoss(ctx context.Context, find lossCheck) error {
	loss, err := find(ctx, g.store, g.config)
	if loss == nil || err != nil {
		return err
	}

	losses := []rollback.MissingData{*loss}
	ofFiles, err := lostFiles(ctx, g.store, g.config)
	if err != nil {
		return err
	}
	if ofFiles != nil {
		losses = append(losses, *ofFiles)
	}
	return g.consent.check(g.now(), losses)
}

// checkFilesAndUseConsent is the last startup check. It checks the files, and then records that Config.AcceptLoss has been used.
func (g *Gate) checkFilesAndUseConsent(ctx context.Context) error {
	loss, err := lostFiles(ctx, g.store, g.config)
	if err != nil {
		return err
	}

	if loss != nil {
		err = g.consent.check(g.now(), []rollback.MissingData{*loss})
	} else if g.config.Upstream != nil && !g.consent.at.IsZero() && g.consent.parts == nil {
		// The operator has accepted a loss without naming a part. Assume that it is the upstream's files, because the startup
		// checks cannot detect their loss.
		g.consent.parts = []string{PartFiles}
	}
	if err != nil {
		return err
	}

	// claimFiles writes to the store, which may be full. A full store must not stop the gate, so only ErrDataMissing is fatal.
	if err := g.claimFiles(ctx); errors.Is(err, ErrDataMissing) {
		return err
	} else if err != nil {
		g.config.Log.Warn("the gate has not checked that all gates on its database keep their files in one place", "error", err)
	}
	return g.consent.use(ctx, g.store)
}

// filesLocation is the row at rows.KeyFilesAt. In a shared store, it records where the most recently started gate keeps the
// files.
type filesLocation struct {
	// Store is rows.StoreInfo.StoreID. A restore changes that ID, and so invalidates this row.
	Store     string
	Journal   string
	Directory string // storage.LocalBlobStore.ID; empty for a bucket or an upstream
}

// claimFiles rejects a gate that shares its store with another gate, but has a different files directory. Neither gate would find
// the other's uploads. The lostFiles check cannot detect that mistake until files exist.
func (g *Gate) claimFiles(ctx context.Context) (err error) {
	if _, exclusive := g.config.Rows.(storage.SingleProcessStore); exclusive {
		return nil
	}

	own := filesLocation{Store: g.guard.StoreID(), Journal: g.journal.ID()}
	if local, ok := g.config.Blobs.(storage.LocalBlobStore); ok {
		if own.Directory, err = local.ID(ctx); err != nil {
			return err
		}
	}

	return g.store.Update(ctx, rows.KeyGate, func(t *rows.Txn) error {
		var last filesLocation
		t.Get(rows.KeyFilesAt, &last)

		ofOtherGate := last.Store == own.Store && last.Journal != own.Journal
		if ofOtherGate && own.Directory != "" && own.Directory != last.Directory {
			loss := rollback.MissingData{Part: PartFiles, Cause: "another gate on this database does not use this gate's files directory. " +
				"To run several gates, give all of them the same bucket or upstream. " +
				"If this gate replaces the other, copy that gate's whole files directory here"}
			if err := g.consent.check(g.now(), []rollback.MissingData{loss}); err != nil {
				return err
			}
		}
		t.Put(rows.KeyFilesAt, own)
		return nil
	})
}

// lostJournal reports a loss if the gate has run before but its journal is missing. Starting a new journal would be unsafe: a
// later restore might use only the old journal, and miss the newer revocations. The check is skipped on a shared store, where
// each new gate starts its own journal.
func lostJournal(ctx context.Context, s rows.Store, c Config) (*rollback.MissingData, error) {
	if _, err := os.Stat(c.Revocations); !c.SoleJournal || !errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}

	var storeRow rows.StoreInfo
	if _, err := s.Read(ctx, rows.KeyGate, &storeRow); storeRow.Secret == nil || err != nil { // the store is new, or just restored
		return nil, err
	}
	return &rollback.MissingData{Part: PartJournal, Cause: "the gate has run before, but its revocation journal " + c.Revocations +
		" does not exist. Mount its disk, or correct the setting revocations. If you accept its loss, make a backup afterwards",
	}, checkStoreRow(storeRow, c)
}

// claimStore checks that the store belongs to this gate, and initialises an empty store. It returns the row that describes the
// store. It also returns the gate's last saved URL and key, or zero if none were saved. A rejected store is left unchanged, so
// that it can still be filled from a backup.
func claimStore(ctx context.Context, s rows.Store, c Config, journal string) (storeRow rows.StoreInfo, last rows.Identity, _ error) {
	// Read the heartbeat before the store. With the opposite order, a running gate could write a heartbeat between the two reads,
	// and the heartbeat would look newer than the store.
	lastHeartbeat, err := heartbeatAtStartup(ctx, c)
	if err != nil {
		return storeRow, last, err
	}

	err = s.Update(ctx, rows.KeyGate, func(t *rows.Txn) error {
		storeRow = rows.StoreInfo{Format: rows.FormatNewest, Provider: c.Provider}
		t.Get(rows.KeyGate, &storeRow)
		if err := checkStoreRow(storeRow, c); err != nil {
			return err
		}

		if storeRow.Secret == nil {
			storeRow.Secret = rows.NewTokenSecret()
			t.Put(rows.KeyGate, storeRow)
			// Add this gate to the store's owners. If the store was restored, the gate still cannot delete files, because the row
			// at rows.KeyCopy forbids deletions at all gates.
			rollback.PutStoreOwners(t, storeRow.StoreID(), journal, rollback.PromotedDatabaseCopyName(t, storeRow.StoreID()))
		}

		ownership.PromoteStoreIfMigrated(t, storeRow.StoreID(), journal)
		ownership.DetectAndFlagCopiedStore(t, storeRow.StoreID(), journal, lastHeartbeat)
		t.Get(rows.KeyIdentity, &last)
		return nil
	})
	return storeRow, last, err
}

// heartbeatAtStartup returns the heartbeat in the gate's bucket, if there is one. Like lostFiles, it fails only if the bucket is
// down. After any other read error the gate still starts, and Gate.ReadinessChecks reports a warning.
func heartbeatAtStartup(ctx context.Context, c Config) (ownership.Heartbeat, error) {
	bucket, ok := c.Blobs.(storage.HeartbeatStore)
	if !ok {
		return ownership.Heartbeat{}, nil
	}

	found, err := ownership.ReadHeartbeat(ctx, bucket, c.Provider)
	if errors.Is(err, storage.ErrUnavailable) {
		return ownership.Heartbeat{}, err
	}
	return found, nil
}

// checkStoreRow compares the store's gate row with the configuration.
func checkStoreRow(storeRow rows.StoreInfo, c Config) error {
	if err := rows.CheckFormatVersion("the gate's store", storeRow.Format, rows.FormatNewest); err != nil {
		return err
	}

	switch {
	case storeRow.Provider != c.Provider:
		return fmt.Errorf("the gate's store belongs to the provider %s, not to %s: check the settings 'provider', 'data' and 'store'",
			storeRow.Provider, c.Provider)
	case storeRow.Rehearsal:
		return errors.New("the gate's store is from a test restore, and no gate starts on it: restore without --rehearse")
	case storeRow.Restoring:
		return errors.New("the restore into the gate's store did not finish: restore again")
	}
	return nil
}

// lostStore returns the check that compares the store with the marker file of the gate's last run.
func lostStore(marker rollback.LastRunMarker) lossCheck {
	return func(ctx context.Context, s rows.Store, c Config) (*rollback.MissingData, error) {
		storeRow := rows.StoreInfo{Format: rows.FormatNewest, Provider: c.Provider}
		used, err := s.Read(ctx, rows.KeyGate, &storeRow)
		if err := cmp.Or(err, checkStoreRow(storeRow, c)); err != nil {
			return nil, err
		}

		// A restore leaves Secret empty, and the first start sets it. On that first start, missing writes are expected, because
		// the provider chose to restore the backup.
		firstStartAfterRestore := storeRow.Secret == nil && storeRow.Restored != 0 && storeRow.Migrated == 0
		lacksWrites := marker.IsDataMissingFrom(storeRow) && !firstStartAfterRestore

		var cause string
		switch {
		case lacksWrites && storeRow.IsStoreUnused():
			cause = "the store is empty, but the gate with the journal " + c.Revocations + " had customers"
		case lacksWrites:
			cause = "the gate with the journal " + c.Revocations + " last ran on another store, and this one lacks its latest writes"
		case !used:
			cause, err = signOfEarlierStore(ctx, c)
		}
		if cause == "" {
			return nil, err
		}
		return &rollback.MissingData{Part: PartStore, Cause: cause + ". " + findStore, LastWrite: time.UnixMicro(marker.LastWrite).Unix()}, nil
	}
}

const findStore = `Mount the data disk, correct the setting data or store, or run "dcann gate restore" with the newest backup`

// maxProbes limits the number of blobs that a startup check examines.
const maxProbes = 100

// signOfEarlierStore looks for evidence that the gate used another store before this empty one, and describes it, or returns "".
// This check detects an unmounted disk even if the journal and the marker file were on that disk too.
func signOfEarlierStore(ctx context.Context, c Config) (string, error) {
	var sign string
	if c.Blobs != nil {
		probes := 0
		err := c.Blobs.ListFrom(ctx, "", func(name, _ string) error {
			if (files.StorageOwner{Provider: c.Provider}).OwnsBlob(name) { // a blob's name includes a hash of its provider
				sign = "the bucket or the files directory has this gate's files"
			}
			probes++
			if probes == maxProbes || sign != "" {
				return rows.ErrStopIteration
			}
			return nil
		})
		if err := rows.IgnoreStopIteration(err); err != nil {
			return "", err
		}
	}

	if sign == "" && c.FindEarlierStore != nil {
		sign = c.FindEarlierStore(ctx)
	}
	if sign == "" {
		return "", nil
	}
	return "the store is empty, but " + sign, nil
}

// lostFiles reports a loss if all of the store's files are missing from the configured directory, bucket or upstream. A few
// missing files count as damage, and do not stop the gate.
func lostFiles(ctx context.Context, s rows.Store, c Config) (*rollback.MissingData, error) {
	lost := func(cause string) *rollback.MissingData { return &rollback.MissingData{Part: PartFiles, Cause: cause} }
	if folders, err := files.ExpectedUpstreamFolders(ctx, s); err != nil {
		return nil, err
	} else if len(folders) > 0 && c.Upstream == nil {
		return lost("the customers' files are at an upstream, but the setting upstream is empty. Set it again"), nil
	}

	// One existing blob proves that the files are not all lost, and ends the sampling.
	var loss *rollback.MissingData
	err := sampleFiles(ctx, s, func(f rows.File) error {
		if c.Blobs == nil {
			loss = lost("the gate has files in its directory or bucket, and the setting upstream would hide them. Remove that setting")
			return rows.ErrStopIteration
		}

		content, err := c.Blobs.Open(ctx, f.Blob)
		switch {
		case errors.Is(err, storage.ErrNotFound):
			loss = lost("the customers' files are not in the bucket or the files directory. " +
				"Mount their disk, correct the setting bucket or data, or copy the files there")
			return nil
		case errors.Is(err, storage.ErrUnavailable):
			return err
		case err == nil:
			_ = content.Close() // nothing was read
		}

		loss = nil
		return rows.ErrStopIteration
	})
	return loss, err
}

// sampleFiles calls fn for the first files in the store, and then for one file in every rows.PageSize, so that the sample covers
// several customers. It skips files that are known to be damaged, and files that were written before an accepted loss.
func sampleFiles(ctx context.Context, s rows.Store, fn func(rows.File) error) error {
	var lossAcceptedUntil int64
	if _, err := s.Read(ctx, rows.KeyLoss, &lossAcceptedUntil); err != nil {
		return err
	}

	scanned := 0
	probes := 0
	return rows.IgnoreStopIteration(rows.ForEachUndamagedRow(ctx, s, rows.PrefixFile, func(route string, f rows.File) error {
		scanned++
		// Limit the scan. After the operator has accepted a loss, the code below may skip every row.
		if scanned > maxProbes*rows.PageSize {
			return rows.ErrStopIteration
		}
		inSample := probes < maxProbes/2 || scanned%rows.PageSize == 0
		if !inSample || f.Modified <= lossAcceptedUntil || storage.CheckBlobName(f.Blob) != nil {
			return nil
		}
		if damaged, err := s.Read(ctx, rows.PrefixDamage+rows.PrefixFile+route, new(rows.RawValue)); damaged || err != nil {
			return err
		}

		probes++
		if probes > maxProbes {
			return rows.ErrStopIteration
		}
		return fn(f)
	}))
}

package connector

import (
	"context"
	"encoding/json/v2"
	"errors"
	"io"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/connector/login"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/backups/frames"
	"github.com/dcann/dcann/registry"
)

// A backup consists of the line backupMagic, followed by frames. The row with the key keyFormat comes first, and the other rows
// follow in key order.
const (
	backupMagic = "dcann-connector-backup\n"
	frameHeader = 'H' // the frame's value is a BackupInfo as JSON
	frameRow    = 'R'
)

const (
	keyFormat    = "connector" // a non-empty store cannot be opened without this row
	keyRestoring = "restoring" // this row replaces the keyFormat row while a restore is unfinished
	// The constant "leases" is the key prefix of the lease rows. Backups omit these rows, because leases belong to running
	// connectors.
	leases = "lease/"
	// customerRows is the key prefix of the customers. Each customer has one row per application.
	customerRows = "customer/"

	batch = 5000 // rows per transaction during a restore
)

// BackupInfo describes a backup: its header, and the totals found by reading it.
type BackupInfo struct {
	Company registry.ID `json:"company"`
	Time    time.Time   `json:"time"`
	Rows    int         `json:"rows,omitzero"` // set only after the whole backup is read

	// Customers is set only after the whole backup is read. A customer is counted once per application.
	Customers int `json:"-"`
}

// WriteBackup writes a consistent snapshot of the store to w. Connectors can keep using the store during the backup.
func WriteBackup(ctx context.Context, w io.Writer, store storage.Rows, company registry.ID) error {
	header, err := json.Marshal(BackupInfo{Company: company, Time: time.Now().UTC().Truncate(time.Second)})
	if err != nil {
		return err
	}

	out := frames.NewWriter(w, backupMagic)
	out.WriteFrame(frameHeader, "", header)
	err = store.Snapshot(ctx, func(r storage.Reader) error {
		format, err := r.Get(keyFormat)
		if err != nil {
			return err
		}
		out.WriteFrame(frameRow, keyFormat, format)
		return r.Scan("", "", func(key string, value []byte) bool {
			if key != keyFormat && key != keyTimeline && !strings.HasPrefix(key, leases) && !login.RowHoldsLoginKeys(key) {
				out.WriteFrame(frameRow, key, value)
			}
			return out.Err == nil
		})
	})
	if err != nil {
		return err
	}
	return out.WriteEndFrame()
}

// VerifyBackup reads the whole backup, and returns an error if it is damaged or truncated.
func VerifyBackup(backup io.Reader) (BackupInfo, error) {
	return readBackup(backup, func(string, []byte) error { return nil })
}

// ReadBackupHeader reads a backup's header, without verifying the rest.
func ReadBackupHeader(backup io.Reader) (BackupInfo, error) {
	return readHeader(frames.NewReader(backup))
}

func readHeader(in *frames.Reader) (b BackupInfo, _ error) {
	if !in.MatchMagic(backupMagic) {
		return b, errors.New("this is not the backup of a connector")
	}
	if in.ReadFrame() != nil || in.Kind != frameHeader || json.Unmarshal(in.Value, &b) != nil {
		return b, frames.ErrDamaged
	}
	return b, nil
}

func readBackup(backup io.Reader, row func(key string, value []byte) error) (BackupInfo, error) {
	in := frames.NewReader(backup)
	b, err := readHeader(in)
	if err != nil {
		return b, err
	}

	for ; ; b.Rows++ {
		switch err := in.ReadFrame(); {
		case err != nil:
			return b, frames.ErrDamaged
		case in.Kind == frames.EndFrameKind && b.Rows > 0:
			return b, nil
		case in.Kind != frameRow || (in.Key == keyFormat) != (b.Rows == 0):
			return b, frames.ErrDamaged
		}

		if strings.HasPrefix(in.Key, customerRows) {
			b.Customers++
		}
		if err := row(in.Key, in.Value); err != nil {
			return b, err
		}
	}
}

// Restore fills an empty store from a backup. If Restore fails, connectors refuse to open the store, and Restore can be run
// again. Login keys are not restored, because they may have leaked and been replaced since the backup was made. The connector
// generates new login keys.
func Restore(ctx context.Context, backup io.Reader, emptyStore storage.Rows) (BackupInfo, error) {
	var format []byte
	waiting := map[string][]byte{}
	write := func(t storage.Tx) error {
		defer clear(waiting)
		for key, value := range waiting {
			if err := t.Put(key, value); err != nil {
				return err
			}
		}
		return nil
	}

	b, err := readBackup(backup, func(key string, value []byte) error {
		if key == keyFormat {
			format = value
			return prepareRestore(ctx, emptyStore)
		}
		if login.RowHoldsLoginKeys(key) { // skip login keys, which older backups contain
			return nil
		}
		waiting[key] = value
		if len(waiting) < batch {
			return nil
		}
		return emptyStore.Update(ctx, write)
	})
	if err != nil {
		return b, err
	}

	return b, emptyStore.Update(ctx, func(t storage.Tx) error {
		writeErr := write(t)
		formatErr := t.Put(keyFormat, format)
		timelineErr := new(timelineRow).begin(t)
		deleteErr := t.Delete(keyRestoring)
		return errors.Join(writeErr, formatErr, timelineErr, deleteErr)
	})
}

// prepareRestore flags a store as being restored, and removes the rows left by a failed restore. It fails if the store has any
// other rows.
func prepareRestore(ctx context.Context, rows storage.Rows) error {
	for found := batch; found == batch; {
		err := rows.Update(ctx, func(t storage.Tx) error {
			var keys []string
			lockErr := t.Lock(keyFormat)
			scanErr := t.Scan("", "", func(key string, _ []byte) bool {
				if key != keyRestoring {
					keys = append(keys, key)
				}
				return len(keys) < batch
			})
			found = len(keys)
			if err := errors.Join(lockErr, scanErr); err != nil {
				return err
			}

			_, err := t.Get(keyRestoring)
			if errors.Is(err, storage.ErrNotFound) && found > 0 {
				return errors.New("this store has been used before: restore into a new directory or an empty database")
			}
			if err != nil && !errors.Is(err, storage.ErrNotFound) {
				return err
			}

			for _, key := range keys {
				if err := t.Delete(key); err != nil {
					return err
				}
			}
			return t.Put(keyRestoring, []byte("true"))
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// inspectStore reports whether a store is still unused. It returns an error if a restore into the store is unfinished.
func inspectStore(ctx context.Context, rows storage.Rows) (unused bool, _ error) {
	err := rows.View(ctx, func(r storage.Reader) error {
		_, err := r.Get(keyRestoring)
		if err == nil {
			return errors.New("a restore into this store did not finish: run dcann connector restore again")
		}
		if errors.Is(err, storage.ErrNotFound) {
			_, err = r.Get(keyFormat)
		}
		return err
	})
	if errors.Is(err, storage.ErrNotFound) {
		return true, nil
	}
	return false, err
}

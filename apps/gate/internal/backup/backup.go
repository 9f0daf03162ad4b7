package backup

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/fxamacker/cbor/v2"

	"github.com/dcann/dcann/apps/gate/internal/damage"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/backups/frames"
	"github.com/dcann/dcann/registry"
)

// This file writes a backup of the gate, and defines its format. restore.go reads it.
//
// The gate's state is key-value rows. A file is a row that refers to a blob, which holds the content. A damage row records that a
// file's blob was found missing or changed.

// A backup is the line backupMagic, followed by frames of the kinds below.
const backupMagic = "dcann-gate-backup\n"

const (
	frameHeader = 'H' // the first frame, whose value is a Header
	frameRow    = 'R' // key and value of one row
	// frameBlob holds one chunk of a blob. The key is the blob's name, and the value is the chunk. An empty chunk ends the blob.
	frameBlob = 'B'
)

// Header describes a backup. It is the value of the first frame.
type Header struct {
	Format   int
	Provider registry.ID
	Time     int64
	Files    bool  // the backup includes the blobs
	ReadOnly bool  `cbor:",omitempty"` // the gate was read-only
	Written  int64 `cbor:",omitempty"` // when customer data was last written, in Unix microseconds; 0 in older backups

	// Journal and JournalSize are the ID and size of the revocation journal of the gate that made the backup. Older backups have
	// neither. The rows also record every journal's size, but only as of each gate's last heartbeat.
	Journal     string `cbor:",omitempty"`
	JournalSize int64  `cbor:",omitempty"`
}

// Write writes a backup: a snapshot of the rows and, if h.Files is set, the blobs that those rows refer to. It creates a
// temporary file in the first writable directory of tempDirs, where "" means the system's default.
func Write(ctx context.Context, w io.Writer, damageTracker *damage.Tracker, h Header, tempDirs []string) error {
	header, err := cbor.Marshal(h)
	if err != nil {
		return err
	}

	// Copy the blobs only after the snapshot is closed, so that it is not held open for long. The list of blob names may not fit
	// in memory, so collect it in a temporary file.
	names, err := createTemp(tempDirs)
	if err != nil {
		return err
	}
	defer names.Close()

	out := frames.NewWriter(w, backupMagic)
	out.WriteFrame(frameHeader, "", header)
	if err := backUpRows(ctx, damageTracker.Store, out, names, h.Files); err != nil {
		return err
	}
	if h.Files {
		if err := backUpBlobs(ctx, damageTracker, out, names); err != nil {
			return err
		}
	}

	return out.WriteEndFrame()
}

func createTemp(dirs []string) (*os.File, error) {
	var failures []error
	for _, dir := range dirs {
		file, err := os.CreateTemp(dir, "dcann-gate-backup-")
		if err == nil {
			_ = os.Remove(file.Name()) // unlink the file now, so that a crash leaves nothing behind
			return file, nil
		}
		failures = append(failures, err)
	}
	return nil, errors.Join(failures...)
}

// listedFile is a file whose blob a backup has yet to copy.
type listedFile struct {
	Key  []byte
	File rows.File
}

// backUpRows writes the rows to "out", and writes a listedFile for each blob to "names". A backup with files omits the damage
// rows, because backUpBlobs checks each file again.
func backUpRows(ctx context.Context, s rows.Store, out *frames.Writer, names io.Writer, withFiles bool) error {
	buffered := bufio.NewWriter(names)
	list := cbor.NewEncoder(buffered)
	return s.Rows.Snapshot(ctx, func(r storage.Reader) error {
		var listErr error
		err := r.Scan("", "", func(key string, value []byte) bool {
			if omittedFromBackup(key, withFiles) {
				return true
			}

			if v, ok := damage.DecodeFileVersion(key, value); ok {
				listErr = list.Encode(listedFile{[]byte(key), v.File})
			}

			// Restore rejects malformed CBOR, so wrap a damaged row in a CBOR byte string. The row can then be restored, and is
			// still recognised as damaged.
			if err := cbor.Wellformed(value); err != nil {
				s.LogDamagedRow(key, err)
				value, _ = cbor.Marshal(value)
			}

			out.WriteFrame(frameRow, key, value)
			return out.Err == nil && listErr == nil
		})
		flushErr := buffered.Flush()
		return errors.Join(err, listErr, out.Err, flushErr)
	})
}

// omittedFromBackup reports whether backups exclude a row. They exclude the gate's secret, the integrity check's progress, and
// used sign-in assertions. If withFiles is set, they also exclude the damage rows.
func omittedFromBackup(key string, withFiles bool) bool {
	if key == rows.KeyGate || key == rows.KeyIntegrityCheck || strings.HasPrefix(key, rows.PrefixAssertion) {
		return true
	}
	return withFiles && strings.HasPrefix(key, rows.PrefixDamage)
}

// backUpBlobs copies each blob that backUpRows has listed. For a damaged blob, it copies what remains, and writes a damage row
// before the blob's last frame. The damage row tells a restore not to overwrite a better copy in the target store.
func backUpBlobs(ctx context.Context, d *damage.Tracker, out *frames.Writer, names io.ReadSeeker) error {
	if _, err := names.Seek(0, io.SeekStart); err != nil {
		return err
	}

	list := cbor.NewDecoder(names)
	buffer := make([]byte, damage.CopyBufferSize)
	for out.Err == nil {
		var next listedFile
		if err := list.Decode(&next); err == io.EOF {
			break
		} else if err != nil {
			return err
		}

		key := string(next.Key)
		name := next.File.Blob
		toFrames := damage.WriterFunc(func(b []byte) (int, error) {
			out.WriteFrame(frameBlob, name, b)
			return len(b), cmp.Or(out.Err, ctx.Err())
		})
		_, err := d.CopyBlob(ctx, toFrames, next.File, buffer)
		why, damaged := errors.AsType[damage.Kind](err)
		if err != nil && !damaged {
			return fmt.Errorf("cannot back up the blob %s: %w", name, err)
		}

		if damaged {
			// A missing blob is not damage if its file was removed after the snapshot.
			stillExists := d.RecordDamage(ctx, key, name, why)
			if stillExists || why != damage.Missing {
				value, _ := cbor.Marshal(damage.DamagedFileRow{Blob: name, Why: why, Since: d.Now().Unix()}) // strings and numbers always encode
				out.WriteFrame(frameRow, rows.PrefixDamage+key, value)
			}
		}

		if why != damage.Missing {
			out.WriteFrame(frameBlob, name, nil) // the empty chunk ends the blob
		}
	}
	return out.Err
}

package damage

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
)

// This file checks blobs against the size and digest in their rows, and keeps the list of damaged files.
//
// A file is a row in the store that refers to a blob, which holds the content. A file is either live, in a customer's folder, or
// deleted and still in the trash.

// DamagedFile is a file whose content a gate has found missing or changed.
type DamagedFile struct {
	Passport registry.ID `json:"passport"`
	Path     string      `json:"path"`             // the folder's path
	Name     string      `json:"name"`             // the file's name within the folder
	Deleted  bool        `json:"deleted,omitzero"` // the file is in the trash
	Blob     string      `json:"blob"`             // the content's name in the files directory or bucket
	Why      string      `json:"why"`              // missing, unreadable, size or digest
	Since    time.Time   `json:"since"`
}

// Kind is an error that says what is wrong with a blob.
type Kind string

const (
	Missing     Kind = "missing"
	Unreadable  Kind = "unreadable"
	WrongSize   Kind = "size"
	WrongDigest Kind = "digest"
)

func (f Kind) Error() string {
	return map[Kind]string{Missing: "its content is missing", Unreadable: "its content cannot be read",
		WrongSize: "its size has changed", WrongDigest: "its content has changed"}[f]
}

// asDamage converts an error that affects only a single blob into a Kind. It returns other errors, such as an outage, unchanged.
func asDamage(err error) error {
	switch {
	case errors.Is(err, storage.ErrNotFound):
		return Missing
	case errors.Is(err, syscall.EIO), errors.Is(err, fs.ErrPermission):
		return Unreadable
	}
	return err
}

// DamagedFileRow records that a file is damaged. It is valid only while the file's row still refers to the same Blob.
type DamagedFileRow struct {
	Blob  string
	Why   Kind
	Since int64
}

// FileVersion is a live file, or a file in the trash. For a live file, DecodeFileVersion sets only the File field.
type FileVersion struct {
	key string // the key of the file's row
	rows.TrashItem
}

// DecodeFileVersion decodes the row of a live or deleted file. It reports false for any other row.
func DecodeFileVersion(rowKey string, rowValue []byte) (v FileVersion, ok bool) {
	v.key = rowKey
	if strings.HasPrefix(rowKey, rows.PrefixTrash) {
		return v, rows.DecodeRow(rowKey, rowValue, &v.TrashItem) == nil && v.Name != "" // a deleted folder has no Name
	}

	if !strings.HasPrefix(rowKey, rows.PrefixFile) {
		return v, false
	}
	if rows.DecodeRow(rowKey, rowValue, &v.File) != nil {
		v.File.FailClosed() // if the row is damaged, treat the file's content as missing
	}
	return v, true
}

// readVersion reads the row with this key, and returns the file and the file's holder. It reports false if the row is gone, or if
// the row no longer refers to the given blob.
func readVersion(t *rows.Txn, key, blob string) (v FileVersion, holder registry.ID, ok bool) {
	value, found := t.GetBytes(key)
	v, ok = DecodeFileVersion(key, value)
	if !found || !ok || v.File.Blob != blob {
		return v, "", false
	}

	// Find the folder that contains the file, by trying each prefix of the file's full path. The folder's row names the holder.
	route := strings.TrimPrefix(key, rows.PrefixFile)
	if v.Name != "" {
		route = v.Path + "/" + v.Name
	}
	for path := range rows.CandidateFolderPaths(route) {
		if p := (rows.Folder{}); t.Get(rows.PrefixStrandFolder+path, &p) {
			v.Path = path
			v.Name = route[len(path)+1:]
			holder = p.Holder
		}
	}
	return v, holder, true
}

// Tracker checks blobs against their rows, and keeps the list of damaged files.
type Tracker struct {
	Store rows.Store
	Blobs storage.Blobs
	Now   func() time.Time
	Log   *slog.Logger
	// The field "count" is the number of damaged files. It includes files found by other gates only after RecountDamagedFiles
	// runs.
	count atomic.Int64
}

// MaxSizeVerifiedBeforeSend is the size up to which a file's digest is verified before its first byte is sent.
const MaxSizeVerifiedBeforeSend = 256 << 10

// OpenBlob opens the content of a file. If the blob is damaged, the error is a Kind.
func (d *Tracker) OpenBlob(ctx context.Context, f rows.File) (io.ReadSeekCloser, error) {
	if storage.CheckBlobName(f.Blob) != nil { // the row is damaged
		return nil, Missing
	}
	content, err := d.Blobs.Open(ctx, f.Blob)
	return content, asDamage(err)
}

// VerifyBeforeServing runs the checks that are cheap enough for every read: a small file's digest, or a large file's size. It
// returns the content. If the blob is damaged, the error is a Kind.
func VerifyBeforeServing(f rows.File, content io.ReadSeeker) (io.ReadSeeker, error) {
	if f.Size < 0 || f.Size > MaxSizeVerifiedBeforeSend {
		size, err := content.Seek(0, io.SeekEnd)
		if err == nil && size != f.Size {
			err = WrongSize
		}
		return content, err
	}

	whole := bytes.NewBuffer(make([]byte, 0, f.Size+bytes.MinRead))
	if _, err := whole.ReadFrom(io.LimitReader(content, f.Size+1)); err != nil {
		return nil, asDamage(err)
	}
	sum := sha256.Sum256(whole.Bytes())
	return bytes.NewReader(whole.Bytes()), compareContent(f, int64(whole.Len()), sum[:])
}

func compareContent(f rows.File, size int64, sum []byte) error {
	switch {
	case size != f.Size:
		return WrongSize
	case f.SHA256 != nil && !bytes.Equal(sum, f.SHA256):
		return WrongDigest
	}
	return nil
}

// CopyBufferSize is the size of the buffer for Tracker.CopyBlob.
const CopyBufferSize = 256 << 10

// CopyBlob writes a file's whole blob to w, verifies it, and returns its SHA-256. If the blob is damaged, the error is a Kind.
func (d *Tracker) CopyBlob(ctx context.Context, w io.Writer, f rows.File, buffer []byte) ([]byte, error) {
	content, err := d.OpenBlob(ctx, f)
	if err != nil {
		return nil, err
	}
	defer content.Close()

	hash := sha256.New()
	plain := struct{ io.Reader }{content} // hides any WriteTo method, so that the buffer is used
	size, err := io.CopyBuffer(io.MultiWriter(hash, w), plain, buffer)
	if err != nil {
		return nil, asDamage(err)
	}
	return hash.Sum(nil), compareContent(f, size, hash.Sum(nil))
}

// WriterFunc adapts a function to io.Writer.
type WriterFunc func([]byte) (int, error)

func (f WriterFunc) Write(b []byte) (int, error) { return f(b) }

// RecordDamage adds the file with the given row key to the list of damaged files. It returns false if the file was replaced or
// removed meanwhile. Store errors are only logged, because the damage will be found again.
func (d *Tracker) RecordDamage(ctx context.Context, rowKey, blobName string, kind Kind) (fileExists bool) {
	var v FileVersion
	var oldRow DamagedFileRow
	err := d.Store.View(ctx, func(t *rows.Txn) error {
		v, _, fileExists = readVersion(t, rowKey, blobName)
		t.Get(rows.PrefixDamage+rowKey, &oldRow)
		return nil
	})

	alreadyRecorded := oldRow.Blob == blobName && oldRow.Why == kind
	if err == nil && (!fileExists || alreadyRecorded) {
		return fileExists
	}

	d.Log.Error(`a file is damaged: "dcann gate file damaged" names it`, "place", v.Path, "blob", blobName, "why", string(kind))
	err = d.Store.Update(ctx, registry.ID(rows.PrefixDamage), func(t *rows.Txn) error {
		t.Put(rows.PrefixDamage+rowKey, DamagedFileRow{blobName, kind, d.Now().Unix()})
		return nil
	})
	if err != nil {
		d.Log.Error("a damaged file could not be added to the list of damaged files", "blob", blobName, "error", err)
	} else if oldRow.Why == "" {
		d.count.Add(1)
	}
	return true
}

func (d *Tracker) deleteRow(ctx context.Context, key string) error {
	return d.Store.Update(ctx, registry.ID(rows.PrefixDamage), func(t *rows.Txn) error {
		t.Delete(rows.PrefixDamage + key)
		return nil
	})
}

// ForEachDamagedFile calls fn for every damaged file. It deletes the damage rows of files that have since been replaced or removed.
func (d *Tracker) ForEachDamagedFile(ctx context.Context, fn func(FileVersion, DamagedFile) error) error {
	return rows.ForEachRow(ctx, d.Store, rows.PrefixDamage, func(key string, m DamagedFileRow) error {
		var v FileVersion
		var holder registry.ID
		var current bool
		err := d.Store.View(ctx, func(t *rows.Txn) error {
			v, holder, current = readVersion(t, key, m.Blob)
			return nil
		})
		if err != nil {
			return err
		}

		if !current {
			return d.deleteRow(ctx, key)
		}
		return fn(v, DamagedFile{Passport: holder, Path: v.Path, Name: vault.ShownName(v.Name), Blob: m.Blob, Why: string(m.Why),
			Deleted: strings.HasPrefix(key, rows.PrefixTrash), Since: time.Unix(m.Since, 0).UTC()})
	})
}

// DamagedFileCount returns the number of damaged files, without I/O.
func (d *Tracker) DamagedFileCount() int64 { return d.count.Load() }

// RecountDamagedFiles counts the damaged files in the store, and updates the value that DamagedFileCount returns.
func (d *Tracker) RecountDamagedFiles(ctx context.Context) error {
	var n int64
	err := d.ForEachDamagedFile(ctx, func(FileVersion, DamagedFile) error { n++; return nil })
	if err == nil {
		d.count.Store(n)
	}
	return err
}

// ReadinessWarnings returns a readiness warning for gate.Gate.ReadinessChecks if any file is damaged.
func (d *Tracker) ReadinessWarnings() []string {
	if n := d.count.Load(); n > 0 {
		return []string{fmt.Sprintf(`damaged files: %d; "dcann gate file damaged" lists them`, n)}
	}
	return nil
}

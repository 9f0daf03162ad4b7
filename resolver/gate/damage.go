package gate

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

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/gate/internal/rows"
	"github.com/dcann/dcann/resolver/gate/storage"
)

// This file checks blobs against the size and digest in their rows, and keeps the list of damaged files.
//
// A file is a row in the store that refers to a blob, which has the content. A file is either live, in a place (the folder
// of one strand of a holder's data), or deleted and still in the trash.

// damagedFile describes a damaged file. It converts to gate.DamagedFile.
type damagedFile struct {
	Passport registry.ID
	Path     string // of the place
	Name     string // of the file
	Deleted  bool   // it is a version in the trash
	Blob     string // its name in the directory of files or in the bucket
	Why      string // missing, unreadable, size or digest
	Since    time.Time
}

// damageKind is an error that says what is wrong with a blob.
type damageKind string

const (
	damageMissing    damageKind = "missing"
	damageUnreadable damageKind = "unreadable"
	damageSize       damageKind = "size"
	damageDigest     damageKind = "digest"
)

func (f damageKind) Error() string {
	return map[damageKind]string{damageMissing: "its content is missing", damageUnreadable: "its content cannot be read",
		damageSize: "its size has changed", damageDigest: "its content has changed"}[f]
}

// asDamage converts an error that concerns a single blob into a damageKind. It returns other errors, such as an outage,
// unchanged.
func asDamage(err error) error {
	switch {
	case errors.Is(err, storage.ErrNotFound):
		return damageMissing
	case errors.Is(err, syscall.EIO), errors.Is(err, fs.ErrPermission):
		return damageUnreadable
	}
	return err
}

// damageMark is the row that marks a file as damaged. It applies only while the file's row still refers to Blob.
type damageMark struct {
	Blob  string
	Why   damageKind
	Since int64
}

// fileVersion is a live file, or a file in the trash. decodeVersion sets only File for a live one.
type fileVersion struct {
	key string // of its row
	rows.TrashItem
}

// decodeVersion decodes a row of a live or deleted file. It reports false for any other row.
func decodeVersion(key string, value []byte) (v fileVersion, ok bool) {
	v.key = key
	if strings.HasPrefix(key, rows.PrefixTrash) {
		return v, rows.DecodeRow(key, value, &v.TrashItem) == nil && v.Name != "" // a deleted place has no Name
	}

	if !strings.HasPrefix(key, rows.PrefixFile) {
		return v, false
	}
	if rows.DecodeRow(key, value, &v.File) != nil {
		v.File.FailClosed() // a file with a damaged row counts as one whose content is missing
	}
	return v, true
}

// readVersion returns the file in the row with this key, and its holder. It reports false if the row is gone, or refers to
// another blob.
func readVersion(t *rows.Txn, key, blob string) (v fileVersion, holder registry.ID, ok bool) {
	value, found := t.Bytes(key)
	v, ok = decodeVersion(key, value)
	if !found || !ok || v.File.Blob != blob {
		return v, "", false
	}

	// Find the place that has the file, by trying each prefix of the file's full path. The place's row names the holder.
	route := strings.TrimPrefix(key, rows.PrefixFile)
	if v.Name != "" {
		route = v.Path + "/" + v.Name
	}
	for path := range rows.PathsIn(route) {
		if p := (rows.Place{}); t.Get(rows.PrefixPlace+path, &p) {
			v.Path = path
			v.Name = route[len(path)+1:]
			holder = p.Holder
		}
	}
	return v, holder, true
}

// damageTracker checks blobs against their rows, and keeps the list of damaged files.
type damageTracker struct {
	store rows.Store
	blobs storage.Blobs
	now   func() time.Time
	log   *slog.Logger
	count atomic.Int64 // damaged files; recount adds the marks that other gates have made
}

// maxPreverifiedSize is the size up to which a file's digest is verified before its first byte is sent.
const maxPreverifiedSize = 256 << 10

func (d *damageTracker) openBlob(ctx context.Context, f rows.File) (io.ReadSeekCloser, error) {
	if storage.CheckName(f.Blob) != nil { // the row is damaged
		return nil, damageMissing
	}
	content, err := d.blobs.Open(ctx, f.Blob)
	return content, asDamage(err)
}

// verifyForRead checks an open blob as far as a read can afford: a small file by its digest, a large one by its size. It
// returns the content. The error may be a damageKind.
func verifyForRead(f rows.File, content io.ReadSeeker) (io.ReadSeeker, error) {
	if f.Size < 0 || f.Size > maxPreverifiedSize {
		size, err := content.Seek(0, io.SeekEnd)
		if err == nil && size != f.Size {
			err = damageSize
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
		return damageSize
	case f.SHA256 != nil && !bytes.Equal(sum, f.SHA256):
		return damageDigest
	}
	return nil
}

// copyBufferSize is the size of the buffer for damageTracker.copy.
const copyBufferSize = 256 << 10

// copy writes a whole blob to w, verifies it, and returns its SHA-256. The error may be a damageKind.
func (d *damageTracker) copy(ctx context.Context, w io.Writer, f rows.File, buffer []byte) ([]byte, error) {
	content, err := d.openBlob(ctx, f)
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

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(b []byte) (int, error) { return f(b) }

// markDamaged marks the file in a row as damaged. It returns false if the file was replaced or removed meanwhile. It only
// logs a failure of the store, because the damage will be found again.
func (d *damageTracker) markDamaged(ctx context.Context, key, blob string, why damageKind) (current bool) {
	var v fileVersion
	var oldMark damageMark
	err := d.store.View(ctx, func(t *rows.Txn) error {
		v, _, current = readVersion(t, key, blob)
		t.Get(rows.PrefixDamage+key, &oldMark)
		return nil
	})

	alreadyMarked := oldMark.Blob == blob && oldMark.Why == why
	if err == nil && (!current || alreadyMarked) {
		return current
	}

	d.log.Error(`a file is damaged: "dcann gate file damaged" names it`, "place", v.Path, "blob", blob, "why", string(why))
	err = d.store.Update(ctx, registry.ID(rows.PrefixDamage), func(t *rows.Txn) error {
		t.Put(rows.PrefixDamage+key, damageMark{blob, why, d.now().Unix()})
		return nil
	})
	if err != nil {
		d.log.Error("a damaged file could not be added to the list of damaged files", "blob", blob, "error", err)
	} else if oldMark.Why == "" {
		d.count.Add(1)
	}
	return true
}

func (d *damageTracker) unmark(ctx context.Context, key string) error {
	return d.store.Update(ctx, registry.ID(rows.PrefixDamage), func(t *rows.Txn) error { t.Delete(rows.PrefixDamage + key); return nil })
}

// each calls fn for every damaged file. It deletes the marks of files that were replaced or removed.
func (d *damageTracker) each(ctx context.Context, fn func(fileVersion, damagedFile) error) error {
	return rows.Each(ctx, d.store, rows.PrefixDamage, func(key string, m damageMark) error {
		var v fileVersion
		var holder registry.ID
		var current bool
		err := d.store.View(ctx, func(t *rows.Txn) error {
			v, holder, current = readVersion(t, key, m.Blob)
			return nil
		})
		if err != nil {
			return err
		}

		if !current {
			return d.unmark(ctx, key)
		}
		return fn(v, damagedFile{Passport: holder, Path: v.Path, Name: vault.ShownName(v.Name), Blob: m.Blob, Why: string(m.Why),
			Deleted: strings.HasPrefix(key, rows.PrefixTrash), Since: time.Unix(m.Since, 0).UTC()})
	})
}

// Count returns the number of damaged files, without I/O.
func (d *damageTracker) Count() int64 { return d.count.Load() }

func (d *damageTracker) recount(ctx context.Context) error {
	var n int64
	err := d.each(ctx, func(fileVersion, damagedFile) error { n++; return nil })
	if err == nil {
		d.count.Store(n)
	}
	return err
}

// warnings returns the lines for Gate.Ready.
func (d *damageTracker) warnings() []string {
	if n := d.count.Load(); n > 0 {
		return []string{fmt.Sprintf(`damaged files: %d; "dcann gate file damaged" lists them`, n)}
	}
	return nil
}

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
	"github.com/dcann/dcann/resolver/gate/storage"
)

// This file checks blobs against the size and digest in their rows, and keeps the list of damaged files.

// DamagedFile is a file whose content a gate has found missing or changed.
type DamagedFile struct {
	Passport registry.ID `json:"passport"`
	Path     string      `json:"path"`             // of the place
	Name     string      `json:"name"`             // of the file
	Deleted  bool        `json:"deleted,omitzero"` // it is a version in the trash
	Blob     string      `json:"blob"`             // its name in the directory of files or in the bucket
	Why      string      `json:"why"`              // missing, unreadable, size or digest
	Since    time.Time   `json:"since"`
}

// damageKind is an error that says what is wrong with a blob.
type flaw string

const (
	flawMissing    flaw = "missing"
	flawUnreadable flaw = "unreadable"
	flawSize       flaw = "size"
	flawDigest     flaw = "digest"
)

func (f flaw) Error() string {
	return map[flaw]string{flawMissing: "its content is missing", flawUnreadable: "its content cannot be read",
		flawSize: "its size has changed", flawDigest: "its content has changed"}[f]
}

// asDamage converts an error that concerns a single blob into a damageKind. It returns other errors, such as an outage,
// unchanged.
func asFlaw(err error) error {
	switch {
	case errors.Is(err, storage.ErrNotFound):
		return flawMissing
	case errors.Is(err, syscall.EIO), errors.Is(err, fs.ErrPermission):
		return flawUnreadable
	}
	return err
}

// damageMark is the row that marks a file as damaged. It applies only while the file's row still refers to Blob.
type mark struct {
	Blob  string
	Why   flaw
	Since int64
}

// fileVersion is a live file, or a file in the trash. decodeVersion sets only File for a live one.
type version struct {
	key string // of its row
	deleted
}

// decodeVersion decodes a row of a live or deleted file. It reports false for any other row.
func versionIn(key string, value []byte) (v version, ok bool) {
	v.key = key
	if strings.HasPrefix(key, deletedOf) {
		return v, decodeRow(key, value, &v.deleted) == nil && v.Name != ""
	}

	if !strings.HasPrefix(key, files) {
		return v, false
	}
	if decodeRow(key, value, &v.File) != nil {
		v.File.failClosed()
	}
	return v, true
}

// version returns the file in the row with this key, and its holder. It reports false if the row is gone, or refers to
// another blob.
func (t *rows) version(key, blob string) (v version, holder registry.ID, ok bool) {
	value, found := t.bytes(key)
	v, ok = versionIn(key, value)
	if !found || !ok || v.File.Blob != blob {
		return v, "", false
	}

	// Split the route into the place's path and the file's name.
	route := strings.TrimPrefix(key, files)
	if v.Name != "" {
		route = v.Path + "/" + v.Name
	}
	for path := range pathsIn(route) {
		if p := (place{}); t.get(places+path, &p) {
			v.Path = path
			v.Name = route[len(path)+1:]
			holder = p.Holder
		}
	}
	return v, holder, true
}

// damageTracker checks blobs against their rows, and keeps the list of damaged files.
type damages struct {
	store store
	blobs storage.Blobs
	now   func() time.Time
	log   *slog.Logger
	count atomic.Int64 // damaged files; recount adds the marks that other gates have made
}

// maxPreverifiedSize is the size up to which a file's digest is verified before its first byte is sent.
const checkedFirst = 256 << 10

func (d *damages) openBlob(ctx context.Context, f file) (io.ReadSeekCloser, error) {
	if storage.CheckName(f.Blob) != nil { // the row is damaged
		return nil, flawMissing
	}
	content, err := d.blobs.Open(ctx, f.Blob)
	return content, asFlaw(err)
}

// verifyForRead checks an open blob as far as a read can afford: a small file by its digest, a large one by its size. It
// returns the content. The error may be a damageKind.
func (f file) checked(content io.ReadSeeker) (io.ReadSeeker, error) {
	if f.Size < 0 || f.Size > checkedFirst {
		size, err := content.Seek(0, io.SeekEnd)
		if err == nil && size != f.Size {
			err = flawSize
		}
		return content, err
	}

	whole := bytes.NewBuffer(make([]byte, 0, f.Size+bytes.MinRead))
	if _, err := whole.ReadFrom(io.LimitReader(content, f.Size+1)); err != nil {
		return nil, asFlaw(err)
	}
	sum := sha256.Sum256(whole.Bytes())
	return bytes.NewReader(whole.Bytes()), f.compare(int64(whole.Len()), sum[:])
}

func (f file) compare(size int64, sum []byte) error {
	switch {
	case size != f.Size:
		return flawSize
	case f.SHA256 != nil && !bytes.Equal(sum, f.SHA256):
		return flawDigest
	}
	return nil
}

// copy writes a whole blob to w, verifies it, and returns its SHA-256. The error may be a damageKind.
func (d *damages) copy(ctx context.Context, w io.Writer, f file, buffer []byte) ([]byte, error) {
	content, err := d.openBlob(ctx, f)
	if err != nil {
		return nil, err
	}
	defer content.Close()

	hash := sha256.New()
	size, err := io.CopyBuffer(io.MultiWriter(hash, w), struct{ io.Reader }{content}, buffer)
	if err != nil {
		return nil, asFlaw(err)
	}
	return hash.Sum(nil), f.compare(size, hash.Sum(nil))
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(b []byte) (int, error) { return f(b) }

// markDamaged marks the file in a row as damaged. It returns false if the file was replaced or removed meanwhile. It only
// logs a failure of the store, because the damage will be found again.
func (d *damages) note(ctx context.Context, key, blob string, why flaw) (current bool) {
	var v version
	var known mark
	err := d.store.view(ctx, func(t *rows) error {
		v, _, current = t.version(key, blob)
		t.get(marks+key, &known)
		return nil
	})

	alreadyMarked := known.Blob == blob && known.Why == why
	if err == nil && (!current || alreadyMarked) {
		return current
	}

	d.log.Error(`a file is damaged: "dcann gate file damaged" names it`, "place", v.Path, "blob", blob, "why", string(why))
	err = d.store.update(ctx, registry.ID(marks), func(t *rows) error {
		t.put(marks+key, mark{blob, why, d.now().Unix()})
		return nil
	})
	if err != nil {
		d.log.Error("a damaged file could not be added to the list of damaged files", "blob", blob, "error", err)
	} else if known.Why == "" {
		d.count.Add(1)
	}
	return true
}

func (d *damages) unmark(ctx context.Context, key string) error {
	return d.store.update(ctx, registry.ID(marks), func(t *rows) error { t.delete(marks + key); return nil })
}

// each calls fn for every damaged file. It deletes the marks of files that were replaced or removed.
func (d *damages) each(ctx context.Context, fn func(version, DamagedFile) error) error {
	return each(ctx, d.store, marks, func(key string, m mark) error {
		var v version
		var holder registry.ID
		var current bool
		err := d.store.view(ctx, func(t *rows) error {
			v, holder, current = t.version(key, m.Blob)
			return nil
		})
		if err != nil {
			return err
		}

		if !current {
			return d.unmark(ctx, key)
		}
		return fn(v, DamagedFile{Passport: holder, Path: v.Path, Name: vault.ShownName(v.Name), Blob: m.Blob, Why: string(m.Why),
			Deleted: strings.HasPrefix(key, deletedOf), Since: time.Unix(m.Since, 0).UTC()})
	})
}

func (d *damages) recount(ctx context.Context) error {
	var n int64
	err := d.each(ctx, func(version, DamagedFile) error { n++; return nil })
	if err == nil {
		d.count.Store(n)
	}
	return err
}

// warnings returns the lines for Gate.Ready.
func (d *damages) warnings() []string {
	if n := d.count.Load(); n > 0 {
		return []string{fmt.Sprintf(`damaged files: %d; "dcann gate file damaged" lists them`, n)}
	}
	return nil
}

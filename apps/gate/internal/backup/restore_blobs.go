package backup

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"hash"
	"io"
	"iter"
	"log/slog"
	"strings"
	"time"

	"github.com/dcann/dcann/apps/gate/internal/damage"
	"github.com/dcann/dcann/apps/gate/internal/rows"
	"github.com/dcann/dcann/apps/gate/internal/spool"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/backups/frames"
)

// copyBlobs restores the contents of files, from the current frame to the end of the backup. It leaves out the blobs that
// the replay has scheduled for deletion.
func (r *restore) copyBlobs(ctx context.Context) error {
	erased := map[string]bool{}
	err := rows.ForEachRow(ctx, r.store, rows.PrefixJob, func(key string, _ rows.RawValue) error {
		if j := rows.ParseJobKey(key); j.Kind == rows.JobDeleteBlob {
			erased[j.Subject] = true
		}
		return nil
	})
	if err != nil {
		return err
	}

	for r.backup.Kind != frames.EndFrameKind {
		if err := r.copyBlob(ctx, erased); err != nil {
			return err
		}
		if err := r.backup.ReadFrame(); err != nil {
			return err
		}
	}
	return r.flush(ctx)
}

// copyBlob restores the blob that begins at the current frame. If the frame holds a damage row instead, it restores that row.
func (r *restore) copyBlob(ctx context.Context, erased map[string]bool) error {
	key := r.backup.Key
	value := r.backup.Value

	switch {
	case r.backup.Kind == frameRow && strings.HasPrefix(key, rows.PrefixDamage):
		var m damage.DamagedFileRow
		if rows.DecodeRow(key, value, &m) == nil && erased[m.Blob] {
			return nil
		}
		return r.copyRow(ctx, key, value)
	case r.backup.Kind != frameBlob || r.blobs == nil:
		return frames.ErrDamaged
	case erased[key]:
		return ctx.Err()
	}

	parts := &blobFrames{restore: r, name: key, ended: len(value) == 0}
	if r.digests != nil {
		parts.want = r.digests.next(key)
		parts.hash = sha256.New()
	}
	err := r.blobs.Put(ctx, key, parts.reader(ctx))
	if parts.keptExisting {
		return nil
	}
	return err
}

// checkBlobs compares each restored file with the size and digest in its row, and counts those that differ.
func (r *restore) checkBlobs(ctx context.Context) error {
	damages := &damage.Tracker{Store: r.store, Blobs: r.blobs, Now: time.Now, Log: slog.New(slog.DiscardHandler)}
	if err := damage.NewIntegrityCheck(damages).CheckAllFiles(ctx); err != nil {
		return err
	}

	// Count changed files, but not missing ones. A missing file either has a damage row in the backup already, or was purged
	// while the backup was being made.
	changed := 0
	err := damages.ForEachDamagedFile(ctx, func(_ damage.FileVersion, f damage.DamagedFile) error {
		if f.Why != string(damage.Missing) {
			changed++
		}
		return nil
	})
	r.result.Damaged = max(r.result.Damaged, changed)
	return err
}

// blobFrames reads the content of one blob from the backup, beginning with the current frame.
type blobFrames struct {
	*restore
	name         string
	ended        bool // the empty frame that ends the blob has been read
	keptExisting bool // true if the store's existing copy was kept because the backup's copy is damaged

	hash hash.Hash // nil if the content is not checked
	want string    // the digest in the file's row
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(p []byte) (int, error) { return f(p) }

// The method reader returns an io.Reader for the blob's content. If the store already has a copy that must be kept, that
// io.Reader ends with an error rather than io.EOF. The error makes the store discard the upload.
func (b *blobFrames) reader(ctx context.Context) io.Reader {
	return readerFunc(func(p []byte) (int, error) {
		if len(b.backup.Value) == 0 && !b.ended {
			if err := b.nextPart(ctx); err != nil {
				return 0, err
			}
		}

		if !b.ended {
			n := copy(p, b.backup.Value)
			b.backup.Value = b.backup.Value[n:]
			if b.hash != nil {
				b.hash.Write(p[:n])
			}
			return n, nil
		}

		// The whole blob has been read. Let the store commit it, unless the blob may be damaged and would overwrite an existing
		// copy.
		matchesRow := b.hash == nil || hex.EncodeToString(b.hash.Sum(nil)) == b.want
		if b.damaged != b.name && matchesRow {
			return 0, io.EOF
		}
		existing, err := b.blobs.Open(ctx, b.name)
		if errors.Is(err, storage.ErrNotFound) {
			return 0, io.EOF
		} else if err != nil {
			return 0, err
		}

		b.keptExisting = true
		return 0, errors.Join(errors.New("the backup's copy of this file is damaged, and the store already has a copy, "+
			"so the restore does not overwrite it"), existing.Close())
	})
}

// nextPart reads the blob's next frame, and the damage row that may precede it.
func (b *blobFrames) nextPart(ctx context.Context) error {
	err := b.backup.ReadFrame()
	if err == nil && b.backup.Kind == frameRow && strings.HasPrefix(b.backup.Key, rows.PrefixDamage) {
		if err := b.copyRow(ctx, b.backup.Key, b.backup.Value); err != nil {
			return err
		}
		err = b.backup.ReadFrame()
	}

	if err != nil || b.backup.Kind != frameBlob || b.backup.Key != b.name {
		return frames.ErrDamaged
	}
	b.ended = len(b.backup.Value) == 0
	return nil
}

// digestList holds the digests of a backup's files in row order, which is also the order of the blobs in the backup.
type digestList struct {
	lines spool.Spool // lines of the form "BLOB DIGEST", all in the spool's part 0

	pull func() (string, bool) // set on the first call of the "next" method
	stop func()
}

// add appends the file's digest if the row describes a file, and ignores other rows.
func (l *digestList) add(key string, value []byte) error {
	v, ok := damage.DecodeFileVersion(key, value)
	if !ok {
		return nil
	}
	return l.lines.AppendLine(0, v.File.Blob+" "+hex.EncodeToString(v.File.SHA256))
}

// The method next advances to the given blob, and returns its digest in hexadecimal, or "" if the digest is unknown.
func (l *digestList) next(blob string) string {
	if l.pull == nil {
		l.pull, l.stop = iter.Pull(l.all)
	}
	for {
		line, ok := l.pull()
		if digest, found := strings.CutPrefix(line, blob+" "); found || !ok {
			return digest
		}
	}
}

func (l *digestList) all(yield func(string) bool) {
	_ = l.lines.EachLine(0, func(line string) error { // on error the digests are unknown, so existing blobs are kept
		if !yield(line) {
			return rows.ErrStopIteration
		}
		return nil
	})
}

func (l *digestList) close() {
	if l.stop != nil {
		l.stop()
	}
	l.lines.Close()
}

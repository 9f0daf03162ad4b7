package archive

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dcann/dcann/internal/vfsutil"
)

// ReceiveLimits restrict what a receiver accepts. The zero value accepts every archive that fits on the disk.
type ReceiveLimits struct {
	Reserve uint64 // bytes that must stay free, if the file system reports free space
}

// Receive reads an archive from r until EOF, and unpacks it to targetDir. That directory must not exist yet, but its parent must
// exist. Only one receiver at a time may work on a directory.
//
// When Receive returns nil, targetDir is complete and synced. After an error, it does not exist. After a crash, it is complete or
// does not exist. Receive unpacks the files in targetDir + ".partial", and renames that directory at the end. If a crash leaves
// the partial directory behind, the next Receive to targetDir removes it.
//
// The callback "progress" may be nil. It is called after about every MiB, with the number of bytes done and the size of the
// archive.
//
// The error is a *DamagedError if the stream is not a valid archive. Any other error wraps the error of r or of the disk, or says
// that the limits were exceeded.
func Receive(fs vfs.FS, r io.Reader, targetDir string, limit ReceiveLimits, progress func(doneBytes, totalBytes int64)) (Header, error) {
	rec := NewReceiver(fs, targetDir, limit, progress)
	// The wrapper hides r's WriteTo method, so that CopyBuffer uses the buffer.
	_, err := io.CopyBuffer(rec, struct{ io.Reader }{r}, make([]byte, chunk))
	if err != nil {
		rec.Abort()
		if rec.err == nil {
			err = fmt.Errorf("cannot read the archive: %w", err)
		}
		return Header{}, err
	}
	return rec.Finish()
}

// Receiver does the same as Receive, but as an io.Writer: the caller writes the archive to it, and then calls Finish or Abort. It
// is not safe for concurrent use.
//
// A Receiver is a state machine. At any time it either copies the content of a file to disk, or collects a field: the prefix, the
// header or a checksum. When a field is complete, the field's handler sets up the next step.
type Receiver struct {
	fs           vfs.FS
	dir, tempDir string // tempDir is renamed to dir, the destination
	limit        ReceiveLimits
	progress     func(done, total int64)
	reported     int64 // the value of "done" at the last progress report

	field  []byte                   // the bytes of the current field that have been received so far
	need   int                      // full length of the current field; 0 if no field is being collected
	start  int64                    // offset at which the current field or file begins
	next   func(field []byte) error // handler of the current field
	ending bool                     // the current field is the final checksum, whose own bytes are not hashed

	text   []byte // JSON of the header
	header Header
	total  int64 // size of the archive, or 0 if not yet known
	done   int64 // bytes received so far

	index       int       // index of the current file in header.Files
	file        vfs.File  // the current file, or nil
	left        int64     // bytes of the current file still to come
	archiveHash hash.Hash // hash of the whole stream so far
	fileHash    hash.Hash // hash of the current file so far

	// scratch holds a copy of the bytes to write. The copy is needed because vfs.File.Write may modify its argument. Receiver is
	// an io.Writer, and so must not modify its caller's bytes.
	scratch []byte

	made   bool // the temporary directory exists, and must be deleted after a failure
	err    error
	closed bool // finished or aborted
}

// NewReceiver returns a Receiver that unpacks to targetDir. See Receive for the arguments. Nothing is written
// before Write.
func NewReceiver(fs vfs.FS, targetDir string, limit ReceiveLimits, progress func(doneBytes, totalBytes int64)) *Receiver {
	r := &Receiver{
		fs: fs, dir: targetDir, tempDir: targetDir + ".partial", limit: limit, progress: progress,
		archiveHash: sha256.New(), fileHash: sha256.New(),
	}
	if r.progress == nil {
		r.progress = func(int64, int64) {}
	}
	r.collect(prefixLen, r.onPrefix)
	return r
}

// Write unpacks the next bytes of the archive. On an error it removes everything that was unpacked, and all further calls return
// the same error.
func (r *Receiver) Write(p []byte) (n int, err error) {
	if r.closed {
		return 0, errors.New("cannot receive an archive: the transfer has already finished")
	}

	for r.err == nil && n < len(p) {
		m, err := r.consume(p[n:])
		n += m
		if err == nil && r.need > 0 && len(r.field) == r.need {
			err = r.complete()
		}
		if err != nil {
			r.fail(err)
		}
	}

	const progressEvery = 1 << 20 // bytes
	if r.err == nil && r.total > 0 && r.done-r.reported >= progressEvery {
		r.reportProgress()
	}
	return n, r.err
}

func (r *Receiver) reportProgress() {
	r.reported = r.done
	r.progress(r.done, r.total)
}

// consume processes at least one byte of p, and returns the number of bytes processed.
func (r *Receiver) consume(p []byte) (int, error) {
	switch {
	case r.left > 0:
		return r.writeContent(p)
	case r.need > 0:
		n := min(len(p), r.need-len(r.field))
		r.field = append(r.field, p[:n]...)
		if !r.ending {
			r.archiveHash.Write(p[:n])
		}
		r.done += int64(n)
		return n, nil
	}
	return 0, &DamagedError{Offset: r.done, Detail: fmt.Sprintf("at least %d bytes follow the end", len(p))}
}

// writeContent writes the next bytes of the current file. After the file's last byte, the Receiver expects the file's checksum.
func (r *Receiver) writeContent(p []byte) (int, error) {
	want := int(min(int64(len(p)), r.left, chunk))
	r.scratch = append(r.scratch[:0], p[:want]...)
	r.fileHash.Write(r.scratch)
	r.archiveHash.Write(r.scratch)

	n, err := r.file.Write(r.scratch)
	if err == nil && n < want {
		err = io.ErrShortWrite
	}
	if err != nil {
		return n, r.diskError(err)
	}

	r.done += int64(n)
	r.left -= int64(n)
	if r.left == 0 {
		r.collect(sumLen, r.onFileSum)
	}
	return n, nil
}

// collect starts a field of n bytes. Once the field is complete, it is passed to f.
func (r *Receiver) collect(n int, f func(field []byte) error) {
	r.need = n
	r.next = f
	r.start = r.done
}

func (r *Receiver) complete() error {
	field := r.field
	r.field = r.field[:0]
	r.need = 0
	return r.next(field)
}

func (r *Receiver) onPrefix(b []byte) error {
	n, err := decodePrefix(b)
	if err != nil {
		return err
	}
	r.collect(n, r.onHeader)
	return nil
}

// onHeader keeps the header's JSON until its checksum has arrived.
func (r *Receiver) onHeader(b []byte) error {
	r.text = b
	r.field = nil // r.text now owns the buffer, so the next field must not reuse it
	r.collect(sumLen, r.onHeaderSum)
	return nil
}

// onHeaderSum verifies the header, and prepares for the first file.
func (r *Receiver) onHeaderSum(sum []byte) error {
	h, err := decodeHeader(r.text, sum)
	if err != nil {
		return err
	}
	r.header = h
	r.total = h.ContentSize() + h.framingSize(len(r.text))
	r.text = nil

	if err := r.checkSpace(); err != nil {
		return err
	}
	if err := r.makeTempDir(); err != nil {
		return r.diskError(err)
	}

	r.index = -1 // nextFile advances to the first file
	return r.nextFile()
}

// checkSpace checks, before anything is written, that the archive fits on the disk and leaves ReceiveLimits.Reserve bytes free.
func (r *Receiver) checkSpace() error {
	content := r.header.ContentSize()
	switch usage, err := r.fs.GetDiskUsage(r.fs.PathDir(r.dir)); {
	case err != nil: // free space is unknown, so accept the archive
	case usage.AvailBytes < r.limit.Reserve || usage.AvailBytes-r.limit.Reserve < uint64(content):
		return fmt.Errorf("cannot receive an archive: its files have %d bytes and %d must stay free, but the disk has %d free",
			content, r.limit.Reserve, usage.AvailBytes)
	}
	return nil
}

// makeTempDir creates the temporary directory, after removing any that a crash has left behind.
func (r *Receiver) makeTempDir() error {
	if _, err := r.fs.Stat(r.fs.PathDir(r.dir)); err != nil {
		return err
	}
	if err := r.checkDirAbsent(); err != nil {
		return err
	}

	if err := r.fs.RemoveAll(r.tempDir); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	r.made = true
	return r.fs.MkdirAll(r.tempDir, 0o700)
}

func (r *Receiver) checkDirAbsent() error {
	switch _, err := r.fs.Stat(r.dir); {
	case err == nil:
		return os.ErrExist
	case !errors.Is(err, os.ErrNotExist):
		return err
	}
	return nil
}

// nextFile starts receiving the next file, or the final checksum after the last file.
func (r *Receiver) nextFile() error {
	r.index++
	if r.index == len(r.header.Files) {
		r.ending = true
		r.collect(sumLen, r.onArchiveSum)
		return nil
	}

	next := r.header.Files[r.index]
	f, err := r.fs.Create(r.fs.PathJoin(r.tempDir, next.Name), vfs.WriteCategoryUnspecified)
	if err != nil {
		return r.diskError(err)
	}
	// Sync the file while it is written. Syncing it all at the end would delay the fsyncs of the Raft log.
	r.file = vfs.NewSyncingFile(f, vfs.SyncingFileOptions{BytesPerSync: 1 << 20})
	r.left = next.Size
	r.start = r.done
	r.fileHash.Reset()
	if r.left == 0 {
		r.collect(sumLen, r.onFileSum)
	}
	return nil
}

// onFileSum verifies the checksum of the current file, and syncs and closes the file.
func (r *Receiver) onFileSum(sum []byte) error {
	f := r.header.Files[r.index]
	if got := r.fileHash.Sum(nil); !bytes.Equal(got, sum) {
		fileStart := r.start - f.Size // r.start is the offset of the checksum, which follows the file
		return mismatch(fileStart, f.Name, got, sum)
	}

	err := r.file.Sync()
	err = errors.Join(err, r.file.Close())
	r.file = nil
	if err != nil {
		return r.diskError(err)
	}
	return r.nextFile()
}

func (r *Receiver) onArchiveSum(sum []byte) error {
	if got := r.archiveHash.Sum(nil); !bytes.Equal(got, sum) {
		return mismatch(r.start, "", got, sum)
	}
	return nil
}

func (r *Receiver) diskError(err error) error {
	return fmt.Errorf("cannot receive an archive to %s: %w", r.dir, err)
}

// Finish checks that the archive is complete, and moves the unpacked files into place. When Finish returns nil, the target
// directory is complete and synced. Finish may be called only once.
func (r *Receiver) Finish() (Header, error) {
	if r.closed {
		return Header{}, errors.New("cannot receive an archive: the transfer has already finished")
	}
	r.closed = true

	if r.err == nil && (r.need > 0 || r.left > 0) {
		r.fail(r.truncatedError())
	}
	if r.err == nil {
		if err := r.publish(); err != nil {
			r.fail(r.diskError(err))
		}
	}

	if r.err != nil {
		return Header{}, r.err
	}
	r.reportProgress()
	return r.header, nil
}

func (r *Receiver) truncatedError() error {
	if r.file == nil {
		return truncated(r.start, "", int64(len(r.field)), int64(r.need))
	}
	f := r.header.Files[r.index]
	if r.left > 0 {
		return truncated(r.start, f.Name, f.Size-r.left, f.Size)
	}
	return truncated(r.start, f.Name, int64(len(r.field)), int64(r.need))
}

// publish renames the temporary directory to dir. The order of the syncs ensures that a crash leaves dir complete or absent.
func (r *Receiver) publish() error {
	if err := vfsutil.SyncDir(r.fs, r.tempDir); err != nil {
		return err
	}

	if err := r.checkDirAbsent(); err != nil {
		return err
	}
	if err := r.fs.Rename(r.tempDir, r.dir); err != nil {
		return err
	}

	if err := vfsutil.SyncDir(r.fs, r.fs.PathDir(r.dir)); err != nil {
		return errors.Join(err, r.fs.RemoveAll(r.dir))
	}
	return nil
}

// Abort removes what was unpacked, unless Finish was called. It may be called at any time, more than once.
func (r *Receiver) Abort() {
	if !r.closed {
		r.closed = true
		r.remove()
	}
}

func (r *Receiver) fail(err error) {
	r.err = errors.Join(err, r.remove())
}

func (r *Receiver) remove() (err error) {
	if r.file != nil {
		_ = r.file.Close() // a Close error does not matter, because the file is about to be removed
		r.file = nil
	}
	if r.made {
		r.made = false
		if err = r.fs.RemoveAll(r.tempDir); err != nil {
			err = fmt.Errorf("the partial archive %s could not be removed: %w", r.tempDir, err)
		}
	}
	return err
}

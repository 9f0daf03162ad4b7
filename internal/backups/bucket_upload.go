package backups

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/s3"
	"github.com/dcann/dcann/registry"
)

const (
	minPartSize = 8 << 20

	// uploadWindow limits the bytes in flight, except that two parts are always allowed, however large. Sending parts in parallel
	// keeps a high-latency link busy.
	uploadWindow = 48 << 20
)

// errTooManyParts means that a file is far larger than expected.
var errTooManyParts = errors.New("the file needs more parts than S3 allows")

// partSize returns the size of each part of an upload except the last, in bytes, rounded to whole MiB. Cloudflare R2 rejects
// parts of different sizes. The size is chosen so that s3.MaxParts parts hold twice the expected file size.
func partSize(expected int64) int64 {
	const mib = 1 << 20
	return max(minPartSize, (2*expected/s3.MaxParts/mib+1)*mib)
}

// The type upload implements the draft interface for a bucket. A file that fits in one part is sent in one request. A larger file
// is streamed as a multipart upload, and needs no local disk.
type upload struct {
	ctx    context.Context
	cancel context.CancelFunc
	bucket *bucket

	// The field "name" holds the name that was passed to bucket.create. If the file fits in one part, nothing is sent before
	// upload.commit, which may therefore use another name.
	name      string
	multipart *s3.Upload // nil until the first part is full, and nil again after the commit
	partSize  int64
	number    int // the number of the part that is being buffered
	buffer    []byte
	size      int64      // total bytes written
	underWay  []sentPart // parts in flight, oldest first
}

type sentPart struct {
	buffer []byte
	done   chan error
}

func (b *bucket) create(ctx context.Context, _, earlyName string, expected int64) (draft, error) {
	ctx, cancel := context.WithCancel(ctx)
	return &upload{ctx: ctx, cancel: cancel, bucket: b, name: earlyName, partSize: partSize(expected), number: 1}, nil
}

func (u *upload) Write(p []byte) (written int, _ error) {
	for written < len(p) {
		room := u.partSize - int64(len(u.buffer))
		if room == 0 {
			if err := u.nextPart(); err != nil {
				return written, err
			}
			continue
		}

		n := int(min(room, int64(len(p)-written)))
		u.buffer = append(u.buffer, p[written:written+n]...)
		u.size += int64(n)
		written += n
	}
	return written, nil
}

// nextPart starts sending the full buffer, and waits until uploadWindow has room for another part.
func (u *upload) nextPart() error {
	if u.number == s3.MaxParts {
		return errTooManyParts
	}
	if u.multipart == nil {
		if err := u.begin(); err != nil {
			return err
		}
	}

	u.send()
	u.number++

	free, err := u.await(max(2, int(uploadWindow/u.partSize)))
	if free == nil {
		free = make([]byte, 0, u.partSize)
	}
	u.buffer = free[:0]
	return err
}

func (u *upload) begin() error {
	if u.name == "" {
		return errUnknownSeries
	}

	b := u.bucket
	return u.request(b.stallTimeout(), func(ctx context.Context, _ func()) (err error) {
		u.multipart, err = b.client.BeginUpload(ctx, b.name, b.prefix+u.name)
		return err
	})
}

func (u *upload) hasName() bool { return u.number > 1 }

// The method send uploads the buffer in the background.
func (u *upload) send() {
	number := u.number
	part := sentPart{buffer: u.buffer, done: make(chan error, 1)}
	u.underWay = append(u.underWay, part)

	go func() {
		part.done <- u.request(u.bucket.stallTimeout(), func(ctx context.Context, alive func()) error {
			return u.multipart.SendPart(ctx, number, partOf(part.buffer, alive))
		})
	}()
}

// await waits until no more than the given number of parts are in flight. It returns a finished part's buffer for reuse, or nil.
func (u *upload) await(most int) (free []byte, _ error) {
	for len(u.underWay) > most {
		oldest := u.underWay[0]
		u.underWay = u.underWay[1:]
		if err := <-oldest.done; err != nil {
			return nil, err
		}
		free = oldest.buffer
	}
	return free, nil
}

func (u *upload) commit(name string) error {
	b := u.bucket
	if u.multipart == nil {
		u.name = name
		return u.request(b.stallTimeout(), func(ctx context.Context, alive func()) error {
			return b.client.Put(ctx, b.name, b.prefix+name, partOf(u.buffer, alive))
		})
	}

	u.send()
	if _, err := u.await(0); err != nil {
		return err
	}

	// The service may need minutes to join the parts. If its response is lost, the object may have been stored anyway. A retry
	// then fails, because the multipart upload no longer exists.
	err := u.request(stallLimit, func(ctx context.Context, _ func()) error { return u.multipart.Complete(ctx) })
	if err != nil && !u.isStored(err) {
		return err
	}
	u.multipart = nil
	return nil
}

// isStored reports whether the object exists in the bucket, although the request to complete the upload has failed.
func (u *upload) isStored(failure error) bool {
	b := *u.bucket
	if errors.Is(failure, registry.Unavailable) { // the retry period is already used up
		b.retryFor = minRetry
	}

	files, _ := b.list(u.ctx, u.name, "") // on an error, the caller reports the original failure
	return slices.ContainsFunc(files, func(f File) bool { return f.Name == u.name && f.Size == u.size })
}

func (u *upload) discard() {
	u.cancel()
	for _, part := range u.underWay {
		<-part.done
	}
	if u.multipart != nil {
		u.multipart.Abort(u.ctx)
	}
}

func (u *upload) request(limit time.Duration, do func(_ context.Context, alive func()) error) error {
	err := u.bucket.retry(u.ctx, limit, do)
	return u.bucket.explain("PutObject", u.name, err)
}

// partOf returns a request body that runs the given callback on every read.
func partOf(data []byte, alive func()) s3.UploadPart {
	sum := md5.Sum(data)
	return s3.UploadPart{
		SectionReader: io.NewSectionReader(progressReader{bytes.NewReader(data), alive}, 0, int64(len(data))),
		MD5:           base64.StdEncoding.EncodeToString(sum[:]),
	}
}

type progressReader struct {
	next  io.ReaderAt
	alive func()
}

func (r progressReader) ReadAt(p []byte, offset int64) (int, error) {
	r.alive()
	return r.next.ReadAt(p, offset)
}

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

	"github.com/dcann/dcann/internal/plumbing/s3"
	"github.com/dcann/dcann/registry"
)

const (
	firstPartSize = 8 << 20

	// uploadWindow limits the bytes in flight, unless a single part is larger. Parallel parts keep a high-latency link busy.
	uploadWindow = 48 << 20
)

// partSize doubles every 1,000 parts, so that 10,000 parts hold more than S3's limit of 5 TiB. A part is about a thousandth
// of the bytes before it.
func partSize(number int) int64 { return firstPartSize << ((number - 1) / 1000) }

// upload is a draft in a bucket. A file that fits in one part is sent in one request. A larger file is streamed as a
// multipart upload, and needs no local disk.
type upload struct {
	ctx    context.Context
	cancel context.CancelFunc
	bucket *bucket

	name      string     // the early name; commit may give a single-part file a different one
	multipart *s3.Upload // nil until the first part is full, and after the commit
	number    int        // the number of the part in buffer
	buffer    []byte
	size      int64      // total bytes written
	underWay  []sentPart // parts in flight, oldest first
}

type sentPart struct {
	buffer []byte
	done   chan error
}

func (b *bucket) create(ctx context.Context, _, earlyName string) (draft, error) {
	ctx, cancel := context.WithCancel(ctx)
	return &upload{ctx: ctx, cancel: cancel, bucket: b, name: earlyName, number: 1}, nil
}

func (u *upload) Write(p []byte) (written int, _ error) {
	for written < len(p) {
		room := partSize(u.number) - int64(len(u.buffer))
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

// nextPart sends the full buffer, and waits until the window allows another.
func (u *upload) nextPart() error {
	if u.number == s3.MaxParts {
		return errors.New("it is too large for one object of S3: back up to a directory")
	}
	if u.multipart == nil {
		if err := u.begin(); err != nil {
			return err
		}
	}

	u.send()
	u.number++
	size := partSize(u.number)

	free, err := u.await(max(1, int(uploadWindow/size)))
	if int64(cap(free)) < size {
		free = make([]byte, 0, size)
	}
	u.buffer = free[:0]
	return err
}

func (u *upload) begin() error {
	if u.name == "" {
		return errUnknownSeries
	}

	b := u.bucket
	return u.request(b.silenceLimit(), func(ctx context.Context, _ func()) (err error) {
		u.multipart, err = b.client.BeginUpload(ctx, b.name, b.prefix+u.name)
		return err
	})
}

func (u *upload) hasName() bool { return u.number > 1 }

// send uploads the buffer in the background.
func (u *upload) send() {
	number := u.number
	part := sentPart{buffer: u.buffer, done: make(chan error, 1)}
	u.underWay = append(u.underWay, part)

	go func() {
		part.done <- u.request(u.bucket.silenceLimit(), func(ctx context.Context, alive func()) error {
			return u.multipart.Send(ctx, number, partOf(part.buffer, alive))
		})
	}()
}

// await waits until no more than most parts are in flight. It returns a finished part's buffer for reuse, or nil.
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
		return u.request(b.silenceLimit(), func(ctx context.Context, alive func()) error {
			return b.client.Put(ctx, b.name, b.prefix+name, partOf(u.buffer, alive))
		})
	}

	u.send()
	if _, err := u.await(0); err != nil {
		return err
	}

	// The service may need minutes to join the parts. If its response is lost, the retry finds no upload, but the object exists.
	err := u.request(stallLimit, func(ctx context.Context, _ func()) error { return u.multipart.Complete(ctx) })
	if err != nil && !u.isStored(err) {
		return err
	}
	u.multipart = nil
	return nil
}

// isStored reports whether the bucket has the whole object after a failure.
func (u *upload) isStored(failure error) bool {
	b := *u.bucket
	if errors.Is(failure, registry.Unavailable) { // the retry period is already used up
		b.retryFor = minRetry
	}

	files, _ := b.list(u.ctx, u.name, "") // the caller reports its own failure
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

// partOf returns a request body that calls alive on every read.
func partOf(data []byte, alive func()) s3.Part {
	sum := md5.Sum(data)
	return s3.Part{
		SectionReader: io.NewSectionReader(watchedReader{bytes.NewReader(data), alive}, 0, int64(len(data))),
		MD5:           base64.StdEncoding.EncodeToString(sum[:]),
	}
}

type watchedReader struct {
	next  io.ReaderAt
	alive func()
}

func (r watchedReader) ReadAt(p []byte, offset int64) (int, error) {
	r.alive()
	return r.next.ReadAt(p, offset)
}

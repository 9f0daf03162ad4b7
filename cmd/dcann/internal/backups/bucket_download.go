package backups

import (
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/minio/minio-go/v7"
)

// downloadStall is how long a download may get no byte before its connection is given up.
const downloadStall = time.Minute

// download reads an object. After a broken connection it goes on where it was, so that a long restore need not begin again.
type download struct {
	ctx    context.Context
	cancel context.CancelFunc
	bucket *bucket
	file   File
	offset int64

	body   io.ReadCloser      // of the present request, or nil
	start  int64              // the offset that it asked for
	hangUp context.CancelFunc // ends it
}

func (b *bucket) open(ctx context.Context, f File) (io.ReadCloser, error) {
	ctx, cancel := context.WithCancel(ctx)
	return &download{ctx: ctx, cancel: cancel, bucket: b, file: f}, nil
}

// Close may be called during a Read.
func (d *download) Close() error {
	d.cancel()
	return nil
}

func (d *download) Read(p []byte) (int, error) {
	if d.offset >= d.file.Size {
		return 0, io.EOF
	}

	var outage time.Time
	for {
		n, err := d.readOnce(p)
		d.offset += int64(n)
		if n > 0 || err == nil {
			return n, nil
		}

		madeProgress := d.offset > d.start
		if isTransient(err) && (madeProgress || d.bucket.pause(d.ctx, &outage)) {
			continue
		}
		if d.file.version != "" {
			return 0, d.bucket.explain("GetObjectVersion", d.file.Name, err)
		}
		return 0, d.bucket.explain("GetObject", d.file.Name, err)
	}
}

// readOnce reads from the present request or a new one. An error ends that request.
func (d *download) readOnce(p []byte) (int, error) {
	if d.body == nil {
		if err := d.request(); err != nil {
			return 0, err
		}
	}

	watchdog := time.AfterFunc(downloadStall, d.hangUp)
	n, err := d.body.Read(p)
	if !watchdog.Stop() {
		err = os.ErrDeadlineExceeded
	}

	if err != nil {
		_ = d.body.Close()
		d.hangUp()
		d.body = nil
	}
	return n, err
}

func (d *download) request() error {
	options := minio.GetObjectOptions{VersionID: d.file.version}
	if d.offset > 0 {
		options.Set("Range", fmt.Sprintf("bytes=%d-", d.offset))
	}
	d.start = d.offset

	b := d.bucket
	ctx, hangUp := context.WithCancel(d.ctx)
	body, info, _, err := b.client.GetObject(ctx, b.name, b.prefix+d.file.Name, options)
	if rest := d.file.Size - d.offset; err == nil && info.Size != rest {
		_ = body.Close()
		err = fmt.Errorf("the server sends %d bytes, but its listing promised %d: check what else writes to the bucket", info.Size, rest)
	}
	if err != nil {
		hangUp()
		return err
	}

	d.body = body
	d.hangUp = hangUp
	return nil
}

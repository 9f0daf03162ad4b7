package backups

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/dcann/dcann/internal/stall"
)

// A download reads one object. It resumes at its offset after a broken connection or an outage, so a long restore does not have
// to start over.
type download struct {
	ctx    context.Context
	cancel context.CancelFunc
	bucket *bucket
	file   File
	began  time.Time
	offset int64
	probes int // number of calls to probeSubstitute, which cycles through file.substitutes

	body   io.ReadCloser      // the response body of the current request, or nil
	start  int64              // the offset at which the current request started
	hangUp context.CancelFunc // cancels the current request
}

func (b *bucket) open(ctx context.Context, f File) (io.ReadCloser, error) {
	ctx, cancel := context.WithCancel(ctx)
	return &download{ctx: ctx, cancel: cancel, bucket: b, file: f, began: time.Now()}, nil
}

// Close cancels the download. It may be called concurrently with Read.
func (d *download) Close() error {
	d.cancel()
	return nil
}

// Read retries while the bucket is unavailable. However, a service returns the same errors for a corrupt object as for overload.
// To tell the two causes apart, Read tries a substitute: another file that the restore could use instead (File.WithSubstitutes).
// If the substitute is readable while this file keeps failing, this file is probably corrupt, and Read gives up.
func (d *download) Read(p []byte) (int, error) {
	if d.offset >= d.file.Size {
		return 0, io.EOF
	}

	// Switching to a substitute loses the progress so far, so first retry for about as long as this download has already taken.
	grace := min(max(time.Since(d.began), 2*minPause), d.bucket.retryFor/2)
	wait := outage{bucket: d.bucket}
	substituteWorks := false
	for {
		n, err := d.readOnce(p)
		d.offset += int64(n)
		if n > 0 || err == nil {
			return n, nil
		}

		switch {
		case !isTransient(err) || d.file.singleTry:
			return 0, d.explain(err)
		case d.offset > d.start: // the connection broke after it had made progress
			continue
		case substituteWorks:
			return 0, abandonedReadError{d.explain(err)}
		}

		if wait.pause(d.ctx, err) {
			substituteWorks = time.Since(wait.began) >= grace && d.probeSubstitute()
			continue
		}
		if d.probeSubstitute() {
			return 0, abandonedReadError{d.explain(err)}
		}
		return 0, d.explain(err)
	}
}

func (d *download) explain(err error) error {
	if d.file.version != "" {
		return d.bucket.explain("GetObjectVersion", d.file.Name, err)
	}
	return d.bucket.explain("GetObject", d.file.Name, err)
}

// probeSubstitute reports whether the first byte of the file's next substitute can be read now.
func (d *download) probeSubstitute() bool {
	if len(d.file.substitutes) == 0 {
		return false
	}
	other := d.file.substitutes[d.probes%len(d.file.substitutes)]
	other.singleTry = true
	d.probes++

	body, err := other.open(d.ctx)
	if err != nil {
		return false
	}
	defer body.Close()

	_, err = io.ReadFull(body, make([]byte, 1))
	return err == nil
}

// readOnce reads from the current request, or starts a new one. An error ends the request.
func (d *download) readOnce(p []byte) (n int, err error) {
	var ctx context.Context
	if d.body == nil {
		ctx, d.hangUp = context.WithCancel(d.ctx)
	}
	limit := d.bucket.stallTimeout()
	watchdog := time.AfterFunc(limit, d.hangUp)

	if d.body == nil {
		err = d.request(ctx)
	}
	if err == nil {
		n, err = d.body.Read(p)
	}
	if !watchdog.Stop() {
		err = stall.UnresponsiveError(limit)
	}
	if err == nil {
		return n, nil
	}

	if d.body != nil {
		_ = d.body.Close()
		d.body = nil
	}
	d.hangUp()
	return n, err
}

func (d *download) request(ctx context.Context) error {
	options := minio.GetObjectOptions{VersionID: d.file.version}
	if d.offset > 0 {
		options.Set("Range", fmt.Sprintf("bytes=%d-", d.offset))
	}
	d.start = d.offset

	b := d.bucket
	body, info, _, err := b.client.GetObject(ctx, b.name, b.prefix+d.file.Name, options)
	if err != nil {
		return err
	}
	d.body = body

	if rest := d.file.Size - d.offset; info.Size != rest {
		return fmt.Errorf("the server sends %d bytes, but its listing promised %d: check what else writes to the bucket", info.Size, rest)
	}
	return nil
}

package bucket

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
)

// The object type is an io.ReadSeekCloser for a blob in an S3 bucket. Seek sends no request. Read sends a request only if the
// position has changed.
//
// For every response, http.ServeContent seeks to the end and back, to learn the size. The S3 client's own reader would spend two
// requests and a goroutine on those seeks.
type object struct {
	fetch func(from int64) (body io.ReadCloser, length int64, err error) // requests the blob from an offset to its end
	size  int64
	at    int64 // where the next Read begins

	body   io.ReadCloser // the current response body; nil after Close
	bodyAt int64         // the offset in the blob up to which the response body has been read
}

func (o *object) Read(p []byte) (int, error) {
	if o.body == nil {
		return 0, fs.ErrClosed
	}
	if o.at >= o.size {
		return 0, io.EOF
	}

	if o.at != o.bodyAt {
		body, length, err := o.fetch(o.at)
		if err != nil {
			return 0, err
		}
		if length != o.size-o.at {
			return 0, errors.Join(fmt.Errorf("the bucket sent %d bytes for a range of %d", length, o.size-o.at), body.Close())
		}
		_ = o.body.Close()
		o.body = body
		o.bodyAt = o.at
	}

	n, err := o.body.Read(p)
	o.at += int64(n)
	o.bodyAt = o.at
	return n, err
}

func (o *object) Seek(offset int64, whence int) (int64, error) {
	switch whence {
	case io.SeekCurrent:
		offset += o.at
	case io.SeekEnd:
		offset += o.size
	}
	if offset < 0 {
		return 0, errors.New("cannot seek before the start of a blob")
	}
	o.at = offset
	return offset, nil
}

func (o *object) Close() error {
	body := o.body
	if body == nil {
		return fs.ErrClosed
	}
	o.body = nil
	return body.Close()
}

package bucket

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"fmt"
	"io"
	"os"
	"path"

	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/s3"
)

const (
	// A blob smaller than smallBlob gets its own buffer, and does not count towards partsInMemory. Such uploads need no
	// concurrency limit, because each upload's connection already uses about as much memory as the buffer.
	smallBlob = 32 << 10
	// partSize limits a blob to 78 GiB, since S3 allows 10,000 parts.
	partSize = 8 << 20
	// partsInMemory is the number of concurrent uploads that buffer their current part in memory. Further uploads use a temporary
	// file instead of waiting, so that a few slow clients cannot block all others.
	partsInMemory = 8
)

// Put uploads the blob with checksums. A large blob is sent as a multipart upload.
//
// Put splits the blob into parts itself. The S3 client would allocate a large buffer for each upload, and cannot send a blob of
// unknown size to Google Cloud Storage.
func (s *Store) Put(ctx context.Context, blobName string, content io.Reader) error {
	if err := storage.CheckBlobName(blobName); err != nil {
		return err
	}
	return s.put(ctx, blobName, content)
}

func (s *Store) put(ctx context.Context, name string, r io.Reader) (err error) {
	// The size is unknown, so read the beginning to see whether the blob is small.
	head, err := io.ReadAll(io.LimitReader(r, smallBlob))
	if err != nil {
		return fmt.Errorf("cannot write blob %s: %w", name, err)
	}

	b := &buffer{}
	if len(head) < smallBlob {
		b.memory = make([]byte, 0, len(head))
		r = bytes.NewReader(head)
	} else {
		if b, err = s.takeBuffer(); err != nil {
			return fmt.Errorf("cannot write blob %s: %w", name, err)
		}
		defer func() { s.returnBuffer(b, err == nil) }()
		r = io.MultiReader(bytes.NewReader(head), r)
	}

	// If the first part is full, more may follow. Otherwise it is the whole blob, and one request is enough.
	first, err := b.fill(r)
	if err != nil {
		return fmt.Errorf("cannot write blob %s: %w", name, err)
	}
	if first.Size() == partSize {
		return s.putParts(ctx, name, first, func() (s3.UploadPart, error) { return b.fill(r) })
	}

	return wrapError("write", name, s.client.Put(ctx, s.bucket, path.Join(s.prefix, name), first))
}

// putParts performs a multipart upload. It sends p first, and then calls next() for further parts until it gets an empty one.
func (s *Store) putParts(ctx context.Context, name string, p s3.UploadPart, next func() (s3.UploadPart, error)) (err error) {
	upload, err := s.client.BeginUpload(ctx, s.bucket, path.Join(s.prefix, name))
	if err != nil {
		return wrapError("write", name, err)
	}
	defer func() {
		if err != nil {
			upload.Abort(ctx)
		}
	}()

	for number := 1; p.Size() > 0; number++ {
		if err := upload.SendPart(ctx, number, p); err != nil {
			return wrapError("write", name, err)
		}
		if p, err = next(); err != nil {
			return fmt.Errorf("cannot write blob %s: %w", name, err)
		}
	}
	return wrapError("write", name, upload.Complete(ctx))
}

// A buffer holds one part at a time, either in a temporary file or in memory.
type buffer struct {
	memory []byte
	file   *os.File
	chunk  []byte // scratch buffer for io.CopyBuffer
}

// takeBuffer returns a memory buffer if one is free, and otherwise a temporary file.
func (s *Store) takeBuffer() (*buffer, error) {
	b := &buffer{chunk: make([]byte, smallBlob)}
	select {
	case b.memory = <-s.memory:
		if b.memory == nil {
			b.memory = make([]byte, 0, partSize)
		}
	default:
		var err error
		if b.file, err = os.CreateTemp(s.tempDir, "part-"); err != nil {
			return nil, storage.WrapIfDiskFull(err)
		}
		_ = os.Remove(b.file.Name()) // unlink the file now, so that a killed gate leaves nothing behind
	}
	return b, nil
}

// returnBuffer releases a buffer. The "sent" argument is true if the upload succeeded.
func (s *Store) returnBuffer(b *buffer, sent bool) {
	switch {
	case b.file != nil:
		_ = b.file.Close()
	case sent:
		s.memory <- b.memory
	default: // after a failed request the transport may still be reading the buffer, so do not reuse it
		s.memory <- nil
	}
}

// The fill method reads the next part from r into the buffer. At the end of r, the part is short or empty. The part stays valid,
// and can be reread, until the next call.
func (b *buffer) fill(r io.Reader) (s3.UploadPart, error) {
	sum := md5.New()
	memory := bytes.NewBuffer(b.memory)
	to := io.Writer(memory)
	if b.file != nil {
		to = io.NewOffsetWriter(b.file, 0)
	}

	size, err := io.CopyBuffer(io.MultiWriter(to, sum), io.LimitReader(r, partSize), b.chunk)
	from := io.ReaderAt(bytes.NewReader(memory.Bytes()))
	if b.file != nil {
		from = b.file
	}
	part := s3.UploadPart{SectionReader: io.NewSectionReader(from, 0, size), MD5: base64.StdEncoding.EncodeToString(sum.Sum(nil))}
	return part, storage.WrapIfDiskFull(err)
}

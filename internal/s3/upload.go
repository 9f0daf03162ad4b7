package s3

import (
	"context"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/minio/minio-go/v7"
)

// S3's limits for one object.
const (
	MaxParts  = 10_000
	MaxObject = 5 << 40 // bytes
)

// UploadPart is the body of one upload request. It is sent with a length and a checksum instead of a streaming signature, so
// every S3 server accepts it.
type UploadPart struct {
	*io.SectionReader
	MD5 string // in base64
}

// Put stores an object with one request.
func (c *Client) Put(ctx context.Context, bucket, key string, content UploadPart) error {
	_, err := c.PutObject(ctx, bucket, key, content, content.Size(), content.MD5, "", minio.PutObjectOptions{DisableContentSha256: true})
	return err
}

// Upload is a multipart upload. The object does not exist until Complete is called.
type Upload struct {
	client          *Client
	bucket, key, id string

	mu   sync.Mutex
	sent []minio.CompletePart
}

// BeginUpload starts a multipart upload. The caller must call Complete or Abort.
func (c *Client) BeginUpload(ctx context.Context, bucket, key string) (*Upload, error) {
	id, err := c.NewMultipartUpload(ctx, bucket, key, minio.PutObjectOptions{})
	if err != nil {
		return nil, err
	}
	return &Upload{client: c, bucket: bucket, key: key, id: id}, nil
}

// SendPart uploads the part with this number, counted from 1. Several parts may be sent at once.
func (u *Upload) SendPart(ctx context.Context, partNumber int, p UploadPart) error {
	stored, err := u.client.PutObjectPart(ctx, u.bucket, u.key, u.id, partNumber, p, p.Size(),
		minio.PutObjectPartOptions{Md5Base64: p.MD5, DisableContentSha256: true})
	if err != nil {
		return err
	}

	u.mu.Lock()
	defer u.mu.Unlock()
	u.sent = append(u.sent, minio.CompletePart{PartNumber: partNumber, ETag: stored.ETag})
	return nil
}

// Complete assembles the parts into the object. Call it only after every SendPart call has returned.
func (u *Upload) Complete(ctx context.Context) error {
	slices.SortFunc(u.sent, func(a, b minio.CompletePart) int { return a.PartNumber - b.PartNumber })
	_, err := u.client.CompleteMultipartUpload(ctx, u.bucket, u.key, u.id, u.sent, minio.PutObjectOptions{})
	return err
}

// Abort removes the parts, even if ctx is done. If the removal fails, the bucket's lifecycle rule must clean them up.
func (u *Upload) Abort(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
	defer cancel()
	_ = u.client.AbortMultipartUpload(ctx, u.bucket, u.key, u.id)
}

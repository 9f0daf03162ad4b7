package bucket

import (
	"context"
	"io"
	"path"
	"strings"

	"github.com/minio/minio-go/v7"
)

const (
	markPrefix = "dcann-gate-mark-" // no blob has such a name
	maxMark    = 1 << 10
)

// ReadMark implements storage.Marker.
func (s *Store) ReadMark(ctx context.Context, owner string) (string, error) {
	name := markPrefix + owner
	body, _, _, err := s.client.GetObject(ctx, s.bucket, path.Join(s.prefix, name), minio.GetObjectOptions{})
	if err != nil {
		return "", wrapError("read", name, err)
	}
	defer body.Close()

	text, err := io.ReadAll(io.LimitReader(body, maxMark))
	return string(text), wrapError("read", name, err)
}

// WriteMark implements storage.Marker.
func (s *Store) WriteMark(ctx context.Context, owner, text string) error {
	return s.put(ctx, markPrefix+owner, strings.NewReader(text))
}

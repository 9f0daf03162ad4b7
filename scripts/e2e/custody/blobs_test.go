//go:build e2e && linux

package custody

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/dcann/dcann/apps/storage/storagetest"
)

// This file corrupts stored files behind a gate's back, on disk or in a bucket.

// The interface blobs gives direct access to the file contents that a gate stores on disk or in a bucket.
type blobs interface {
	// The method "each" passes every blob to the callback. If the callback returns true, the returned bytes replace the blob.
	// Returning nil and true deletes the blob.
	each(ctx context.Context, change func([]byte) (_ []byte, changed bool)) error
}

// directory implements blobs for a gate that stores files on disk.
type directory string

func (d directory) each(_ context.Context, change func([]byte) ([]byte, bool)) error {
	paths, err := filepath.Glob(filepath.Join(string(d), "?", "*"))
	for _, path := range paths {
		content, _ := os.ReadFile(path) // the gate may just have removed another blob
		if content, changed := change(content); changed && content == nil {
			err = os.Remove(path)
		} else if changed {
			err = os.WriteFile(path, content, 0o600)
		}
		if err != nil {
			break
		}
	}
	return err
}

// bucket implements blobs for a gate that stores files in S3, below a prefix.
type bucket struct {
	client *minio.Client
	prefix string
}

func (r *run) bucket(prefix string) bucket {
	client, err := minio.New(strings.TrimPrefix(r.s3, "http://"),
		&minio.Options{Creds: credentials.NewStaticV4("gate", storagetest.ServerPassword, "")})
	r.must(err)
	return bucket{client, prefix + "/"}
}

func (b bucket) each(ctx context.Context, change func([]byte) ([]byte, bool)) error {
	for listed := range b.client.ListObjectsIter(ctx, "vault", minio.ListObjectsOptions{Prefix: b.prefix, Recursive: true}) {
		object, err := b.client.GetObject(ctx, "vault", listed.Key, minio.GetObjectOptions{})
		if err != nil {
			return err
		}
		content, _ := io.ReadAll(object) // the gate may just have removed another blob
		_ = object.Close()
		if content, changed := change(content); changed && content == nil {
			err = b.client.RemoveObject(ctx, "vault", listed.Key, minio.RemoveObjectOptions{})
		} else if changed {
			_, err = b.client.PutObject(ctx, "vault", listed.Key, bytes.NewReader(content), int64(len(content)), minio.PutObjectOptions{})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// corruption is a way to damage a blob.
type corruption struct {
	name  string
	apply func(content []byte) []byte
}

var corruptions = []corruption{
	{"a flipped bit", func(content []byte) []byte {
		content[len(content)/2] ^= 4
		return content
	}},
	{"a cut blob", func(content []byte) []byte { return content[:len(content)/2] }},
	{"a missing blob", func([]byte) []byte { return nil }},
}

// damage corrupts the blob of a file.
func (r *run) damage(s *strand, name string, how corruption) {
	w := s.files[name].last()
	r.logf("DAMAGE %s/%s at %s: %s", s.name, name, s.at.name, how.name)
	r.must(s.at.blobs.each(r.t.Context(), func(content []byte) ([]byte, bool) {
		if digestOf(content) != w.content {
			return nil, false
		}
		w.damaged = true
		return how.apply(content), true
	}))

	if !w.damaged {
		r.fail(lostFile, "%s has no blob of %s/%s", s.at.name, s.name, name)
	}
	r.count(how.name)
}

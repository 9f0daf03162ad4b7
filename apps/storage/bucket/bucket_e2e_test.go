//go:build e2e

package bucket

import (
	"errors"
	"io"
	"runtime"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"

	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/apps/storage/storagetest"
)

func TestStoreWorksWithRealS3Server(t *testing.T) {
	o := Options{Endpoint: storagetest.StartS3(t)}
	s, err := Open(t.Context(), "s3://vault/some/prefix/", o)
	must(t, err)
	defer s.Close()

	t.Run("contract", func(t *testing.T) {
		storagetest.RunBlobsConformanceTests(t, s, partSize)
		left, err := s.client.ListMultipartUploads(t.Context(), "vault", "", "", "", "", 10)
		if err != nil || len(left.Uploads) > 0 {
			t.Errorf("unfinished multipart uploads: got %v, %v; want none", left.Uploads, err)
		}
	})

	t.Run("contract with parts in files", func(t *testing.T) {
		// Without memory buffers, uploads go through temporary files.
		busy := *s
		busy.memory = nil
		busy.tempDir = t.TempDir()
		storagetest.RunBlobsConformanceTests(t, &busy, partSize)
	})

	t.Run("versioning", func(t *testing.T) {
		must(t, s.client.MakeBucket(t.Context(), "versioned", minio.MakeBucketOptions{}))
		other := *s
		other.bucket = "versioned"

		// Check returns no warning at first, and one warning after versioning is enabled.
		for want := range 2 {
			if warnings, err := other.Check(t.Context()); err != nil || len(warnings) != want {
				t.Errorf("Check: %q, %v, want %d warnings", warnings, err, want)
			}
			must(t, s.client.EnableVersioning(t.Context(), "versioned"))
		}
	})

	t.Run("objects lie under the prefix", func(t *testing.T) {
		name := storagetest.NewBlobName()
		must(t, s.Put(t.Context(), name, strings.NewReader("x")))
		_, err := s.client.StatObject(t.Context(), "vault", "some/prefix/"+name, minio.StatObjectOptions{})
		must(t, err)
	})

	t.Run("memory", func(t *testing.T) { checkMemoryUse(t, s) })
	t.Run("refusals", func(t *testing.T) {
		// No error may contain the password, hunter2.
		refused := func(location, want string) {
			t.Helper()
			_, err := Open(t.Context(), location, o)
			if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
				t.Errorf("Open(%q): %v, want %q", location, err, want)
			}
		}

		// The test server has no bucket named "other".
		refused("s3://other", "create it first")
		for _, location := range []string{"vault", "s3://", "s3://key:hunter2@vault", "s3://key:1/hunter2@vault", "s3://vault?x=1"} {
			refused(location, "write the bucket as")
		}

		// Try wrong credentials, and then none.
		t.Setenv("AWS_SECRET_ACCESS_KEY", "hunter2")
		refused("s3://vault", "open bucket vault at")
		for _, name := range []string{"AWS_ACCESS_KEY_ID", "AWS_ACCESS_KEY", "AWS_SECRET_ACCESS_KEY", "AWS_SECRET_KEY"} {
			t.Setenv(name, "")
		}
		refused("s3://vault", "set AWS_ACCESS_KEY_ID")
	})

	t.Run("a lost bucket is not a lost blob", func(t *testing.T) {
		lost := *s
		lost.bucket = "other"
		if _, err := lost.Open(t.Context(), storagetest.NewBlobName()); err == nil || errors.Is(err, storage.ErrNotFound) {
			t.Errorf("Open in a missing bucket: got %v, want an error other than ErrNotFound", err)
		}
	})
}

// checkMemoryUse checks the total bytes that an upload and a download allocate. That total is an upper bound on their peak memory
// use.
func checkMemoryUse(t *testing.T, s *Store) {
	size := int64(96 << 20)
	name := storagetest.NewBlobName()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	must(t, s.Put(t.Context(), name, random(size)))
	f, err := s.Open(t.Context(), name)
	must(t, err)
	defer f.Close()
	n, err := io.Copy(io.Discard, f)
	runtime.ReadMemStats(&after)
	used := (after.TotalAlloc - before.TotalAlloc) >> 20
	t.Logf("%d MiB allocated for %d MiB", used, size>>20)
	if err != nil || n != size || used > 64 {
		t.Errorf("read %d of %d bytes (%v) with %d MiB, want at most 64", n, size, err, used)
	}
}

//go:build e2e

package backups

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"filippo.io/age"
	"github.com/minio/minio-go/v7"

	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/registry"
)

func TestBackupSurvivesTransientBucketErrors(t *testing.T) {
	f := newBucketFixture(t, storagetest.StartMinIO(t))
	content := make([]byte, minPartSize+1)
	isComplete := func(r *http.Request) bool { return r.Method == http.MethodPost && r.URL.Query().Has("uploadId") }
	isPart := func(r *http.Request) bool { return r.URL.Query().Has("partNumber") }

	// Each fault hits the first five matching requests, which is more than the S3 client would retry by itself.
	for name, test := range map[string]struct {
		hits  func(*http.Request) bool
		fault storagetest.S3FaultHandler
	}{
		"an error with status 200": {isComplete, func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
			storagetest.WriteS3Error(w, http.StatusOK, "InternalError", "We encountered an internal error.")
		}},
		"a lost answer": {isComplete, func(_ http.ResponseWriter, r *http.Request, next http.Handler) {
			next.ServeHTTP(httptest.NewRecorder(), r)
			f.front.SetFault(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
				if isComplete(r) {
					storagetest.WriteS3Error(w, http.StatusNotFound, "NoSuchUpload", "The specified upload does not exist.")
					return
				}
				next.ServeHTTP(w, r)
			})
			panic(http.ErrAbortHandler)
		}},
		"a time-out with status 400": {isPart, func(w http.ResponseWriter, r *http.Request, _ http.Handler) {
			_, _ = io.Copy(io.Discard, r.Body)
			storagetest.WriteS3Error(w, http.StatusBadRequest, "RequestTimeout", "Your socket connection was idle.")
		}},
	} {
		var hits atomic.Int32
		f.front.SetFault(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			if test.hits(r) && hits.Add(1) <= 5 {
				test.fault(w, r, next)
				return
			}
			next.ServeHTTP(w, r)
		})

		if err := f.saveAndKeep(sourceOf(content, Good, nil), 1); err != nil || hits.Load() == 0 {
			t.Fatalf("%s: got %v after %d faults: expected a backup", name, err, hits.Load())
		}
		f.expectContent(f.backups()[0], content)
	}
}

func TestPermissionErrorIncludesReasonFromBucket(t *testing.T) {
	f := newBucketFixture(t, storagetest.StartMinIO(t))
	check(t, f.save(sourceOf([]byte("rows"), Good, nil)))
	stored := f.backups()[0]

	f.front.SetFault(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if strings.HasSuffix(r.URL.Path, stored.Name) {
			storagetest.WriteS3Error(w, http.StatusForbidden, "AccessDenied", "download cap exceeded")
			return
		}
		next.ServeHTTP(w, r)
	})
	_, err := f.read(stored)
	reason, advice, _ := strings.Cut(fmt.Sprint(err), "download cap exceeded")
	if strings.Contains(reason, "permission") || !strings.Contains(advice, "permission s3:GetObject") {
		t.Errorf("got %v: expected the service's reason, and then the advice", err)
	}
}

// The service never responds. The job must give up after ShortRetry (30 seconds), which allows only one request.
func TestChangeFileUploadTimesOutIfBucketStalls(t *testing.T) {
	f := newBucketFixture(t, storagetest.StartMinIO(t))
	var requests atomic.Int32
	f.front.SetFault(func(_ http.ResponseWriter, r *http.Request, _ http.Handler) {
		requests.Add(1)
		<-r.Context().Done()
	})

	output := Output{Env: f.env, Dir: f.location, Recipients: encryptTo(f.identity)}
	node := NodeChangeSource{Series: "a", Manifest: func() (lastbackup.FileSizes, error) { return nil, nil }}
	_, err := output.SaveChanges(t.Context(), node)
	if !errors.Is(err, registry.Unavailable) || !strings.Contains(err.Error(), "silent for 30s") || requests.Load() != 1 {
		t.Errorf("got %v after %d requests: expected one that was silent for 30s", err, requests.Load())
	}
}

func TestDownloadDistinguishesCorruptObjectFromThrottling(t *testing.T) {
	f := newBucketFixture(t, storagetest.StartMinIO(t))
	f.env.Retry = new(time.Minute)
	content := bytes.Repeat([]byte("rows"), 1<<20)
	for range 2 {
		check(t, f.save(sourceOf(content, Good, nil)))
	}
	stored := f.backups()
	chosen := stored[1].WithSubstitutes([]File{stored[0].File})
	read := func() (got []byte, err error) {
		in := Input{Env: f.env, keys: []age.Identity{f.identity}}
		err = in.Read(t.Context(), chosen, func(r io.Reader) error {
			got, err = io.ReadAll(r)
			return err
		})
		return got, err
	}

	// The connection breaks, and then all requests fail for a while. The download must resume, not restart.
	var requests, fromStart atomic.Int32
	f.cutAfter.Store(3 << 20)
	f.front.SetFault(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if n := requests.Add(1); 1 < n && n < 8 {
			storagetest.WriteS3Error(w, http.StatusServiceUnavailable, "SlowDown", "Please reduce your request rate.")
			return
		}
		if strings.HasSuffix(r.URL.Path, chosen.Name) && r.Header.Get("Range") == "" {
			fromStart.Add(1)
		}
		next.ServeHTTP(w, r)
	})
	if got, err := read(); err != nil || !bytes.Equal(got, content) || fromStart.Load() != 1 {
		t.Errorf("got %d bytes, %v, in %d downloads: expected all in one", len(got), err, fromStart.Load())
	}

	f.front.SetFault(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if strings.HasSuffix(r.URL.Path, chosen.Name) {
			storagetest.WriteS3Error(w, http.StatusServiceUnavailable, "SlowDownRead", "Resource requested is unreadable.")
			return
		}
		next.ServeHTTP(w, r)
	})
	if _, err := read(); !IsAbandonedForSubstitute(err) {
		t.Errorf("a rotten object gives %v: expected that it is given up for its substitute", err)
	}
}

func TestUnencryptedObjectWithAgeSuffixIsRejected(t *testing.T) {
	f := newBucketFixture(t, storagetest.StartMinIO(t))
	check(t, f.save(sourceOf([]byte("rows"), Good, nil)))
	planted := "a-20200101T000000Z-" + ownTimeline.ID + ".backup.age"
	check(t, f.admin.Put(t.Context(), "vault", "some/prefix/"+planted, partOf([]byte("planted"), func() {})))

	stored := f.backups()
	in := Input{Env: f.env, keys: []age.Identity{f.identity}}
	ignore := func(io.Reader) error { return nil }
	if err := in.Read(t.Context(), stored[0].File, ignore); !errors.Is(err, ErrNotEncrypted) {
		t.Errorf("got %v, want %v", err, ErrNotEncrypted)
	}
	check(t, in.Read(t.Context(), stored[1].File, ignore))
}

// The credentials lack the permission to query the bucket's region, so the client first signs for the wrong region.
func TestBucketRegionIsLearnedFromErrorResponse(t *testing.T) {
	f := newBucketFixture(t, storagetest.StartMinIO(t))
	t.Setenv("AWS_REGION", "")
	t.Setenv("AWS_DEFAULT_REGION", "")
	f.front.SetFault(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		switch {
		case r.URL.Query().Has("location"):
			storagetest.WriteS3Error(w, http.StatusForbidden, "AccessDenied", "Access Denied")
		case !strings.Contains(r.Header.Get("Authorization"), "/eu-west-3/"):
			w.Header().Set("X-Amz-Bucket-Region", "eu-west-3")
			storagetest.WriteS3Error(w, http.StatusBadRequest, "AuthorizationHeaderMalformed", "The region is wrong.")
		default:
			next.ServeHTTP(w, r)
		}
	})

	check(t, f.save(sourceOf([]byte("rows"), Good, nil)))
	f.expectContent(f.backups()[0], []byte("rows"))
}

// Expired files are deleted before the backup is stored. A failed deletion must not be retried for long, because the server that
// waits to send the backup times out within minutes.
func TestFailedDeletionDoesNotDelayNextBackup(t *testing.T) {
	f := newBucketFixture(t, storagetest.StartMinIO(t))
	// Make three backups, because the two newest are never deleted before the next one is stored.
	for range 3 {
		check(t, f.save(sourceOf([]byte("rows"), Good, nil)))
	}

	var copied atomic.Bool
	f.front.SetFault(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if r.Method == http.MethodDelete && !copied.Load() {
			storagetest.WriteS3Error(w, http.StatusInternalServerError, "InternalError", "We encountered an internal error.")
			return
		}
		next.ServeHTTP(w, r)
	})
	check(t, f.saveAndKeep(sourceWith(BackupMetadata{Series: "a", Timeline: ownTimeline}, func(w io.Writer) error {
		copied.Store(true)
		return writeRows(w)
	}), 1))

	f.expectMessage("old files stay until a later run")
	if said := f.said.String(); strings.Contains(said, "Trying again") || len(f.backups()) != 1 {
		t.Errorf("it says %q, and leaves %v: expected no long wait, and one backup", said, f.backups())
	}
}

// Every second request fails, and the failures add up to more than the retry period. One page ends in the middle of an object's
// versions.
func TestListingResumesAtFailedPage(t *testing.T) {
	f := newBucketFixture(t, storagetest.StartMinIO(t))
	check(t, f.admin.EnableVersioning(t.Context(), "vault"))
	const objects = 24
	for i := range objects {
		for _, content := range []string{"original", "new"} {
			_, err := f.admin.Client.PutObject(t.Context(), "vault", fmt.Sprintf("some/prefix/%02d", i),
				strings.NewReader(content), int64(len(content)), minio.PutObjectOptions{})
			check(t, err)
		}
	}

	// Between the objects 10 and 11, some pages have only subfolders.
	for i := range 15 {
		key := fmt.Sprintf("some/prefix/10x%02d/file", i)
		_, err := f.admin.Client.PutObject(t.Context(), "vault", key, strings.NewReader("x"), 1, minio.PutObjectOptions{})
		check(t, err)
	}

	b, err := openBucket(f.env, f.location)
	check(t, err)
	defer b.close()

	var requests atomic.Int32
	f.front.SetFault(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if r.URL.Query().Has("prefix") && requests.Add(1)%2 == 0 {
			storagetest.WriteS3Error(w, http.StatusServiceUnavailable, "SlowDown", "Please reduce your request rate.")
			return
		}
		next.ServeHTTP(w, r)
	})

	for withVersions, content := range map[bool]string{true: "original", false: "new"} {
		files, err := b.listWith(t.Context(), minio.ListObjectsOptions{Prefix: b.prefix, MaxKeys: 5, WithVersions: withVersions})
		if err != nil || len(files) != objects {
			t.Fatalf("with versions: %t: got %d files, %v: expected %d", withVersions, len(files), err, objects)
		}
		for i, file := range files {
			if file.Name != fmt.Sprintf("%02d", i) || file.Size != int64(len(content)) {
				t.Errorf("file %d is %s with %d bytes: expected the %s version", i, file.Name, file.Size, content)
			}
		}
	}
}

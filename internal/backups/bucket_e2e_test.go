//go:build e2e

package backups

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"testing/iotest"
	"time"

	"filippo.io/age"
	"github.com/minio/minio-go/v7"

	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/s3"
)

// bucketFixture is a real S3 server behind a proxy that counts requests and can cut downloads short.
type bucketFixture struct {
	t        *testing.T
	location string
	identity *age.X25519Identity
	env      Env
	admin    *s3.Client
	front    *storagetest.S3FaultProxy
	said     strings.Builder

	requests atomic.Int64
	cutAfter atomic.Int64 // cut each response after this many bytes; 0: never
}

func newBucketFixture(t *testing.T, endpoint string) *bucketFixture {
	f := &bucketFixture{t: t, location: "s3://vault/some/prefix", identity: newIdentity(t)}
	f.env = envWith(time.Now, &f.said)
	f.env.Bucket = s3.Options{Setting: "backup", Owner: "the bucket", SingleTry: true}

	target, err := url.Parse(endpoint)
	check(t, err)
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.ModifyResponse = func(res *http.Response) error {
		f.requests.Add(1)
		if limit := f.cutAfter.Load(); 0 < limit && limit < res.ContentLength {
			res.Body = struct {
				io.Reader
				io.Closer
			}{io.MultiReader(io.LimitReader(res.Body, limit), iotest.ErrReader(context.Canceled)), res.Body}
		}
		return nil
	}
	server := httptest.NewServer(proxy)
	t.Cleanup(server.Close)
	f.front = storagetest.NewS3FaultProxy(t, server.URL)
	t.Setenv("AWS_ENDPOINT_URL_S3", f.front.URL)

	f.admin, err = s3.NewClient(s3.Options{Endpoint: endpoint})
	check(t, err)
	return f
}

func (f *bucketFixture) save(from BackupSource) error { return f.saveAndKeep(from, 0) }

func (f *bucketFixture) saveAndKeep(from BackupSource, keep int) error {
	return save(Output{Env: f.env, Dir: f.location, Keep: keep, Recipients: encryptTo(f.identity)}, from)
}

func (f *bucketFixture) backups() []Backup {
	in := Input{Env: f.env}
	catalog, err := in.ListBackups(f.t.Context(), f.location)
	check(f.t, err)
	f.t.Cleanup(in.Close)
	return catalog.Backups
}

func (f *bucketFixture) read(b Backup) ([]byte, error) {
	in := Input{Env: f.env, keys: []age.Identity{f.identity}}
	r, err := in.Open(f.t.Context(), b.Path())
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return io.ReadAll(r)
}

func (f *bucketFixture) expectContent(b Backup, want []byte) {
	f.t.Helper()
	if got, err := f.read(b); err != nil || !bytes.Equal(got, want) {
		f.t.Errorf("%s: got %d bytes, %v: expected the %d that were backed up", b.Name, len(got), err, len(want))
	}
}

func (f *bucketFixture) expectMessage(text string) {
	f.t.Helper()
	if !strings.Contains(f.said.String(), text) {
		f.t.Errorf("the messages are %q: expected %q", f.said.String(), text)
	}
}

// The backup is larger than uploadWindow, so part buffers are reused.
func TestLargeBackupCanBeUploadedAndReadBack(t *testing.T) {
	content := make([]byte, uploadWindow+3*minPartSize)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)

	for name, start := range map[string]func(testing.TB) string{"MinIO": storagetest.StartMinIO, "SeaweedFS": storagetest.StartS3} {
		t.Run(name, func(t *testing.T) {
			f := newBucketFixture(t, start(t))

			// A backup that fails verification leaves neither an object nor uploaded parts.
			failure := errors.New("the checksum is wrong")
			if err := f.save(sourceOf(content[:2*minPartSize], Good, failure)); !errors.Is(err, failure) {
				t.Fatalf("got %v: expected the source's failure", err)
			}
			left, err := f.admin.ListMultipartUploads(t.Context(), "vault", "", "", "", "", 10)
			if err != nil || len(left.Uploads) > 0 || len(f.backups()) > 0 {
				t.Errorf("uploads %v, %v, backups %v: expected none", left.Uploads, err, f.backups())
			}

			// The backup turns out to be damaged only after its upload, and must still be listed as damaged. Its download must
			// survive broken connections.
			check(t, f.save(sourceOf(content, Damaged, nil)))
			stored := f.backups()
			if len(stored) != 1 || stored[0].Condition != Damaged {
				t.Fatalf("got %v: expected one damaged backup", stored)
			}
			f.cutAfter.Store(20 << 20)
			f.expectContent(stored[0], content)

			// A backup is reported to the server only once it is in the bucket. The empty file that marks the earlier backup as
			// damaged expires with that backup.
			atReport := 0
			from := sourceOf([]byte("rows"), Good, nil)
			from.ReportStored = func() error {
				atReport = len(f.backups())
				return nil
			}
			check(t, f.saveAndKeep(from, 1))
			files, err := stored[0].store.list(t.Context(), "", "")
			if err != nil || len(files) != 1 || atReport != 2 {
				t.Errorf("%d backups at the report, then %v, %v: expected 2, and then one object", atReport, files, err)
			}
		})
	}
}

func TestLockedBackupIsRecoverableAfterDeletionOrOverwrite(t *testing.T) {
	endpoint := storagetest.StartMinIO(t)
	f := newBucketFixture(t, endpoint)
	f.location = "s3://locked"
	check(t, f.admin.MakeBucket(t.Context(), "locked", minio.MakeBucketOptions{ObjectLocking: true}))
	check(t, f.admin.SetObjectLockConfig(t.Context(), "locked", new(minio.Compliance), new(uint(1)), new(minio.Days)))

	allow := func(actions string) {
		list := `"s3:` + strings.Join(strings.Fields(actions), `","s3:`) + `"`
		storagetest.UseRestrictedS3Credentials(t, endpoint, `{"Effect":"Allow","Action":[`+list+`],"Resource":["arn:aws:s3:::*"]}`)
	}
	allow("ListBucket ListBucketVersions GetObject GetObjectVersion PutObject DeleteObject AbortMultipartUpload")

	// One backup is hidden by a delete marker, and the other is overwritten.
	contents := [][]byte{make([]byte, minPartSize), []byte("second")}
	for _, content := range contents {
		check(t, f.saveAndKeep(sourceOf(content, Good, nil), 1))
	}
	check(t, f.admin.Put(t.Context(), "locked", f.backups()[1].Name, partOf([]byte("garbage"), func() {})))

	stored := f.backups()
	for i, content := range contents {
		f.expectContent(stored[i], content)
		if stored[i].version == "" {
			t.Errorf("%s is current: expected an old version", stored[i].Name)
		}
	}

	// These credentials can neither delete nor read.
	allow("ListBucket PutObject")
	check(t, f.save(sourceOf([]byte("third"), Good, nil)))
	check(t, f.saveAndKeep(sourceOf([]byte("fourth"), Good, nil), 1))
	f.expectMessage("--keep 0")
	if _, err := f.read(stored[1]); !IsAccessError(err) || !strings.Contains(err.Error(), "permission s3:GetObject") {
		t.Errorf("got %v: expected the missing permission", err)
	}
}

func TestChangeFileCanBeStoredDuringFullBackupUpload(t *testing.T) {
	f := newBucketFixture(t, storagetest.StartMinIO(t))
	source := func(size int, meanwhile func()) BackupSource {
		return sourceWith(BackupMetadata{Series: "a", Timeline: ownTimeline, Index: 1}, func(w io.Writer) error {
			_, err := w.Write(make([]byte, size))
			meanwhile()
			return err
		})
	}

	node := NodeChangeSource{Series: "a", Timeline: ownTimeline.ID}
	recordFiles(&node)
	node.Open = func(previous Range) (ChangeStream, error) {
		return changesOf(Range{After: previous.Last, Last: previous.Last + 1}), nil
	}
	output := Output{Env: f.env, Dir: f.location, Recipients: encryptTo(f.identity)}
	saveChanges := func(wantRange string) {
		saved, err := output.SaveChanges(t.Context(), node)
		if err != nil || !strings.HasSuffix(saved.File, wantRange+"-0.changes.age") {
			t.Errorf("got %+v, %v: expected a file with the entries %s", saved, err, wantRange)
		}
	}

	for _, full := range []BackupSource{source(1, func() {}), source(2*minPartSize, func() { saveChanges("1-2") })} {
		full.RecordFile = node.Full.RecordFile
		check(t, f.save(full))
	}

	f.requests.Store(0)
	saveChanges("2-3")
	if got := f.requests.Load(); got > 4 {
		t.Errorf("a change file took %d requests: expected the region, two listings and the upload", got)
	}
}

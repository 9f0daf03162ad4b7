package bucket

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/testkit/memnet"
)

var must = storagetest.Must

// newFakeGoogleStore returns a store whose requests all go to h, in memory. Its endpoint has Google's host name, because the
// S3 client adapts its requests to that name.
func newFakeGoogleStore(t *testing.T, h http.HandlerFunc) *Store {
	t.Setenv("AWS_ACCESS_KEY_ID", "gate")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "only-for-this-test")
	server := memnet.Serve(t, h)
	s := newStore("vault", "files", t.TempDir())
	must(t, s.connect(Options{Endpoint: "http://storage.googleapis.com", Region: "auto"}))
	s.client.Transport.Proxy = nil
	s.client.Transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
		return memnet.Dial(ctx, "tcp", server.Listener.Addr().String())
	}
	return s
}

// acceptUploads returns a handler that accepts uploads with a Content-Length, a correct MD5 and no streaming signature. The
// handler adds their sizes to the "got" counter.
func acceptUploads(got *atomic.Int64) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		sum := md5.New()
		n, _ := io.Copy(sum, r.Body)
		switch {
		case r.ContentLength < 0 || strings.HasPrefix(r.Header.Get("X-Amz-Content-Sha256"), "STREAMING"):
			w.WriteHeader(http.StatusBadRequest)
		case r.URL.Query().Has("uploads"):
			fmt.Fprint(w, "<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>")
		case r.Method == http.MethodPost:
			fmt.Fprint(w, "<CompleteMultipartUploadResult><Bucket>vault</Bucket></CompleteMultipartUploadResult>")
		case r.Header.Get("Content-Md5") != base64.StdEncoding.EncodeToString(sum.Sum(nil)):
			w.WriteHeader(http.StatusBadRequest)
		default:
			got.Add(n)
		}
	}
}

func random(size int64) io.Reader { return io.LimitReader(rand.NewChaCha8([32]byte{}), size) }

// Uploads to Google's S3 API must have a length and no streaming signature. The largest test case needs a multipart upload.
func TestUploadsAreCompatibleWithGoogleCloudStorage(t *testing.T) {
	var got atomic.Int64
	s := newFakeGoogleStore(t, acceptUploads(&got))
	for _, size := range []int64{1, 2 << 20, partSize + 1} {
		err := s.Put(t.Context(), storagetest.NewBlobName(), random(size))
		if received := got.Swap(0); err != nil || received != size {
			t.Errorf("Put: the server got %d bytes, error %v; want %d bytes", received, err, size)
		}
	}
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(b []byte) (int, error) { return f(b) }

// Uploads share a fixed number of memory buffers, and further uploads use temporary files. Even many slow clients therefore
// cannot exhaust memory or block another upload.
func TestStalledUploadsUseBoundedMemory(t *testing.T) {
	const clients, size = 40, 1<<20 + 1
	var got atomic.Int64
	s := newFakeGoogleStore(t, acceptUploads(&got))
	var before, during runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)

	// Each client sends its content, and then stalls before the end.
	var stalled, done sync.WaitGroup
	release := make(chan struct{})
	for range clients {
		stalled.Add(1)
		stall := sync.OnceFunc(stalled.Done)
		done.Go(func() {
			defer stall()
			end := readerFunc(func([]byte) (int, error) {
				stall()
				<-release
				return 0, io.EOF
			})

			if err := s.Put(t.Context(), storagetest.NewBlobName(), io.MultiReader(random(size), end)); err != nil {
				t.Errorf("stalled Put: %v", err)
			}
		})
	}
	stalled.Wait()
	runtime.GC()
	runtime.ReadMemStats(&during)

	// A new upload does not wait for the stalled uploads.
	if err := s.Put(t.Context(), storagetest.NewBlobName(), bytes.NewReader(make([]byte, size))); err != nil {
		t.Errorf("beside slow uploads: %v", err)
	}
	close(release)
	done.Wait()
	if used := (int64(during.HeapAlloc) - int64(before.HeapAlloc)) >> 20; used > 72 {
		t.Errorf("%d stalled uploads held %d MiB, want at most 72", clients, used)
	}
	if want := int64((clients + 1) * size); got.Load() != want {
		t.Errorf("the server got %d bytes, want %d", got.Load(), want)
	}
	if left, _ := os.ReadDir(s.tempDir); len(left) > 0 || len(s.memory) != partsInMemory {
		t.Errorf("got the temporary files %v, %d free buffers; want none, %d", left, len(s.memory), partsInMemory)
	}
}

// Check warns if a bucket keeps old versions forever, because erased files would remain in it.
func TestCheckWarnsIfOldVersionsNeverExpire(t *testing.T) {
	const versioned = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
	const suspended = "<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>"
	rule := func(prefix string) string {
		return "<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter><Prefix>" + prefix + "</Prefix></Filter>" +
			"<NoncurrentVersionExpiration><NoncurrentDays>7</NoncurrentDays></NoncurrentVersionExpiration></Rule></LifecycleConfiguration>"
	}

	for _, c := range []struct {
		// The versioning and lifecycle fields are XML responses. An empty response means 403 Forbidden.
		name, versioning, lifecycle string
		warnings                    int
	}{
		{name: "no versions", versioning: "<VersioningConfiguration/>", lifecycle: "", warnings: 0},
		{name: "no right to ask", versioning: "", lifecycle: "", warnings: 0},
		{name: "versions", versioning: versioned, lifecycle: "", warnings: 1},
		{name: "suspended", versioning: suspended, lifecycle: "", warnings: 1},
		{name: "suspended, and versions expire", versioning: suspended, lifecycle: rule(""), warnings: 0},
		// The store's prefix is "files/", so only a rule that covers it prevents the warning.
		{name: "versions that expire", versioning: versioned, lifecycle: rule("files/"), warnings: 0},
		{name: "versions that expire elsewhere", versioning: versioned, lifecycle: rule("logs/"), warnings: 1},
	} {
		s := newFakeGoogleStore(t, func(w http.ResponseWriter, r *http.Request) {
			answer := c.versioning
			if r.URL.Query().Has("lifecycle") {
				answer = c.lifecycle
			}
			if answer == "" && r.Method != http.MethodHead {
				w.WriteHeader(http.StatusForbidden)
			}
			fmt.Fprint(w, answer)
		})

		if warnings, err := s.Check(t.Context()); err != nil || len(warnings) != c.warnings {
			t.Errorf("%s: Check = %q, %v; want %d warnings", c.name, warnings, err, c.warnings)
		}
	}
}

// If the server fails or drops the connection, Check fails and Open returns ErrUnavailable.
func TestServerOutageIsReportedAsUnavailable(t *testing.T) {
	for name, h := range map[string]http.HandlerFunc{
		"503":       func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) },
		"no answer": func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
	} {
		synctest.Test(t, func(t *testing.T) { // fake time skips the client's retry delays
			s := newFakeGoogleStore(t, h)
			var wg sync.WaitGroup
			wg.Go(func() {
				if _, err := s.Check(t.Context()); err == nil {
					t.Errorf("%s: Check succeeded, want an error", name)
				}
			})

			if _, err := s.Open(t.Context(), storagetest.NewBlobName()); !errors.Is(err, storage.ErrUnavailable) {
				t.Errorf("%s: Open = %v, want ErrUnavailable", name, err)
			}
			wg.Wait()
		})
	}
}

// A 404 from a proxy does not mean that the blob is missing. If the store reported that 404 as ErrNotFound, the gate would flag
// intact files as damaged.
func TestProxy404IsReportedAsUnavailable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newFakeGoogleStore(t, http.NotFound)
		_, openErr := s.Open(t.Context(), storagetest.NewBlobName())
		_, heartbeatErr := s.ReadHeartbeat(t.Context(), "owner")
		for name, err := range map[string]error{"Open": openErr, "ReadHeartbeat": heartbeatErr, "Delete": s.Delete(t.Context(), storagetest.NewBlobName())} {
			if !errors.Is(err, storage.ErrUnavailable) || errors.Is(err, storage.ErrNotFound) {
				t.Errorf("%s = %v, want ErrUnavailable", name, err)
			}
		}
	})
}

// The bucket is in eu-west-3, which the server reveals only in a redirect. If no region is configured, Open uses eu-west-3. If a
// wrong region is configured, Open fails and names the correct one.
func TestOpenDiscoversRegionFromRedirect(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "gate")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "only-for-this-test")
	t.Setenv("AWS_REGION", "")
	t.Setenv("AWS_DEFAULT_REGION", "")

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Query().Has("location"):
			w.WriteHeader(http.StatusForbidden)
		case !strings.Contains(r.Header.Get("Authorization"), "/eu-west-3/"):
			w.Header().Set("X-Amz-Bucket-Region", "eu-west-3")
			w.WriteHeader(http.StatusMovedPermanently)
		}
	}))
	defer server.Close()

	s, err := Open(t.Context(), "s3://vault", Options{Endpoint: server.URL})
	must(t, err)
	must(t, s.Close())

	_, err = Open(t.Context(), "s3://vault", Options{Endpoint: server.URL, Region: "eu-north-1"})
	if refusal, _ := errors.AsType[storage.SettingError](err); !strings.Contains(string(refusal), "eu-west-3") {
		t.Errorf("Open with a wrong region: got %v, want a SettingError that names eu-west-3", err)
	}
}

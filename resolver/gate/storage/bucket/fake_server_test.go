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

	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/internal/testkit/storagetest"
	"github.com/dcann/dcann/resolver/gate/storage"
)

var must = storagetest.Must

// newFakeGoogleStore returns a store that takes h, in memory, for Google's storage. The S3 client goes by the host's name.
func newFakeGoogleStore(t *testing.T, h http.HandlerFunc) *Store {
	t.Setenv("AWS_ACCESS_KEY_ID", "gate")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "only-for-this-test")
	server := memnet.Serve(t, h)
	s := newStore("vault", "files", t.TempDir())
	must(t, s.connect(Options{Endpoint: "http://storage.googleapis.com", Region: "auto"}))
	s.transport.Proxy = nil
	s.transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
		return memnet.Dial(ctx, "tcp", server.Listener.Addr().String())
	}
	return s
}

// acceptUploads takes uploads that have a length, a right MD5 and no streaming signature, and counts their bytes.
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

func TestLargeFilesAtGoogle(t *testing.T) {
	var got atomic.Int64
	s := newFakeGoogleStore(t, acceptUploads(&got))
	for _, size := range []int64{1, 2 << 20, partSize + 1} {
		if err := s.Put(t.Context(), storagetest.Name(), random(size)); err != nil || got.Swap(0) != size {
			t.Errorf("%d bytes: %v", size, err)
		}
	}
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(b []byte) (int, error) { return f(b) }

func TestUploadsShareTheirMemory(t *testing.T) {
	const clients, size = 40, 1<<20 + 1
	var got atomic.Int64
	s := newFakeGoogleStore(t, acceptUploads(&got))
	var before, during runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	var stalled, done sync.WaitGroup
	release := make(chan struct{})
	for range clients {
		stalled.Add(1)
		stall := sync.OnceFunc(stalled.Done)
		done.Go(func() {
			defer stall()
			end := readerFunc(func([]byte) (int, error) { stall(); <-release; return 0, io.EOF })
			if err := s.Put(t.Context(), storagetest.Name(), io.MultiReader(random(size), end)); err != nil {
				t.Error(err)
			}
		})
	}
	stalled.Wait()
	runtime.GC()
	runtime.ReadMemStats(&during)
	if err := s.Put(t.Context(), storagetest.Name(), bytes.NewReader(make([]byte, size))); err != nil {
		t.Errorf("beside slow uploads: %v", err)
	}
	close(release)
	done.Wait()
	if used := (int64(during.HeapAlloc) - int64(before.HeapAlloc)) >> 20; used > 72 || got.Load() != (clients+1)*size {
		t.Errorf("%d uploads took %d MiB, and sent %d bytes", clients, used, got.Load())
	}
	if left, _ := os.ReadDir(s.tempDir); len(left) > 0 || len(s.memory) != partsInMemory {
		t.Errorf("the files %v are left, and %d buffers are free", left, len(s.memory))
	}
}

func TestCheck(t *testing.T) {
	const versioned = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
	const suspended = "<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>"
	rule := func(prefix string) string {
		return "<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter><Prefix>" + prefix + "</Prefix></Filter>" +
			"<NoncurrentVersionExpiration><NoncurrentDays>7</NoncurrentDays></NoncurrentVersionExpiration></Rule></LifecycleConfiguration>"
	}
	for _, c := range []struct {
		name, versioning, lifecycle string // empty: the gate may not read it
		warnings                    int
	}{
		{"no versions", "<VersioningConfiguration/>", "", 0},
		{"no right to ask", "", "", 0},
		{"versions", versioned, "", 1},
		{"suspended", suspended, "", 1},
		{"suspended, and versions expire", suspended, rule(""), 0},
		{"versions that expire", versioned, rule("files/"), 0},
		{"versions that expire elsewhere", versioned, rule("logs/"), 1},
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
			t.Errorf("%s: %q, %v", c.name, warnings, err)
		}
	}
}

func TestOutage(t *testing.T) {
	for name, h := range map[string]http.HandlerFunc{
		"503":       func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) },
		"no answer": func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) },
	} {
		synctest.Test(t, func(t *testing.T) { // the client pauses between its tries
			s := newFakeGoogleStore(t, h)
			var wg sync.WaitGroup
			wg.Go(func() {
				if _, err := s.Check(t.Context()); err == nil {
					t.Errorf("%s: Check finds nothing", name)
				}
			})
			if _, err := s.Open(t.Context(), storagetest.Name()); !errors.Is(err, storage.ErrUnavailable) {
				t.Errorf("%s: Open: %v", name, err)
			}
			wg.Wait()
		})
	}
}

func TestBucketInAnotherRegion(t *testing.T) {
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
		t.Errorf("with a wrong region: %v", err)
	}
}

package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/dcann/dcann/internal/s3"
	"github.com/dcann/dcann/internal/testkit/memnet"
	"github.com/dcann/dcann/registry"
)

func bucketOptions(t *testing.T, endpoint string) s3.Options {
	return s3.Options{Endpoint: endpoint, Region: "auto", SingleTry: true,
		CredentialsFile: fileWith(t, "[default]\naws_access_key_id = key\naws_secret_access_key = only-for-this-test\n")}
}

// fakeBucket returns a bucket whose requests all go to h, in memory.
func fakeBucket(t *testing.T, h http.HandlerFunc) *bucket {
	env := quiet
	env.Bucket = bucketOptions(t, "http://bucket.example")
	b, err := openBucket(env, "s3://backups")
	check(t, err)
	t.Cleanup(b.close)

	server := memnet.Serve(t, h)
	b.client.Transport.Proxy = nil
	b.client.Transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
		return memnet.Dial(ctx, "tcp", server.Listener.Addr().String())
	}
	return b
}

func TestNotFoundFromProxyIsTreatedAsOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		proxy := fakeBucket(t, http.NotFound)
		if err := proxy.remove(t.Context(), "old.backup.age"); !errors.Is(err, registry.Unavailable) {
			t.Errorf("removal behind a proxy's 404: got %v, want an outage", err)
		}
		body, err := proxy.open(t.Context(), File{Name: "old.backup.age", Size: 1})
		check(t, err)
		defer body.Close()
		if _, err := io.ReadAll(body); !errors.Is(err, registry.Unavailable) {
			t.Errorf("download behind a proxy's 404: got %v, want an outage", err)
		}

		server := fakeBucket(t, func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusNotFound)
			fmt.Fprint(w, `<?xml version="1.0" encoding="UTF-8"?><Error><Code>NoSuchKey</Code></Error>`)
		})
		check(t, server.remove(t.Context(), "old.backup.age"))
	})
}

func TestUploadPartSizeAllowsTwiceExpectedFileSize(t *testing.T) {
	for expected, want := range map[int64]int64{0: 8 << 20, 30e9: 8 << 20, 500e9: 96 << 20} {
		if got := partSize(expected); got != want || got*s3.MaxParts < 2*expected {
			t.Errorf("partSize(%d) = %d, want %d", expected, got, want)
		}
	}
}

// Cloudflare R2 refuses an upload unless all parts but the last have one size.
func TestMultipartUploadUsesEqualPartSizes(t *testing.T) {
	var mu sync.Mutex
	sizes := map[int]int64{}
	b := fakeBucket(t, func(w http.ResponseWriter, r *http.Request) {
		size, _ := io.Copy(io.Discard, r.Body)
		switch number, err := strconv.Atoi(r.URL.Query().Get("partNumber")); {
		case err == nil:
			mu.Lock()
			defer mu.Unlock()
			sizes[number] = size
		case r.URL.Query().Has("uploads"):
			fmt.Fprint(w, "<InitiateMultipartUploadResult><UploadId>1</UploadId></InitiateMultipartUploadResult>")
		default:
			fmt.Fprint(w, "<CompleteMultipartUploadResult><Bucket>backups</Bucket></CompleteMultipartUploadResult>")
		}
	})

	const expected = 45e9
	file, err := b.create(t.Context(), "backup", "large.backup.age", expected)
	check(t, err)
	defer file.discard()
	u := file.(*upload)
	check(t, u.begin())
	u.number = s3.MaxParts - 1 // pretend that the earlier parts have been sent

	size := partSize(expected)
	_, err = file.Write(make([]byte, 2*size+1))
	if !errors.Is(err, errTooManyParts) {
		t.Errorf("a byte beyond the last part: got %v, want errTooManyParts", err)
	}
	check(t, file.commit(u.name))
	if sizes[s3.MaxParts-1] != size || sizes[s3.MaxParts] != size {
		t.Errorf("the parts have the sizes %v, want %d", sizes, size)
	}
}

// outgrownStore fails with errTooManyParts unless the caller expects a very large file.
type outgrownStore struct {
	store
	expected []int64
}

func (s *outgrownStore) create(ctx context.Context, kind, earlyName string, expected int64) (draft, error) {
	s.expected = append(s.expected, expected)
	if partSize(expected)*s3.MaxParts < 500e9 {
		return nil, errTooManyParts
	}
	return s.store.create(ctx, kind, earlyName, expected)
}

func TestUploadRestartsWithLargerPartsAtPartLimit(t *testing.T) {
	var said strings.Builder
	output := Output{Env: envWith(fifthOfJanuary, &said), Dir: t.TempDir()}
	check(t, save(output, sourceOf([]byte("earlier"), Good, nil)))

	j, err := output.newJob(sourceOf([]byte("rows"), Good, nil), LongRetry)
	check(t, err)
	outgrown := &outgrownStore{store: j.store}
	j.store = outgrown
	synctest.Test(t, func(t *testing.T) { _, err = j.saveInDir(t.Context()) })
	check(t, err)

	want := []int64{int64(len("earlier")), 4 * minPartSize * s3.MaxParts}
	if !slices.Equal(outgrown.expected, want) || !strings.Contains(said.String(), "larger parts") {
		t.Errorf("the job expected the sizes %v and said %q, want %v and a message", outgrown.expected, &said, want)
	}
}

func TestRestoreIgnoresUnencryptedFilesInBucket(t *testing.T) {
	names := []string{"a-20260101T000000Z.backup.age", "a-20260102T000000Z.backup",
		"changes-a-20260102T000000Z-0123456789ab-1-2-1.changes"}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, "<ListVersionsResult>")
		for _, name := range names {
			fmt.Fprintf(w, "<Version><Key>%s</Key><IsLatest>true</IsLatest><Size>1</Size></Version>", name)
		}
		fmt.Fprint(w, "</ListVersionsResult>")
	}))
	defer server.Close()

	var said strings.Builder
	ch := RestoreSelector{Input: &Input{Env: envWith(fifthOfJanuary, &said)}, Destination: "s3://backups"}
	ch.Bucket = bucketOptions(t, server.URL)
	defer ch.Close()

	plan, err := ch.PlanRestore(t.Context(), "a")
	check(t, err)
	if len(plan.Backups) != 1 || plan.Backups[0].Name != names[0] || len(plan.Catalog.Changes) > 0 ||
		!strings.Contains(said.String(), "passed over") {
		t.Errorf("got the backups %v, the changes %v and %q; want only the encrypted backup", plan.Backups, plan.Catalog.Changes, &said)
	}
}

func TestRestoreRejectsUnencryptedFileWithAgeSuffix(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "a-20260101T000000Z.backup.age")
	check(t, os.WriteFile(path, []byte("rows"), 0o600))
	ch := RestoreSelector{Input: &Input{Env: envWith(fifthOfJanuary, io.Discard)}, Destination: dir}
	defer ch.Close()

	named, err := ch.Open(t.Context(), path)
	check(t, err)
	named.Close()

	_, err = ch.PlanRestore(t.Context(), "a")
	check(t, err)
	if _, err := ch.Open(t.Context(), path); !errors.Is(err, ErrNotEncrypted) {
		t.Errorf("got %v, want ErrNotEncrypted", err)
	}
}

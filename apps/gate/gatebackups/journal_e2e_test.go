//go:build e2e

package gatebackups

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/s3"
)

// The journal is so large that its complete copy needs a multipart upload.
func TestLargeJournalCanBeSavedToBucket(t *testing.T) {
	target, err := url.Parse(storagetest.StartMinIO(t))
	check(t, err)
	var requests atomic.Int64
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.ModifyResponse = func(*http.Response) error {
		requests.Add(1)
		return nil
	}
	server := httptest.NewServer(proxy)
	t.Cleanup(server.Close)

	f := newJournalFixture(t)
	f.output.Dir = "s3://vault/some/prefix"
	f.output.Bucket = s3.Options{Endpoint: server.URL, SingleTry: true}
	f.choice.Bucket = f.output.Bucket
	entries := strings.Repeat("1", 8<<20) // the size of one upload part
	f.backUp(firstGate, entries)

	requests.Store(0)
	f.copy(firstGate, entries+"2")
	if got := requests.Load(); got > 4 { // allows for the extra listing page that a day's change files would need
		t.Errorf("a change file took %d requests: expected at most 4", got)
	}

	if got, err := f.restore(); err != nil || !slices.Equal(got, []string{"first 00:02 " + entries + "2"}) {
		t.Errorf("the restore reads %.30q, %v: expected the whole journal", got, err)
	}
}

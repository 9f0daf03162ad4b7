//go:build e2e

package backups

import (
	"slices"
	"strings"
	"testing"

	"github.com/dcann/dcann/apps/storage/storagetest"
)

// The whole copy needs a multipart upload.
func TestLargeJournalInBucket(t *testing.T) {
	bucket := newBucketFixture(t, storagetest.MinIO(t))
	f := newJournalFixture(t)
	f.output.Dir = bucket.location
	f.output.Bucket = bucket.env.Bucket
	f.choice.Bucket = bucket.env.Bucket
	entries := strings.Repeat("1", minPartSize)
	f.backUp(firstGate, entries)

	bucket.requests.Store(0)
	f.copy(firstGate, entries+"2")
	if got := bucket.requests.Load(); got > 4 { // a day's pieces add one page to the listing
		t.Errorf("a piece took %d requests: expected at most 4", got)
	}

	if got, err := f.restore(); err != nil || !slices.Equal(got, []string{"first 00:02 " + entries + "2"}) {
		t.Errorf("the restore reads %.30q, %v: expected the whole journal", got, err)
	}
}

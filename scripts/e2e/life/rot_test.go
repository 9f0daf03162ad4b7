//go:build e2e && linux

package life

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/dcann/dcann/apps/storage/storagetest"
	"github.com/dcann/dcann/internal/testkit/proc"
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
)

// throttleFor is how long the bucket throttles requests. It outlasts the S3 client's built-in retries.
const throttleFor = 6 * time.Second

// badBucket simulates an S3 service that has corrupt objects and throttles requests.
type badBucket struct {
	corrupt []string // the names of the corrupt objects

	mu             sync.Mutex
	throttledUntil time.Time // set when the first readable backup is requested
	throttled      int
}

func (b *badBucket) serve(w http.ResponseWriter, r *http.Request, next http.Handler) {
	name := path.Base(r.URL.Path)
	switch {
	case slices.Contains(b.corrupt, name):
		storagetest.WriteS3Error(w, http.StatusServiceUnavailable, "SlowDownRead", "Resource requested is unreadable")
	case b.throttles(name):
		storagetest.WriteS3Error(w, http.StatusServiceUnavailable, "SlowDown", "Please reduce your request rate.")
	default:
		next.ServeHTTP(w, r)
	}
}

func (b *badBucket) throttles(name string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.throttledUntil.IsZero() && strings.Contains(name, ".backup") {
		b.throttledUntil = time.Now().Add(throttleFor)
	}
	if time.Now().After(b.throttledUntil) {
		return false
	}
	b.throttled++
	return true
}

// restoreThroughFaults restores a voter from a faulty bucket. It uses the manual's command, which has no --retry flag. The
// preferred full backup is unreadable, so the restore must fall back to a second backup. One of the change files that follow the
// second backup is unreadable too. The bucket also throttles requests for a while.
func (a *archive) restoreThroughFaults(n *fleet.Node, want stateVersion) {
	proxy := storagetest.NewS3FaultProxy(a.t, "http://"+a.bucket.address)
	restore := func(args ...string) proc.Result {
		cmd := a.restoreCommand(n)
		cmd.Args = append(cmd.Args, "--timeline", a.timeline, "-o", "json")
		cmd.Args = append(cmd.Args, args...)
		cmd.Env = append(cmd.Environ(), "DCANN_BACKUP_ENDPOINT="+proxy.URL)

		result := proc.Run(a.t, cmd)
		a.must(result.Err())
		return result
	}

	var plan struct{ Backup string }
	a.must(json.Unmarshal([]byte(restore("--plan").Stdout), &plan))
	bad := &badBucket{corrupt: []string{path.Base(plan.Backup)}}

	// Run a test restore to learn which change files are needed when the preferred backup is unavailable.
	var read sync.Map
	proxy.SetFault(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		read.Store(path.Base(r.URL.Path), true)
		if path.Base(r.URL.Path) == bad.corrupt[0] {
			storagetest.WriteS3Error(w, http.StatusForbidden, "InvalidObjectState", "The object is archived.")
			return
		}
		next.ServeHTTP(w, r)
	})
	restore("--rehearse", a.t.TempDir())
	bad.corrupt = append(bad.corrupt, a.replaceableChangeFile(&read))

	proxy.SetFault(bad.serve)
	result := restore()

	var got stateVersion
	a.must(json.Unmarshal([]byte(result.Stdout), &got))
	bad.mu.Lock()
	defer bad.mu.Unlock()
	warned := strings.Contains(result.Stderr, "in place of "+plan.Backup) && strings.Contains(result.Stderr, bad.corrupt[1])
	if got != want || !warned || bad.throttled == 0 {
		a.must(fmt.Errorf("with %q unreadable and %d requests throttled, %s has restored %+v, and says %s: expected %+v, and warnings",
			bad.corrupt, bad.throttled, n.Name, got, result.Stderr, want))
	}
}

// replaceableChangeFile returns the oldest change file that a restore has read. A restore can do without that file, because the
// other voters' change files contain the same entries.
func (a *archive) replaceableChangeFile(read *sync.Map) string {
	var oldest string
	var lowest uint64
	for key := range read.Range {
		name := key.(string)
		if !strings.HasPrefix(name, "changes-") {
			continue
		}

		var after uint64
		_, indexes, _ := strings.Cut(name, a.timeline+"-")
		_, err := fmt.Sscanf(indexes, "%d-", &after)
		a.must(err)
		if oldest == "" || after < lowest {
			oldest = name
			lowest = after
		}
	}

	if oldest == "" {
		a.must(fmt.Errorf("the restore has read no change file"))
	}
	return oldest
}

package lastbackup

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"time"
)

// Timeline is the life of one store, from its founding or restore on. Servers on one store have the same timeline. A server
// that has lost its disk keeps its name, and begins another timeline. The zero Timeline is unknown.
type Timeline = History

// History is a Timeline. It keeps this name because the released Cluster.BackupHistory returns it.
type History struct {
	ID    string    // matches IDPattern
	Began time.Time // the store is no older than this; zero if unknown

	// Legacy is when the server recorded its last backup under a release that put no timeline into names. It is zero if there
	// is no such backup of this store. Record.Announce sets it.
	Legacy time.Time
}

// IDPattern is the regular expression of Timeline.ID.
const IDPattern = `[0-9a-f]{12}`

var validID = regexp.MustCompile("^" + IDPattern + "$")

// NewTimeline returns the timeline of the store with this unique name.
func NewTimeline(store string, began time.Time) Timeline {
	sum := sha256.Sum256([]byte("dcann-backup-history\x00" + store))
	return Timeline{ID: fmt.Sprintf("%x", sum[:6]), Began: began}
}

// headerTimeline is a header of the response with a backup. The backup itself lacks the timeline, so earlier releases can read it.
const headerTimeline = "Dcann-Backup-History"

// TimelineOf returns the timeline that a server has announced. Earlier releases announce none.
func TimelineOf(header http.Header) Timeline { return parseTimeline(header.Get(headerTimeline)) }

func (t Timeline) encode() string {
	return fmt.Sprintf("%s %d %d", t.ID, t.Began.Unix(), t.Legacy.Unix())
}

func parseTimeline(text string) Timeline {
	var id string
	var began, legacy int64
	if _, err := fmt.Sscan(text, &id, &began, &legacy); err != nil || !validID.MatchString(id) {
		return Timeline{}
	}
	return Timeline{ID: id, Began: time.Unix(began, 0).UTC(), Legacy: time.Unix(legacy, 0).UTC()}
}

// Announce puts the timeline of a backup into the header of its response.
//
// The first timeline that it sees inherits the time that an earlier release has recorded. No later timeline does, because the
// data directory can outlive a store that is in a database.
func (r *Record) Announce(header http.Header, t Timeline) {
	if t.ID == "" {
		return
	}

	// A store of an earlier release may not know its age. The lock file shows since when its server has had this disk.
	if t.Began.IsZero() {
		t.Began = birthTime(filepath.Join(filepath.Dir(r.path), "LOCK"))
	}

	heir := t
	if seconds := r.seconds.Load(); seconds != 0 {
		heir.Legacy = time.Unix(seconds, 0)
	}
	r.first.CompareAndSwap(nil, &heir)

	if first := r.first.Load(); first.ID == t.ID {
		t.Legacy = first.Legacy
	}
	header.Set(headerTimeline, t.encode())
}

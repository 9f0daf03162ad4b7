package lastbackup

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"time"
)

// History is the life of one store, from its founding or restore on. Servers on one store have the same history. A server
// that has lost its disk keeps its name, and begins another history. The zero History is unknown.
type History struct {
	ID    string    // matches IDPattern
	Began time.Time // the store is no older than this; zero if unknown

	// Legacy is when the server recorded its last backup under a release that put no history into names. It is zero if there
	// is no such backup of this store. Record.Announce sets it.
	Legacy time.Time
}

// IDPattern is the regular expression of History.ID.
const IDPattern = `[0-9a-f]{12}`

var validID = regexp.MustCompile("^" + IDPattern + "$")

// NewHistory returns the history of the store with this unique name.
func NewHistory(store string, began time.Time) History {
	sum := sha256.Sum256([]byte("dcann-backup-history\x00" + store))
	return History{ID: fmt.Sprintf("%x", sum[:6]), Began: began}
}

// headerHistory is a header of the response with a backup. The backup itself lacks the history, so earlier releases can read it.
const headerHistory = "Dcann-Backup-History"

// HistoryOf returns the history that a server has announced. Earlier releases announce none.
func HistoryOf(header http.Header) History { return parseHistory(header.Get(headerHistory)) }

func (h History) encode() string {
	return fmt.Sprintf("%s %d %d", h.ID, h.Began.Unix(), h.Legacy.Unix())
}

func parseHistory(text string) History {
	var id string
	var began, legacy int64
	if _, err := fmt.Sscan(text, &id, &began, &legacy); err != nil || !validID.MatchString(id) {
		return History{}
	}
	return History{ID: id, Began: time.Unix(began, 0).UTC(), Legacy: time.Unix(legacy, 0).UTC()}
}

// Announce puts the history of a backup into the header of its response.
//
// The first history that it sees inherits the time that an earlier release has recorded. No later history does, because the
// data directory can outlive a store that is in a database.
func (r *Record) Announce(header http.Header, h History) {
	if h.ID == "" {
		return
	}

	// A store of an earlier release may not know its age. The lock file shows since when its server has had this disk.
	if h.Began.IsZero() {
		h.Began = birthTime(filepath.Join(filepath.Dir(r.path), "LOCK"))
	}

	heir := h
	if seconds := r.seconds.Load(); seconds != 0 {
		heir.Legacy = time.Unix(seconds, 0)
	}
	r.first.CompareAndSwap(nil, &heir)

	if first := r.first.Load(); first.ID == h.ID {
		h.Legacy = first.Legacy
	}
	header.Set(headerHistory, h.encode())
}

package watch

import (
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// This file keeps the rows of a Watch in sync with the files that list its identifiers.

// IDList holds the identifiers that a Watch resolves, without duplicates.
type IDList struct {
	Items     []Item
	Malformed int    // number of rows that hold no valid identifier
	Version   string // the result of FingerprintFiles just before the list was read
}

// Item is an identifier in an IDList, with its line number.
type Item struct {
	ID   registry.ID
	Line int
}

// row is the in-memory state of one watched identifier.
type row struct {
	Item
	unlisted time.Time // when the row disappeared from the list; zero while the row is listed
	removed  bool      // the row is no longer watched, but the running round may still refer to it

	wanted  priority // priority of the next lookup
	busy    bool     // a running job includes this row
	failure *failure // why the last lookup failed, or nil

	tokens    []string           // change feed tokens from the last result that had any; see resolver.Result.Watch
	countries []registry.Country // the countries of the record and its providers
	// tracked is true if every change since the last result is sure to appear in the feed under one of the row's tokens.
	tracked bool
	asOf    wire.Time // the last result includes every change up to this time
	due     wire.Time // look the row up once row.asOf passes this time, even if nothing has changed

	reported uint64 // digest of the result last reported in table mode, or 0
	fresh    bool   // the freshness last reported in table mode
}

const (
	checkListEvery = 5 * time.Second
	// keepUnlisted is how long a row is kept after it disappears from the list. The delay is needed because the list may have
	// been only half written when it was read.
	keepUnlisted = 10 * time.Second
)

type watchedList struct {
	rows      []*row
	malformed int

	files   []string // nil if the list cannot be read again
	version string
	checked time.Time
}

// FingerprintFiles returns a string of the files' sizes and modification times, which changes whenever one of the files does.
func FingerprintFiles(paths []string) (fingerprint string) {
	for _, file := range paths {
		if info, err := os.Stat(file); err == nil {
			fingerprint += fmt.Sprintln(info.Size(), info.ModTime().UnixNano())
		}
	}
	return fingerprint
}

// The method replace installs a new version of the list. Newly listed rows get the given priority.
func (l *watchedList) replace(list IDList, first priority) {
	known := make(map[registry.ID]*row, len(l.rows))
	for _, r := range l.rows {
		known[r.ID] = r
	}

	for _, item := range list.Items {
		if r := known[item.ID]; r != nil {
			r.Item = item
			r.unlisted = time.Time{}
			delete(known, item.ID)
		} else {
			l.rows = append(l.rows, &row{Item: item, wanted: first})
		}
	}
	for _, r := range known {
		if r.unlisted.IsZero() {
			r.unlisted = time.Now()
		}
	}

	l.malformed = list.Malformed
	l.version = list.Version
	l.checked = time.Now()
}

// checkList rereads the list if it has changed, and drops the rows that are no longer listed. Their last results stay in the
// state file, so a row that is listed again is compared with its earlier result.
func (w *Watch) checkList() error {
	l := &w.list
	if l.files == nil || time.Since(l.checked) < checkListEvery {
		return nil
	}

	l.checked = time.Now()
	if version := FingerprintFiles(l.files); version != l.version {
		l.version = version
		if list, err := w.env.Reread(); err != nil {
			w.env.Logf("WARNING: the changed list cannot be read, so its last version is still watched: %v", err)
		} else {
			l.replace(list, soon)
			w.env.Logf("the list has changed: watching %s", text.CountWithNoun(len(list.Items), "identifier", "identifiers"))
		}
	}

	for _, r := range l.rows {
		if r.hasLeft() {
			if err := w.reportInTableMode(Event{Kind: Removed, ID: r.ID}); err != nil {
				return err
			}
			r.removed = true
		}
	}
	l.rows = slices.DeleteFunc(l.rows, func(r *row) bool { return r.removed })
	return nil
}

// hasLeft reports whether an unlisted row can be dropped. A row is kept while its lookup is running, so that the result is not
// reported after the row's Removed event.
func (r *row) hasLeft() bool {
	return !r.unlisted.IsZero() && time.Since(r.unlisted) >= keepUnlisted && !r.busy
}

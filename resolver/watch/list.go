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

// This file keeps the rows of a Watch in step with the files of its list.

// List is what a Watch resolves. It has each identifier once.
type List struct {
	Items     []Item
	Malformed int    // rows with other text in place of an identifier
	Version   string // what VersionOf returned before the list was read
}

// Item is an identifier of a list.
type Item struct {
	ID   registry.ID
	Line int
}

// row is what this run knows about an item.
type row struct {
	Item
	unlisted time.Time // since when the list has lacked it; zero if it is listed
	removed  bool      // it is no longer watched, although the running round may still have it

	wanted  priority // of its next lookup
	busy    bool     // a job has it
	failure *failure // of its last lookup

	tokens    []string           // of its last result that had any: see resolver.Result.Watch
	countries []registry.Country // of its record and its providers
	tracked   bool               // the feed lists one of the tokens for each change since its last result
	asOf      wire.Time          // its last result includes every change up to this time
	due       wire.Time          // once asOf has passed this time, it needs a lookup even without a change

	reported uint64 // the digest of the result that Env.Table has got in this run, or 0
	fresh    bool   // as Env.Table has it
}

const (
	checkListEvery = 5 * time.Second
	keepUnlisted   = 10 * time.Second // how long a row is still watched, since its list may have been read half written
)

type watchedList struct {
	rows      []*row
	malformed int

	files   []string // nil if the list cannot be read again
	version string
	checked time.Time
}

// VersionOf returns a text that changes whenever one of these files does.
func VersionOf(files []string) (version string) {
	for _, file := range files {
		if info, err := os.Stat(file); err == nil {
			version += fmt.Sprintln(info.Size(), info.ModTime().UnixNano())
		}
	}
	return version
}

// replace takes a new version of the list. Its new rows get this priority.
func (l *watchedList) replace(list List, first priority) {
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

// checkList reads the list again if it has changed, and drops the rows that have left it. Their last answers stay in the
// state file, so a row that returns is compared with what it was.
func (w *Watch) checkList() error {
	l := &w.list
	if l.files == nil || time.Since(l.checked) < checkListEvery {
		return nil
	}

	l.checked = time.Now()
	if version := VersionOf(l.files); version != l.version {
		l.version = version
		if list, err := w.env.Reread(); err != nil {
			w.env.Say("WARNING: the changed list cannot be read, so its last version is still watched: %v", err)
		} else {
			l.replace(list, soon)
			w.env.Say("the list has changed: watching %s", text.Counted(len(list.Items), "identifier", "identifiers"))
		}
	}

	for _, r := range l.rows {
		if r.hasLeft() {
			if err := w.tellTable(Event{Kind: Removed, ID: r.ID}); err != nil {
				return err
			}
			r.removed = true
		}
	}
	l.rows = slices.DeleteFunc(l.rows, func(r *row) bool { return r.removed })
	return nil
}

// hasLeft reports whether a row can be dropped. A busy one stays, or its result would follow the event Removed.
func (r *row) hasLeft() bool {
	return !r.unlisted.IsZero() && time.Since(r.unlisted) >= keepUnlisted && !r.busy
}

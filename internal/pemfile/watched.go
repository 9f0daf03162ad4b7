package pemfile

import (
	"cmp"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/errtext"
)

// checkEvery is the minimum interval at which a WatchedFile checks its file for changes.
const checkEvery = time.Second

// WatchedFile is a value that is loaded from a file, and reloaded when the file changes. If the new content is unusable, the last
// good value stays in use. A WatchedFile needs no goroutine, and is safe for concurrent use.
type WatchedFile[T any] struct {
	path    string // empty if the file cannot be read twice
	load    func() (T, error)
	current atomic.Pointer[loaded[T]]

	checking sync.Mutex // guards the changes field; only taken with TryLock
	changes  ChangeDetector
}

type loaded[T any] struct {
	value   T
	err     error
	checked time.Time
}

// Watch calls the "load" callback, which reads the file at path. The returned WatchedFile repeats that call whenever the file
// changes. Watch fails if the first call fails. A pipe is read only once.
func Watch[T any](path string, load func() (T, error)) (*WatchedFile[T], error) {
	w := &WatchedFile[T]{load: load}
	if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
		w.path = path
		// Record the file's state before loading the file, so that no change is missed. Ignore errors, because the "load"
		// callback fails too if the file is unreadable.
		_, _ = w.changes.Changed(path)
	}

	value, err := load()
	if err != nil {
		return nil, err
	}
	w.current.Store(&loaded[T]{value: value, checked: time.Now()})
	return w, nil
}

// Value returns the last good value.
func (w *WatchedFile[T]) Value() T { return w.refresh().value }

// Warnings returns a warning if the file currently cannot be reloaded. settingName is the file's setting. w may be nil.
func (w *WatchedFile[T]) Warnings(settingName string) []string {
	if w == nil {
		return nil
	}
	err := w.refresh().err
	if err == nil {
		return nil
	}

	// The warning may be public, so it omits the path and the content.
	why := cmp.Or(errtext.PublicCause(err), "its content is invalid, as dcann config check explains")
	return []string{fmt.Sprintf("the file of the setting '%s' cannot be reloaded, so its earlier content is in use: %s",
		settingName, why)}
}

func (w *WatchedFile[T]) refresh() *loaded[T] {
	last := w.current.Load()
	if w.path == "" || time.Since(last.checked) < checkEvery {
		return last
	}
	if !w.checking.TryLock() {
		return last
	}
	defer w.checking.Unlock()

	next := *w.current.Load()
	changed, err := w.changes.Changed(w.path)
	if err == nil && (changed || next.err != nil) {
		var value T
		value, err = w.load()
		if err == nil {
			next.value = value
		}
	}

	next.err = err
	next.checked = time.Now()
	w.current.Store(&next)
	return &next
}

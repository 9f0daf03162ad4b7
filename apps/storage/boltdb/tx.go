package boltdb

import (
	"bytes"
	"slices"

	bolt "go.etcd.io/bbolt"

	"github.com/dcann/dcann/apps/storage"
)

// reader implements storage.Reader on a bbolt transaction.
type reader struct {
	rows   *bolt.Bucket
	ctxErr func() error // the Err method of the caller's context
}

func (r *reader) Get(key string) ([]byte, error) {
	value := r.rows.Get([]byte(key))
	if value == nil {
		return nil, storage.ErrNotFound
	}
	return value, nil
}

func (r *reader) Scan(prefix, after string, fn func(string, []byte) bool) error {
	c := r.rows.Cursor()
	wanted := []byte(prefix)

	// Appending a zero byte to a key gives the next possible key.
	key, value := c.Seek([]byte(max(prefix, after+"\x00")))
	for ; key != nil && bytes.HasPrefix(key, wanted); key, value = c.Next() {
		if err := r.ctxErr(); err != nil {
			return err
		}
		if !fn(string(key), value) {
			break
		}
	}
	return nil
}

// A writer implements storage.Tx for one Update. Several Updates share a bbolt transaction (see the type group). Each Update
// therefore keeps an undo log, so that it can roll back only its own writes.
type writer struct {
	reader
	undo []row // the previous state of each written row
}

// row is a key with its value. A nil value means that the row is absent.
type row struct{ key, value []byte }

// Lock is a no-op, since Updates run one at a time.
func (w *writer) Lock(string) error { return nil }

func (w *writer) Put(key string, value []byte) error {
	if err := storage.CheckKeyLength(key); err != nil {
		return err
	}
	return w.write(row{[]byte(key), append([]byte{}, value...)}) // the copy of value is never nil, because nil means absent
}

func (w *writer) Delete(key string) error { return w.write(row{key: []byte(key)}) }

// The write method sets a row, and adds the row's previous state to the undo log.
func (w *writer) write(r row) error {
	before := w.rows.Get(r.key)
	if before == nil && r.value == nil {
		return nil
	}
	w.undo = append(w.undo, row{r.key, before})
	return w.set(r)
}

func (w *writer) set(r row) error {
	if r.value == nil {
		return w.rows.Delete(r.key)
	}
	return w.rows.Put(r.key, r.value)
}

// rollBack undoes this Update's writes, newest first.
func (w *writer) rollBack() error {
	for _, r := range slices.Backward(w.undo) {
		if err := w.set(row{r.key, bytes.Clone(r.value)}); err != nil {
			return err
		}
	}
	return nil
}

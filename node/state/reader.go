package state

import (
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dcann/dcann/internal/pebbledisk"
)

// This file has the two readers of committed rows. The third reader, the type writer, also sees uncommitted writes.

// A reader reads rows by key. Its view method calls f with the value, which is valid only during the call, and reports whether
// there is such a row.
type reader interface {
	view(key []byte, f func(value []byte) error) (found bool, err error)
}

// The type committed is a reader for committed rows. It reads the newest rows from a *pebble.DB, or fixed rows from a
// *pebble.Snapshot.
type committed struct{ pebble.Reader }

func (c committed) view(key []byte, f func([]byte) error) (bool, error) {
	value, closer, err := c.Get(key)
	if errors.Is(err, pebble.ErrNotFound) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("cannot read the state: %w", pebbledisk.WrapFileError(err))
	}
	err = f(value)
	return true, errors.Join(err, closer.Close())
}

// bloomReader is a reader for rows that usually do not exist, such as the record that a create operation is about to add. It
// checks the Bloom filters of all LSM levels before it reads a block. Pebble's Get, which the type committed uses, skips the
// filters of the lowest level. That level holds nearly all rows, so Get reads a block from disk even for a missing row.
//
// A bloomReader sees the rows as of its first read, until its close method resets it. It is not safe for concurrent use.
type bloomReader struct {
	db pebble.Reader
	it *pebble.Iterator
}

func (p *bloomReader) view(key []byte, f func([]byte) error) (found bool, err error) {
	if p.it == nil {
		p.it, err = p.db.NewIter(&pebble.IterOptions{UseL6Filters: true})
		if err != nil {
			return false, fmt.Errorf("cannot read the state: %w", pebbledisk.WrapFileError(err))
		}
	}

	if !p.it.SeekPrefixGE(key) {
		if err := p.it.Error(); err != nil {
			return false, fmt.Errorf("cannot read the state: %w", pebbledisk.WrapFileError(err))
		}
		return false, nil
	}
	value, err := p.it.ValueAndErr()
	if err != nil {
		return false, fmt.Errorf("cannot read the state: %w", pebbledisk.WrapFileError(err))
	}
	return true, f(value)
}

func (p *bloomReader) close() {
	if p.it != nil {
		_ = p.it.Close() // p.view has already returned any iterator error
		p.it = nil
	}
}

// Package storage defines the interfaces to a gate's stores: Rows for grants, receipts and the index of files, and Blobs for
// the contents of files. The gate's logic is written once, against these two interfaces.
//
// A single gate uses the packages boltdb and dir. Several gates of one provider share postgres and bucket. All stores are
// safe for concurrent use.
package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"syscall"
)

var (
	// ErrNotFound says that there is no such row or blob.
	ErrNotFound = errors.New("not found")
	// ErrFull says that the store has no space. Nothing was written, and the store works again once there is space.
	ErrFull = errors.New("the store is full")
	// ErrUnavailable says that the store's server is unreachable or not serving. A retry may succeed.
	ErrUnavailable = errors.New("the store is unavailable")
	// ErrReadOnly comes with ErrUnavailable if the server answers, but was set to refuse writes. Its operator must act.
	ErrReadOnly = errors.New("the database is read-only")
)

// MarkFull wraps a local file's out-of-space error with ErrFull. It also compares the text, since bbolt wraps only some errors.
func MarkFull(err error) error {
	for _, full := range []error{syscall.ENOSPC, syscall.EDQUOT, syscall.EFBIG} {
		if errors.Is(err, full) || err != nil && strings.HasSuffix(err.Error(), full.Error()) {
			return fmt.Errorf("%w: %w", ErrFull, err)
		}
	}
	return err
}

// NewerFormatError returns the error for a store that a newer release has written. known is this release's format.
func NewerFormatError(found, known int) error {
	return fmt.Errorf("the store has format %d, from a newer release, and this release reads format %d: upgrade dcann", found, known)
}

// MaxKey is the size of the longest key, in bytes.
const MaxKey = 2048

// Rows is an ordered, transactional key-value store for small values. A function that is passed to one of its methods must
// not call the store's methods itself.
type Rows interface {
	// View runs fn read-only. It sees every Update that returned before it was called, at any gate, and nothing that is not
	// durable. The reads of one View need not come from one snapshot.
	View(ctx context.Context, fn func(Reader) error) error
	// Update runs fn once. Its writes are atomic, and durable when Update returns. If fn fails, nothing is written and fn's
	// error is returned unchanged. Other Updates may have to wait for fn, so keep it short.
	//
	// After an error that is neither fn's nor ErrFull, it is unknown whether the writes were made.
	Update(ctx context.Context, fn func(Tx) error) error
	// Snapshot is like View, but reads one consistent state. It is for backups, and may run for a long time.
	Snapshot(ctx context.Context, fn func(Reader) error) error
	Close() error
}

// Reconnector is a Rows on a database server. After a failover or a restore, that server may lack committed writes.
type Reconnector interface {
	// Epoch returns a number that rises whenever the server may have changed, which tells the gate to check for lost writes.
	// It rises with each new connection, and when a different server answers behind a connection pooler. It rises before a
	// read from that server returns, and before an Update or Snapshot on it calls its function. A call costs one atomic
	// load.
	Epoch() uint64
}

// Exclusive is a Rows that only one process can have open, so no other gate shares it.
type Exclusive interface{ Exclusive() }

// Wiper is a Rows whose file keeps old values until Wipe overwrites them.
type Wiper interface {
	Wipe(ctx context.Context) error
}

// Checker is a Rows or Blobs that can check the health of its server.
type Checker interface {
	// Check returns an error if the server is not serving, and a warning for each server setting that endangers data.
	Check(ctx context.Context) (warnings []string, _ error)
}

// Reader reads rows. It is not safe for concurrent use. The Reader and the values that it returns are valid only until the
// function that received it returns. The values must not be modified.
type Reader interface {
	// Get returns ErrNotFound if the row is absent.
	Get(key string) ([]byte, error)
	// Scan calls fn in ascending byte order for the keys with the prefix that are greater than after ("" for
	// all), until fn returns false. fn may call Get, and must not write.
	Scan(prefix, after string, fn func(key string, value []byte) bool) error
}

// Tx reads and writes rows. Its reads see its own writes.
type Tx interface {
	Reader
	// Lock waits until no other Update holds the lock with this name, and holds it until the transaction ends. Later reads
	// see everything that the lock's earlier owners wrote. Updates that take several locks must all take them in the same
	// order.
	Lock(name string) error
	// Put copies value, which may be empty. The key must pass CheckKey.
	Put(key string, value []byte) error
	// Delete removes a row. An absent row is no error.
	Delete(key string) error
}

// Blobs stores immutable contents under random names that the gate chooses. A name must pass CheckName.
type Blobs interface {
	// Put streams r, whose size is unknown. On return the blob is either complete and durable, or absent. An error from r is
	// returned wrapped.
	Put(ctx context.Context, name string, r io.Reader) error
	// Open returns ErrNotFound if the blob is absent. Reading may fail once ctx has ended.
	Open(ctx context.Context, name string) (io.ReadSeekCloser, error)
	// Delete removes a blob. An absent blob is no error.
	Delete(ctx context.Context, name string) error
	// ListFrom calls fn for each blob in any order, and returns fn's first error unchanged. It may miss a blob that is put or
	// deleted meanwhile. It skips anything that is not a blob.
	//
	// fn gets a position with each name. A listing from that position, or from a prefix of it, has at least all names that
	// would have followed. The empty position is the beginning.
	ListFrom(ctx context.Context, position string, fn func(name, position string) error) error
}

// Marker is a Blobs on a server, which a restored copy of a gate can reach too. Running gates keep renewing a mark there: a
// short text that is not a blob. owner has only letters and digits.
type Marker interface {
	// ReadMark returns the text last written, or ErrNotFound.
	ReadMark(ctx context.Context, owner string) (string, error)
	WriteMark(ctx context.Context, owner, text string) error
}

// Local is a Blobs that gates on other machines may not reach.
type Local interface {
	// ID returns a random name that is stored with the blobs. The first call creates it.
	ID(ctx context.Context) (string, error)
}

// CheckKey accepts any 1 to MaxKey bytes.
func CheckKey(key string) error {
	if len(key) == 0 || len(key) > MaxKey {
		return fmt.Errorf("the key of a row has %d bytes: it must have 1 to %d", len(key), MaxKey)
	}
	return nil
}

// CheckName accepts 26 characters of a-z and 2-7, which is 130 bits in base32.
func CheckName(name string) error {
	if len(name) != 26 || strings.Trim(name, "abcdefghijklmnopqrstuvwxyz234567") != "" {
		return fmt.Errorf("%.40q is not the name of a blob: a name has 26 characters of a-z and 2-7", name)
	}
	return nil
}

// SettingError says that the address of a store is malformed or wrong, so a retry cannot help.
type SettingError string

func (e SettingError) Error() string { return string(e) }

// Discard is a Rows, and its Tx, that stays empty.
type Discard struct{}

func (d Discard) View(_ context.Context, fn func(Reader) error) error     { return fn(d) }
func (d Discard) Snapshot(_ context.Context, fn func(Reader) error) error { return fn(d) }
func (d Discard) Update(_ context.Context, fn func(Tx) error) error       { return fn(d) }
func (Discard) Close() error                                              { return nil }
func (Discard) Get(string) ([]byte, error)                                { return nil, ErrNotFound }
func (Discard) Scan(string, string, func(string, []byte) bool) error      { return nil }
func (Discard) Lock(string) error                                         { return nil }
func (Discard) Put(key string, _ []byte) error                            { return CheckKey(key) }
func (Discard) Delete(string) error                                       { return nil }

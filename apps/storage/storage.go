// Package storage defines the interfaces to a gate's stores: Rows for grants, receipts and the index of files, and Blobs for the
// contents of files. The gate's logic is written once, against these two interfaces.
//
// A single gate uses the packages "boltdb" and "dir". If several gates of one provider share their stores, they use the packages
// "postgres" and "bucket". All stores are safe for concurrent use.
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
	// ErrNotFound is returned if a row or blob does not exist.
	ErrNotFound = errors.New("not found")
	// ErrFull is returned if the store is out of space. Nothing was written, and the store works again once space is freed.
	ErrFull = errors.New("the store is full")
	// ErrUnavailable is returned if the store's server is unreachable or not serving. A retry may succeed.
	ErrUnavailable = errors.New("the store is unavailable")
	// ErrReadOnly means that the server is reachable, but is configured to reject writes. The server's operator must intervene.
	// An error that wraps ErrReadOnly also wraps ErrUnavailable.
	ErrReadOnly = errors.New("the database is read-only")
)

// WrapIfDiskFull wraps a local file's out-of-space error with ErrFull, and returns other errors unchanged. It recognises the
// error by its text as well as its type, because bbolt does not always wrap the underlying error.
func WrapIfDiskFull(err error) error {
	for _, full := range []error{syscall.ENOSPC, syscall.EDQUOT, syscall.EFBIG} {
		if errors.Is(err, full) || err != nil && strings.HasSuffix(err.Error(), full.Error()) {
			return fmt.Errorf("%w: %w", ErrFull, err)
		}
	}
	return err
}

// NewUnsupportedFormatError returns the error for a store that a newer release has written. The arguments are the store's format
// version and the version that this release supports.
func NewUnsupportedFormatError(storedVersion, supportedVersion int) error {
	return fmt.Errorf("the store has format %d, from a newer release, and this release reads format %d: upgrade dcann",
		storedVersion, supportedVersion)
}

// MaxKeyLength is the maximum length of a row key, in bytes.
const MaxKeyLength = 2048

// Rows is an ordered, transactional key-value store for small values. Its methods are not reentrant: a callback must not call
// them.
type Rows interface {
	// View runs fn with read-only access. The callback sees the writes of every Update, on any gate, that returned before View
	// was called. It sees only durable writes. The reads of one View need not come from one snapshot.
	View(ctx context.Context, fn func(Reader) error) error
	// Update runs fn once. The writes of fn are atomic, and are durable when Update returns. Other Updates may have to wait for
	// fn, so keep it short.
	//
	// If fn fails, nothing is written and fn's error is returned unchanged. ErrFull also means that nothing was written. After
	// any other error, the writes may or may not have been made.
	Update(ctx context.Context, fn func(Tx) error) error
	// Snapshot is like View, but reads one consistent state. It is for backups, and may run for a long time.
	Snapshot(ctx context.Context, fn func(Reader) error) error
	Close() error
}

// ReconnectingStore is implemented by a Rows that uses a database server. After a failover or a restore, that server may lack
// committed writes.
type ReconnectingStore interface {
	// Generation returns a counter that increases whenever the database server may have changed, so that the gate can check for
	// lost writes. The counter increases with each new connection, and when a different server responds behind a connection
	// pooler. The increase happens before any read from the new server returns, and before an Update or Snapshot on that server
	// runs its callback. Calling Generation costs one atomic load.
	Generation() uint64
}

// SingleProcessStore is implemented by a Rows that only one process can open at a time, so no other gate can share it.
type SingleProcessStore interface{ Exclusive() }

// DeletedValueWiper is implemented by a Rows whose file retains deleted and replaced values until WipeDeletedValues overwrites
// them.
type DeletedValueWiper interface {
	WipeDeletedValues(ctx context.Context) error
}

// HealthChecker is implemented by a Rows or Blobs that can check the health of its server.
type HealthChecker interface {
	// Check returns an error if the server is not serving, and a warning for each server setting that endangers data.
	Check(ctx context.Context) (warnings []string, _ error)
}

// Reader reads rows. It is not safe for concurrent use. The Reader and the values that it returns are valid only until the
// transaction's callback returns. The values must not be modified.
type Reader interface {
	// Get returns ErrNotFound if the row is absent.
	Get(key string) ([]byte, error)
	// Scan calls fn for each key with the prefix, in ascending byte order, until fn returns false. If "after" is not empty, Scan
	// visits only the keys greater than "after". fn may call Get, but must not write.
	Scan(prefix, after string, fn func(key string, value []byte) bool) error
}

// Tx reads and writes rows. Its reads see its own writes.
type Tx interface {
	Reader
	// Lock waits until no other Update holds the lock with this name. It then holds the lock until the transaction ends. Reads
	// after Lock see everything that the lock's earlier owners wrote. Updates that take several locks must all take them in the
	// same order.
	Lock(name string) error
	// Put stores a copy of value, which may be empty. The key must pass CheckKeyLength.
	Put(key string, value []byte) error
	// Delete removes a row. Deleting a missing row is not an error.
	Delete(key string) error
}

// Blobs stores immutable contents under random names that the gate chooses. A name must pass CheckBlobName.
type Blobs interface {
	// Put stores the content of r, whose size need not be known. On return the blob is either complete and durable, or absent. An
	// error from r is returned wrapped.
	Put(ctx context.Context, name string, r io.Reader) error
	// Open returns ErrNotFound if the blob is absent. Reading may fail once ctx has ended.
	Open(ctx context.Context, name string) (io.ReadSeekCloser, error)
	// Delete removes a blob. Deleting a missing blob is not an error.
	Delete(ctx context.Context, name string) error
	// ListFrom calls fn for each blob in any order, and returns fn's first error unchanged. It may miss a blob that is added or
	// deleted during the listing. It skips anything that is not a blob.
	//
	// With each name, fn receives a position from which to resume. Resuming never skips a later name, but may repeat earlier
	// ones. A position that was truncated to a prefix gives the same guarantee. The empty position is the beginning.
	ListFrom(ctx context.Context, position string, fn func(name, position string) error) error
}

// HeartbeatStore is implemented by blob stores on a remote server. A gate and a restored copy of that gate could both use such a
// store at once. So that each can detect the other, a running gate keeps rewriting its heartbeat, a short text that is not listed
// as a blob. The "owner" argument must consist of letters and digits.
type HeartbeatStore interface {
	// ReadHeartbeat returns the text last written, or ErrNotFound.
	ReadHeartbeat(ctx context.Context, owner string) (string, error)
	WriteHeartbeat(ctx context.Context, owner, text string) error
}

// LocalBlobStore is implemented by a Blobs on a local disk, which gates on other machines may be unable to reach.
type LocalBlobStore interface {
	// ID returns a random identifier that is stored with the blobs. The first call creates it.
	ID(ctx context.Context) (string, error)
}

// CheckKeyLength returns an error unless key is 1 to MaxKeyLength bytes long.
func CheckKeyLength(key string) error {
	if len(key) == 0 || len(key) > MaxKeyLength {
		return fmt.Errorf("the key of a row has %d bytes: it must have 1 to %d", len(key), MaxKeyLength)
	}
	return nil
}

// CheckBlobName returns an error unless name is a valid blob name: 26 characters from a-z and 2-7, which is 130 bits in base32.
func CheckBlobName(name string) error {
	if len(name) != 26 || strings.Trim(name, "abcdefghijklmnopqrstuvwxyz234567") != "" {
		return fmt.Errorf("%.40q is not the name of a blob: a name has 26 characters of a-z and 2-7", name)
	}
	return nil
}

// SettingError is returned if a store's address is malformed or wrong, so retrying cannot help.
type SettingError string

func (e SettingError) Error() string { return string(e) }

// NopStore is a no-op Rows and Tx. It discards all writes, and is always empty.
type NopStore struct{}

func (d NopStore) View(_ context.Context, fn func(Reader) error) error     { return fn(d) }
func (d NopStore) Snapshot(_ context.Context, fn func(Reader) error) error { return fn(d) }
func (d NopStore) Update(_ context.Context, fn func(Tx) error) error       { return fn(d) }
func (NopStore) Close() error                                              { return nil }
func (NopStore) Get(string) ([]byte, error)                                { return nil, ErrNotFound }
func (NopStore) Scan(string, string, func(string, []byte) bool) error      { return nil }
func (NopStore) Lock(string) error                                         { return nil }
func (NopStore) Put(key string, _ []byte) error                            { return CheckKeyLength(key) }
func (NopStore) Delete(string) error                                       { return nil }

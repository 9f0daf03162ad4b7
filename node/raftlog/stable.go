package raftlog

import (
	"bytes"
	"errors"
	"fmt"
	"runtime"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/boltlog"
)

// The type stable is the raft.StableStore that Raft uses for its term and vote. Raft panics if it cannot save its term, so Set
// never returns an error. On a full disk, Set waits for space, because the node could neither vote nor lead on a full disk
// anyway. On any other error, or when the node closes, Set terminates the calling goroutine with runtime.Goexit.
type stable struct {
	*Log
	quit <-chan struct{} // closed when the node closes
}

// StableStore returns the store for Raft's term and vote. The nodeClosing channel must be closed when the node closes.
func (l *Log) StableStore(nodeClosing <-chan struct{}) raft.StableStore {
	return stable{l, nodeClosing}
}

// retryFull is the interval between retries of a write that failed because the disk was full.
const retryFull = 200 * time.Millisecond

// Set implements raft.StableStore. It skips a write that would change nothing. Raft saves its unchanged term at startup,
// and skipping that write lets a node start on a full disk.
func (s stable) Set(key, value []byte) error {
	old, err := s.Get(key)
	unchanged := err == nil && bytes.Equal(old, value)
	stillZero := errors.Is(err, boltlog.ErrKeyNotFound) && bytes.Equal(value, bigEndian(0)) // Raft reads a missing key as 0
	if unchanged || stillZero {
		return nil
	}

	for {
		err := s.Log.Set(key, value)
		if err == nil {
			return nil
		}
		if !isFull(err) {
			s.fail(fmt.Errorf("cannot save the term or vote: %w", err))
			runtime.Goexit()
		}

		select {
		case <-s.quit:
			runtime.Goexit()
		case <-time.After(retryFull):
		}
	}
}

// SetUint64 implements raft.StableStore.
func (s stable) SetUint64(key []byte, value uint64) error { return s.Set(key, bigEndian(value)) }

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

// stable keeps Raft's term and vote in the log's file. Raft panics when its term cannot be saved, so Set
// never returns an error to Raft. On a full disk it waits for space, without which this node could neither
// vote nor lead anyway. When the node has failed or closes, Set ends the calling goroutine.
type stable struct {
	*Log
	quit <-chan struct{} // closed when the node closes
}

// Stable returns the store of Raft's term and vote. quit is closed when the node closes.
func (l *Log) Stable(quit <-chan struct{}) raft.StableStore { return stable{l, quit} }

// retryFull is how often a write that found the disk full is tried again.
const retryFull = 200 * time.Millisecond

// Set implements raft.StableStore. It does not write a value that is already there. Raft saves an unchanged
// term when it starts, so a node starts on a full disk.
func (s stable) Set(key, value []byte) error {
	old, err := s.Get(key)
	unchanged := err == nil && bytes.Equal(old, value)
	stillZero := errors.Is(err, boltlog.ErrNoValue) && bytes.Equal(value, bigEndian(0)) // Raft reads a missing key as 0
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

package boltdb

import (
	"context"
	"errors"
	"fmt"
	"time"

	bolt "go.etcd.io/bbolt"

	"github.com/dcann/dcann/apps/storage"
)

// This file implements group commit: concurrent Updates share one bbolt transaction.

// maxGroup limits the number of Updates in a group, which bounds how long the first Update waits for the commit.
const maxGroup = 512

// failurePause is how long Updates fail fast after a failed commit, if the file lacks its freelist. After each failed commit,
// bbolt reads the whole file to rebuild the freelist, while mu is held. The pause limits how often that happens.
const failurePause = 5 * time.Second

// A group is a set of Updates that share one bbolt transaction, and therefore one pair of fsyncs. It consists of the Updates that
// arrived while the previous commit was running. A lone Update commits at once.
type group struct {
	id      int // the bbolt transaction's ID
	tx      *bolt.Tx
	size    int
	written bool          // at least one Update has written successfully
	done    chan struct{} // closed after the commit or rollback
	err     error         // must not be read until the "done" channel is closed
}

// Update runs fn in the caller's goroutine. Only one fn runs at a time.
func (s *Store) Update(ctx context.Context, fn func(storage.Tx) error) error {
	g, err := s.run(ctx, fn)
	if g == nil {
		return err
	}

	// Wait for the commit even if fn failed, because fn may have read the uncommitted writes of another Update in the group.
	// For example, the error "revoked already" is true only once that revocation is committed.
	<-g.done
	if g.err != nil {
		return fmt.Errorf("write rows: %w", storage.WrapIfDiskFull(g.err))
	}
	return err
}

// The run method calls fn in the current group's transaction, and returns fn's error. It starts a new group if needed. If any
// Update in the group has written so far, the method also returns the group. The caller must then wait for the group's commit.
func (s *Store) run(ctx context.Context, fn func(storage.Tx) error) (*group, error) {
	s.waiting.Add(1)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.waiting.Add(-1)
	defer s.commitIfLast()

	if err := ctx.Err(); err != nil {
		return nil, err
	}

	if s.lacksFreelist.Load() && time.Since(s.failedAt) < failurePause && !s.closing {
		return nil, fmt.Errorf("write rows: %w", storage.WrapIfDiskFull(s.failure))
	}

	if s.open == nil {
		tx, err := s.db.Begin(true)
		if err != nil {
			return nil, fmt.Errorf("write rows: %w", err)
		}
		s.open = &group{id: tx.ID(), tx: tx, done: make(chan struct{})}
	}
	g := s.open
	g.size++

	w := &writer{reader: reader{rows: g.tx.Bucket(rowsBucket), ctxErr: ctx.Err}}
	// Undo fn's writes if it fails or panics. After a success the undo log is cleared below, so nothing is undone.
	defer func() { g.err = errors.Join(g.err, w.rollBack()) }()
	err := fn(w)
	if err == nil && len(w.undo) > 0 {
		g.written = true
		w.undo = nil
	}

	if !g.written {
		return nil, err
	}
	return g, err
}

// commitIfLast commits or rolls back the open group, unless another Update is about to join it. The caller holds mu.
func (s *Store) commitIfLast() {
	g := s.open
	if g == nil || s.waiting.Load() > 0 && g.size < maxGroup {
		return
	}

	s.open = nil
	defer close(g.done)
	tx := g.tx
	g.tx = nil
	if !g.written || g.err != nil {
		_ = tx.Rollback() // fails only for a closed transaction
		return
	}

	s.db.NoFreelistSync = !s.wantsFreelist()

	s.committing.Store(g)
	g.err = errors.New("the database commit was interrupted") // reported if tx.Commit panics on a damaged file
	defer func() { _ = tx.Rollback() }()
	g.err = tx.Commit()
	if g.err != nil {
		s.failure = g.err
		s.failedAt = time.Now()
		return
	}
	s.lacksFreelist.Store(s.db.NoFreelistSync)
}

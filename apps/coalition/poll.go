package coalition

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
)

const (
	gatesAtOnce   = 8
	receiptsBatch = 2000 // receipts per commit
	// pollTimeout is the time limit for polling one gate. After a timeout, the next poll resumes at the same position.
	pollTimeout  = 2 * time.Minute
	batchTimeout = 20 * time.Second
)

type pollResult struct {
	revoked map[member]bool
	// The field "away" is the number of gates that were not polled completely. It includes gates that have no known members.
	away     int
	unlisted error         // the error from listing the providers, if the list is incomplete
	crowded  []registry.ID // gates at which a grant was dropped because of MaxMembers
}

// The method poll reads the new receipts from all gates. The receipts show who has joined, left, renewed or moved, even if the
// holder's browser never returned to the coalition.
func (c *Coalition) poll(ctx context.Context) (pollResult, error) {
	n := pollResult{revoked: map[member]bool{}}
	rows, err := c.store.gates(ctx)
	if err != nil {
		return n, err
	}

	listed, err := c.Providers(ctx)
	n.unlisted = err
	if err != nil && ctx.Err() == nil {
		c.Log.Warn("not all vaults could be listed, so new members may be missed for now", "why", err)
	}
	providers := slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(listed, maps.Keys(rows)))))

	var mu sync.Mutex
	problems := map[registry.ID]error{}
	var work errgroup.Group
	work.SetLimit(gatesAtOnce)
	for _, provider := range providers {
		work.Go(func() error {
			revoked, err := c.pollGate(ctx, provider, rows[provider].Cursor)
			if err == nil {
				err = c.pollDropped(ctx, provider)
			}

			mu.Lock()
			defer mu.Unlock()
			for _, m := range revoked {
				n.revoked[m] = true
			}
			problems[provider] = err
			if errors.Is(err, errStore) {
				return err
			}
			return nil
		})
	}
	if err := work.Wait(); err != nil {
		return n, err
	}

	if rows, err = c.store.gates(ctx); err != nil {
		return n, err
	}
	gates := map[registry.ID]GateStatus{}
	for _, provider := range providers {
		row := rows[provider]
		problem := problems[provider]
		if row.Dropped != nil {
			n.crowded = append(n.crowded, provider)
		}
		if isTemporary(problem) {
			n.away++
		} else if problem == nil && row.Dropped != nil {
			problem = errCrowded
		}
		if row.Members > 0 || isTemporary(problem) {
			gates[provider] = GateStatus{row.Members, textOf(problem)}
		}
	}

	c.note(func(s *Status) {
		s.Gates = gates
		s.Polled = c.Now()
	})
	return n, nil
}

// PollGatesNow polls the gates for members who have joined or left, to bring Status up to date. It publishes nothing.
func (c *Coalition) PollGatesNow(ctx context.Context) error {
	return c.exclusively(ctx, func() error {
		err := c.prepare(ctx)
		if err == nil {
			_, err = c.poll(ctx)
		}
		return err
	})
}

var errStore = errors.New("the coalition's store has failed")

// pollGate applies one gate's receipts, starting after the cursor. It returns the grants that were revoked.
func (c *Coalition) pollGate(ctx context.Context, provider registry.ID, cursor string) (revoked []member, _ error) {
	for end := time.Now().Add(pollTimeout); time.Now().Before(end); {
		b, failure := c.readReceipts(ctx, provider, cursor)
		if b.lines > 0 {
			err := c.store.apply(ctx, provider, b.changes, b.cursor, c.MaxMembers, c.Now())
			if err != nil && !errors.Is(err, errCrowded) {
				return revoked, errors.Join(errStore, err)
			}
		}

		revoked = append(revoked, b.revoked[:min(len(b.revoked), max(0, c.MaxMembers-len(revoked)))]...)
		cursor = b.cursor
		if failure != nil {
			return revoked, failure
		}
		if b.lines < receiptsBatch {
			return revoked, nil
		}
	}
	return revoked, context.DeadlineExceeded
}

// pollDropped rereads a gate's receipts, starting at the first grant that was dropped because of MaxMembers. It does nothing
// unless the gate has room for more members again.
func (c *Coalition) pollDropped(ctx context.Context, provider registry.ID) error {
	cursor, err := c.store.rewind(ctx, provider, c.MaxMembers)
	if err != nil {
		return errors.Join(errStore, err)
	}
	if cursor != nil {
		_, err = c.pollGate(ctx, provider, *cursor)
	}
	return err
}

type batch struct {
	changes []change
	revoked []member
	cursor  string
	lines   int
}

// readReceipts reads one batch of receipts. On error, it also returns the partial batch. A replaced grant is not removed here,
// because its successor may be at a gate that Config.Providers does not list. The old grant stays in the store until a count
// finds the successor.
func (c *Coalition) readReceipts(ctx context.Context, provider registry.ID, after string) (b batch, _ error) {
	ctx, cancel := context.WithTimeout(ctx, batchTimeout)
	defer cancel()

	b.cursor = after
	for r, err := range c.Company.Receipts(ctx, provider, after) {
		if err != nil {
			return b, err
		}
		switch m := (member{provider, r.Grant}); r.Event {
		case grant.EventGranted:
			b.changes = append(b.changes, change{member: m, live: true, after: b.cursor})
		case grant.EventRevoked:
			b.changes = append(b.changes, change{member: m})
			b.revoked = append(b.revoked, m)
		}

		b.cursor = r.Cursor
		b.lines++
		if b.lines == receiptsBatch {
			break
		}
	}
	return b, nil
}

//go:build e2e && linux

package chaos

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/client"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/scripts/e2e/chaos/fleet"
	"github.com/dcann/dcann/scripts/e2e/chaos/load"
)

// pauses is a client that continuously creates passports, and fetches the proof of the newest passport. The client measures the
// longest time without an acknowledged write, and the longest time without a new proof. It is safe for concurrent use.
type pauses struct {
	client *client.Client
	trust  *proof.Trust

	mu             sync.Mutex
	writes, proofs series
}

// A series tracks the attempts of one kind, either writes or proofs.
type series struct {
	newest  passport
	last    time.Time // time of the last success
	longest time.Duration
	err     error // result of the last attempt
}

type passport struct {
	id   registry.ID
	sent time.Time
}

// The method run measures the pauses until ctx is done.
func (p *pauses) run(ctx context.Context) {
	var both sync.WaitGroup
	both.Go(func() { p.repeat(ctx, &p.writes, p.write) })
	both.Go(func() { p.repeat(ctx, &p.proofs, p.prove) })
	both.Wait()
}

func (p *pauses) repeat(ctx context.Context, s *series, try func(context.Context) (passport, error)) {
	for s.last = time.Now(); ctx.Err() == nil; time.Sleep(50 * time.Millisecond) {
		done, err := try(ctx)
		p.mu.Lock()
		s.longest = max(s.longest, time.Since(s.last))
		s.err = err
		if err == nil {
			s.newest = done
			s.last = time.Now()
		}
		p.mu.Unlock()
	}
}

func (p *pauses) write(ctx context.Context) (passport, error) {
	op, err := load.NewCreateOperation(fleet.Country)
	if err != nil {
		return passport{}, err
	}
	made := passport{op.ID, time.Now()}
	_, err = p.client.Submit(ctx, op.Bytes())
	return made, err
}

func (p *pauses) prove(ctx context.Context) (passport, error) {
	p.mu.Lock()
	made := p.writes.newest
	proved := p.proofs.newest
	p.mu.Unlock()
	if made.id == proved.id {
		return made, errors.New("no new passport")
	}

	b, _, err := p.client.Bundle(ctx, made.id, proof.Query{}, true)
	if err != nil {
		return made, err
	}
	a, err := proof.Verify(b, p.trust, nil, time.Now())
	if err == nil && a.Record(made.id).Opening.Count == 0 {
		err = fmt.Errorf("%s is proved absent", made.id)
	}
	return made, err
}

// servedSince returns nil if a passport whose create operation was sent after t has been acknowledged and proved.
func (p *pauses) servedSince(t time.Time) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case !p.writes.newest.sent.After(t):
		return fmt.Errorf("no write is acknowledged: %v", p.writes.err)
	case !p.proofs.newest.sent.After(t):
		return fmt.Errorf("no new passport is proved: %v", p.proofs.err)
	}
	return nil
}

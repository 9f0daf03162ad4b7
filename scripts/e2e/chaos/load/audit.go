package load

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/internal/testkit/history"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry/wire"
)

// auditors is how many passports CheckAcknowledgedWrites checks concurrently.
const auditors = 16

// CheckAcknowledgedWrites runs after all faults are repaired. It checks that every node holds every acknowledged operation, and
// reports missing ones to Config.Violation. It also makes a final linearizable read of each passport at each node, and appends
// the read to the passport's history for history.CheckConsistency. It returns an error if a node does not respond.
func (l *Workload) CheckAcknowledgedWrites(ctx context.Context, histories []*history.PassportHistory) error {
	all, working := errgroup.WithContext(ctx)
	all.SetLimit(auditors)
	for _, s := range histories {
		if working.Err() != nil {
			break
		}
		all.Go(func() error { return l.audit(working, s) })
	}

	err := all.Wait()
	return cmp.Or(context.Cause(ctx), err)
}

// auditor is the client number under which CheckAcknowledgedWrites records its final reads.
const auditor = 1 << 20

func (l *Workload) audit(ctx context.Context, s *history.PassportHistory) error {
	acked := s.AckedOperations()
	for _, n := range l.config.Nodes {
		ops, err := l.caller.history(ctx, n, s.ID)
		if err != nil {
			return err
		}
		for _, op := range slices.Sorted(maps.Keys(acked)) {
			if held, ok := ops[op]; !ok || held.Seq != acked[op].Seq {
				l.config.Violation(history.Violation{Kind: history.AckedWriteLost, ID: s.ID, Detail: fmt.Sprintf(
					"%s does not have operation %s, seq %d, which %s acknowledged at %v", n.Name, op, acked[op].Seq, acked[op].Node, acked[op].Return.Round(time.Millisecond))})
			} else if v, ok := s.CheckRegistryTime(op, held.Time.Millis(), l.config.Start); !ok {
				l.config.Violation(v)
			}
		}

		e := history.RequestEvent{Client: auditor}
		err = l.lastRead(ctx, n, s, &e)
		if err != nil {
			return err
		}
		s.Events = append(s.Events, e)
	}
	return nil
}

// lastRead makes one linearizable read. It retries, since a busy node may reject requests for a while.
func (l *Workload) lastRead(ctx context.Context, n TargetNode, s *history.PassportHistory, e *history.RequestEvent) error {
	for range 5 {
		*e = history.RequestEvent{Client: auditor}
		err := l.caller.read(ctx, n, s.ID, wire.Linearizable, 0, e)
		if broken, ok := errors.AsType[*invalidResponse](err); ok {
			l.config.Violation(history.Violation{Kind: history.InvalidResponse, ID: s.ID, Detail: broken.detail})
			return nil
		}
		if err == nil && e.Outcome != history.Unknown {
			return nil
		}

		if !timeutil.Sleep(ctx, time.Second) {
			return context.Cause(ctx)
		}
	}
	return fmt.Errorf("%s: a linearizable read of %s is not answered", n.Name, s.ID)
}

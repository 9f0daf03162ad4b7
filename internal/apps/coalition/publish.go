package coalition

import (
	"bufio"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/dcann/dcann/internal/apps/protocols/compare"
	"github.com/dcann/dcann/internal/plumbing/sleep"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver/gate/storage"
)

// recountAfter is the pause after a count that was not published. Each count is an access that members see.
const recountAfter = time.Hour

// Count is the result of reading all members once.
type Count struct {
	Period    string          `json:"period"`
	Published bool            `json:"published"`
	Ended     time.Time       `json:"ended"`
	Seconds   float64         `json:"seconds"`
	Outcomes  map[Outcome]int `json:"outcomes"`
}

// Run polls the gates, and publishes at the end of each period, until ctx is done.
func (c *Coalition) Run(ctx context.Context) {
	for retry := 250 * time.Millisecond; ; {
		err := c.Step(ctx)
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			c.Log.Warn("a background task of the coalition failed", "why", err)
		}

		wait := c.Poll
		if s := c.Status(); s.Problem != "" {
			wait = min(wait, retry)
			retry = min(2*retry, time.Minute)
		} else if left := s.Due.Sub(c.Now()); left > 0 {
			wait = min(wait, left)
		}
		if !sleep.For(ctx, wait) {
			return
		}
	}
}

// Step polls the gates once, and publishes a period that has ended. While answers cannot be read, that waits for up to
// Config.Wait. Then the table is published without them, and no earlier answer stands in: its grant may be revoked.
// A period that began before the marker was made may have a table already, and is left to Publish.
func (c *Coalition) Step(ctx context.Context) error {
	return c.alone(ctx, func() (err error) {
		if err := c.prepare(ctx); err != nil {
			return err
		}
		defer func() {
			c.note(func(s *Status) { s.Failure = textOf(err) })
		}()

		n, pollErr := c.poll(ctx)
		loadErr := c.load(ctx)
		if err := cmp.Or(pollErr, loadErr); err != nil {
			return err
		}

		period := c.next()
		now := c.Now()
		last := c.Status().Count
		if now.Before(period.End) {
			return nil
		}
		if c.trying != period.Name {
			c.trying = period.Name
			c.tryingAt = now
		}

		switch {
		case period.Start.Before(c.marker.Load().Since):
			return fmt.Errorf("the comparison table for %s waits for the operator to publish it: "+
				"the data directory was created after the period began, "+
				"so an earlier installation may have published the table already. If none did, run dcann coalition publish",
				period.Name)
		case last != nil && last.Period == period.Name && len(n.crowded) > 0: // that count has made all the room that it can
			return noRoom(period)
		case last != nil && last.Period == period.Name && now.Sub(last.Ended) < recountAfter:
			return fmt.Errorf("the comparison table for %s is delayed: the last count of the members did not produce it, "+
				"and will be retried later", period.Name)
		}

		_, err = c.publish(ctx, period, n, lacking{away: !now.Before(c.tryingAt.Add(c.Wait))})
		return err
	})
}

// Publish publishes the next table now, also before its period has ended. Unless partial is set, it publishes nothing
// while answers cannot be read or a gate is crowded, and the error's kind is Unavailable. It is Conflict if the present
// period has its table.
func (c *Coalition) Publish(ctx context.Context, partial bool) (count *Count, _ error) {
	err := c.alone(ctx, func() error {
		prepareErr := c.prepare(ctx)
		loadErr := c.load(ctx)
		if err := cmp.Or(prepareErr, loadErr); err != nil {
			return err
		}

		period := c.next()
		if period.Start.After(c.Now()) {
			return registry.Errorf(registry.Conflict, "the comparison table for %s is published, "+
				"and a period has only one table: the next can be published from %s on",
				c.marker.Load().Period, period.Start.Format(time.DateOnly))
		}

		n, err := c.poll(ctx)
		if err != nil {
			return err
		}
		count, err = c.publish(ctx, period, n, lacking{away: partial, crowded: partial})
		return err
	})
	return count, err
}

// next returns the period to publish next. It begins after the last published one, whatever the clock says and also if
// periods have another length now. Of several that have ended, it is the last: the answers are those of today.
func (c *Coalition) next() compare.Period {
	q := c.Questions
	p := q.PeriodAt(c.founded)
	if last := c.marker.Load(); last.Period != "" {
		p = q.PeriodAt(last.End)
		if p.Start.Before(last.End) {
			p = q.PeriodAt(p.End)
		}
	}
	if ended := q.PeriodAt(q.PeriodAt(c.Now()).Start.Add(-time.Second)); ended.Start.After(p.Start) {
		return ended
	}
	return p
}

// whole returns why a table would lack members now, or nil.
func whole(period compare.Period, n news, unread int) error {
	var why string
	switch {
	case n.away > 0:
		why = fmt.Sprintf("%d vaults are unavailable: dcann coalition status lists them", n.away)
	case n.unlisted != nil:
		why = fmt.Sprintf("not all vaults can be listed: %v", n.unlisted)
	case unread > 0:
		why = "some answers cannot be read"
	default:
		return nil
	}
	return registry.Errorf(registry.Unavailable, "the comparison table of %s is not published yet: %s", period.Name, why)
}

// lacking says whose answers a table may lack.
type lacking struct {
	away    bool // those that cannot be read now
	crowded bool // all at a gate that has more grants than MaxMembers
}

// noRoom says why a crowded gate holds up a table. Each member there keeps another out, so her answer would change two
// counts, and the noise covers one (DESIGN 16.3).
func noRoom(period compare.Period) error {
	return registry.Errorf(registry.Unavailable, "the comparison table for %s is not published yet, "+
		"because a vault has too many members: raise --max-members, or leave that vault out with dcann coalition publish --partial",
		period.Name)
}

// publish counts, draws the noise, and stores the table. n is from the poll just before. Members see each count, so none
// begins that is known to fail. With a crowded gate it does begin, since it forgets ended grants and so makes room.
func (c *Coalition) publish(ctx context.Context, period compare.Period, n news, may lacking) (*Count, error) {
	if !may.away {
		if err := whole(period, n, 0); err != nil {
			return nil, err
		}
		unread := c.readRest(ctx, c.unread)
		if err := whole(period, n, unread); err != nil {
			return nil, err
		}
	}

	began := time.Now()
	table := &compare.Table{Questions: c.Questions, Period: period.Name, Iat: c.Now().Unix()}
	all, err := c.readAll(ctx)
	if err != nil {
		return nil, err
	}

	c.unread = nil
	for _, r := range all {
		if r.outcome == Unread && len(c.unread) < readsAtOnce {
			c.unread = append(c.unread, reading{at: r.from})
		}
	}

	crowded := n.crowded
	n, err = c.poll(ctx) // whoever has revoked during the count is left out
	if err := cmp.Or(err, ctx.Err()); err != nil {
		return nil, err
	}

	count := &Count{Period: period.Name}
	defer func() {
		count.Ended = c.Now()
		count.Seconds = time.Since(began).Seconds()
		c.note(func(s *Status) { s.Count = count })
	}()

	crowded = append(crowded, n.crowded...)
	for i, r := range all {
		if slices.Contains(crowded, r.from.provider) {
			all[i] = reading{from: r.from, at: r.from, outcome: Unread}
		}
	}
	table.Counts, count.Outcomes = c.tally(all, n.revoked)
	if len(crowded) > 0 && !may.crowded {
		return nil, noRoom(period)
	}
	if err := whole(period, n, count.Outcomes[Unread]); err != nil && !may.away {
		return nil, err
	}

	if err := compare.AddNoise(table.Counts, bufio.NewReader(rand.Reader)); err != nil {
		return nil, err
	}
	text, err := table.Sign(c.Signer)
	if err != nil {
		return nil, err
	}

	r := release{period.Name, period.End, c.Questions.Digest, text}
	if err := c.store.release(ctx, period.Start, r); err != nil {
		return nil, errors.Join(errStore, err)
	}
	if err := c.serve(&r); err != nil {
		return nil, err
	}

	count.Published = true
	c.unread = nil
	c.Log.Info("published", "period", period.Name) // logs travel, so they get no exact numbers
	return count, nil
}

// load reads the newest table from the store. After a failed commit, only the store knows whether there is one.
func (c *Coalition) load(ctx context.Context) error {
	return c.Rows.View(ctx, func(rows storage.Reader) error {
		var r release
		found, err := get(rows, keyNewest, &r)
		if found {
			return c.serve(&r)
		}
		return err
	})
}

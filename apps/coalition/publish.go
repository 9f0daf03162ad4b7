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

	"github.com/dcann/dcann/apps/coalition/compare"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
)

// recountAfter is how long PollAndPublish waits before it counts the answers again, if the last count produced no table. The
// delay is long because members see each count as an access to their data.
const recountAfter = time.Hour

// TallyResult is the result of reading all members' answers once.
type TallyResult struct {
	Period    string               `json:"period"`
	Published bool                 `json:"published"`
	Ended     time.Time            `json:"ended"`
	Seconds   float64              `json:"seconds"`
	Outcomes  map[GrantOutcome]int `json:"outcomes"`
}

// Run polls the gates, and publishes at the end of each period, until ctx is done.
func (c *Coalition) Run(ctx context.Context) {
	for retry := 250 * time.Millisecond; ; {
		err := c.PollAndPublish(ctx)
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
		if !timeutil.Sleep(ctx, wait) {
			return
		}
	}
}

// PollAndPublish polls the gates once, and publishes the table of a period that has ended. If some answers cannot be read,
// publishing is delayed for up to Config.Wait. The table is then published without those answers. Answers from an earlier count
// are not reused, because their grants may have been revoked.
//
// A period that began before the marker file was created may already have a table. Only PublishTableNow can publish such a
// period.
func (c *Coalition) PollAndPublish(ctx context.Context) error {
	return c.exclusively(ctx, func() (err error) {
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
		case last != nil && last.Period == period.Name && len(n.crowded) > 0: // a recount cannot help: the last count already removed the ended grants
			return tooManyMembersError(period)
		case last != nil && last.Period == period.Name && now.Sub(last.Ended) < recountAfter:
			return fmt.Errorf("the comparison table for %s is delayed: the last count of the members did not produce it, "+
				"and will be retried later", period.Name)
		}

		_, err = c.publish(ctx, period, n, omissions{away: !now.Before(c.tryingAt.Add(c.Wait))})
		return err
	})
}

// PublishTableNow publishes the next table now, even if its period has not ended. Without allowPartial, it fails with kind
// Unavailable if some answers cannot be read or a gate has too many members. It fails with kind Conflict if the current period
// already has a table.
func (c *Coalition) PublishTableNow(ctx context.Context, allowPartial bool) (tally *TallyResult, _ error) {
	err := c.exclusively(ctx, func() error {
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
		tally, err = c.publish(ctx, period, n, omissions{away: allowPartial, crowded: allowPartial})
		return err
	})
	return tally, err
}

// The method next returns the period that is to be published. That period always starts after the last published one, even if the
// clock is wrong or the length of periods has changed. If several periods have ended, the method returns the latest. The earlier
// ones are skipped, because only the members' current answers can be read.
func (c *Coalition) next() compare.CalendarPeriod {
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

// checkComplete returns an error if a table published now would be missing members.
func checkComplete(period compare.CalendarPeriod, n pollResult, unread int) error {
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

// omissions specifies which answers a table may omit.
type omissions struct {
	away    bool // a table may omit answers that cannot be read now
	crowded bool // a table may omit all answers at a gate that has more grants than MaxMembers
}

// tooManyMembersError returns the error for a table that is delayed because a gate exceeds MaxMembers. Counting only MaxMembers
// members is not safe: one person's joining could push another member out, and so change two cells of the table. The noise only
// hides a change in one cell.
func tooManyMembersError(period compare.CalendarPeriod) error {
	return registry.Errorf(registry.Unavailable, "the comparison table for %s is not published yet, "+
		"because a vault has too many members: raise --max-members, or leave that vault out with dcann coalition publish --partial",
		period.Name)
}

// The method publish counts the answers, adds noise, and stores the table. n is the result of the preceding poll.
//
// Members see every count in their access logs, so the method does not start a count that is certain to fail. A gate with too
// many members does not prevent a count, because counting removes ended grants and may bring that gate under the limit.
func (c *Coalition) publish(ctx context.Context, period compare.CalendarPeriod, n pollResult, may omissions) (*TallyResult, error) {
	if !may.away {
		if err := checkComplete(period, n, 0); err != nil {
			return nil, err
		}
		unread := c.readRest(ctx, c.unread)
		if err := checkComplete(period, n, unread); err != nil {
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
		if r.outcome == Unreadable && len(c.unread) < readsAtOnce {
			c.unread = append(c.unread, reading{at: r.from})
		}
	}

	crowded := n.crowded
	n, err = c.poll(ctx) // poll again, to exclude members who revoked during the count
	if err := cmp.Or(err, ctx.Err()); err != nil {
		return nil, err
	}

	count := &TallyResult{Period: period.Name}
	defer func() {
		count.Ended = c.Now()
		count.Seconds = time.Since(began).Seconds()
		c.note(func(s *Status) { s.Count = count })
	}()

	crowded = append(crowded, n.crowded...)
	for i, r := range all {
		if slices.Contains(crowded, r.from.provider) {
			all[i] = reading{from: r.from, at: r.from, outcome: Unreadable}
		}
	}
	table.Counts, count.Outcomes = c.tally(all, n.revoked)
	if len(crowded) > 0 && !may.crowded {
		return nil, tooManyMembersError(period)
	}
	if err := checkComplete(period, n, count.Outcomes[Unreadable]); err != nil && !may.away {
		return nil, err
	}

	if err := c.releaseTable(ctx, period, table); err != nil {
		return nil, err
	}

	count.Published = true
	c.unread = nil
	// Do not log the exact counts, because logs are shipped to other systems.
	c.Log.Info("published", "period", period.Name)
	return count, nil
}

// releaseTable adds noise to a table of exact counts, and then signs, stores and serves it.
func (c *Coalition) releaseTable(ctx context.Context, period compare.CalendarPeriod, table *compare.Table) error {
	if err := compare.AddNoise(table.Counts, bufio.NewReader(rand.Reader)); err != nil {
		return err
	}
	text, err := table.Sign(c.Signer)
	if err != nil {
		return err
	}

	r := release{period.Name, period.End, c.Questions.Digest, text}
	if err := c.store.release(ctx, period.Start, r); err != nil {
		return errors.Join(errStore, err)
	}
	return c.serve(&r)
}

// The method load reads the newest table from the store. The table in memory can be out of date, because a commit that returned
// an error may still have stored a table.
func (c *Coalition) load(ctx context.Context) error {
	return c.Rows.View(ctx, func(rows storage.Reader) error {
		var r release
		found, err := storage.GetJSON(rows, keyNewest, &r)
		if found {
			return c.serve(&r)
		}
		return err
	})
}

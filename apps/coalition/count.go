package coalition

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/apps/coalition/compare"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/registry/vault"
	"github.com/dcann/dcann/resolver/company"
)

// GrantOutcome classifies one member's grant when the answers are counted.
type GrantOutcome string

const (
	Counted        GrantOutcome = "counted"
	DuplicateGrant GrantOutcome = "doubled"     // a newer grant from the same passport is counted instead
	BadAnswer      GrantOutcome = "bad-answer"  // the answer is missing, malformed or out of range
	WrongTerms     GrantOutcome = "wrong-terms" // the grant is not for the current offer, or lacks the required identity link
	ReadRefused    GrantOutcome = "refused"     // the gate rejects the read (as for a paused grant), or a key or identity link is invalid
	GrantEnded     GrantOutcome = "ended"       // the grant was revoked or has expired, or its successor is counted separately
	Unreadable     GrantOutcome = "unread"      // a gate or a country is unreachable, or the gate has too many members
)

var GrantOutcomes = []GrantOutcome{Counted, DuplicateGrant, BadAnswer, WrongTerms, ReadRefused, GrantEnded, Unreadable}

const (
	readsAtOnce   = 16 // concurrent reads per gate
	readTimeout   = 30 * time.Second
	maxSuccessors = 8
	maxStrands    = 4 // how many of a grant's strands are searched for an answer

	// The timeout for a gate is gateTimeout plus timeoutPerMember for each member, so a hung gate cannot delay a count for long.
	gateTimeout      = time.Minute
	timeoutPerMember = 100 * time.Millisecond
)

// reading is the result of reading one member's answer.
type reading struct {
	// The field "from" is the grant that the store lists. The field "at" is the newest successor found for that grant. The two
	// are equal if the grant has not been replaced.
	from, at member
	outcome  GrantOutcome
	passport registry.ID
	iat      int64
	cell     int
}

// readAll reads the answers of all members, and removes the grants that have ended from the store.
func (c *Coalition) readAll(ctx context.Context) ([]reading, error) {
	gates, err := c.store.gates(ctx)
	if err != nil {
		return nil, err
	}

	var mu sync.Mutex
	var all []reading
	var work errgroup.Group
	work.SetLimit(gatesAtOnce)
	for provider := range gates {
		work.Go(func() error {
			some, err := c.readGate(ctx, provider)
			mu.Lock()
			defer mu.Unlock()
			all = append(all, some...)
			return err
		})
	}
	if err := work.Wait(); err != nil {
		return nil, err
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}

	return all, c.tidy(ctx, all)
}

func (c *Coalition) readGate(ctx context.Context, provider registry.ID) (all []reading, _ error) {
	err := scan(ctx, c.store, member{provider: provider}.key(), func(name string, learned int64) {
		m := member{provider, grant.Name(name)}
		r := reading{from: m, at: m}
		// A grant that is older than the maximum lifetime has ended, so the gate need not be asked.
		if c.Now().Unix()-learned > int64(grant.MaxLife+2)*86400 {
			r.outcome = GrantEnded
		}
		all = append(all, r)
	})

	ctx, cancel := context.WithTimeout(ctx, gateTimeout+time.Duration(len(all))*timeoutPerMember)
	defer cancel()
	// Retry the unreadable answers, because the gate may only have been busy. Stop when a round makes no progress.
	for left := len(all); ; {
		unread := c.readRest(ctx, all)
		if unread == 0 || unread == left || !timeutil.Sleep(ctx, time.Second) {
			return all, err
		}
		left = unread
	}
}

// readRest reads the answers of members whose outcome is unset or Unreadable. It returns how many remain Unreadable.
func (c *Coalition) readRest(ctx context.Context, all []reading) (unread int) {
	var work errgroup.Group
	work.SetLimit(readsAtOnce)
	for i := range all {
		if r := &all[i]; r.outcome == "" || r.outcome == Unreadable {
			work.Go(func() error {
				r.outcome = c.read(ctx, r)
				return nil
			})
		}
	}
	_ = work.Wait() // the goroutines always return nil

	for _, r := range all {
		if r.outcome == Unreadable {
			unread++
		}
	}
	return unread
}

// The method read follows a grant to its last successor, and then fetches the answer. Each successor is verified like a new
// member's grant.
func (c *Coalition) read(ctx context.Context, r *reading) GrantOutcome {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()

	for range maxSuccessors {
		err := c.readAnswer(ctx, r)
		refusal, _ := errors.AsType[*grant.Error](err)
		switch {
		case err == nil:
			return Counted
		case errors.Is(err, grant.Replaced) && refusal != nil:
			r.at = member{refusal.Provider, refusal.Successor}
		case errors.Is(err, vault.RateLimited) && refusal != nil && timeutil.Sleep(ctx, max(refusal.RetryAfter, time.Second)):
		case errors.Is(err, grant.Revoked) || errors.Is(err, grant.Expired):
			return GrantEnded
		case errors.Is(err, errBadAnswer):
			return BadAnswer
		case errors.Is(err, company.WrongAnswer) || errors.Is(err, company.OfferEnded):
			return WrongTerms
		case errors.Is(err, grant.Paused) || errors.Is(err, grant.TooFrequent):
			// These errors are temporary, but Unreadable would be the wrong outcome. Publishing waits for Unreadable answers, so
			// a single member could then delay every table, for example by pausing their grant.
			return ReadRefused
		case isTemporary(err):
			return Unreadable
		default:
			return ReadRefused
		}
	}
	return Unreadable
}

// isTemporary reports whether a retry may succeed after err, as after an outage or a timeout.
func isTemporary(err error) bool {
	return err != nil && (vault.Temporary(err) || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled))
}

var errBadAnswer = errors.New("no good answer")

func (c *Coalition) readAnswer(ctx context.Context, r *reading) error {
	access, _, err := c.offer.Load().Accept(ctx, url.Values{"provider": {string(r.at.provider)}, "grant": {string(r.at.grant)}})
	if err != nil {
		return err
	}

	locations := access.Locations()
	for _, location := range locations[:min(len(locations), maxStrands)] {
		text, err := fetch(ctx, access.Client(), location+compare.AnswerFile)
		if err != nil && !errors.Is(err, vault.NotFound) {
			return err
		}
		if answer, err := c.Questions.ParseAnswer(text); err == nil {
			g := access.Grant()
			r.at = member{g.Aud, g.Name}
			r.passport = g.Iss
			r.iat = g.Iat
			r.cell = c.Questions.TableCellIndex(answer)
			return nil
		}
	}
	return errBadAnswer
}

// fetch downloads an answer file. It reads at most one byte beyond the size limit, so that the
// parser detects an oversized file.
func fetch(ctx context.Context, client *http.Client, address string) (text []byte, _ error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, err
	}

	answer, err := client.Do(request)
	if err == nil && answer.StatusCode != http.StatusOK {
		return nil, vault.Refusal(answer)
	}
	if err == nil {
		defer answer.Body.Close()
		text, err = io.ReadAll(io.LimitReader(answer.Body, compare.MaxAnswerSize+1))
	}
	if err != nil && grant.ReasonOf(err) == "" {
		err = grant.Errorf(vault.Unreachable, "%v", err)
	}
	return text, err
}

// tidy removes the members whose grants have ended or have the wrong terms. It also replaces each superseded grant with its
// successor. It keeps the old grant if the successor could not be read, or if the successor's gate has reached MaxMembers.
func (c *Coalition) tidy(ctx context.Context, all []reading) error {
	moved := func(r reading) bool { return r.at != r.from && (r.outcome == Counted || r.outcome == BadAnswer) }
	added := map[registry.ID][]change{}
	removed := map[registry.ID][]change{}

	for _, r := range all {
		if moved(r) {
			added[r.at.provider] = append(added[r.at.provider], change{member: r.at, live: true, swap: r.at.provider == r.from.provider})
		}
	}
	// Add the successors before removing the old grants, so that a crash loses no member.
	if err := c.applyAll(ctx, added); err != nil {
		return err
	}

	for _, r := range all {
		gone := r.outcome == GrantEnded || r.outcome == WrongTerms
		if moved(r) {
			var err error
			if gone, err = c.store.has(ctx, r.at); err != nil {
				return err
			}
		}
		if gone {
			removed[r.from.provider] = append(removed[r.from.provider], change{member: r.from})
		}
	}
	return c.applyAll(ctx, removed)
}

func (c *Coalition) applyAll(ctx context.Context, all map[registry.ID][]change) error {
	for provider, changes := range all {
		if err := c.store.apply(ctx, provider, changes, "", c.MaxMembers, c.Now()); err != nil && !errors.Is(err, errCrowded) {
			return err
		}
	}
	return nil
}

// The method tally counts each passport in at most one cell. It uses the passport's newest grant that has a valid answer.
func (c *Coalition) tally(all []reading, revoked map[member]bool) (cells []int64, outcomes map[GrantOutcome]int) {
	slices.SortFunc(all, func(a, b reading) int {
		return cmp.Or(cmp.Compare(a.passport, b.passport), cmp.Compare(b.iat, a.iat), cmp.Compare(a.at.grant, b.at.grant))
	})

	cells = make([]int64, c.Questions.TableCellCount())
	outcomes = map[GrantOutcome]int{}
	var last reading
	for _, r := range all {
		switch {
		case revoked[r.at] || r.at == last.at:
			r.outcome = GrantEnded
		case r.outcome == Counted && r.passport == last.passport:
			r.outcome = DuplicateGrant
		case r.outcome == Counted:
			cells[r.cell]++
			last = r
		}
		outcomes[r.outcome]++
	}
	return cells, outcomes
}

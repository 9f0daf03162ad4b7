package resolver

import (
	"context"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/merkle"
)

// This file keeps a follower running for each followed country.

// The type followers holds a resolver's log followers, one per followed country. It is safe for concurrent use.
type followers struct {
	running   atomic.Pointer[map[registry.Country]*follower] // copy-on-write
	published atomic.Pointer[chan struct{}]                  // closed and replaced when a follower has a new state
}

func newFollowers() *followers {
	f := new(followers)
	f.running.Store(&map[registry.Country]*follower{})
	f.published.Store(new(make(chan struct{})))
	return f
}

// all returns the followers by country. The caller must not modify the map.
func (f *followers) all() map[registry.Country]*follower { return *f.running.Load() }

func (f *followers) of(country registry.Country) *follower { return f.all()[country] }

// nextState returns a channel that is closed when any follower has a new state.
func (f *followers) nextState() <-chan struct{} { return *f.published.Load() }

func (f *followers) announce() { close(*f.published.Swap(new(make(chan struct{})))) }

// FollowLag returns, for each followed country, how long ago its log was last read to the end. That is usually less than three
// seconds. If the lag exceeds Options.Refresh, the country's answers expire as if the country were not followed.
func (r *Resolver) FollowLag() map[registry.Country]time.Duration {
	lags := map[registry.Country]time.Duration{}
	for country, w := range r.fetcher.followers.all() {
		lags[country] = max(r.options.Now().Sub(w.state.Load().polled), 0) // the clock may have been set back
	}
	return lags
}

// Follow replaces the set of followed countries (see Options.Follow). Calls must not overlap with each other or with Close, and
// Options.FollowListed must be nil.
func (r *Resolver) Follow(countries []registry.Country) { r.answers.followOnly(countries) }

// startFollowers follows the countries that the options name, until the resolver is closed.
func (c *answerCache) startFollowers() {
	if c.options.FollowListed == nil {
		c.followOnly(c.options.Follow)
		return
	}

	c.fetcher.runner.Go(func(ctx context.Context) {
		for ctx.Err() == nil {
			listed := c.options.FollowListed()
			c.followOnly(listed)

			pause := pollEvery
			if len(listed) == 0 { // a new server is still fetching its root zone
				pause = pollEvery / 20
			}
			timeutil.Sleep(ctx, pause)
		}
	})
}

// followOnly starts a follower for each of these countries that has none, and stops all others. Calls must not overlap.
func (c *answerCache) followOnly(countries []registry.Country) {
	running := maps.Clone(c.fetcher.followers.all())
	var stopped []*follower
	for country, w := range running {
		if !slices.Contains(countries, country) {
			stopped = append(stopped, w)
			delete(running, country)
		}
	}

	var started []*follower
	for _, country := range countries {
		if running[country] == nil {
			running[country] = newFollower(c.fetcher, c.trust, country, func(subject merkle.Key) { c.dropErased(country, subject) })
			started = append(started, running[country])
		}
	}

	c.fetcher.followers.running.Store(&running)
	for _, w := range stopped {
		w.stop()
	}
	for _, w := range started {
		w.start()
	}
}

// dropErased deletes the cached answer and history of a record whose erasure the log shows.
func (c *answerCache) dropErased(country registry.Country, subject merkle.Key) {
	c.fetcher.historyCache.drop(subject)
	_ = c.store.forCountry(country, nil).dropAnswerAt(SubjectKey(country, subject)) // if this fails, the answer still expires
}

package updates

import (
	"context"
	"crypto/sha256"
	"encoding/json/v2"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/dcann/dcann/apps/connector/customers"
	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/internal/limit"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/resolver"
)

// retries is how many times a failed fetch is retried, after 1, 2, 4… seconds. After that, the reader waits for the next poll or
// notice.
const retries = 5

// The type vaults runs one grant feed reader for each stored provider.
type vaults struct {
	config  Config
	sources customers.FeedCursorStore
	counts  *counts
	// readers maps a provider ID to the channel that signals a pending fetch.
	readers sync.Map
	empty   *limit.TokenBuckets[registry.ID] // limits fetches that find nothing, so that forged notices cannot flood a vault
	failing failures
}

func newVaults(c Config, n *counts) *vaults {
	return &vaults{config: c, sources: c.Store.FeedCursorStore(), counts: n, empty: limit.NewTokenBuckets[registry.ID](2, 10)}
}

// wake signals a provider's reader to fetch the grant feed again. It reports whether the provider has a reader.
func (v *vaults) wake(provider registry.ID) bool {
	wanted, ok := v.readers.Load(provider)
	if ok {
		select {
		case wanted.(chan struct{}) <- struct{}{}:
		default:
		}
	}
	return ok
}

func (v *vaults) run(ctx context.Context) {
	var all sync.WaitGroup
	defer all.Wait()
	defer v.readers.Clear()
	v.config.Store.WatchForWork(ctx, func() {
		providers, _ := v.sources.FollowedProviderIDs(ctx) // the job runner logs store errors
		for _, provider := range providers {
			if _, ok := v.readers.Load(provider); !ok {
				wanted := make(chan struct{}, 1)
				v.readers.Store(provider, wanted)
				all.Go(func() { v.read(ctx, provider, wanted) })
			}
		}
	})
}

// poll periodically fetches all grant feeds, in case a notice was lost. It also detects changes in the accreditation of the
// providers and the company.
func (v *vaults) poll(ctx context.Context) {
	for timeutil.Sleep(ctx, v.config.Poll) {
		providers, _ := v.sources.FollowedProviderIDs(ctx)
		for _, provider := range providers {
			v.wake(provider)
		}
		for _, provider := range providers {
			v.storeAccreditation(ctx, provider)
		}
	}
}

// storeAccreditation stores a digest of the provider's and the company's accreditation. After a failure, the next poll tries
// again.
func (v *vaults) storeAccreditation(ctx context.Context, provider registry.ID) {
	vault := resolver.Party(v.config.Resolver.Find(ctx, string(provider), resolver.Query{RecordOnly: true}))
	own := resolver.Party(v.config.Resolver.Find(ctx, string(v.config.ID), resolver.Query{RecordOnly: true}))
	facts, err := json.Marshal([]any{vault.ActiveProvider(), own.OrgStatus, own.Epoch, own.Uses})
	if err == nil && vault.Unproved == nil && own.Unproved == nil {
		_ = v.sources.SetAccreditationDigest(ctx, provider, fmt.Sprintf("%.16x", sha256.Sum256(facts)))
	}
}

// The method read fetches a provider's grant feed immediately, and then on each signal from the "wanted" channel.
func (v *vaults) read(ctx context.Context, provider registry.ID, wanted <-chan struct{}) {
	for failed := 0; ctx.Err() == nil; {
		if wait := v.empty.Take(provider, 1, time.Now()); wait > 0 {
			timeutil.Sleep(ctx, wait)
			continue
		}

		var retry <-chan time.Time
		switch more, err := v.fetch(ctx, provider); {
		case err == nil && more:
			timeutil.Sleep(ctx, 10*time.Millisecond) // pause, so that an endless feed cannot monopolize the store
			continue
		case err == nil:
			failed = 0
		case failed < retries:
			retry = time.After(time.Second << failed)
			failed++
		}

		select {
		case <-wanted:
		case <-retry:
		case <-ctx.Done():
		}
	}
}

// The method fetch downloads and stores one page of a provider's grant feed, and reports whether there may be another page.
func (v *vaults) fetch(ctx context.Context, provider registry.ID) (more bool, err error) {
	row, used, err := v.sources.Vault(ctx, provider)
	if err != nil {
		return false, err
	}

	v.counts.fetches.Add(1)
	news, more, err := v.page(ctx, provider, row.Cursor)
	if err == nil && (news.Next != news.After || news.Reset) {
		v.empty.Refund(provider, 1, time.Now())
		err = v.sources.ApplyFeedPage(ctx, provider, news)
		if errors.Is(err, customers.ErrPageAlreadyApplied) {
			more = true
			err = nil
		}
	}
	if ctx.Err() != nil {
		return false, ctx.Err()
	}

	if err != nil {
		v.counts.fetchFailures.Add(1)
	}
	var failure error
	if used {
		failure = err
	}
	switch changed := v.failing.set(string(provider), failure); {
	case changed && failure != nil:
		v.config.Log.Warn("cannot read a vault's change feed", "provider", provider, why(err), "cause", errtext.PublicCause(err))
	case changed && err == nil:
		v.config.Log.Info("a vault's change feed is readable again after a failure", "provider", provider)
	}

	if row.AccreditationDigest == "" {
		v.storeAccreditation(ctx, provider)
	}
	return more, err
}

func (v *vaults) page(ctx context.Context, provider registry.ID, after string) (_ customers.FeedPage, more bool, _ error) {
	page, err := v.config.Company.Changes(ctx, provider, after)
	if err != nil {
		return customers.FeedPage{}, false, err
	}
	if page.Forged != nil {
		v.config.Log.Warn("a vault lists a receipt without a valid signature of its provider", "provider", provider)
	}

	news := customers.FeedPage{After: after, Next: page.Next, Changed: page.Changed, Reset: page.Reset, Origins: page.Origins}
	for _, r := range page.Receipts {
		if r.Void {
			news.WithInvalidReceipts = append(news.WithInvalidReceipts, r.Grant)
		} else {
			news.Receipts = append(news.Receipts, r.Receipt)
		}
	}
	return news, page.More, nil
}

//go:build e2e && linux

package life

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wallet"
)

// arrivalInterval is the time between two new holders. It yields about eight writes a second, which even a busy machine can
// handle.
const arrivalInterval = 500 * time.Millisecond

// The type people simulates the holders and their provider. Each holder signs up, and then plays one of the scenarios in the map
// "stories". The type is safe for concurrent use.
type people struct {
	country     *country
	provider    registry.ID
	providerKey jws.PrivateKey
	secrets     *secrets

	mu       sync.Mutex
	finished []*person      // holders whose story has ended; their fields no longer change
	played   map[string]int // the number of completed stories, by name
	writes   int
	slowest  time.Duration // the longest write, including its retries
}

// accreditProvider registers a provider whose signing key is in NAME-sign.pem, and returns its identifier.
func (c *country) accreditProvider(name, endpoint string) string {
	clerk := c.site.WithEnv("DCANN_REGISTRY="+registryFlag(c.VoterNodes()), "DCANN_RETRY=1m")
	return clerk.RegisterOrg(name, "--name Life-%s --role provider --endpoint %s", name, endpoint)
}

func newPeople(c *country) *people {
	id := c.accreditProvider("provider", "https://vault.example/")
	key, err := wallet.ReadKey(c.site.Path("provider-sign.pem"))
	c.must(err)
	return &people{country: c, provider: registry.ID(id), providerKey: key, secrets: newSecrets(), played: map[string]int{}}
}

// The method arrive signs up new holders one by one until ctx ends, and waits for the end of their stories.
func (p *people) arrive(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()

	random := newRandom("people")
	names := slices.Sorted(maps.Keys(stories))
	for timeutil.Sleep(ctx, arrivalInterval) {
		story := pick(random, names)
		delay := time.Duration(random.Int64N(int64(p.country.scrubEvery)))
		holder, err := newPerson(p, shuffled(random, p.country.Nodes()))
		if err != nil {
			p.country.check(err)
			return
		}

		running.Go(func() {
			err := holder.signUp()
			if err == nil {
				timeutil.Sleep(ctx, delay) // lets some records reach SSTables, while others are only in the Raft log
				err = stories[story](holder)
			}
			p.finish(holder, story, err)
		})
	}
}

// The method finish records the end of a holder's story. An error fails the run.
func (p *people) finish(holder *person, story string, err error) {
	if err != nil {
		p.country.check(fmt.Errorf("the story %q of %s: %w", story, holder.id, err))
		return
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	p.finished = append(p.finished, holder)
	if !holder.recoveredTooLate {
		p.played[story]++
	}
}

func (p *people) countWrite(took time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.writes++
	p.slowest = max(p.slowest, took)
}

// The method "all" returns the holders whose stories are over.
func (p *people) all() []*person {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clip(p.finished)
}

// checkStories returns an error if any story was never completed by a holder.
func (p *people) checkStories() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.country.logf("%d writes were acknowledged, the slowest after %.1f s; stories: %v", p.writes, p.slowest.Seconds(), p.played)
	if len(p.played) < len(stories) {
		return fmt.Errorf("%d kinds of stories were played: expected %d", len(p.played), len(stories))
	}
	return nil
}

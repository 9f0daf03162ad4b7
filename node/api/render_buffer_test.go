package api

import (
	"bytes"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/wire"
)

// A response must not share its buffer with another request, either while it is cached or while it is being sent.
func TestConcurrentLookupsDoNotShareResponseBuffers(t *testing.T) {
	t.Parallel()
	for name, cacheBytes := range map[string]int64{"cached": 0, "uncached": -1} {
		t.Run(name, func(t *testing.T) {
			testkit.RunInVirtualTime(t, func(t *testing.T) {
				f := newFixture(t, fixtureOptions{api: func(c *Config) { c.CacheBytes = cacheBytes }})

				var clients sync.WaitGroup
				for path, want := range shortAndLongAnswers(f) {
					clients.Go(func() {
						for range 10 {
							got, err := f.exchange(http.MethodGet, path, nil, http.Header{})
							if err != nil || !bytes.Equal(got.body, want) {
								t.Errorf("%s: got %.200s, %v, want %.200s", path, got.body, err, want)
								return
							}
						}
					})
				}
				clients.Wait()
			})
		})
	}
}

// shortAndLongAnswers returns the expected response bodies by path. Some exceed the 4 KiB of a reused buffer.
func shortAndLongAnswers(f *fixture) map[string][]byte {
	var endpoints []string
	for i := range 4 {
		endpoints = append(endpoints, fmt.Sprintf("https://vault%d.example/%s/", i, strings.Repeat("a", 150)))
	}
	provider := f.provider(endpoints...)
	short, _ := f.passport()
	long, strands := f.passport(provider, provider, provider, provider, provider)
	for _, strand := range strands {
		provider.accept(long, strand, true)
	}

	answers := make(map[string][]byte)
	for _, p := range []*party{short, long, provider} {
		record := wire.RecordPath(p.id)
		for _, path := range []string{record, record + "/jwks", wire.PathIdentifiers + string(p.id)} {
			answers[path] = f.get(path).want(f, http.StatusOK).body
		}
	}
	if size := len(answers[wire.RecordPath(long.id)]); size <= 4<<10 {
		f.Fatalf("the long record has only %d bytes", size)
	}
	return answers
}

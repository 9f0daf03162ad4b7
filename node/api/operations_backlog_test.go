package api

import (
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry/wire"
)

// The API calls Config.ExpectWrite before it parses a write, so that the leader can delay its next Raft batch for that write.
// This announcement must end after parsing, even if parsing fails. Otherwise all later batches would be delayed.
func TestWriteCountsAsPendingOnlyUntilParsed(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		var announced atomic.Int32
		expect := func() func() {
			announced.Add(1)
			return func() { announced.Add(-1) }
		}
		f := newFixture(t, fixtureOptions{api: func(c *Config) { c.ExpectWrite = expect }})
		f.passport()

		for range cap(f.writes.parseTokens) {
			f.writes.parseTokens <- struct{}{}
		}
		var clients sync.WaitGroup
		for range 3 {
			clients.Go(func() {
				header := http.Header{"Content-Type": {wire.TypeOperation}}
				if _, err := f.exchange(http.MethodPost, wire.PathOperations, []byte("no operation"), header); err != nil {
					t.Error(err)
				}
			})
		}
		synctest.Wait()
		if got := announced.Load(); got != 3 {
			t.Errorf("%d writes are announced while 3 wait for their check", got)
		}

		for range cap(f.writes.parseTokens) {
			<-f.writes.parseTokens
		}
		clients.Wait()
		if got := announced.Load(); got != 0 {
			t.Errorf("%d writes are announced after all were answered", got)
		}
	})
}

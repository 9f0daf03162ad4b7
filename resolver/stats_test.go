package resolver

import (
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/rogue"
	"github.com/dcann/dcann/resolver/internal/transport"
)

func TestStatsReportHedgeCountsAndBreakerState(t *testing.T) {
	atDistance(t, func(d *distant) {
		want := func(when string, want CountryStats) {
			d.Helper()
			if got := d.resolver.Stats()[rogue.DefaultCountry]; got != want {
				d.Errorf("%s: got %+v, want %+v", when, got, want)
			}
		}

		d.nodes = []string{"http://silent", "http://node"}
		d.options.Silence = 2200 * time.Millisecond
		d.restart()
		d.mustResolve(d.Vault)
		want("after a lookup beside a silent node", CountryStats{Copies: 1, Attempts: 1})

		d.serve("node", respondWith("text/html", "down"))
		d.serve("silent", respondWith("text/html", "down"))
		for i := range transport.BreakerThreshold {
			d.wantError(unknownID("xz", i), Unreachable, "")
		}
		want("in an outage", CountryStats{Copies: 1, Attempts: 1, Breaker: BreakerOpen})

		time.Sleep(transport.MinBackoff)
		want("after the pause", CountryStats{Copies: 1, Attempts: 1, Breaker: BreakerHalfOpen})
	})
}

package api

import (
	"fmt"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/lookup"
	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// createFrom creates a passport from the given client address, and reports whether the limit allowed it. It sends the operation
// twice, to check that a duplicate does not count towards the limit.
func (f *fixture) createFrom(address string) bool {
	key := testkit.Key()
	p := &party{f: f, rotation: []jws.PrivateKey{key}}
	p.record = registry.Record{Kind: registry.Passport, Rotation: []jws.Multikey{key.Public().Multikey()}, Strands: registry.PadStrands(nil)}
	op := p.sign(nil).Bytes()

	first := f.post(wire.PathOperations, wire.TypeOperation, op, "X-Forwarded-For", address)
	if first.StatusCode != http.StatusCreated {
		first.problem(f, registry.Quota)
		return false
	}
	f.post(wire.PathOperations, wire.TypeOperation, op, "X-Forwarded-For", address).want(f, http.StatusOK)
	return true
}

func TestCreationLimitCanBeSetPerNetwork(t *testing.T) {
	t.Parallel()
	testkit.RunInVirtualTime(t, func(t *testing.T) {
		f := newFixture(t, fixtureOptions{api: func(c *Config) {
			c.TrustedProxies = []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}
			c.CreationsPerHour = 2
			c.CreationsByNetwork = []lookup.NetworkCreationLimit{
				{Network: netip.MustParsePrefix("192.0.2.0/24"), PerHour: 4},
				{Network: netip.MustParsePrefix("192.0.2.128/25"), PerHour: 1},
				{Network: netip.MustParsePrefix("2001:db8:1::/48"), PerHour: 3},
				{Network: netip.MustParsePrefix("2001:db8:1::7/128"), PerHour: -1},
			}
		}})

		for _, step := range []struct {
			address string
			want    int
		}{
			{"192.0.2.200", 1},
			{"192.0.2.1", 4},
			{"192.0.2.2", 0},
			{"198.51.100.1", 2},
			{"2001:db8:1::7", 5},
			{"2001:db8:1::8", 3},
			{"2001:db8:1:9::1", 0},
			{"2001:db8:2::1", 2},
		} {
			created := 0
			for created < 5 && f.createFrom(step.address) {
				created++
			}
			if created != step.want {
				t.Errorf("%s has created %d of 5 records, want %d", step.address, created, step.want)
			}
		}

		f.createFrom("198.51.100.2") // stays within its limit
		const want = "{Requests:[] Creations:[198.51.100.1/32 2001:db8:2::/64] Networks:[2001:db8:1::/48 192.0.2.128/25 192.0.2.0/24]}"
		if got := fmt.Sprintf("%+v", f.LimitReport()); got != want {
			t.Errorf("at their limits:\ngot  %s\nwant %s", got, want)
		}
		if later := f.Limits.Creations.ClientsAtLimit(time.Now().Add(time.Hour)); len(later) > 0 {
			t.Errorf("an hour later, %v are still at their limits", later)
		}

		f.get(wire.PathLimits).want(t, http.StatusNotFound)
		if text := f.log.String() + string(f.get(wire.PathMetrics).body); strings.Contains(text, "198.51.100") {
			t.Errorf("the log or the metrics name a client:\n%s", text)
		}
	})
}

package node

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/node/cluster"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/registry"
)

// The election timeout must be within its bounds. With a timeout of 4 s, a registry would elect a leader, but no node would
// become ready. To be ready, a node must be sure that its data is at most 5 s old.
func TestElectionTimeoutOutOfRangeIsRefused(t *testing.T) {
	t.Parallel()
	const minElectionTimeout = 50 * time.Millisecond
	configWith := func(d time.Duration) Config {
		return Config{
			Data: "d", Name: "n1", NodeListen: "127.0.0.1:7500", Nodes: []peerrpc.Peer{{Name: "n1", Address: "127.0.0.1:7500"}},
			NodeCert: "c", NodeKey: "k", NodeCA: "a", ElectionTimeout: d,
		}
	}

	// Zero selects the default. The bounds, 50 ms and 2.5 s, are valid themselves.
	for _, d := range []time.Duration{0, minElectionTimeout, maxElectionTimeout} {
		if err := configWith(d).Validate(); err != nil {
			t.Errorf("election timeout %v: got %v, want nil", d, err)
		}
	}

	for _, tt := range []struct {
		d    time.Duration
		want []string
	}{
		{minElectionTimeout - 1, []string{"'election-timeout' is 49.999999ms", "at least 50ms"}},
		{maxElectionTimeout + 1, []string{"election-timeout is 2.500000001s", "at most 5s old", "expected at most 2.5s"}},
		{4 * time.Second, []string{"election-timeout is 4s", "at most 5s old", "expected at most 2.5s"}},
	} {
		err := configWith(tt.d).Validate()
		if !errors.Is(err, registry.Invalid) {
			t.Fatalf("%v: got %v, want kind invalid", tt.d, err)
		}
		for _, part := range tt.want {
			if !strings.Contains(err.Error(), part) {
				t.Errorf("%q does not name %q", err, part)
			}
		}
	}
}

func TestMaxElectionTimeoutMatchesMaxLeaderLease(t *testing.T) {
	t.Parallel()
	c := Config{ElectionTimeout: maxElectionTimeout}
	if lease := c.cluster(nil).LeaseTimeout; lease != cluster.MaxLeaseTimeout {
		t.Errorf("the lease is %v, want %v", lease, cluster.MaxLeaseTimeout)
	}
}

package operatorcmd

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

func TestStoppingNodesMustLeaveHealthyMajority(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		without   string
		change    func(n3 *wire.NodeStatus)
		want      string // a substring of the remaining voters' names, or of the error
		retryable bool
	}{
		"the leader":         {"n1", func(*wire.NodeStatus) {}, "n2+n3", false},
		"the unhealthy node": {"n3", func(n *wire.NodeStatus) { n.Healthy = false }, "n1+n2", false},
		"a replica":          {"r1", func(n *wire.NodeStatus) { n.Healthy = false }, "n1+n2", false},
		"voter and replica":  {"n1 r1", func(*wire.NodeStatus) {}, "n2+n3", false},
		"a majority":         {"n1 n2", func(*wire.NodeStatus) {}, "needs 2 of its 3", false},
		"one is no member":   {"n9 n1", func(*wire.NodeStatus) {}, "no member", false},
		"no member":          {"n9", func(*wire.NodeStatus) {}, "no member", false},
		"another unhealthy":  {"n2", func(n *wire.NodeStatus) { n.Healthy = false }, "n3 is not healthy", true},
		"another differs":    {"n2", func(n *wire.NodeStatus) { n.Differs = true }, "n3 is not healthy", true},
		"another cut off":    {"n2", func(n *wire.NodeStatus) { n.Unreachable = "refused" }, "n3 is unreachable", true},
		"another joining":    {"n2", func(n *wire.NodeStatus) { n.Voter = false }, "n3 has no vote", true},
		"another just gone":  {"n2", func(n *wire.NodeStatus) { *n.Heard = 1500 }, errOldReports.Error(), false},
		"two voters":         {"n2", func(n *wire.NodeStatus) { *n = wire.NodeStatus{Replica: true} }, "needs 3 voters", false},
	} {
		t.Run(name, func(t *testing.T) {
			o := wire.Overview{Node: "n1", Leader: "n1"}
			for _, member := range []string{"n1", "n2", "n3", "r1"} {
				replica := member == "r1"
				o.Nodes = append(o.Nodes, wire.NodeStatus{Name: member, Voter: !replica, Replica: replica, Healthy: true, Heard: new(int64)})
			}
			test.change(&o.Nodes[2])

			remaining, err := majorityWithout(o, strings.Fields(test.without), time.Second)
			got := strings.Join(remaining, "+")
			if err != nil {
				got = err.Error()
			}
			if !strings.Contains(got, test.want) || errors.Is(err, registry.Unavailable) != test.retryable {
				t.Errorf("got %q, want %q, retryable: %t", got, test.want, test.retryable)
			}
		})
	}
}

func TestVoterWithExpiredCertificateIsExcludedFromMajority(t *testing.T) {
	t.Parallel()
	o := wire.Overview{Node: "n1", Leader: "n1", Certificates: map[string]wire.NodeCertificate{ // n1 runs an older release
		"n2": {Expires: time.Now().Add(time.Hour).Format(time.RFC3339)},
		"n3": {Expires: time.Now().Add(-time.Minute).Format(time.RFC3339)},
	}}
	for _, member := range []string{"n1", "n2", "n3"} {
		o.Nodes = append(o.Nodes, wire.NodeStatus{Name: member, Voter: true, Healthy: true, Heard: new(int64)})
	}

	_, err := majorityWithout(o, []string{"n1"}, time.Second)
	if !errors.Is(err, registry.Unavailable) || !strings.Contains(err.Error(), "n3's certificate has expired") {
		t.Errorf("without n1: got %v, want a refusal that names the certificate of n3", err)
	}
	if remaining, err := majorityWithout(o, []string{"n3"}, time.Second); len(remaining) != 2 {
		t.Errorf("without n3: got %v, %v, want n1 and n2", remaining, err)
	}
}

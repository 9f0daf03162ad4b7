package operatorcmd

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// clusterVersionFor picks the highest cluster version that all members support. It needs recent contact with each of them.
func TestUpgradeSelectsHighestCommonClusterVersion(t *testing.T) {
	t.Parallel()
	millis := func(d time.Duration) *int64 {
		n := d.Milliseconds()
		return &n
	}

	leader := wire.NodeStatus{Name: "n1", Leader: true, MaxClusterVersion: 3, Version: "v3"}
	for name, test := range map[string]struct {
		overview wire.Overview
		want     uint32
		wantText string // a substring of the "limit" result or of the error
		fails    bool
	}{
		"all members upgraded": {
			overview: wire.Overview{Leader: "n1", ClusterVersion: 1, Nodes: []wire.NodeStatus{
				leader,
				{Name: "n2", MaxClusterVersion: 3, Heard: millis(time.Second)},
			}},
			want:     3,
			wantText: "all members know no higher one",
		},
		"one member on an older release": {
			overview: wire.Overview{Leader: "n1", ClusterVersion: 1, Nodes: []wire.NodeStatus{
				leader,
				{Name: "n2", MaxClusterVersion: 2, Version: "v2", Heard: millis(0)},
			}},
			want:     2,
			wantText: "cluster version 3 waits for a newer release on n2 (release v2)",
		},
		"never lowered": {
			overview: wire.Overview{Leader: "n1", ClusterVersion: 3, Nodes: []wire.NodeStatus{
				leader,
				{Name: "n2", MaxClusterVersion: 2, Heard: millis(0)},
			}},
			want:     3,
			wantText: "n2",
		},
		"member never contacted": {
			overview: wire.Overview{Leader: "n1", ClusterVersion: 1, Nodes: []wire.NodeStatus{
				leader,
				{Name: "n2", MaxClusterVersion: 3},
			}},
			wantText: "not heard from lately: n2",
			fails:    true,
		},
		"member down for an hour": {
			overview: wire.Overview{Leader: "n1", ClusterVersion: 1, Nodes: []wire.NodeStatus{
				leader,
				{Name: "n2", MaxClusterVersion: 3, Heard: millis(time.Hour)},
			}},
			wantText: "remove --config FILE n2",
			fails:    true,
		},
		"member down for seconds": {
			overview: wire.Overview{Leader: "n1", ClusterVersion: 3, Nodes: []wire.NodeStatus{
				leader,
				{Name: "n2", MaxClusterVersion: 3, Heard: millis(5 * time.Second)},
				{Name: "n3", MaxClusterVersion: 3},
			}},
			wantText: "not heard from lately: n2, n3",
			fails:    true,
		},
		"member reports no version": {
			overview: wire.Overview{Leader: "n1", ClusterVersion: 1, Nodes: []wire.NodeStatus{
				leader,
				{Name: "n2", Heard: millis(0)},
			}},
			wantText: "not heard from lately: n2",
			fails:    true,
		},
		"no leader": {
			overview: wire.Overview{Node: "n2", ClusterVersion: 1, Nodes: []wire.NodeStatus{
				{Name: "n2", MaxClusterVersion: 3},
			}},
			wantText: "node n2 knows of no leader",
			fails:    true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got, limit, err := clusterVersionFor(test.overview)
			if test.fails {
				if !errors.Is(err, registry.Unavailable) || !strings.Contains(err.Error(), test.wantText) {
					t.Fatalf("%v: expected Unavailable that says %q", err, test.wantText)
				}
				return
			}
			if err != nil || got != test.want || !strings.Contains(limit, test.wantText) {
				t.Fatalf("cluster version %d, %q, %v: expected %d, %q", got, limit, err, test.want, test.wantText)
			}
		})
	}
}

package membership

import (
	"errors"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/cluster/internal/report"
	"github.com/dcann/dcann/node/state"
	"github.com/dcann/dcann/registry"
)

// The level is the version of the state's format. It may be raised only if every member, even a nonvoter, has recently
// reported that it supports the new one. For state.VersionWithLog, each node must also have nearly built its Merkle log: at
// most maxUnlogged writes may be missing from it.
func TestCheckVersion(t *testing.T) {
	t.Parallel()
	const clusterVersion = state.VersionWithLog
	now := time.Now()
	members := raft.Configuration{Servers: []raft.Server{{ID: "leader"}, {ID: "other", Suffrage: raft.Nonvoter}}}

	// reported returns the other member's report: its highest level, its missing writes, and the report's age.
	reported := func(maxClusterVersion uint32, unlogged uint64, age time.Duration) map[string]report.Received {
		r := report.Report{MaxClusterVersion: maxClusterVersion, Unlogged: unlogged}
		return map[string]report.Received{"other": {Report: r, At: now.Add(-age)}}
	}

	for _, tt := range []struct {
		name           string
		clusterVersion uint32
		ownUnlogged    uint64
		reports        map[string]report.Received
		want           error
	}{
		{
			name:           "at every limit",
			clusterVersion: clusterVersion, ownUnlogged: maxUnlogged, reports: reported(clusterVersion, maxUnlogged, report.MaxAge), want: nil,
		},
		{name: "no report", clusterVersion: clusterVersion, want: registry.Conflict},
		{name: "an old report", clusterVersion: clusterVersion, reports: reported(clusterVersion, 0, report.MaxAge+1), want: registry.Conflict},
		{name: "an older release", clusterVersion: clusterVersion, reports: reported(clusterVersion-1, 0, 0), want: registry.Conflict},
		{
			name:           "the leader is building its log",
			clusterVersion: clusterVersion, ownUnlogged: maxUnlogged + 1, reports: reported(clusterVersion, 0, 0), want: registry.Unavailable,
		},
		{name: "the member is building its log", clusterVersion: clusterVersion, reports: reported(clusterVersion, maxUnlogged+1, 0), want: registry.Unavailable},
		{
			name:           "a level without the log",
			clusterVersion: clusterVersion - 1, ownUnlogged: maxUnlogged + 1, reports: reported(clusterVersion, maxUnlogged+1, 0), want: nil,
		},
	} {
		if err := CheckClusterVersion(tt.clusterVersion, "leader", tt.ownUnlogged, members, tt.reports, now); !errors.Is(err, tt.want) {
			t.Errorf("%s: got %v, want %v", tt.name, err, tt.want)
		}
	}
}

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

// The cluster version may be raised only if every member, even a nonvoter, has recently reported that it supports the new
// version. For state.VersionWithLog, each node must also have nearly built the log's Merkle tree: at most maxUnlogged entries may
// be missing.
func TestClusterVersionCannotRiseUntilAllMembersAreReady(t *testing.T) {
	t.Parallel()
	const version = state.VersionWithLog
	now := time.Now()
	members := raft.Configuration{Servers: []raft.Server{{ID: "leader"}, {ID: "other", Suffrage: raft.Nonvoter}}}

	// This helper builds the other member's status report.
	reported := func(maxClusterVersion uint32, unlogged uint64, age time.Duration) map[string]report.ReceivedReport {
		r := report.Report{MaxClusterVersion: maxClusterVersion, UnloggedEntries: unlogged}
		return map[string]report.ReceivedReport{"other": {Report: r, At: now.Add(-age)}}
	}

	for _, tt := range []struct {
		name        string
		version     uint32
		ownUnlogged uint64
		reports     map[string]report.ReceivedReport
		want        error
	}{
		{
			name:    "at every limit",
			version: version, ownUnlogged: maxUnlogged, reports: reported(version, maxUnlogged, report.MaxAge), want: nil,
		},
		{name: "no report", version: version, want: registry.Conflict},
		{name: "an old report", version: version, reports: reported(version, 0, report.MaxAge+1), want: registry.Conflict},
		{name: "an older release", version: version, reports: reported(version-1, 0, 0), want: registry.Conflict},
		{
			name:    "the leader is building its log",
			version: version, ownUnlogged: maxUnlogged + 1, reports: reported(version, 0, 0), want: registry.Unavailable,
		},
		{
			name:    "the member is building its log",
			version: version, reports: reported(version, maxUnlogged+1, 0), want: registry.Unavailable,
		},
		{
			name:    "a cluster version without the log",
			version: version - 1, ownUnlogged: maxUnlogged + 1, reports: reported(version, maxUnlogged+1, 0), want: nil,
		},
	} {
		if err := CheckClusterVersionUpgrade(tt.version, "leader", tt.ownUnlogged, members, tt.reports, now); !errors.Is(err, tt.want) {
			t.Errorf("%s: got %v, want %v", tt.name, err, tt.want)
		}
	}
}

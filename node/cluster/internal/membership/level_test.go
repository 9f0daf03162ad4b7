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
// reported that it supports the new one. For state.LogLevel, each node must also have nearly built its Merkle log: at
// most maxUnlogged writes may be missing from it.
func TestCheckLevel(t *testing.T) {
	t.Parallel()
	const level = state.LogLevel
	now := time.Now()
	members := raft.Configuration{Servers: []raft.Server{{ID: "leader"}, {ID: "other", Suffrage: raft.Nonvoter}}}

	// reported returns the other member's report: its highest level, its missing writes, and the report's age.
	reported := func(maxLevel uint32, unlogged uint64, age time.Duration) map[string]report.Received {
		r := report.Report{MaxLevel: maxLevel, Unlogged: unlogged}
		return map[string]report.Received{"other": {Report: r, At: now.Add(-age)}}
	}

	for _, tt := range []struct {
		name        string
		level       uint32
		ownUnlogged uint64
		reports     map[string]report.Received
		want        error
	}{
		{
			name:  "at every limit",
			level: level, ownUnlogged: maxUnlogged, reports: reported(level, maxUnlogged, report.MaxAge), want: nil,
		},
		{name: "no report", level: level, want: registry.Conflict},
		{name: "an old report", level: level, reports: reported(level, 0, report.MaxAge+1), want: registry.Conflict},
		{name: "an older release", level: level, reports: reported(level-1, 0, 0), want: registry.Conflict},
		{
			name:  "the leader is building its log",
			level: level, ownUnlogged: maxUnlogged + 1, reports: reported(level, 0, 0), want: registry.Unavailable,
		},
		{name: "the member is building its log", level: level, reports: reported(level, maxUnlogged+1, 0), want: registry.Unavailable},
		{
			name:  "a level without the log",
			level: level - 1, ownUnlogged: maxUnlogged + 1, reports: reported(level, maxUnlogged+1, 0), want: nil,
		},
	} {
		if err := CheckLevel(tt.level, "leader", tt.ownUnlogged, members, tt.reports, now); !errors.Is(err, tt.want) {
			t.Errorf("%s: got %v, want %v", tt.name, err, tt.want)
		}
	}
}

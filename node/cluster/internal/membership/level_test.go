package membership

import (
	"errors"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/cluster/internal/report"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/state"
)

func TestCheckLevel(t *testing.T) {
	t.Parallel()
	const level = state.LogLevel
	now := time.Now()
	members := raft.Configuration{Servers: []raft.Server{{ID: "leader"}, {ID: "other", Suffrage: raft.Nonvoter}}}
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
		{"at every limit", level, maxUnlogged, reported(level, maxUnlogged, report.MaxAge), nil},
		{"no report", level, 0, nil, registry.Conflict},
		{"an old report", level, 0, reported(level, 0, report.MaxAge+1), registry.Conflict},
		{"an older release", level, 0, reported(level-1, 0, 0), registry.Conflict},
		{"the leader is building its log", level, maxUnlogged + 1, reported(level, 0, 0), registry.Unavailable},
		{"the member is building its log", level, 0, reported(level, maxUnlogged+1, 0), registry.Unavailable},
		{"a level without the log", level - 1, maxUnlogged + 1, reported(level, maxUnlogged+1, 0), nil},
	} {
		if err := CheckLevel(tt.level, "leader", tt.ownUnlogged, members, tt.reports, now); !errors.Is(err, tt.want) {
			t.Errorf("%s: %v: expected %v", tt.name, err, tt.want)
		}
	}
}

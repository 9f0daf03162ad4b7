package operatorcmd

import (
	"strings"
	"testing"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry/wire"
)

// Without a leader, n2 knows only its own state, so the other rows show "-". LAST is the term and index of its last entry.
func TestStatusShowsDashForUnknownValues(t *testing.T) {
	t.Parallel()
	now := int64(0)
	var out strings.Builder
	writeOverview(&out, wire.Overview{Node: "n2", Term: 7, ClusterVersion: 1, Nodes: []wire.NodeStatus{
		{Name: "n1", Address: "a:1", Voter: true},
		{Name: "n2", Address: "a:2", Voter: true, Heard: &now, Applied: 9, Last: 12, LastTerm: 6, Lag: 1,
			MaxClusterVersion: 1, Version: "v1"},
		{Name: "r1", Address: "a:3"},
	}})

	want := `no leader: node n2 is not in contact with a majority of the voters
NAME  ADDRESS  ROLE      LAST  APPLIED  LAG  CONTACT  MAX-CLUSTER-VERSION  VERSION  HEALTHY
n1    a:1      voter     -     -        -    -        -                    -        unknown
n2    a:2      voter     6/12  9        1    -        1                    v1       unknown
r1    a:3      nonvoter  -     -        -    -        -                    -        unknown
`
	if out.String() != want {
		t.Errorf("status is\n%s\nexpected\n%s", &out, want)
	}
}

// With a leader, the status omits the term, which can be a random 19-digit number, and shows a dash for an empty address. If a
// node has been down since before the election, its last contact is "none", because the leader cannot know when it was last up.
func TestStatusOmitsRaftTermIfClusterHasLeader(t *testing.T) {
	t.Parallel()
	now := int64(0)
	var out strings.Builder
	writeOverview(&out, wire.Overview{Node: "n1", Leader: "n1", Term: 1 << 62, Commit: 9, ClusterVersion: 1, Nodes: []wire.NodeStatus{
		{Name: "n1", Voter: true, Leader: true, Heard: &now, Applied: 9, Last: 9, LastTerm: 1 << 62,
			MaxClusterVersion: 1, Version: "v1", Healthy: true},
		{Name: "n2", Address: "a:2", Voter: true},
	}})

	want := `leader: n1, commit index: 9, cluster version: 1
NAME  ADDRESS  ROLE    LAST  APPLIED  LAG  CONTACT  MAX-CLUSTER-VERSION  VERSION  HEALTHY
n1    -        leader  9     9        0    -        1                    v1       yes
n2    a:2      voter   -     -        -    none     -                    -        no
`
	if out.String() != want {
		t.Errorf("status is\n%s\nexpected\n%s", &out, want)
	}
}

func TestStatusVersionCombinesReleaseAndBuild(t *testing.T) {
	t.Parallel()
	for want, n := range map[string]wire.NodeStatus{
		"v0.22.0":      {Version: "v0.22.0", Release: "0.22.0"},
		"0.22.0+devel": {Version: "devel", Release: "0.22.0"},
		"0.22.0":       {Release: "0.22.0"}, // without a leader, only the member's release is known
		"devel":        {Version: "devel"},  // an older release reports only its build
		"":             {},
	} {
		if got := version(n); got != want {
			t.Errorf("%+v is shown as %q, want %q", n, got, want)
		}
	}
}

// Only the leader, n1, signs checkpoints. A node that cannot sign therefore stops proofs only if it is the leader.
func TestStatusWarnsIfLeaderCannotSign(t *testing.T) {
	t.Parallel()
	unhealthy := map[string][]wire.HealthFault{"n1": {{Ability: wire.AbilitySign}}, "n2": {{Ability: wire.AbilityStore}}}
	for leader, stopped := range map[string]bool{"n1": true, "n2": false, "n3": false} {
		var out strings.Builder
		writeOverview(&out, wire.Overview{Leader: leader, HealthFaults: unhealthy})
		if strings.Contains(out.String(), "proofs of new writes have stopped") != stopped {
			t.Errorf("leader %s: status is\n%s\nexpected that proofs have stopped: %v", leader, &out, stopped)
		}
	}
}

// Each case modifies a healthy cluster of two voters and a replica. The case gives the expected exit code of "cluster status
// --check", and the expected number of voters from votersOf. Zero voters means that votersOf must fail.
func TestStatusCheckExitCodeReflectsClusterHealth(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		change       func(*wire.Overview)
		code, voters int
	}{
		"healthy":       {func(*wire.Overview) {}, program.ExitOK, 2},
		"warning":       {func(o *wire.Overview) { o.Warnings[0] = "stale" }, program.ExitRefused, 2},
		"unhealthy":     {func(o *wire.Overview) { o.Nodes[1].Healthy = false }, program.ExitRefused, 2},
		"differs":       {func(o *wire.Overview) { o.Nodes[1].Differs = true }, program.ExitRefused, 2},
		"unreachable":   {func(o *wire.Overview) { o.Nodes[2].Unreachable = "refused" }, program.ExitRefused, 2},
		"joining":       {func(o *wire.Overview) { o.Nodes[2].Replica = false }, program.ExitOK, 0},
		"no leader":     {func(o *wire.Overview) { o.Leader = "" }, program.ExitUnavailable, 0},
		"silent leader": {func(o *wire.Overview) { o.Node = "n2" }, program.ExitUnavailable, 0},
		"removed":       {func(o *wire.Overview) { o.Removed = true }, program.ExitUnavailable, 0},
	} {
		o := wire.Overview{Node: "n1", Leader: "n1", Warnings: []string{"alone"}, NoWitness: "alone", Notes: []string{"a note"}}
		o.Nodes = []wire.NodeStatus{
			{Name: "n1", Voter: true, Healthy: true},
			{Name: "n2", Voter: true, Healthy: true},
			{Name: "r1", Replica: true, Healthy: true, Heard: new(int64)},
		}
		tt.change(&o)

		if err := checkOverview(o); program.ExitCode(err) != tt.code {
			t.Errorf("%s: %v: expected exit code %d", name, err, tt.code)
		}
		if voters, err := votersOf(o); len(voters) != tt.voters || (err != nil) != (tt.voters == 0) {
			t.Errorf("%s: the voters are %v, %v: expected %d", name, voters, err, tt.voters)
		}
	}
}

package membership

import (
	"errors"
	"testing"

	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
)

// Only voters decide which registry a node's data belong to. Replicas with another registry's data are ignored, however many
// there are.
func TestStartupCheckIgnoresReplicasOfAnotherRegistry(t *testing.T) {
	t.Parallel()
	own := []byte("this registry")
	replies := []startup.PollResult{
		{Peer: peerrpc.Peer{Name: "r1"}, Hello: startup.HelloReply{RegistryID: []byte("another")}},
		{Peer: peerrpc.Peer{Name: "r2"}, Hello: startup.HelloReply{RegistryID: own}},
	}

	check := StartupCheck{Settings: Settings{Name: "n1", Event: func(event.Kind, string, ...any) {}}}
	left, err := check.dropForeign(replies, own, []string{"n1"}) // n1 is the only voter
	if err != nil || len(left) != 1 || left[0].Peer.Name != "r2" {
		t.Errorf("got %+v, %v, want r2 alone", left, err)
	}
}

// A starting node needs replies from a majority of the voters, itself included. n1 knows of three voters, so it needs a reply
// from one other voter with intact data. If that reply carries a newer configuration (one with a higher index), n1 needs a
// majority of the voters in that configuration.
func TestStartupNeedsRepliesFromMajority(t *testing.T) {
	t.Parallel()
	const ownConfigIndex = 5
	five := []peerrpc.Peer{{Name: "n1"}, {Name: "n2"}, {Name: "n3"}, {Name: "n4"}, {Name: "n5"}}

	for _, tt := range []struct {
		name  string
		from  string
		hello startup.HelloReply
		err   error
		want  bool
	}{
		{name: "a voter with data", from: "n2", hello: startup.HelloReply{HasRun: true}, want: true},
		{name: "a voter with the founding entry", from: "n2", hello: startup.HelloReply{HasData: true}, want: true},
		{name: "a voter without data", from: "n2", hello: startup.HelloReply{}, want: false},
		{name: "a voter that was rolled back", from: "n2", hello: startup.HelloReply{HasRun: true, RolledBack: true}, want: false},
		{name: "a failed call", from: "n2", hello: startup.HelloReply{HasRun: true}, err: errors.New("timeout"), want: false},
		{name: "a nonvoter", from: "replica", hello: startup.HelloReply{HasRun: true}, want: false},
		{
			name: "the cluster has grown",
			from: "n2", hello: startup.HelloReply{HasRun: true, ConfigurationIndex: ownConfigIndex + 1, Voters: five}, want: false,
		},
		{
			name: "the cluster was larger before",
			from: "n2", hello: startup.HelloReply{HasRun: true, ConfigurationIndex: ownConfigIndex - 1, Voters: five}, want: true,
		},
	} {
		answers := []startup.PollResult{{Peer: peerrpc.Peer{Name: tt.from}, Hello: tt.hello, Err: tt.err}}
		voters := latestVoters([]string{"n1", "n2", "n3"}, ownConfigIndex, answers)
		if got := majorityAnswered("n1", voters, answers); got != tt.want {
			t.Errorf("%s: majorityAnswered = %t, want %t", tt.name, got, tt.want)
		}
	}
}

package membership

import (
	"errors"
	"testing"

	"github.com/dcann/dcann/node/begin"
	"github.com/dcann/dcann/node/calls"
)

// Only voters decide which registry a node's data belong to. Replicas with the data of another registry are left out,
// however many there are.
func TestReplicasOfAnotherRegistryDoNotCount(t *testing.T) {
	t.Parallel()
	own := []byte("this registry")
	replies := []begin.Answer{
		{Peer: calls.Peer{Name: "r1"}, Hello: begin.HelloReply{Registry: []byte("another")}},
		{Peer: calls.Peer{Name: "r2"}, Hello: begin.HelloReply{Registry: own}},
	}

	check := StartupCheck{Settings: Settings{Name: "n1", OnChange: func(string) {}}}
	if left, err := check.dropForeign(replies, own, []string{"n1"}); err != nil || len(left) != 1 || left[0].Peer.Name != "r2" {
		t.Errorf("%+v, %v: expected r2 alone", left, err)
	}
}

func TestMajorityAnswered(t *testing.T) {
	t.Parallel()
	const ownConfigIndex = 5
	five := []calls.Peer{{Name: "n1"}, {Name: "n2"}, {Name: "n3"}, {Name: "n4"}, {Name: "n5"}}

	for _, tt := range []struct {
		name  string
		from  string
		hello begin.HelloReply
		err   error
		want  bool
	}{
		{"a voter with data", "n2", begin.HelloReply{Begun: true}, nil, true},
		{"a voter with the founding entry", "n2", begin.HelloReply{Founded: true}, nil, true},
		{"a voter without data", "n2", begin.HelloReply{}, nil, false},
		{"a voter that was rolled back", "n2", begin.HelloReply{Begun: true, Forgot: true}, nil, false},
		{"a failed call", "n2", begin.HelloReply{Begun: true}, errors.New("timeout"), false},
		{"a nonvoter", "replica", begin.HelloReply{Begun: true}, nil, false},
		{"the cluster has grown", "n2", begin.HelloReply{Begun: true, Changed: ownConfigIndex + 1, Voters: five}, nil, false},
		{"the cluster was larger before", "n2", begin.HelloReply{Begun: true, Changed: ownConfigIndex - 1, Voters: five}, nil, true},
	} {
		answers := []begin.Answer{{Peer: calls.Peer{Name: tt.from}, Hello: tt.hello, Err: tt.err}}
		voters := latestVoters([]string{"n1", "n2", "n3"}, ownConfigIndex, answers)
		if got := majorityAnswered("n1", voters, answers); got != tt.want {
			t.Errorf("%s: a majority has answered: %t", tt.name, got)
		}
	}
}

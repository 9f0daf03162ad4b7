package membership

import (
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

	check := StartupCheck{Name: "n1", OnChange: func(string) {}}
	if left, err := check.dropForeign(replies, own, []string{"n1"}); err != nil || len(left) != 1 || left[0].Peer.Name != "r2" {
		t.Errorf("%+v, %v: expected r2 alone", left, err)
	}
}

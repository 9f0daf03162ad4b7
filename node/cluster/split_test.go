package cluster

import (
	"context"
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/peerrpc"
	"github.com/dcann/dcann/node/startup"
)

func TestSplitBrainIsReportedOnBothSides(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f, _ := recoveredTooSoon(t)
		for _, name := range []string{"n1", "n2", "n3"} {
			testkit.Eventually(t, name+" reports the split, and stays ready", func() bool {
				n := f.server(name).node()
				return n != nil && n.CheckReady() == nil && strings.Contains(n.SplitBrainWarning(), "n1 was recovered without")
			})
		}

		oldSide := f.server("n2").node().WasDroppedByRecovery() || f.server("n3").node().WasDroppedByRecovery()
		if recovered := f.server("n1").node().WasDroppedByRecovery(); recovered || !oldSide {
			t.Errorf("LeftBehind: got %t on the recovered side and %t on the old side, want false and true", recovered, oldSide)
		}

		f.server("n2").halt()
		f.server("n3").halt()
		n1 := f.server("n1").node()
		testkit.Eventually(t, "the warning ends", func() bool { return n1.SplitBrainWarning() == "" })

		for sender, test := range map[string]struct {
			hello startup.HelloRequest
			split bool
		}{
			"a node that was reset":       {startup.HelloRequest{}, false},
			"a node that has rejoined":    {startup.HelloRequest{HasRun: true, Term: n1.Status().Term}, false},
			"a node with an unknown term": {startup.HelloRequest{HasRun: true}, false},
			"a node that was left behind": {startup.HelloRequest{HasRun: true, Term: 2}, true},
		} {
			if got := n1.others.DetectSplitBrain("n2", test.hello); got != test.split {
				t.Errorf("a hello from %s shows a split: got %t, want %t", sender, got, test.split)
			}
		}

	})
}

func TestClusterDetailsAreHiddenFromFormerMember(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 1, nil)
		f.createPassports("n1", 1)
		n1 := f.server("n1").node()
		record, err := peerrpc.Encode(startup.RecoveryRecord{Index: 1, Term: 2, FormerMembers: []string{"n9"}})
		if err := errors.Join(err, n1.data.Log.Set([]byte("dcann-recovered"), record)); err != nil {
			t.Fatal(err)
		}

		reply, err := n1.handleHello("n9", startup.HelloRequest{HasRun: true, Term: 1})
		if err != nil || !reflect.DeepEqual(reply, startup.HelloReply{LeftBehind: true}) {
			t.Errorf("with old data: got %+v and %v, want only LeftBehind", reply, err)
		}
		for _, hello := range []startup.HelloRequest{{}, {HasRun: true}, {HasRun: true, Term: 2}} {
			if _, err := n1.handleHello("n9", hello); !errors.Is(err, peerrpc.ErrCallerNotMember) {
				t.Errorf("%+v: got %v, want a rejection", hello, err)
			}
		}
		if n1.mayCall("n9", peerrpc.MethodAdmit) {
			t.Error("the former member may ask for admission")
		}
	})
}

func TestRemovedNodeCannotTriggerSplitBrainWarning(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f := startCluster(t, 3, nil)
		n1 := f.makeLeader("n1")
		n1.mustRemove(t, "n3")
		testkit.Eventually(t, "n1 has caught up", func() bool { return !n1.others.TrustsHelloReply("n3") })
		f.replaceByStub("n3", func(context.Context, string, string, []byte) ([]byte, error) {
			return peerrpc.EncodeReply(startup.HelloReply{LeftBehind: true}, nil)
		})

		answer := n1.others.SendHello(t.Context(), peerrpc.Peer{Name: "n3"}, true)
		if !answer.Hello.LeftBehind || answer.Err == nil {
			t.Errorf("got %+v, want the claim, and an error for the missing status", answer)
		}
		if got := n1.SplitBrainWarning(); got != "" {
			t.Errorf("got the warning %q, want none", got)
		}
	})
}

package cluster

import (
	"strings"
	"testing"

	"github.com/dcann/dcann/internal/testkit"
	"github.com/dcann/dcann/node/begin"
)

func TestSplitIsReportedOnBothSidesUntilOneStops(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		f, _ := recoveredTooSoon(t)
		for _, name := range []string{"n1", "n2", "n3"} {
			testkit.Eventually(t, name+" reports the split, and stays ready", func() bool {
				n := f.server(name).node()
				return n != nil && n.Ready() == nil && strings.Contains(n.SplitWarning(), "n1 was recovered without")
			})
		}

		f.server("n2").halt()
		f.server("n3").halt()
		n1 := f.server("n1").node()
		testkit.Eventually(t, "the warning ends", func() bool { return n1.SplitWarning() == "" })

		for sender, test := range map[string]struct {
			hello begin.HelloRequest
			split bool
		}{
			"a node that was reset":          {begin.HelloRequest{}, false},
			"a node that has rejoined":       {begin.HelloRequest{Begun: true, Term: n1.Status().Term}, false},
			"an older release with old data": {begin.HelloRequest{Begun: true}, true},
		} {
			if got := n1.others.DetectSplit("n2", test.hello); got != test.split {
				t.Errorf("a hello from %s shows a split: got %t, want %t", sender, got, test.split)
			}
		}
	})
}

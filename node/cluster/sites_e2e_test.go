//go:build e2e

package cluster

import (
	"testing"
	"time"
)

// Five voters are spread over three sites as in docs/operating.md, and each site in turn is down for eleven minutes of virtual
// time. The runbook suite tests the commands in that document.
func TestFiveVotersSurviveLongOutageOfEachSite(t *testing.T) {
	t.Parallel()
	bubbleWithin(t, time.Hour, func(t *testing.T) {
		f := startCluster(t, 5, longTimeouts)

		sites := [][]string{{"n1", "n2"}, {"n3", "n4"}, {"n5"}}
		for i, site := range sites {
			for _, name := range site {
				f.server(name).halt()
			}
			time.Sleep(11 * time.Minute)
			nextSite := sites[(i+1)%len(sites)]
			f.createPassports(nextSite[0], 2)

			for _, name := range site {
				f.server(name).start()
			}
			f.waitSettled()
		}
	})
}

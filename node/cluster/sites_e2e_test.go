//go:build e2e

package cluster

import (
	"testing"
	"time"
)

// Five voters are placed as in docs/operating.md. In virtual time, each site is down for longer than the default of
// RemoveDeadAfter. The suite runbook runs the page's commands.
func TestFiveVotersSurviveLongOutageOfEachSite(t *testing.T) {
	t.Parallel()
	bubbleWithin(t, time.Hour, func(t *testing.T) {
		f := startCluster(t, 5, func(name string, c *Config) {
			longTimeouts(name, c)
			c.RemoveDeadAfter = -time.Second
		})

		sites := [][]string{{"n1", "n2"}, {"n3", "n4"}, {"n5"}}
		for i, site := range sites {
			for _, name := range site {
				f.server(name).halt()
			}
			time.Sleep(DefaultRemoveDeadAfter + time.Minute)
			nextSite := sites[(i+1)%len(sites)]
			f.createPassports(nextSite[0], 2)

			for _, name := range site {
				f.server(name).start()
			}
			f.waitSettled()
		}
	})
}

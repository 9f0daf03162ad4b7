//go:build e2e && linux

package runbook

import (
	"regexp"
	"strings"
	"testing"
)

// procedureSites kills each of three data centres in turn, while a client writes. TestFiveVotersSurviveLongOutageOfEachSite in
// node/cluster covers outages of over ten minutes.
func procedureSites(t *testing.T) {
	all := []string{"n1", "n2", "n3", "n4", "n5"}
	d := newWorkspace(t)
	d.boot(all...)

	g := d.section("Spanning data centres")
	g.run("dcann cluster init")
	founding := d.section("Founding a registry").with("n1 n2 n3", strings.Join(all, " "))
	founding.next("dcann cluster init")
	founding.all()
	if out := d.mustRun(dcannOn("n5", "config check --show")); !regexp.MustCompile(`remove-dead-after +default +never`).MatchString(out) {
		t.Fatalf("a long outage would cost a site its votes:\n%s", out)
	}

	d.awaitHealthy("n5", 5)
	check := g.next("--without n1,n2")
	g.end()
	d.mustRun(check)
	d.expectRefusal(check+" --without n3", "needs 3 of its 5 voters")

	w := d.startWriter(all...)
	for _, site := range [][]string{all[:2], all[2:4], all[4:]} {
		d.kill(site...)
		w.awaitMore(5)
		d.start(site...)
		d.awaitHealthy("n5", 5)
	}
	d.expectRecords(w.end(), all...)
}

//go:build e2e && linux

package runbook

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// procedureClock follows the runbook's sections on wrong clocks. All nodes' clocks jump 9 minutes ahead, as with a bad time
// server. By mistake, the operator confirms one clock with "dcann cluster confirm-clock". The operator later restores the
// registry to a point before the jump. The wallet's operations are accepted throughout, because a wallet's clock may differ from
// the registry's by 10 minutes.
func procedureClock(t *testing.T) {
	d := newWorkspace(t, "chaos")
	file := filepath.Join(d.dir, "clock")
	d.env = append(d.env, "DCANN_CHAOS_CLOCK="+file)

	setClockOffset := func(seconds string) {
		t.Helper()
		if err := os.WriteFile(file, []byte(seconds), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	d.grow()
	d.section("Backing up before a change").all()
	w := d.startWriter("n1", "n2", "n3")
	before := w.end()
	d.expectRecords(before, "n2")
	until := time.Now().UTC().Add(time.Second).Format(time.RFC3339)

	// The clocks jump ahead, and the operator confirms the wrong time.
	setClockOffset("540")
	d.awaitUnready("it was set forward, by 9m0s", "n1", "n2", "n3")
	if got, err := d.metricValue("n1", "dcann_clock_doubted"); got != "1" {
		t.Errorf("dcann_clock_doubted is %s, %v, want 1", got, err)
	}

	g := d.section("A wrong clock")
	status := g.next("dcann cluster status")
	d.await("status says that three clocks are doubted", func() bool { return strings.Count(g.mustRun(status), "it was set forward") == 3 })
	if out := g.run("dcann cluster confirm-clock"); !strings.Contains(out, "on node n1, which takes that to be right from now on") {
		t.Errorf("confirm-clock does not say what it confirms:\n%s", out)
	}
	g.end()
	misdated := d.startWriter("n1").end()
	d.awaitHealthy("n1", 3) // the followers' clocks match the leader's, so they are trusted again
	d.backUpChanges("n2")

	// The clocks are corrected, so the registry's time is now ahead of them.
	setClockOffset("0")
	d.awaitUnready("it was set back, by 9m0s", "n1", "n2", "n3")
	g = d.section("Registry time that is ahead")

	// Disable retries: the check cannot complete until the clocks are confirmed.
	r := d.shell(g.next("dcann cluster check") + " --retry 0s")
	if out := r.Stdout; r.Code == 0 || strings.Count(out, "  create  subject ") != len(misdated) || !strings.Contains(out, "entries of the log are dated later") {
		t.Errorf("check ended with %d, and does not list %d entries that are dated too late:\n%s", r.Code, len(misdated), out)
	}

	// Restore to the moment before the jump.
	d.section("Restoring to an earlier time").with("n1", "n2", "2026-07-01T14:30:00Z", until).all()
	emptying := d.section("Empty the old servers")
	emptying.next("--rehearse") // skipped: the section above ran the test restore
	emptying.all()
	d.expectRefusal(dcannOn("n2", "restore --identity - < D/backup-key.txt"), "list its present voters in the setting 'node'")
	d.listVotersOffline()
	d.section("Restoring from directories").with("dcann restore", "dcann restore --until "+until).all()
	d.section("Start the nodes").all()
	d.awaitHealthy("n1", 3)
	if out := d.mustRun(dcannOn("n1", "cluster check")); !strings.Contains(out, "equal: ") || strings.Contains(out, "ahead") {
		t.Errorf("registry time is still ahead, or the nodes differ:\n%s", out)
	}
	g.end()
	d.expectRecords(before, "n1", "n2", "n3")
	d.expectRecords(d.startWriter("n1").end(), "n3")
}

// awaitUnready waits until each node's /readyz returns 503 with the given reason in its body.
func (d *workspace) awaitUnready(why string, nodes ...string) {
	d.t.Helper()
	for _, node := range nodes {
		d.await(node+" is not ready, since "+why, func() bool {
			res, err := http.Get(d.url(node) + "/readyz")
			if err != nil {
				return false
			}
			defer res.Body.Close()
			text, err := io.ReadAll(res.Body)
			return err == nil && res.StatusCode == http.StatusServiceUnavailable && strings.Contains(string(text), why)
		})
	}
}

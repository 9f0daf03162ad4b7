package clitest

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/dcann/dcann/internal/testkit/rogue"
)

// The keeper's server is rebuilt from an old copy of the zone, which lacks the board's last decision and the new root. The keeper
// must fetch both from the nodes.
func TestRebuiltKeeperFetchesNewerZoneFromNodes(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		e := newEmigrant(t, "xa")
		for _, old := range []string{"early", "late"} {
			rogue.Must(0, os.CopyFS(e.file(old), os.DirFS(e.file("zone"))))
		}
		e.runLine("zone propose --dir ./zone --member second=./next --threshold 2 --out ./1.json")
		for _, member := range []string{"board", "next"} {
			e.runLine("zone sign --dir ./zone --zone-root ./zone/1.root.json --key ./%s ./1.json", member)
		}
		e.runLine("zone publish --dir ./zone --key ./online ./1.json")
		time.Sleep(5 * time.Second) // let the node refresh the zone

		e.expectExit(2, "holds no certificate", e.words("zone keep --dir ./early --data ./early.data --key ./online --ca ./1.json")...)

		const warning = "no registry has served a root zone"
		var keeper backgroundCommand
		keep := func(dir string) (url string) {
			address := freeAddress(t)
			keeper = startCommand(t, nil, e.words("zone keep --dir ./%s --data ./%[1]s.data --key ./online --http %s", dir, address)...)
			e.runLine("health --retry 1m http://%s", address)
			return "http://" + address + "/zone"
		}
		hasDecision := func(url string) bool {
			return strings.Contains(e.runLine("zone verify --zone %s", url), "second")
		}
		if !hasDecision(keep("early")) {
			t.Error("the keeper is ready with an older zone than the node serves")
		}
		if strings.Contains(keeper.CapturedOutput(), warning) {
			t.Errorf("the keeper warns although the node has answered: %s", keeper.CapturedOutput())
		}

		// A keeper that starts while all nodes are down catches up later.
		e.nodes["xa"].SignalAndWait(os.Interrupt)
		late := keep("late")
		if hasDecision(late) {
			t.Fatal("the keeper has the decision although no node runs")
		}
		if !strings.Contains(keeper.CapturedOutput(), warning) {
			t.Errorf("the keeper does not warn that no node has answered: %s", keeper.CapturedOutput())
		}
		e.start("xa")
		time.Sleep(70 * time.Second)
		if !hasDecision(late) {
			t.Error("the keeper still serves the old zone, a minute after the node has returned")
		}
	})
}

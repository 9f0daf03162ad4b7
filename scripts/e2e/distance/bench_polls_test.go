//go:build e2e && linux

package distance_test

import (
	"fmt"
	"io"
	"net/http"
	"strconv"

	"github.com/dcann/dcann/registry/merkle"
	"github.com/dcann/dcann/registry/proof"
	"github.com/dcann/dcann/registry/wire"
)

const (
	followers           = 100
	checkpointsPerRound = 20 // five such rounds overflow a node's proof cache
)

// A polledNode holds one binary's polling measurements, with one value per checkpoint.
type polledNode struct {
	*bench
	sizes           []int64
	withProof, idle []float64 // the node's CPU time for one poll, in µs
}

// comparePolls measures the cost of followers' polls, alternating between the nodes of two binaries.
func comparePolls(ourWorld, theirWorld *bench) {
	ours, theirs := &polledNode{bench: ourWorld}, &polledNode{bench: theirWorld}
	for range 2 {
		ours.publish()
		theirs.publish()
	}
	for range ours.rounds * checkpointsPerRound {
		ours.measure()
		theirs.measure()
	}

	details := func(n *polledNode) string {
		return fmt.Sprintf("%.0f µs against %.0f µs", median(n.withProof), median(n.idle))
	}
	report(fmt.Sprintf("%d followers: processor time of a poll with a consistency proof, against an idle one", followers), "≤ 2",
		fmt.Sprintf("%.2f", medianRatio(ours.withProof, ours.idle)),
		fmt.Sprintf("%s; the other dcann: %.2f, %s", details(ours), medianRatio(theirs.withProof, theirs.idle), details(theirs)))
}

// publish appends a few entries to the log, and records the size of the new checkpoint.
func (n *polledNode) publish() {
	n.country.NewPeople(5, n.country.Vault)
	note, err := n.country.Site.Get(n.country.Nodes[0].URL + wire.PathCheckpoint)
	n.Must(err)
	checkpoint, err := proof.ParseCheckpoint(string(note))
	n.Must(err)
	n.sizes = append(n.sizes, checkpoint.Size)
}

// The method measure publishes a checkpoint, and makes each follower poll twice: once while behind, and once when up to date.
// Half of the followers have also missed the previous checkpoint, because a busy log publishes two checkpoints per poll interval.
func (n *polledNode) measure() {
	n.publish()
	last := len(n.sizes) - 1
	n.withProof = append(n.withProof, n.pollCost(n.sizes[last-2:last], true))
	n.idle = append(n.idle, n.pollCost(n.sizes[last:], false))
}

// pollCost sends one poll per follower, each with one of the known log sizes, and returns the node's CPU time per poll.
func (n *polledNode) pollCost(known []int64, wantProof bool) (micros float64) {
	node := n.country.Nodes[0]
	url := fmt.Sprintf("%s%s%x%s", node.URL, wire.PathSubjects, merkle.ZoneKey(), wire.SuffixBundle)

	before := n.cpuSeconds(node)
	for i := range followers {
		request, err := http.NewRequest(http.MethodGet, url, nil)
		n.Must(err)
		request.Header.Set(wire.HeaderKnownSize, strconv.FormatInt(known[i%len(known)], 10))
		response, err := node.Site.Client.Do(request)
		n.Must(err)
		_, err = io.Copy(io.Discard, response.Body)
		response.Body.Close()
		n.Must(err)

		if response.StatusCode != http.StatusOK || wantProof && response.Header.Get(wire.HeaderGrowth) == "" {
			n.Must(fmt.Errorf("a poll got %s, and the headers %v", response.Status, response.Header))
		}
	}
	return 1e6 * (n.cpuSeconds(node) - before) / followers
}

package startup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dcann/dcann/registry"
)

// checkMajorityLost is the safety check of Recover, which must run only if the cluster has really lost its majority. It polls all
// known nodes once, in parallel. It returns an error of kind Conflict in three cases:
//   - Another node answers and has data, and the voters with data form a majority. This node is included in the count.
//   - A node reports that another node is the leader.
//   - A node reports that this node is not a member.
//
// A node that does not answer may still be running, so the operator must still make sure that the other nodes are gone.
func (b *startup) checkMajorityLost(ctx context.Context) (err error) {
	if b.cfg.Net == nil {
		return nil // this node runs alone, without a peer network, so there is nobody to ask
	}
	conf, err := b.data.newestConfiguration()
	if err != nil {
		return err
	}

	peers := slices.Concat(b.cfg.Nodes, peersOf(conf))
	b.others.learned.add(peers) // addresses in the settings still take precedence (see AddressOf)
	if err := b.others.connect(); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.others.Close()) }()

	var withData []string    // the nodes that answered and have data
	var liveVoters []string  // the voters among withData, plus this node
	var signsOfLife []string // signs that the cluster is running without this node
	voters := VoterNames(conf)
	for _, view := range b.others.PollMembershipViews(ctx, peers, b.sendHello) {
		if !view.HasRun {
			continue
		}
		withData = append(withData, view.Name)
		if slices.Contains(voters, view.Name) {
			liveVoters = append(liveVoters, view.Name)
		}
		switch {
		case view.NotMember:
			signsOfLife = append(signsOfLife, fmt.Sprintf("%s goes on without %s", view.Name, b.cfg.Name))
		case view.leader != "" && view.leader != b.cfg.Name:
			signsOfLife = append(signsOfLife, fmt.Sprintf("%s says that %s leads", view.Name, view.leader))
		}
	}
	if slices.Contains(voters, b.cfg.Name) {
		liveVoters = append(liveVoters, b.cfg.Name)
	}

	// Recovery is safe if nothing shows a running cluster, and the live voters are too few to elect a leader.
	//
	// A sole voter is always a majority by itself, so that rule alone would never allow its recovery. Recovery is therefore also
	// allowed if no other node with data responds.
	lacksMajority := len(withData) == 0 || len(liveVoters) < len(voters)/2+1
	if len(signsOfLife) == 0 && lacksMajority {
		return nil
	}

	what := fmt.Sprintf("with node %s, %d of the %d that vote are there", b.cfg.Name, len(liveVoters), len(voters))
	if len(signsOfLife) > 0 {
		slices.Sort(signsOfLife)
		what = strings.Join(signsOfLife, ", ")
	}
	slices.Sort(withData)
	return registry.Errorf(registry.Conflict,
		"the majority is not lost: %s answered and have data; %s. "+
			"Recovering node %s alone would create a second registry of the same country. Nothing was changed. "+
			"Start node %s normally, so that it rejoins the cluster. If that fails, "+
			"remove it (dcann cluster remove --config FILE %s) and empty it (dcann cluster reset --config FILE)",
		strings.Join(withData, ", "), what, b.cfg.Name, b.cfg.Name, b.cfg.Name)
}

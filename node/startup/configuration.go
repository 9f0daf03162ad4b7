package startup

import (
	"slices"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/peerrpc"
)

// configurationOf returns a Raft configuration in which all members are voters. It is sorted by name, so that all
// founding members write the same first log entry.
func configurationOf(members []peerrpc.Peer) raft.Configuration {
	var conf raft.Configuration
	for _, p := range members {
		voter := raft.Server{Suffrage: raft.Voter, ID: raft.ServerID(p.Name), Address: raft.ServerAddress(p.Address)}
		conf.Servers = append(conf.Servers, voter)
	}
	slices.SortFunc(conf.Servers, func(a, b raft.Server) int { return strings.Compare(string(a.ID), string(b.ID)) })
	return conf
}

// peersOf returns the names and addresses of the members of c.
func peersOf(c raft.Configuration) []peerrpc.Peer {
	peers := make([]peerrpc.Peer, 0, len(c.Servers))
	for _, s := range c.Servers {
		peers = append(peers, peerrpc.Peer{Name: string(s.ID), Address: string(s.Address)})
	}
	return peers
}

// IsSoleVoter reports whether the named node is the only voter in c, in which case no other node can commit anything.
func IsSoleVoter(c raft.Configuration, nodeName string) bool {
	return slices.Equal(VoterNames(c), []string{nodeName})
}

func hasOtherVoters(c raft.Configuration, name string) bool {
	return slices.ContainsFunc(c.Servers, func(s raft.Server) bool {
		return s.Suffrage == raft.Voter && s.ID != raft.ServerID(name)
	})
}

func IsMember(c raft.Configuration, nodeName string) bool {
	return slices.ContainsFunc(c.Servers, func(s raft.Server) bool { return s.ID == raft.ServerID(nodeName) })
}

func VoterNames(conf raft.Configuration) (names []string) {
	for _, s := range conf.Servers {
		if s.Suffrage == raft.Voter {
			names = append(names, string(s.ID))
		}
	}
	return names
}

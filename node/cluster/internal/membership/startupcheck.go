package membership

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/cluster/internal/lifecycle"
	"github.com/dcann/dcann/node/internal/event"
	"github.com/dcann/dcann/node/startup"
	"github.com/dcann/dcann/registry"
)

// ErrRolledBack means that the node's data directory was replaced by an older copy. The node must be reopened. It then requests
// admission from the leader (Changer.ReadmitAsNonvoter).
var ErrRolledBack = errors.New("this node's data are an older copy: they lack entries that this node has acknowledged")

// StoredData is the node's stored data, as StartupCheck reads and updates it. startup.NodeStorage implements it.
type StoredData interface {
	CommittedMembers() (servers []raft.Server, index uint64)
	// RegistryID returns the ID of the registry that the data belong to, or nil.
	RegistryID() []byte
	// CoversHighWaterMark reports whether the data include the high-water mark: the last entry that another node saw this node
	// apply.
	CoversHighWaterMark(known startup.HighWaterMark) bool
	// MarkRolledBack records that the data were rolled back.
	MarkRolledBack() error
}

// StartupCheck verifies this node's data against the other members before the node takes part in Raft.
//
// The data directory may have been replaced by an older copy, for example when a machine image was rolled back. The node has then
// lost entries that it acknowledged, and its vote could elect a leader that lacks them. To detect a rollback, every member
// remembers each other member's high-water mark (startup.HighWaterMark). A member's mark is the last entry that it has applied. A
// starting node sends the others a hello, which is a call outside Raft. Each reply contains the starting node's mark. If the
// node's data end before that mark, the data were rolled back.
//
// Because the peers that know the mark may all be down, the check also requires that the node's data are not older than the
// node's own backups.
//
// The check also refuses data that belong to another registry. node/cluster/DESIGN.md lists the cases that the check misses.
type StartupCheck struct {
	Settings
	Dir string // this node's data directory, shown in messages

	Life     *lifecycle.Lifetime
	Raft     Raft
	Data     StoredData
	AskKnown func(context.Context, startup.HelloFunc) []startup.PollResult // sends a hello to all known nodes
	Hello    startup.HelloFunc
	Admit    func(ctx context.Context, name string) (startup.AdmitReply, error)

	// BehindBackups waits until the node's data have been compared with its backups, and reports whether the node must stay out
	// of Raft because the backups are newer.
	BehindBackups func() bool
}

// Run polls the other nodes until a majority has responded, and reports whether the check passed. It returns false if this node
// closes. If this node's data are wrong, Run stops the node with an error and returns false.
func (s *StartupCheck) Run() (passed bool) {
	timeout := s.ElectionTimeout
	for {
		answers, err := s.checkOnce(timeout)
		if err != nil {
			s.Life.Fail(err)
			return false
		}

		_, configIndex := s.Data.CommittedMembers()
		voters := latestVoters(startup.VoterNames(s.Raft.Members()), configIndex, answers)
		held := s.BehindBackups()
		if !held && majorityAnswered(s.Name, voters, answers) {
			return true
		}

		// If this node's data are older than its backups, ask the leader to demote this node. Ask only if the other voters that
		// responded form a majority by themselves. Without that majority, the demotion could not be committed. It would still
		// keep this node from voting, even after an operator had overruled the backup check.
		const nobody = ""
		if held && majorityAnswered(nobody, voters, answers) {
			if err := s.requestAdmission(answers); err != nil {
				s.Life.Fail(err)
				return false
			}
		}

		if !s.Life.Sleep(startup.PeerPollInterval) {
			return false
		}
		timeout = min(2*timeout, startup.CallTimeout)
	}
}

// checkOnce sends a hello to all known nodes, and waits for their replies until the timeout. It returns the replies from this
// registry's nodes, or an error if the replies show that this node's data are wrong.
func (s *StartupCheck) checkOnce(timeout time.Duration) ([]startup.PollResult, error) {
	ctx, cancel := context.WithTimeout(s.Life.Context(), timeout)
	defer cancel()

	answers := s.AskKnown(ctx, s.Hello)
	answers, err := s.dropForeign(answers, s.Data.RegistryID(), startup.VoterNames(s.Raft.Members()))
	if err != nil {
		return nil, err
	}

	for _, answer := range answers {
		if answer.Err == nil && !s.Data.CoversHighWaterMark(answer.Hello.CallerHighWaterMark) {
			return nil, s.markRolledBack(answer)
		}
	}
	return answers, nil
}

// requestAdmission asks the leader to demote this node, whose data are older than its backups. It returns ErrRolledBack once a
// leader has done so, and nil otherwise. The data are marked as rolled back only after the demotion, because the backups alone do
// not prove a rollback. The backups may come from a test copy of the node, and an operator can overrule the backup check.
func (s *StartupCheck) requestAdmission(answers []startup.PollResult) error {
	for _, answer := range answers {
		if answer.Err != nil || !answer.Hello.HasRun {
			continue
		}
		if _, err := s.Admit(s.Life.Context(), answer.Peer.Name); err != nil {
			continue
		}

		if err := s.Data.MarkRolledBack(); err != nil {
			return err
		}
		return ErrRolledBack
	}
	return nil
}

// markRolledBack is called when a reply proves that this node once had newer data. It returns the error with which the node
// fails.
func (s *StartupCheck) markRolledBack(answer startup.PollResult) error {
	// If this node is the only voter, no other node can lead and readmit it.
	if startup.IsSoleVoter(s.Raft.Members(), s.Name) {
		return registry.Errorf(registry.Invalid,
			"the data of node %s are an older copy: node %s saw this node reach Raft entry %d, "+
				"but this copy ends before that entry. Put the newer data back. If that is impossible, "+
				"accept the loss with dcann cluster recover --config FILE, "+
				"then empty the other nodes (dcann cluster reset --config FILE) and start them",
			s.Name, answer.Peer.Name, answer.Hello.CallerHighWaterMark.Index)
	}

	what := fmt.Sprintf("the data of node %s are an older copy: node %s saw them reach entry %d, "+
		"but they end before it; the node votes again when a leader has admitted it and it has caught up",
		s.Name, answer.Peer.Name, answer.Hello.CallerHighWaterMark.Index)
	s.Event(event.OutdatedData, what, "member", s.Name, "index", answer.Hello.CallerHighWaterMark.Index)
	if err := s.Data.MarkRolledBack(); err != nil {
		return err
	}
	return ErrRolledBack
}

// dropForeign removes the replies from nodes whose data do not belong to ownRegistry. If those nodes include a majority of the
// voters, this node has the wrong data, and dropForeign returns an error.
func (s *StartupCheck) dropForeign(answers []startup.PollResult, ownRegistry []byte, voters []string) ([]startup.PollResult, error) {
	var kept []startup.PollResult
	var foreign []string
	foreignVoters := 0
	for _, answer := range answers {
		bothKnown := answer.Err == nil && ownRegistry != nil && answer.Hello.RegistryID != nil
		if !bothKnown || bytes.Equal(ownRegistry, answer.Hello.RegistryID) {
			kept = append(kept, answer)
			continue
		}
		foreign = append(foreign, answer.Peer.Name)
		if slices.Contains(voters, answer.Peer.Name) {
			foreignVoters++
		}
	}
	if len(foreign) == 0 {
		return kept, nil
	}

	mismatch := fmt.Sprintf("the data in %s are of registry %x, and those of %s are of another",
		s.Dir, ownRegistry, strings.Join(foreign, " and "))
	if foreignVoters > len(voters)/2 {
		advice := ": give this node its own data directory back, or an empty one, and the others give it theirs"
		return nil, &registry.Error{Kind: registry.Invalid, Detail: mismatch + advice}
	}
	s.Event(event.ForeignRegistryData, mismatch+": they do not count here", "members", strings.Join(foreign, ","))
	return kept, nil
}

// latestVoters returns the voters of the newest Raft configuration. It compares this node's own configuration (ownVoters,
// ownIndex) with those in the replies, because other nodes may have joined while this node was down.
func latestVoters(ownVoters []string, ownIndex uint64, answers []startup.PollResult) []string {
	voters := ownVoters
	latest := ownIndex
	for _, answer := range answers {
		// HasRun is true if the node has data. ConfigurationIndex is the index of the node's latest committed configuration.
		if answer.Err != nil || !answer.Hello.HasRun || answer.Hello.ConfigurationIndex <= latest {
			continue
		}

		latest = answer.Hello.ConfigurationIndex
		voters = nil
		for _, peer := range answer.Hello.Voters {
			voters = append(voters, peer.Name)
		}
	}
	return voters
}

// majorityAnswered reports whether the named node and the nodes that replied are a majority of the voters. It ignores nodes with
// no data or rolled-back data, because they do not remember how far this node had applied the Raft log.
func majorityAnswered(self string, voters []string, answers []startup.PollResult) bool {
	count := 0
	if slices.Contains(voters, self) {
		count++
	}

	for _, answer := range answers {
		if answer.Err != nil || !slices.Contains(voters, answer.Peer.Name) {
			continue
		}
		hasData := answer.Hello.HasRun || answer.Hello.HasData
		rolledBack := answer.Hello.RolledBack
		if hasData && !rolledBack {
			count++
		}
	}
	return count >= len(voters)/2+1
}

package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dcann/dcann/node/calls"
	"github.com/dcann/dcann/registry/wire"
)

// hashWait is how long a member may take to apply the entry at which states are compared.
const hashWait = 10 * time.Second

type checkRequest struct {
	Full bool `cbor:"1,keyasint"`
}

type hashRequest struct {
	Index uint64 `cbor:"1,keyasint"`
	Full  bool   `cbor:"2,keyasint"`
}

type hashReply struct {
	Hash    string `cbor:"1,keyasint"`
	Problem string `cbor:"2,keyasint"`
}

// comparison compares the states of all members.
type comparison struct {
	*core
	leadership *leadership
	reads      *reads
	upkeep     *upkeep

	scanning  ctxMutex // held while all rows of the state are read
	differing differing
}

// Check is Cluster.Check.
func (x *comparison) Check(ctx context.Context, full bool) (wire.CheckReport, error) {
	done, err := x.acquireState()
	if err != nil {
		return wire.CheckReport{}, err
	}
	defer done()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer x.atQuit(cancel)()
	var report wire.CheckReport
	err = x.retryUntilLeader(ctx, func() (err error) {
		report, err = x.askCheck(ctx, checkRequest{Full: full})
		return err
	})
	return report, err
}

func (x *comparison) askCheck(ctx context.Context, r checkRequest) (report wire.CheckReport, err error) {
	leader := x.leader()
	switch {
	case x.leadership.leading() != nil || x.others.Alone() || leader == x.cfg.Name:
		return x.onCheck(ctx, r)
	case leader == "":
		return report, x.leadership.explain(calls.ErrNoLeader)
	}
	err = x.others.Call(ctx, leader, calls.MethodCheck, r, &report)
	if errors.Is(err, calls.ErrNotSent) {
		err = calls.ErrNoLeader
	}
	return report, err
}

func (x *comparison) onCheck(ctx context.Context, r checkRequest) (wire.CheckReport, error) {
	if x.leadership.leading() == nil {
		return wire.CheckReport{}, x.leadership.explain(calls.ErrNoLeader)
	}
	index, err := x.leadership.appendTick(ctx)
	if err != nil {
		return wire.CheckReport{}, err
	}
	report := wire.CheckReport{Index: index, Full: r.Full, Equal: true}
	servers := x.members().Servers
	report.Nodes = make([]wire.NodeCheck, len(servers))
	var asked sync.WaitGroup
	for i, s := range servers {
		asked.Go(func() { report.Nodes[i] = x.checkOne(ctx, s, hashRequest{Index: index, Full: r.Full}) })
	}
	asked.Wait()
	right, agreed := majorityHash(servers, report.Nodes)
	whose := "the majority"
	if !agreed {
		right = report.Nodes[indexOfMember(servers, x.cfg.Name)].Hash
		whose = "the leader, " + x.cfg.Name
	}
	slices.SortFunc(report.Nodes, func(a, b wire.NodeCheck) int { return strings.Compare(a.Name, b.Name) })
	for i := range report.Nodes {
		n := &report.Nodes[i]
		if n.Problem == "" && n.Hash != right {
			n.Problem = fmt.Sprintf("its state differs from that of %s: keep a copy of its data directory to find out why, empty it, and start the node again (without a majority besides it, take it out first: dcann cluster remove --config FILE %s)", whose, n.Name)
		}
		report.Equal = report.Equal && n.Problem == ""
	}
	return report, nil
}

func (x *comparison) checkOne(ctx context.Context, s raft.Server, r hashRequest) wire.NodeCheck {
	n := wire.NodeCheck{Name: string(s.ID)}
	var answer hashReply
	var err error
	if n.Name == x.cfg.Name {
		answer, err = x.onHash(ctx, r)
	} else {
		err = x.others.Call(ctx, n.Name, calls.MethodHash, r, &answer)
	}
	if err != nil {
		answer.Problem = err.Error()
	}
	n.Hash = answer.Hash
	n.Problem = answer.Problem
	return n
}

// onHash returns the hash of this node's state at an index. With Full it also reads all rows and the Raft
// log, and says what is damaged (scan, scanLog).
func (x *comparison) onHash(ctx context.Context, r hashRequest) (hashReply, error) {
	wait, cancel := context.WithTimeout(ctx, hashWait)
	defer cancel()
	if err := x.reads.WaitIndex(wait, r.Index); err != nil {
		return hashReply{}, err
	}
	hash, ok := x.data.State.HashAt(r.Index)
	if !ok {
		return hashReply{}, calls.Unavailable("node %s no longer knows the hash of its state at index %d: try again", x.cfg.Name, r.Index)
	}
	answer := hashReply{Hash: hexOf(hash)}
	if r.Full {
		if err := errors.Join(x.scan(ctx), x.upkeep.scanLog(ctx)); err != nil {
			answer.Problem = err.Error()
		}
	}
	return answer, nil
}

// scan reads all rows of a checkpoint from disk. Any member may ask for it, as often as it likes. So only one
// scan runs at a time.
func (x *comparison) scan(ctx context.Context) error {
	if !x.scanning.lockWithin(ctx) {
		return calls.Unavailable("another check was reading the state of node %s for as long as there was time: try again", x.cfg.Name)
	}
	defer x.scanning.unlock()
	return x.data.StateDir.VerifyCopy(ctx, x.data.State)
}

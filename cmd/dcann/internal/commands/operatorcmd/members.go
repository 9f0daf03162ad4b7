package operatorcmd

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings/nodeconfig"
	"github.com/dcann/dcann/internal/adminrpc"
	"github.com/dcann/dcann/internal/cause"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/text"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

func newClusterJoinCommand(a *program.Session) *cobra.Command {
	var node nodeFlags
	var replica bool
	c := &cobra.Command{
		Use:   "join --config FILE NAME=HOST:PORT",
		Short: "add a running node to the cluster",
		Long: `Adds a started node to the cluster. The node votes only after it has stored the Raft log, so a join
never endangers quorum. The command shows its progress, and returns when the node serves lookups
and, unless it is a replica, votes. If you interrupt it, the node keeps catching up, and you can
rerun it.

--config or --admin selects an existing member. HOST:PORT is where the members reach the new node
(its node-address or node-listen). For a founding node, it must match the address in all nodes'
settings.

If the node is already a member, the command only waits for that. After a node has lost its data,
wait this way before you touch another node.

The command fails, and says what is missing, if the node lacks something that the voters have and a
leader needs, such as the checkpoint key. The node gets no vote until then.`,
		Example: `  dcann cluster init --dir D --add n4=127.0.0.1:7504,127.0.0.1:7404
  dcann serve --config D/n4/node.yaml &
  dcann cluster join --config D/n1/node.yaml n4=127.0.0.1:7504
  dcann cluster join --config D/n1/node.yaml --replica r1=127.0.0.1:7505`,
		Args:        cli.ExactArgs("NAME=HOST:PORT"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
	}

	node.add(c)
	c.Flags().BoolVar(&replica, "replica", false, "join as a read replica, which never votes (requires replica: true in its node.yaml)")

	c.RunE = func(c *cobra.Command, args []string) error {
		p, err := nodeconfig.ParsePeer(args[0])
		if err != nil {
			return errtag.Usage(err)
		}
		op, err := node.client(a, c)
		if err != nil {
			return err
		}

		question := wire.Join{Name: p.Name, Address: p.Address, Replica: replica}
		reporting, stop := context.WithCancel(c.Context())
		var telling sync.WaitGroup
		telling.Go(func() { op.reportJoinProgress(c.Context(), reporting, p.Name) })
		err = op.long(c).Call(c.Context(), http.MethodPost, wire.PathJoin, question, nil)
		stop()
		telling.Wait()
		if err != nil {
			return err
		}

		if replica {
			return a.ReportSuccess(question, "%s is a read replica", p.Name)
		}
		return a.ReportSuccess(question, "%s is a member that votes. If it is new, %s", p.Name, updateConfigHint(node.file))
	}
	return c
}

// joinPoll is the interval between progress reports on a joining node.
const joinPoll = 2 * time.Second

// reportJoinProgress prints a joining node's progress until the "reporting" context is cancelled. Requests use ctx instead, so
// that a request in flight can finish. The node would log a cancelled request as an error.
func (op *admin) reportJoinProgress(ctx, reporting context.Context, name string) {
	for timeutil.Sleep(reporting, joinPoll) {
		o, err := op.overview(ctx)
		if err != nil || reporting.Err() != nil {
			continue
		}
		for _, n := range o.Nodes {
			if n.Name == name && n.Lacks.Reason == "" {
				op.app.Say("node %s is catching up, and has applied %d of %d Raft log entries. "+
					"It continues even if you stop this command", name, n.Applied, o.Commit)
			}
		}
	}
}

func newClusterRemoveCommand(a *program.Session) *cobra.Command {
	c := &cobra.Command{
		Use:   "remove --config FILE NAME",
		Short: "remove a node from the cluster permanently",
		Long: `Removes a running or lost member from the cluster. Quorum is then counted among the remaining
voters. You can stop the node before or after. To add it back, start it and run dcann cluster join.

You do not need to remove a node for a short outage. Remove a voter that will not return, because
it counts towards the quorum until you do. The command asks before it removes a healthy voter.`,
		Example:     `  dcann cluster remove --config D/n1/node.yaml n3`,
		Args:        cli.ExactArgs("NAME"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Loses},
	}

	return atNode(a, c, func(ctx context.Context, op *admin, args []string) error {
		if err := confirmRemoval(ctx, op, args[0]); err != nil {
			return err
		}

		if err := op.remove(ctx, args[0]); err != nil {
			return err
		}
		return a.ReportSuccess(map[string]string{"removed": args[0]},
			"%s is not a member any more. If it was a voter, %s", args[0], updateConfigHint(op.file))
	})
}

// The method remove takes a member out of the cluster. It also succeeds if an earlier attempt removed the member but the response
// was lost.
func (op *admin) remove(ctx context.Context, name string) error {
	err := op.Call(ctx, http.MethodPost, wire.PathRemove, wire.Remove{Name: name}, nil)
	if adminrpc.WasRetried(err) && errors.Is(err, registry.NotFound) {
		return nil
	}
	if cause.Of(err) == cause.OutcomeUnknown && errors.Is(err, registry.Unavailable) { // the queried node may have removed itself
		if o, _ := op.overview(ctx); o.Removed && o.Node == name {
			return nil
		}
	}
	return err
}

// confirmRemoval prompts before a working voter is removed.
func confirmRemoval(ctx context.Context, op *admin, name string) error {
	if op.app.Yes {
		return nil
	}
	o, err := op.overview(ctx)
	if err != nil {
		return err
	}

	voters := slices.DeleteFunc(o.Nodes, func(n wire.NodeStatus) bool { return !n.Voter })
	works := func(n wire.NodeStatus) bool {
		return n.Name == name && (n.Healthy || o.Leader == "" && n.Unreachable == "") // without a leader, no member is reported healthy
	}
	if len(voters) < 2 || !slices.ContainsFunc(voters, works) { // no prompt for the last voter, whose removal fails
		return nil
	}
	return cli.ConfirmDestructiveAction(ctx, op.app, "%s is a working voter. Without it, the cluster has %s, and dcann cluster recover refuses its data",
		name, text.CountWithNoun(len(voters)-1, "voter", "voters"))
}

func newClusterTransferCommand(a *program.Session) *cobra.Command {
	var to string
	c := &cobra.Command{
		Use:   "transfer --config FILE",
		Short: "transfer leadership to another node",
		Long: `Transfers leadership to the member given by --to, or to the healthiest member. Doing this before you
stop the leader pauses writes for less time than an election would. A leader that shuts down
gracefully does it automatically.`,
		Example: `  dcann cluster transfer --config D/n1/node.yaml
  dcann cluster transfer --config D/n1/node.yaml --to n2`,
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Adds},
	}

	c.Flags().StringVar(&to, "to", "", "name of the new leader (default: the healthiest member)")

	return atNode(a, c, func(ctx context.Context, op *admin, _ []string) error {
		if to == "" && c.Flags().Changed("to") {
			return errtag.Usagef("--to is empty: name a member, or omit --to to allow any member")
		}

		if err := op.Call(ctx, http.MethodPost, wire.PathTransfer, wire.Transfer{To: to}, nil); err != nil {
			return err
		}

		var o wire.Overview
		if to != "" {
			o.Leader = to
		} else if err := op.Call(ctx, http.MethodGet, wire.PathCluster, nil, &o); err != nil || o.Leader == "" {
			return a.ReportSuccess(map[string]string{}, "another node leads")
		}
		return a.ReportSuccess(map[string]string{"leader": o.Leader}, "%s leads", o.Leader)
	})
}

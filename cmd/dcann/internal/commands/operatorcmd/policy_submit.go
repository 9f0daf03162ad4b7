package operatorcmd

import (
	"context"
	"io"
	"net/http"
	"slices"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

func newPolicySubmitCommand(a *program.Session) *cobra.Command {
	var node nodeFlags
	c := &cobra.Command{
		Use:   "submit --config FILE POLICY",
		Short: "submit the next version of the policy to the registry",
		Long: `Submits a policy from dcann policy next to the cluster, and all nodes apply it from then on. It must
be signed with a current accreditation key. The first policy's file on each node is not changed.
The command asks before it submits a policy that drops an accreditation key.

A node that follows a root zone rejects a policy with keys that are not in the zone, because
resolvers would then reject the whole country. The error says what to request from the board.`,
		Example: `  dcann policy next --key D/accreditation.pem --per-hour 20 --out xa-2.jwt
  dcann policy submit --config D/n1/node.yaml xa-2.jwt
  dcann policy submit --admin unix:/var/lib/dcann/admin.sock xa-2.jwt`,
		Args:        cli.Exactly("POLICY"),
		Annotations: map[string]string{cli.Effect: cli.Loses},
		RunE: func(c *cobra.Command, args []string) error {
			text, err := program.ReadStatement(args[0])
			if err != nil {
				return err
			}
			address, err := node.address(a, c)
			if err != nil {
				return err
			}
			return submitPolicy(c.Context(), a, address, text)
		},
	}
	node.add(c)
	return c
}

// submitPolicy sends a signed policy to a node at its operator's address.
func submitPolicy(ctx context.Context, a *program.Session, address nodeAddress, text []byte) error {
	op := dial(a, address, a.Timeout)
	if err := confirmPolicy(ctx, op, text); err != nil {
		return err
	}
	if err := op.post(ctx, wire.PathPolicy, text); err != nil {
		return err
	}
	a.Say("the policy is in force")
	return a.Show(map[string]bool{"inForce": true}, func(io.Writer) {})
}

// confirmPolicy asks before a policy takes an accreditation key away. It leaves it to the node to refuse a policy that cannot follow
// the current one.
func confirmPolicy(ctx context.Context, op *admin, text []byte) error {
	next, signer, err := parsePolicy(text)
	if err != nil || op.app.Yes {
		return nil
	}
	var o wire.Overview
	if err := op.json(ctx, http.MethodGet, wire.PathCluster, nil, &o); err != nil {
		return err
	}

	dropped := droppedKeys(o.AccreditationKeys, next)
	if next.Version != o.PolicyVersion+1 || len(dropped) == 0 {
		return nil
	}
	return cli.ConfirmLoss(ctx, op.app, "after policy %d, signed by %s, the registry rejects these accreditation keys: %s",
		next.Version, signer, dropped)
}

// droppedKeys returns the current accreditation keys that the policy next lacks.
func droppedKeys(current []jws.Multikey, next *registry.Policy) []jws.Multikey {
	return slices.DeleteFunc(slices.Clone(current), func(key jws.Multikey) bool { return slices.Contains(next.Accreditation, key) })
}

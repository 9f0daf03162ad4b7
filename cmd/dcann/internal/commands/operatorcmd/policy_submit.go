package operatorcmd

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

func newPolicySubmitCommand(a *program.Session) *cobra.Command {
	var node nodeFlags
	c := &cobra.Command{
		Use:   "submit --config FILE POLICY",
		Short: "submit the next version of the policy to the registry",
		Long: `Submits a policy from dcann policy next to the cluster, and all nodes apply it from then on. It must
be signed with a current accreditation key. The first policy's file on each node is not changed.
The command asks before it submits a policy that drops an accreditation key, or lifts its restriction.

A node that follows a root zone rejects a policy with keys that are not in the zone, because
resolvers would then reject the whole country. The error says what to request from the board.`,
		Example: `  dcann policy next --key D/accreditation.pem --per-hour 20 --out xa-2.jwt
  dcann policy submit --config D/n1/node.yaml xa-2.jwt
  dcann policy submit --admin unix:/var/lib/dcann/admin.sock xa-2.jwt`,
		Args:        cli.ExactArgs("POLICY"),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Loses},
		RunE: func(c *cobra.Command, args []string) error {
			text, err := program.ReadStatementFile(args[0])
			if err != nil {
				return err
			}
			op, err := node.client(a, c)
			if err != nil {
				return err
			}
			return submitPolicy(c.Context(), op, text)
		},
	}
	node.add(c)
	return c
}

// submitPolicy sends a signed policy to a node's admin socket.
func submitPolicy(ctx context.Context, op *admin, text []byte) error {
	if err := confirmPolicy(ctx, op, text); err != nil {
		return err
	}
	if err := op.Call(ctx, http.MethodPost, wire.PathPolicy, text, nil); err != nil {
		return err
	}
	op.app.Say("the policy is in force")
	return op.app.Show(map[string]bool{"inForce": true}, func(io.Writer) {})
}

// confirmPolicy prompts if the policy drops or promotes an accreditation key. It does not stop an invalid or out-of-sequence
// policy, because the node will reject that.
func confirmPolicy(ctx context.Context, op *admin, text []byte) error {
	next, _, err := parsePolicy(text)
	if err != nil || op.app.Yes {
		return nil
	}
	o, err := op.overview(ctx)
	if err != nil {
		return err
	}

	if next.Version != o.PolicyVersion+1 {
		return nil
	}
	losses := keyLosses(&registry.Policy{Accreditation: o.AccreditationKeys, Service: o.ServiceKeys}, next)
	if losses == nil {
		return nil
	}
	return cli.ConfirmDestructiveAction(ctx, op.app, "%s", strings.Join(losses, "; "))
}

// keyLosses describes each accreditation key that the next policy drops, or promotes from restricted to unrestricted.
func keyLosses(current, next *registry.Policy) (losses []string) {
	for _, key := range current.Accreditation {
		switch {
		case !slices.Contains(next.Accreditation, key):
			losses = append(losses, fmt.Sprintf("this policy drops the accreditation key %s", key))
		case current.Restricts(key) && !next.Restricts(key):
			losses = append(losses, fmt.Sprintf("this policy promotes the restricted key %s: it can then revoke, raise epochs and sign policies", key))
		}
	}
	return losses
}

package operator

import (
	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
)

func newClusterPolicyCommand(a *cli.Session) *cobra.Command {
	var node nodeFlags
	c := &cobra.Command{
		Use:   "policy --config FILE POLICY",
		Short: "introduce the next policy of the registry",
		Long: `Sends a signed policy to the cluster; from then on all nodes go by it. It is made by
dcann policy next, and signed by an accreditation key of the policy in force. The files of
the first policy, which the nodes were started with, stay as they are.

A node that follows a root zone refuses a policy with keys that the zone lacks, because resolvers
would refuse the whole country. It says what to ask the board for.`,
		Example: `  dcann policy next --key D/accreditation.pem --per-hour 20 --out xa-2.jwt
  dcann cluster policy --config D/n1/node.yaml xa-2.jwt`,
		Args: cli.Exactly("POLICY"),
		RunE: func(c *cobra.Command, args []string) error {
			text, err := cli.ReadStatement(args[0])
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

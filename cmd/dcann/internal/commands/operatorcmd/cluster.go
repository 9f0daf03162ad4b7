package operatorcmd

import (
	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/internal/program"
)

func NewClusterCommand(a *program.Session) *cobra.Command {
	return cli.Group("cluster", "create and manage a registry's cluster",
		`Three or five nodes are one registry that goes on when a minority of them fails; read
replicas beside them answer reads and never vote. Begin with dcann cluster init.

Commands on a running cluster may be given to any of its nodes, by the file that it was
started with (--config D/n1/node.yaml) or its operator's address (--admin unix:PATH); the
node hands them on to the one that leads. Only confirm-clock is about the node itself.`,
		newClusterInitCommand(a), newClusterStatusCommand(a), newClusterJoinCommand(a), newClusterRemoveCommand(a),
		newClusterResetCommand(a), newClusterSecretCommand(a),
		newClusterTransferCommand(a), newClusterCheckCommand(a), newClusterConfirmClockCommand(a), newClusterPolicyCommand(a),
		newClusterUpgradeCommand(a), newClusterRenewCommand(a), newClusterRecoverCommand(a), newClusterOverruleCommand(a),
		newClusterUpdateConfigCommand(a), newClusterFoundCommand(a), newClusterCertificatesCommand(a))
}

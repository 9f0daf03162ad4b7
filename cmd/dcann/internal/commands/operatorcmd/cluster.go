package operatorcmd

import (
	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
)

func NewClusterCommand(a *program.Session) *cobra.Command {
	return cli.NewGroupCommand("cluster", "create and manage a registry's cluster",
		`A cluster of three or five voters keeps working while a minority of them is down. Read replicas
serve reads and never vote. Start with dcann cluster init.

You can send commands to any node of a running cluster, which forwards them to the leader. Select
the node by its configuration file (--config D/n1/node.yaml) or its admin socket (--admin
unix:PATH). Only confirm-clock applies to the selected node itself.`,
		newClusterInitCommand(a), newClusterStatusCommand(a), newClusterJoinCommand(a), newClusterRemoveCommand(a),
		newClusterResetCommand(a), newClusterSecretCommand(a),
		newClusterTransferCommand(a), newClusterCheckCommand(a), newClusterConfirmClockCommand(a),
		newClusterUpgradeCommand(a), newClusterRenewCommand(a), newClusterRecoverCommand(a), newClusterOverruleCommand(a),
		newClusterUpdateConfigCommand(a), newClusterFoundCommand(a), newClusterCertificatesCommand(a))
}

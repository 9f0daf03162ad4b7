// Package connectorcmd implements "dcann connector" and its subcommands. settings.go has the settings, and role.go starts the
// server.
package connectorcmd

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/apps/orgrole"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/serving"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
)

// Kind describes the connector server to the shared settings and startup code.
var Kind = settings.Kind{Name: "connector", OrgSetting: "company", DefaultAddress: "127.0.0.1:7480", Grace: 10 * time.Second,
	HasSecretsFile: true, HasBackups: true, StorePattern: rowsFile, New: func() settings.HTTPServerRole { return orgrole.ToKeyCheckingServerRole(new(role)) }}

func NewCommand(session *program.Session) *cobra.Command {
	c := serving.ConfigureServerCommand(Kind, session, &cobra.Command{
		Use:   "connector --config FILE",
		Short: `give your web application "Sign in with your data passport", an API and webhooks`,
		Long: `Runs a connector, which gives your applications an OpenID Connect provider, a REST API for customer
data, and Standard Webhooks. The applications need no DCANN code. The connector stores grants and
events, but no customer data.

Start with dcann connector init, which writes the settings. Browsers and vaults must be able to
reach --http on your accredited domain. Expose --api only to your applications.`,
		Example:     `  dcann connector --config connector/connector.yaml`,
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Serves},
	})
	c.AddCommand(newInitCommand(session), newExportCommand(session), newBackupCommand(session),
		newRestoreCommand(session), newRotateKeysCommand(session))
	return c
}

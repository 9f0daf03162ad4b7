package connectorcmd

import (
	"context"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/apps/connector/login"
	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/serving"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/internal/adminrpc"
)

const pathRotateKeys = "/v1/rotate-keys"

// serveRotateKeys returns the admin socket handler that replaces the login keys.
func serveRotateKeys(p *login.Provider) http.Handler {
	return adminrpc.JSONHandler(func(r *http.Request) (struct{}, error) { return struct{}{}, p.RotateKeys(r.Context()) })
}

func newRotateKeysCommand(a *program.Session) *cobra.Command {
	return serving.ConfigureAdminCommand(Kind, a, &cobra.Command{
		Use:   "rotate-keys",
		Short: "replace the login keys at once, after a leak",
		Long: `Replaces the keys that sign ID tokens and encrypt login state, on all connectors that share --store.
Run it if a copy of the connector's database has leaked, or a backup from before 0.21.0. Customers and
their permissions are kept. Logins in progress must start again, and access tokens stop working.

Restart your applications afterwards, because they may have cached the old public keys.`,
		Example:     "  dcann connector rotate-keys --config connector.yaml",
		Args:        cli.ExactArgs(),
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Emergency},
	}, func(ctx context.Context, o *settings.AdminClient, _ []string) error {
		if err := o.Call(ctx, http.MethodPost, pathRotateKeys, nil, nil); err != nil {
			return err
		}
		return a.ReportSuccess(struct{}{}, "replaced the login keys: restart your applications")
	})
}

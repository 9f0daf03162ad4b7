package operatorcmd

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/cmd/dcann/internal/settings/nodeconfig"
	"github.com/dcann/dcann/internal/adminrpc"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/node"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// nodeFlags holds --config and --admin, which select the admin socket that a command calls.
type nodeFlags struct{ file, admin string }

func (o *nodeFlags) add(c *cobra.Command) {
	f := c.Flags()
	f.StringVar(&o.file, "config", "", "the node's configuration file, used to find its admin socket")
	f.StringVar(&o.admin, "admin", "", "admin socket to use instead: unix:PATH, or host:port together with --config")
}

// The type admin is a client for a node's admin socket.
type admin struct {
	adminrpc.Client
	app     *program.Session
	file    string                   // --config
	name    string                   // the node's name; empty if unknown
	backups *settings.BackupSettings // nil unless the configuration file was read
}

// atNode adds nodeFlags to c, and sets c.RunE. The command then calls the "run" function with a client for the selected node.
func atNode(a *program.Session, c *cobra.Command, run func(ctx context.Context, op *admin, args []string) error) *cobra.Command {
	var flags nodeFlags
	flags.add(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		op, err := flags.client(a, c)
		if err != nil {
			return err
		}
		return run(c.Context(), op, args)
	}
	return c
}

// client returns a client for the admin socket selected by the flags or the environment. --timeout applies to each call.
func (o *nodeFlags) client(a *program.Session, c *cobra.Command) (*admin, error) {
	for _, name := range []string{"config", "admin"} {
		flag := c.Flags().Lookup(name)
		if flag == nil { // commands that need the configuration file have no --admin
			continue
		}
		if err := a.SetFlagFromEnv(flag); err != nil {
			return nil, err
		}
	}

	op := &admin{app: a, file: o.file, Client: adminrpc.Client{
		Server: "node", Address: o.admin, Retry: a.Retry, Timeout: a.Timeout, StallTimeout: a.Timeout, Idempotent: true,
		NoResponseAdvice: ". See dcann cluster status. If this node stays silent, ask another node: run that command there, with its settings",
	}}
	if o.admin != "" {
		if err := checkAdminSocket(o.admin); err != nil {
			return nil, err
		}
		if o.file == "" || strings.HasPrefix(o.admin, "unix:") { // there is no token to read
			return op, nil
		}
	}

	if o.file == "" {
		fromOutside := ""
		if c.Name() == "status" {
			fromOutside = ". From another machine, dcann health URL,URL,… shows which nodes are ready"
		}
		return nil, errtag.Usagef("%s needs --config (the settings file that a node was started with) or --admin: see %[1]s --help%s",
			c.CommandPath(), fromOutside)
	}
	config, backups, err := nodeconfig.LoadConfigAndBackupSettings(a, o.file)
	if err != nil {
		return nil, err
	}

	op.backups = &backups
	op.name = config.Name
	op.Address = cmp.Or(o.admin, config.Admin, "unix:"+filepath.Join(config.Data, "admin.sock"))
	if op.Address == node.AdminSocketDisabled {
		return nil, errtag.Usagef("%s: the setting 'admin' is %q: this command needs a node with an admin socket", o.file, config.Admin)
	}
	if !strings.HasPrefix(op.Address, "unix:") {
		op.Token = func() (string, error) { return readToken(filepath.Join(config.Data, node.AdminTokenFile), op.Address) }
	}
	return op, nil
}

// backupSettings returns the node's backup settings, reading its configuration file if necessary.
func (o *admin) backupSettings() (settings.BackupSettings, error) {
	if o.backups != nil {
		return *o.backups, nil
	}
	return settings.ReadBackupSettings(o.app, o.file)
}

// checkAdminSocket returns a usage error unless address has the form unix:PATH or host:port.
func checkAdminSocket(address string) error {
	if socket, ok := strings.CutPrefix(address, "unix:"); ok && socket != "" {
		return nil
	}
	if host, port, err := net.SplitHostPort(address); err != nil || host == "" || port == "" {
		return errtag.Usagef("--admin is %q: expected unix:PATH or host:port", address)
	}
	return nil
}

// The method long returns a client for slow calls that copy or compare a whole registry. Unless --timeout was given, such a call
// has no overall deadline. It fails only if the node stays silent for as long as the default timeout.
func (o admin) long(c *cobra.Command) *admin {
	if !c.Flags().Changed("timeout") {
		o.Timeout = 0
	}
	return &o
}

// readToken reads the token that a node requires on a TCP admin socket. A node writes a new token at each start.
func readToken(file, address string) (string, error) {
	token, err := os.ReadFile(file)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "", registry.Errorf(registry.Unavailable, "the token for the admin socket %s is missing: %v: "+
			"has the node been started with these settings?", address, err)
	case err != nil:
		return "", errtag.Usagef("cannot read the token for the admin socket %s: %w: "+
			"run this as the user that the node runs as", address, err)
	}
	return strings.TrimSpace(string(token)), nil
}

// overview fetches the node's view of its cluster.
func (o *admin) overview(ctx context.Context) (overview wire.Overview, _ error) {
	err := o.Call(ctx, http.MethodGet, wire.PathCluster, nil, &overview)
	return overview, err
}

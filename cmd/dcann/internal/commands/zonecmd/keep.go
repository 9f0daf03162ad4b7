package zonecmd

import (
	"context"
	"net/http"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/serving"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/keeper"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/keyring"
	"github.com/dcann/dcann/internal/server"
)

// KeeperKind describes the server that "dcann zone keep" runs.
var KeeperKind = settings.Kind{Name: "keeper", Title: "DCANN, keeper of the root zone", CommandName: "zone keep", FewConnections: true,
	IdentifyingSettings: []string{"dir"}, HasShortEnvName: settings.IsClientSetting, LogFormatFromOutput: true, New: func() settings.HTTPServerRole { return new(keeperRole) }}

// keeperRole implements settings.HTTPServerRole for "dcann zone keep".
type keeperRole struct {
	dir, keyName string
	once         bool

	// Load sets these.
	key             keyring.Signer
	root            []byte
	direct, guarded http.RoundTripper
}

func newKeepCommand(s *program.Session) *cobra.Command {
	c := serving.ConfigureServerCommand(KeeperKind, s, &cobra.Command{
		Use:   "keep --dir DIR --data DIR --key ONLINE-KEY",
		Short: "re-sign the zone periodically, so that it does not expire",
		Long: `Re-signs the zone's snapshot and timestamp at startup and every hour. The online key cannot change
anything else. If the keeper stops, resolvers mark their results after 24 hours, and reject all
lookups after 7 days.

With --http, it serves the zone at /zone/. Its /metrics and /readyz warn when a file is halfway to
expiry.

You can restore --dir from an older backup. At startup and every minute, the keeper checks the
zone's registries for a newer zone, and adopts it if it verifies; --once skips this. The keeper also
stores a copy under --data, ideally on another disk, and never signs anything older than that copy.`,
		Example: `  dcann zone keep --dir /srv/zone --data /var/lib/dcann-zone --key online.pem --http :7480
  dcann zone keep --config /etc/dcann/keeper.yaml`,
		Annotations: map[string]string{cli.SideEffectAnnotation: cli.Serves},
	})

	unit := c.Flags().Bool("systemd-unit", false, "print a systemd unit for this command, and exit")
	run := c.RunE
	c.RunE = func(c *cobra.Command, args []string) error {
		if *unit {
			return printUnit(s, c)
		}
		return run(c, args)
	}
	return c
}

// printUnit prints a systemd unit that runs the keeper with the flags given.
func printUnit(s *program.Session, c *cobra.Command) (err error) {
	value := func(name string) string { return c.Flag(name).Value.String() }
	const needFile = "config tls-cert tls-key ready-file log-format log-level shutdown-delay shutdown-grace trusted-proxies"
	for name := range strings.FieldsSeq(needFile) {
		if c.Flag(name).Changed {
			return errtag.Usagef("--systemd-unit cannot be used with --%s: put the settings in a file, "+
				"and use dcann zone keep systemd-unit --config FILE", name)
		}
	}

	dir := value("dir")
	data := value("data")
	address := value("http")
	if dir == "" || data == "" || value("key") == "" {
		return errtag.Usagef("--systemd-unit needs --dir, --data and --key: see dcann zone keep --help")
	}

	s.PassphraseFile = value("passphrase-file")
	key, err := s.Keyring().LoadSigner(value("key"))
	for _, path := range []*string{&dir, &data, &key.File} {
		if err == nil {
			*path, err = filepath.Abs(*path)
		}
	}
	if err != nil {
		return err
	}

	return serving.PrintSystemdUnit(s, settings.SystemdUnit{Name: "dcann-zone", Description: KeeperKind.Title,
		Arguments: settings.QuoteSystemdArgs("zone", "keep", "--dir", dir, "--data", data, "--key", key.File, "--http="+address),
		HostRequirements: settings.HostRequirements{Data: data, Writes: []string{dir}, Reads: []string{key.File},
			Addresses: []string{address}},
	})
}

func (k *keeperRole) Add(s *settings.Settings) {
	f := s.Flags
	settings.AddPassphraseFlag(f)
	s.AddNetworkFlags()
	f.StringVar(&k.dir, "dir", "", "the zone's directory")
	program.EditedFile.MarkFlagAsOutput(f, "dir")
	f.StringVar(&k.keyName, "key", "", "the online key")
	f.BoolVar(&k.once, "once", false, "sign once, and exit")
	settings.AnnotateFlags(f, settings.IsPath, "dir", "key")
}

func (k *keeperRole) Check(s *settings.Settings) (err error) {
	if err := s.RequireNonEmpty("dir", "key"); err != nil {
		return err
	}
	for _, path := range []*string{&k.dir, &s.Service.Data} {
		if *path, err = filepath.Abs(*path); err != nil {
			return err
		}
	}

	if strings.HasPrefix(keeper.ZoneCopyDir(s.Service.Data)+"/", k.dir+"/") {
		return errtag.Usagef("--data %s is inside --dir: choose a separate directory, "+
			"so that restoring --dir from a backup does not also roll back --data",
			s.Service.Data)
	}
	if k.once {
		s.Service.HTTP = ""
	}
	s.Unit.Writes = []string{k.dir}
	return nil
}

func (k *keeperRole) Load(s *settings.Settings) (err error) {
	if k.key, err = s.Session.Keyring().LoadSigner(k.keyName); err != nil {
		return err
	}
	if k.root, err = federation.Read(context.Background(), federation.Dir(k.dir), federation.RoleFile("root", 1)); err != nil {
		return errtag.Usagef("--dir: %v: expected a directory written by dcann zone publish", err)
	}
	if k.once {
		return nil
	}

	if k.direct, err = s.Session.Network().Transport(); err != nil {
		return err
	}
	k.guarded, err = s.Session.Network().PublicOnlyTransport()
	return err
}

func (k *keeperRole) Open(ctx context.Context, env *settings.ServerEnv) (*server.Parts, error) {
	return keeper.Open(ctx, keeper.Env{Dir: federation.Dir(k.dir), Root: k.root, Data: env.Service.Data, Key: k.key, Once: k.once,
		DirectTransport: k.direct, GuardedTransport: k.guarded, Now: env.Session.Now, Log: env.Log, Metrics: env.Metrics})
}

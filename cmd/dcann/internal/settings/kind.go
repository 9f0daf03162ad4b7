package settings

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/internal/server"
)

// Kind describes a kind of server, such as a node or a gate: its names, its defaults, and which common features it uses.
type Kind struct {
	Name        string // used in messages, environment variables and "dcann config check --server"
	Title       string // the systemd unit's description; default: "DCANN, " + Name
	CommandName string // the command that runs the server, without "dcann"; default: Name

	// Exactly one of these constructors is set.
	New           func() HTTPServerRole
	NewStandalone func() StandaloneServer

	// OrgSetting is the name of the setting that holds the organisation's identifier. It is empty if no organisation runs the
	// server.
	OrgSetting string

	DefaultAddress string // the default listen address; if empty, listening is optional
	// If UsesListenFlag is true, the address setting is called "listen", and "http" is its alias. Otherwise the setting is called
	// "http", and "listen" is the alias.
	UsesListenFlag bool
	Grace          time.Duration // the default of --shutdown-grace
	FewConnections bool          // the server is not public, so few clients connect

	Ballast      int  // see server.Process
	WaitsForDisk bool // see server.Process

	// IdentifyingSettings distinguishes this kind from others with the same settings. Every configuration file of this kind has
	// at least one of the listed settings.
	IdentifyingSettings []string

	// HasShortEnvName reports whether a setting can be set with DCANN_<SETTING> as well as DCANN_<NAME>_<SETTING>. If the
	// function is nil, every setting has both variables. A new setting of an existing server must not get the short variable,
	// because users may already have set that variable for another server.
	HasShortEnvName func(setting string) bool

	LogFormatFromOutput bool // --log-format defaults to --output
	// Watchdog, if set, is how long the server may go without a heartbeat before systemd restarts it. Setting it also makes
	// systemd wait until the server has started.
	Watchdog       time.Duration
	HasSecretsFile bool // the unit reads variables from a file beside the configuration
	HasBackups     bool // the server has the backup settings

	// StorePattern is a glob that matches the server's store: the file or directory that the server must not lose. The pattern is
	// relative to the data directory. It is empty if the data directory holds only caches.
	StorePattern string
	// HasAcceptLossFlag is set if the server has the flag --accept-loss. Such a server detects a lost store itself, with
	// Settings.DescribePreviousRun.
	HasAcceptLossFlag bool
}

// RoleSettings reads the settings that are specific to one kind of server. Its methods are called in the order listed.
type RoleSettings interface {
	// Add adds the server's own flags to Settings.Flags.
	Add(*Settings)
	// Check validates the settings without opening any file.
	Check(*Settings) error
	// Load reads the files that the settings name. It writes nothing, and makes no network requests.
	Load(*Settings) error
}

// HTTPServerRole is the server-specific part of a server that runs on the shared server.HTTP runtime.
type HTTPServerRole interface {
	RoleSettings
	// Open opens the server's data. The data directory is already locked, and the listener is bound. The context ends when the
	// server stops.
	Open(context.Context, *ServerEnv) (*server.Parts, error)
}

// StandaloneServer is a server that manages its own listeners, such as a node. It adds all its flags itself, and its Check method
// fills in the Settings.
type StandaloneServer interface {
	RoleSettings
	Open(context.Context, *Settings, *server.Process) (server.Server, error)
}

// ServerEnv is the argument of HTTPServerRole.Open: the server's settings and its HTTP runtime.
type ServerEnv struct {
	*Settings
	*server.HTTP
}

// SettingsHelp returns the closing paragraph of the server command's help.
func (s *Settings) SettingsHelp() string {
	variables := s.variable("*")
	if s.kind.HasShortEnvName == nil || s.kind.HasShortEnvName("data") {
		variables += " or DCANN_*"
	}
	return "\n\nFlags override environment variables (" + variables + "), which override\n" +
		"the --config file. SIGHUP reloads the certificate. SIGTERM or SIGINT shuts the server down\n" +
		"gracefully; a second signal, at least a second later, stops it immediately."
}

// Serve reads the remaining settings from the environment and the file, and runs the server until ctx ends.
func (s *Settings) Serve(ctx context.Context, args []string) error {
	a := s.Session
	lines := server.NewLogQueue(a.Stderr)
	a.Stderr = lines
	a.AtEnd = lines.Close
	s.Args = args
	if err := s.read(); err != nil {
		a.LogsJSON = false // report invalid settings as plain text, as "dcann config check" does
		return err
	}
	format, err := s.Common.logHandler()
	if err := cmp.Or(err, s.checkReadyFile()); err != nil {
		return err
	}

	k := s.kind
	p := &server.Process{Name: k.Name, Version: a.Version, Env: a.Env, Log: lines.Logger(format), ReadyFile: s.ReadyFile,
		Delay: s.Delay, Grace: s.Service.Grace, Ballast: k.Ballast, WaitsForDisk: k.WaitsForDisk,
		NotifyRequired: k.Watchdog > 0, NotifyReadyEarly: k.OrgSetting != ""}
	p.OnReady = func(ready server.Addresses) {
		a.WarnOfUnusedPassphrase()
		if ready.Wallet != "" {
			a.Say("the wallet is at %s", ready.Wallet)
		}
	}
	p.Exit = func() {
		lines.Close()
		os.Exit(program.ExitUnavailable)
	}
	SetDefaultLogger(p.Log) // libraries use the default logger, which must not block on stderr
	return program.ClassifyConfigError(server.Run(ctx, p, func(ctx context.Context) (server.Server, error) { return s.open(ctx, p) }))
}

// checkReadyFile returns an error if the ready file would overwrite an unrelated file. The root command checks output paths too,
// but it cannot see a path that comes from the configuration file or the environment.
func (s *Settings) checkReadyFile() error {
	if err := program.ReadyFile.CheckSafeToWrite(s.ReadyFile); err != nil {
		return errtag.Usagef("--ready-file: %w", err)
	}
	return nil
}

// The method open runs all checks, and then opens the server. Nothing is written if a check fails.
func (s *Settings) open(ctx context.Context, p *server.Process) (server.Server, error) {
	s.Session.Keyring().UseShortSSHAgentTimeout()
	if err := s.Role.Load(s); err != nil {
		return nil, err
	}
	if s.kind.OrgSetting != "" {
		if err := cmp.Or(s.loadOrganisation()...); err != nil {
			return nil, err
		}
	}
	if own, ok := s.Role.(StandaloneServer); ok {
		return own.Open(ctx, s, p)
	}
	if !s.kind.HasAcceptLossFlag && s.lacksStore() {
		if err := s.CheckNoPreviousRun(ctx); err != nil {
			return nil, err
		}
	}

	return server.OpenHTTPServer(ctx, p, s.Service, func(ctx context.Context, h *server.HTTP) (*server.Parts, error) {
		parts, err := s.Role.(HTTPServerRole).Open(ctx, &ServerEnv{s, h})
		if err != nil {
			return nil, err
		}
		own := parts.Checks
		network := s.Session.Network().CAFileWarningsFunc()
		parts.Checks = func() readiness.CheckList {
			return append(own(), readiness.Warn.NewCheckFromMessages("ca", network()...))
		}
		parts.AgentKeys = s.Session.Keyring().AgentKeys()
		return parts, nil
	})
}

// BuildSystemdUnit returns the systemd unit for a server with this configuration file, whose path must be absolute.
func (k Kind) BuildSystemdUnit(session *program.Session, configFile string) (SystemdUnit, error) {
	s := k.NewSettings(session)
	_ = s.Flags.Set("config", configFile) // cannot fail for a string flag
	if err := s.read(); err != nil {
		return SystemdUnit{}, err
	}

	u := s.Unit
	u.Description = cmp.Or(u.Description, k.Title, "DCANN, "+k.Name)
	u.Watchdog = k.Watchdog
	u.Grace = s.Delay + s.Service.Grace
	u.Remembers = k.StorePattern != ""
	u.Data = s.Service.Data
	u.Reads = append([]string{configFile}, PathsReadByServer(s.Flags)...)
	if dir := s.Flags.Lookup("backup-dir"); dir != nil {
		u.Backups = dir.Value.String()
	}
	u.Addresses = append(u.Addresses, s.Service.HTTP, s.Org.Monitor)
	if k.HasSecretsFile {
		u.Secrets = strings.TrimSuffix(configFile, filepath.Ext(configFile)) + ".env"
	}
	if socket := s.AdminSocketPath(); socket != "" {
		u.Writes = append([]string{filepath.Dir(socket)}, u.Writes...)
	}
	if s.ReadyFile != "" {
		u.Writes = append(u.Writes, filepath.Dir(s.ReadyFile))
	}
	return u, nil
}

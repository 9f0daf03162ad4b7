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

// Kind is a kind of server.
type Kind struct {
	Name  string // in messages, in the names of its variables, and for dcann config check --server
	Title string // the description of its unit; default: "DCANN, " and Name
	Words string // the command that runs it, without "dcann"; default: Name

	// One of these is set.
	New           func() Role
	NewStandalone func() Standalone

	// Organisation is the name of the setting with the organisation's identifier. It is empty for other servers.
	Organisation string

	HTTP   string        // the default address; if it is empty, the server need not listen
	Listen bool          // the setting is called listen, and http is its alias; otherwise it is the other way round
	Grace  time.Duration // the default of --shutdown-grace
	Quiet  bool          // only logs and followers call, so it takes few connections

	Ballast      int  // see server.Process
	WaitsForDisk bool // see server.Process

	// Needs are settings of which each of its files has one. They tell it from a kind with the same settings.
	Needs []string

	// Short reports whether DCANN_SETTING sets a setting, as DCANN_NAME_SETTING does. If it is nil, all do. A setting
	// that a released server gains must not have the short variable: that may be set for another server.
	Short func(setting string) bool

	LogAsOutput bool          // --output is the default of --log-format
	Watchdog    time.Duration // if set, its unit waits for its start, and restarts it after so long without a sign of life
	Secrets     bool          // its unit reads variables from a file beside the configuration
	Backups     bool          // it has the settings of backups

	// Store is the pattern of the name of what the server must not lose in its data directory. It is empty if that has only caches.
	Store string
	// AcceptsLoss is set if the role looks for a lost store itself, with Settings.SignOfPast, and has the flag --accept-loss.
	AcceptsLoss bool
}

// Reader reads the settings that are a server's own. Its methods are called in their order.
type Reader interface {
	// Add adds its flags to Settings.Flags.
	Add(*Settings)
	// Check checks its settings. It opens no file.
	Check(*Settings) error
	// Load reads the files that its settings name. It writes nothing, and asks nobody.
	Load(*Settings) error
}

// Role is the part of a server.HTTP that is its own.
type Role interface {
	Reader
	// Open opens its data. The directory is locked, and the listener is bound. The context ends when the server stops.
	Open(context.Context, *Env) (*server.Parts, error)
}

// Standalone is a server with its own listeners, as a node is. It adds all its flags itself, and its Check fills the Settings.
type Standalone interface {
	Reader
	Open(context.Context, *Settings, *server.Process) (server.Server, error)
}

// Env is what a Role gets when it is opened.
type Env struct {
	*Settings
	*server.HTTP
}

// SettingsHelp ends the help of the command that runs the server.
func (s *Settings) SettingsHelp() string {
	variables := s.variable("*")
	if s.kind.Short == nil || s.kind.Short("data") {
		variables += " or DCANN_*"
	}
	return "\n\nFlags override environment variables (" + variables + "), which override\n" +
		"the --config file. SIGHUP reloads the certificate. SIGTERM or SIGINT shuts the server down\n" +
		"gracefully; a second signal, at least a second later, stops it immediately."
}

// Serve completes the settings, and runs the server until ctx ends.
func (s *Settings) Serve(ctx context.Context, args []string) error {
	a := s.Session
	lines := server.NewLogQueue(a.Stderr)
	a.Stderr = lines
	a.AtEnd = lines.End
	s.Args = args
	if err := s.read(); err != nil {
		a.LogsJSON = false // a mistake in the settings is text, as in dcann config check
		return err
	}
	format, err := s.Common.logHandler()
	if err := cmp.Or(err, s.checkReadyFile()); err != nil {
		return err
	}

	k := s.kind
	p := &server.Process{Name: k.Name, Version: a.Version, Env: a.Env, Log: lines.Logger(format), ReadyFile: s.ReadyFile,
		Delay: s.Delay, Grace: s.Service.Grace, Ballast: k.Ballast, WaitsForDisk: k.WaitsForDisk,
		Watched: k.Watchdog > 0, ReportsEarly: k.Organisation != ""}
	p.OnReady = func(ready server.Addresses) {
		a.WarnOfIdlePassphrase()
		if ready.Wallet != "" {
			a.Say("the wallet is at %s", ready.Wallet)
		}
	}
	p.Exit = func() {
		lines.End()
		os.Exit(program.ExitUnavailable)
	}
	SetDefaultLog(p.Log) // some libraries use it, and would block on stderr
	return program.ConfigError(server.Run(ctx, p, func(ctx context.Context) (server.Server, error) { return s.open(ctx, p) }))
}

// checkReadyFile refuses a path that has another kind of file. The root has not seen a setting from a file or a variable.
func (s *Settings) checkReadyFile() error {
	if err := program.ReadyFile.Check(s.ReadyFile); err != nil {
		return errtag.Usagef("--ready-file: %w", err)
	}
	return nil
}

// open opens the server. It first does what can fail before anything is written.
func (s *Settings) open(ctx context.Context, p *server.Process) (server.Server, error) {
	s.Session.Keyring().SetUnattended()
	if err := s.Role.Load(s); err != nil {
		return nil, err
	}
	if s.kind.Organisation != "" {
		if err := cmp.Or(s.loadOrganisation()...); err != nil {
			return nil, err
		}
	}
	if own, ok := s.Role.(Standalone); ok {
		return own.Open(ctx, s, p)
	}
	if !s.kind.AcceptsLoss && s.lacksStore() {
		if err := s.CheckFirstStart(ctx); err != nil {
			return nil, err
		}
	}

	return server.OpenHTTP(ctx, p, s.Service, func(ctx context.Context, h *server.HTTP) (*server.Parts, error) {
		parts, err := s.Role.(Role).Open(ctx, &Env{s, h})
		if err != nil {
			return nil, err
		}
		own := parts.Checks
		network := s.Session.Network().Warnings()
		parts.Checks = func() readiness.List { return append(own(), readiness.Warn.Texts("ca", network()...)) }
		parts.AgentKeys = s.Session.Keyring().AgentKeys()
		return parts, nil
	})
}

// Unit describes the unit of a server with this file. The path is absolute.
func (k Kind) Unit(a *program.Session, file string) (Unit, error) {
	s := k.NewSettings(a)
	_ = s.Flags.Set("config", file) // any text is valid
	if err := s.read(); err != nil {
		return Unit{}, err
	}

	u := s.Unit
	u.Description = cmp.Or(u.Description, k.Title, "DCANN, "+k.Name)
	u.Watchdog = k.Watchdog
	u.Grace = s.Delay + s.Service.Grace
	u.Remembers = k.Store != ""
	u.Data = s.Service.Data
	u.Reads = append([]string{file}, Reads(s.Flags)...)
	if dir := s.Flags.Lookup("backup-dir"); dir != nil {
		u.Backups = dir.Value.String()
	}
	u.Addresses = append(u.Addresses, s.Service.HTTP, s.Org.Monitor)
	if k.Secrets {
		u.Secrets = strings.TrimSuffix(file, filepath.Ext(file)) + ".env"
	}
	if socket := s.SocketPath(); socket != "" {
		u.Writes = append([]string{filepath.Dir(socket)}, u.Writes...)
	}
	if s.ReadyFile != "" {
		u.Writes = append(u.Writes, filepath.Dir(s.ReadyFile))
	}
	return u, nil
}

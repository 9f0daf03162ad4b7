package settings

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/internal/service"
	"github.com/dcann/dcann/registry/grant"
	"github.com/dcann/dcann/resolver"
	"github.com/dcann/dcann/resolver/telemetry"
)

// Kind is a kind of server.
type Kind struct {
	Name  string // in messages, in the names of its variables, and for dcann config check --server
	Title string // the description of its unit; default: "DCANN, " and Name
	Words string // the command that runs it, without "dcann"; default: Name
	New   func() Role

	// Organisation is the name of the setting with the organisation's identifier. It is empty for other servers.
	Organisation string

	HTTP   string        // the default address; if it is empty, the server need not listen
	Listen bool          // the setting is called listen, and http is its alias; otherwise it is the other way round
	Grace  time.Duration // the default of --shutdown-grace
	Quiet  bool          // only logs and followers call, so it takes few connections

	// Ballast is how many bytes of garbage it may make between two collections, beyond Go's own choice.
	Ballast int

	// Needs are settings of which each of its files has one. They tell it from a kind with the same settings.
	Needs []string

	// Short reports whether DCANN_SETTING sets a setting, as DCANN_NAME_SETTING does. If it is nil, all do. A setting
	// that a released server gains must not have the short variable: that may be set for another server.
	Short func(setting string) bool

	LogAsOutput bool          // --output is the default of --log-format
	Watchdog    time.Duration // if set, the server reports to systemd, which restarts it after so long without Parts.Alive
	Secrets     bool          // its unit reads variables from a file beside the configuration
	Backups     bool          // it has the settings of backups

	// Store is the pattern of the name of what the server must not lose in its data directory. It is empty if that has only caches.
	Store string
	// AcceptsLoss is set if the role looks for a lost store itself, with Settings.SignOfPast, and has the flag --accept-loss.
	AcceptsLoss bool
}

// Role is the part of a server that is its own. Its methods are called in their order.
type Role interface {
	// Add adds its flags to Settings.Flags.
	Add(*Settings)
	// Check checks its settings. It opens no file.
	Check(*Settings) error
	// Load reads the files that its settings name. It writes nothing, and asks nobody.
	Load(*Settings) error
	// Open opens its data. The directory is locked, and the listener is bound. The context ends when the server stops.
	Open(context.Context, *Env) (*Parts, error)
}

// Writer is a Role that writes outside its data directory.
type Writer interface {
	// Writes returns the directories that its unit must let it write to.
	Writes(*Settings) []string
}

// Warner is a Role whose settings can be valid, but unsafe.
type Warner interface {
	// Warnings returns the lines for /readyz and dcann config check.
	Warnings(*Settings) []string
}

// Forecaster is a Role whose Open can refuse its settings, depending on data that dcann config check does not open.
type Forecaster interface {
	// Forecast returns a warning for each likely refusal. Only dcann config check calls it.
	Forecast(*Settings) []string
}

// Env is what a Role gets when it is opened.
type Env struct {
	*Settings
	Log      *slog.Logger
	Metrics  prometheus.Registerer
	Listener *service.Service
	Drain    service.Drain         // begins at the signal to stop; the role's contexts end after it
	Checks   func() readiness.List // the server's whole list; valid once Open has returned

	// Only the server of an organisation has these. The signer has a key id if the setting names one, or under Proved.
	Signer     grant.Signer
	Registries *Registries        // see OpenRegistries
	Resolver   *resolver.Resolver // only under Proved; it keeps passports in memory

	resolving resolver.Options            // of Resolver
	traffic   *telemetry.TransportMetrics // of Resolver, and of those from NewOutageResolver
}

// Parts are an open Role. A server that listens needs Public. All else may be nil.
type Parts struct {
	Public http.Handler // it bounds what it reads of a request
	Admin  http.Handler // for the operator's socket: see package adminrpc

	// Run works until its context is done. If it returns earlier, the server stops.
	Run func(context.Context) error
	// Close is called when Run and all handlers have returned.
	Close func() error

	// Checks returns the role's own checks. It must not block.
	Checks func() readiness.List
	// FaultLevel is the level of a damaged cache, and of an ssh-agent that does not sign. Default: Fail.
	FaultLevel readiness.Level
	// Alive returns an error if the server hangs: see Kind.Watchdog.
	Alive func() error
	// Describe adds to the ready file, and to the log line "ready".
	Describe func(*Readiness)

	// Front wraps all routes of the public address, including the runtime's.
	Front func(http.Handler) http.Handler
	// ProbesAt returns the path, with a closing slash, below which the public address has livez and readyz. Default: /.
	ProbesAt func() string
	// OwnProbes is set if Public answers /livez, /readyz and /metrics itself. The common metrics are added to it.
	// Public must then answer /readyz from Env.Checks, and set Cache-Control on all its answers.
	OwnProbes prometheus.Registerer
}

// SettingsHelp ends the help of the command that runs the server.
func (s *Settings) SettingsHelp() string {
	variables := s.variable("*")
	if s.kind.Short == nil || s.kind.Short("data") {
		variables += " or DCANN_*"
	}
	return "\n\nFlags override environment variables (" + variables + "), which override\n" +
		"the --config file. SIGHUP reloads the certificate. SIGTERM or SIGINT shuts the server down\n" +
		"gracefully; a second signal stops it immediately."
}

// Serve completes the settings, and runs the server until ctx ends.
func (s *Settings) Serve(ctx context.Context, args []string) error {
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP) // never undone: SIGHUP must not end a server that is stopping either
	lines := QueueLog(s.Session)
	s.Args = args
	s.Service.Reload = hangups
	if err := s.read(); err != nil {
		s.Session.LogsJSON = false // a mistake in the settings is text, as in dcann config check
		return err
	}

	log, err := s.common.Logger(lines)
	if err != nil {
		return err
	}
	SetDefaultLog(log) // some libraries use it, and would block on stderr
	return program.ConfigError(s.run(ctx, log))
}

// Unit describes the unit of a server with this file. The path is absolute.
func (k Kind) Unit(a *program.Session, file string) (Unit, error) {
	s := k.NewSettings(a)
	_ = s.Flags.Set("config", file) // any text is valid
	if err := s.read(); err != nil {
		return Unit{}, err
	}

	u := Unit{Description: cmp.Or(k.Title, "DCANN, "+k.Name), Watchdog: k.Watchdog, Grace: s.delay + s.Service.Grace,
		Remembers: k.Store != "",
		Needs:     Needs{Data: s.Service.Data, Reads: Reads(s.Flags), Addresses: []string{s.Service.HTTP, s.org.monitor}}}
	if k.Secrets {
		u.Secrets = strings.TrimSuffix(file, filepath.Ext(file)) + ".env"
	}
	if socket := s.socket(); socket != "" {
		u.Writes = append(u.Writes, filepath.Dir(socket))
	}
	if role, ok := s.Role.(Writer); ok {
		u.Writes = append(u.Writes, role.Writes(s)...)
	}
	if s.readyFile != "" {
		u.Writes = append(u.Writes, filepath.Dir(s.readyFile))
	}
	return u, nil
}

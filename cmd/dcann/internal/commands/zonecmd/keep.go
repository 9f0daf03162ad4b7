package zonecmd

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"net/http"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/cli/serving"
	"github.com/dcann/dcann/cmd/dcann/internal/program"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/board"
	"github.com/dcann/dcann/federation/zonewatch"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/errtext"
	"github.com/dcann/dcann/internal/keyring"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/internal/requestlog"
	"github.com/dcann/dcann/internal/server"
	"github.com/dcann/dcann/internal/timeutil"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/wire"
)

// Keeper is the server of dcann zone keep.
var Keeper = settings.Kind{Name: "keeper", Title: "DCANN, keeper of the root zone", Words: "zone keep", Quiet: true,
	Needs: []string{"dir"}, Short: settings.OnlyShared, LogAsOutput: true, New: func() settings.Role { return new(keeper) }}

// keeper is the role of dcann zone keep.
type keeper struct {
	dir, keyName string
	once         bool

	key  keyring.Signer // set by Load
	root []byte         // the same

	now     func() time.Time
	memory  *federation.Follower  // its own copy of the zone
	failure atomic.Pointer[error] // of the last signing

	direct, guarded http.RoundTripper // to the endpoints of a test zone, and of a real one

	asked      time.Time   // when it last asked the zone's endpoints
	unanswered bool        // none of them has served a zone then
	newer      *servedZone // what an endpoint has served, until it is in dir
}

const (
	keepEvery = time.Hour
	askEvery  = time.Minute     // the zone's endpoints, for a newer zone
	lookEvery = 5 * time.Second // for what was published, and after a failure
)

// followedDir is the keeper's copy of the zone, below its data.
const followedDir = "followed"

func newKeepCommand(s *program.Session) *cobra.Command {
	c := serving.Command(Keeper, s, &cobra.Command{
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
		Annotations: map[string]string{cli.Effect: cli.Serves},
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

// printUnit prints a unit that has the keeper's flags on its command line.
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
	key, err := s.Keyring().Key(value("key"))
	for _, path := range []*string{&dir, &data, &key.File} {
		if err == nil {
			*path, err = filepath.Abs(*path)
		}
	}
	if err != nil {
		return err
	}

	return serving.PrintUnit(s, settings.Unit{Name: "dcann-zone", Description: Keeper.Title,
		Arguments: settings.CommandQuote("zone", "keep", "--dir", dir, "--data", data, "--key", key.File, "--http="+address),
		Needs: settings.Needs{Data: data, Writes: []string{dir}, Reads: []string{key.File},
			Addresses: []string{address}},
	})
}

func (k *keeper) Add(s *settings.Settings) {
	f := s.Flags
	settings.AddPassphrase(f)
	s.AddNetwork()
	f.StringVar(&k.dir, "dir", "", "the zone's directory")
	program.Edited.Declare(f, "dir")
	f.StringVar(&k.keyName, "key", "", "the online key")
	f.BoolVar(&k.once, "once", false, "sign once, and exit")
	settings.Annotate(f, settings.IsPath, "dir", "key")
}

func (k *keeper) Check(s *settings.Settings) (err error) {
	if err := s.Require("dir", "key"); err != nil {
		return err
	}
	for _, path := range []*string{&k.dir, &s.Service.Data} {
		if *path, err = filepath.Abs(*path); err != nil {
			return err
		}
	}

	if strings.HasPrefix(filepath.Join(s.Service.Data, followedDir)+"/", k.dir+"/") {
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

func (k *keeper) Load(s *settings.Settings) (err error) {
	if k.key, err = s.Session.Keyring().Key(k.keyName); err != nil {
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
	k.guarded, err = s.Session.Network().GuardedTransport()
	return err
}

// Open signs for the first time. A key that is not the online key ends the keeper, and so does a directory that it
// may not write to. Other failures are tried again.
func (k *keeper) Open(ctx context.Context, env *settings.Env) (_ *server.Parts, err error) {
	k.now = env.Session.Now
	copied := federation.Dir(filepath.Join(env.Service.Data, followedDir))
	if k.memory, err = federation.NewFollower(federation.Config{Root: k.root, Dir: copied, Now: k.now}); err != nil {
		return nil, err
	}

	if !k.once {
		k.askEndpoints(ctx, env.Log)
	}
	switch err := k.sign(ctx, env.Log); {
	case k.once:
		return &server.Parts{Run: func(context.Context) error { return err }}, nil
	case errors.Is(err, registry.Forbidden), errors.Is(err, fs.ErrPermission):
		return nil, err
	}

	env.Metrics.MustRegister(zonewatch.Metrics(k.memory))
	look := func() {
		if k.now().Sub(k.asked).Abs() >= askEvery {
			k.askEndpoints(ctx, env.Log)
		}
		if k.due(ctx) && ctx.Err() == nil {
			_ = k.sign(ctx, env.Log) // it is logged, and tried again
		}
	}
	return &server.Parts{Public: k.handler(), Checks: k.checks,
		Run: server.Runs(func(ctx context.Context) { timeutil.Every(ctx, lookEvery, look) }),
		Describe: func(ready *server.Addresses) {
			if ready.HTTP != "" {
				ready.Zone = ready.HTTP + wire.PathZone
			}
		}}, nil
}

// askEndpoints looks for a zone that is newer than the one in the directory. The next signing takes it.
func (k *keeper) askEndpoints(ctx context.Context, log *slog.Logger) {
	k.asked = k.now()
	own, err := board.Published(federation.Dir(k.dir), k.root)
	if err != nil { // the signing reports it
		return
	}

	transport := k.guarded
	if own.Test {
		transport = k.direct
	}
	newer, err := findNewerZone(ctx, k.root, own, transport)
	if newer != nil {
		k.newer = newer
	}

	// This stays out of /readyz, because the keeper runs before the registries on the first day.
	if err != nil && !k.unanswered && ctx.Err() == nil {
		log.Warn("no registry has served a root zone that verifies, so the keeper cannot tell whether its own is the newest: "+
			"if the registries run, check the settings ca and proxy-all", "error", err)
	}
	k.unanswered = err != nil
}

// takeNewer writes the zone that askEndpoints has found, if any, to the directory.
func (k *keeper) takeNewer(log *slog.Logger) error {
	if k.newer == nil {
		return nil
	}
	if err := k.newer.writeTo(federation.Dir(k.dir)); err != nil {
		return err
	}

	log.Warn("the directory had an old root zone, so a newer one was taken from a registry",
		"endpoint", k.newer.url, "version", k.newer.Version.Targets.Version)
	k.newer = nil
	return nil
}

// due takes up what was published, and reports whether it is time to sign.
func (k *keeper) due(ctx context.Context) bool {
	if k.memory.RefreshFrom(ctx, federation.Dir(k.dir)) != nil || *k.failure.Load() != nil || k.newer != nil {
		return true
	}
	return k.memory.Zone().Timestamp().Expires.Sub(k.now()) <= federation.TimestampValidity-keepEvery
}

func (k *keeper) sign(ctx context.Context, log *slog.Logger) error {
	err := k.takeNewer(log)
	if err == nil {
		err = board.Keep(ctx, federation.Dir(k.dir), k.memory, k.key, k.now())
	}

	switch before := k.failure.Swap(&err); {
	case err == nil:
		log.Info("signed", "valid_until", k.memory.Zone().Timestamp().Expires)
		for _, warning := range k.memory.Zone().Warnings(k.now()) {
			log.Warn("root zone", "what", warning)
		}
	case !k.once && (before == nil || *before == nil):
		log.Error("the root zone cannot be signed", "error", err)
	}
	return err
}

func (k *keeper) checks() readiness.List {
	if err := *k.failure.Load(); err != nil {
		return readiness.List{readiness.Fail.Texts("signing", "the root zone cannot be signed: "+errtext.CauseOrLog(err))}
	}
	return readiness.List{readiness.Fail.Check("signing"), readiness.Warn.Texts("zone-expiry", k.memory.Zone().Warnings(k.now())...)}
}

func (k *keeper) handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+wire.PathZone+"{file}", func(w http.ResponseWriter, r *http.Request) {
		switch f, err := federation.Dir(k.dir).Open(r.Context(), r.PathValue("file")); {
		case errors.Is(err, fs.ErrNotExist):
			http.NotFound(w, r)
		case err != nil:
			requestlog.SetReason(w, errtext.Cause(err))
			http.Error(w, "the server cannot read this file of the root zone from its disk", http.StatusInternalServerError)
		default:
			defer f.Close()
			w.Header().Set("Content-Type", wire.TypeJSON)
			_, _ = io.Copy(w, f) // a follower notices a file that is cut short
		}
	})
	return mux
}

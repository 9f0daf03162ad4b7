package zone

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

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/spf13/cobra"

	"github.com/dcann/dcann/cmd/dcann/internal/cli"
	"github.com/dcann/dcann/cmd/dcann/internal/process"
	"github.com/dcann/dcann/federation"
	"github.com/dcann/dcann/federation/board"
	"github.com/dcann/dcann/internal/plumbing/service"
	"github.com/dcann/dcann/internal/plumbing/zonewatch"
	"github.com/dcann/dcann/registry"
	"github.com/dcann/dcann/registry/jws"
	"github.com/dcann/dcann/registry/wire"
)

// keeper is one run of dcann zone keep.
type keeper struct {
	*cli.Session
	service    service.Config
	dir, key   string
	once, unit bool

	memory  *federation.Follower
	failure atomic.Pointer[error] // of the last signing
}

const (
	keepEvery = time.Hour
	lookEvery = 5 * time.Second // for what was published, and after a failure
)

func newKeepCommand(s *cli.Session) *cobra.Command {
	k := keeper{Session: s}
	c := &cobra.Command{
		Use:   "keep --dir DIR --data DIR --key ONLINE-KEY",
		Short: "keep the zone from expiring",
		Long: `Signs snapshot and timestamp at its start and every hour, until it is interrupted. The online
key can change nothing else. Without this, resolvers mark their answers after 24 hours, and
refuse all after 7 days.

It keeps a copy of the zone under --data, best on another disk. If --dir is put back from an
older backup, it signs nothing, and says so. With --http it serves the zone at /zone/, and
/metrics and /readyz, which warn when half of a file's validity is over.`,
		Example: `  dcann zone keep --dir /srv/zone --data /var/lib/dcann-zone --key online.pem --http :7480
  dcann zone keep … --systemd-unit > /etc/systemd/system/dcann-zone.service`,
		Args: cli.Exactly(),
	}
	f := c.Flags()
	f.StringVar(&k.dir, "dir", "", "the zone's directory")
	f.StringVar(&k.service.Data, "data", "", "another directory, for the keeper's own copy; one process at a time")
	f.StringVar(&k.key, "key", "", "the online key")
	f.StringVar(&k.service.HTTP, "http", "", "address to serve at, host:port (default: none)")
	f.BoolVar(&k.once, "once", false, "sign once, and end")
	f.BoolVar(&k.unit, "systemd-unit", false, "print a unit that runs this command as the user dcann, and end")
	c.RunE = func(c *cobra.Command, _ []string) error { return cli.ConfigError(k.run(c.Context())) }
	cli.Required(c, "dir", "data", "key")
	return c
}

func (k *keeper) run(ctx context.Context) error {
	key, err := k.Keyring().Key(k.key)
	for _, path := range []*string{&k.dir, &k.service.Data, &key.File} {
		if err == nil {
			*path, err = filepath.Abs(*path)
		}
	}
	switch {
	case err != nil:
		return err
	case k.unit:
		needs := process.Needs{Data: k.service.Data, Writes: []string{k.dir}, Reads: []string{key.File},
			Addresses: []string{k.service.HTTP}}
		return process.WriteServiceUnit(k.Stdout, "keeper of the root zone", needs,
			"zone", "keep", "--dir", k.dir, "--data", k.service.Data, "--key", key.File, "--http="+k.service.HTTP)
	}
	if err := k.remember(ctx); err != nil {
		return err
	}
	log := process.Logger(k.Session)
	service, err := service.Open(k.service, log)
	if err != nil {
		return err
	}
	defer service.Close()
	if err := k.sign(ctx, key, log); k.once || errors.Is(err, registry.Forbidden) {
		return err
	}
	served := make(chan error, 1)
	if k.service.HTTP == "" {
		defer context.AfterFunc(ctx, func() { served <- nil })()
	} else {
		log.Info("ready", "zone", service.URL()+wire.PathZone)
		go func() { served <- service.Serve(ctx, k.handler(service)) }()
	}
	for look := time.Tick(lookEvery); ; {
		select {
		case err := <-served:
			return err
		case <-look:
			if k.due(ctx) {
				_ = k.sign(ctx, key, log) // it is logged, and tried again
			}
		}
	}
}

// remember opens the keeper's own copy of the zone.
func (k *keeper) remember(ctx context.Context) error {
	copied := filepath.Join(k.service.Data, "followed")
	if strings.HasPrefix(copied+"/", k.dir+"/") {
		return cli.Usagef("--data %s is in --dir: expected a directory that is not put back together with it", k.service.Data)
	}
	root, err := federation.Read(ctx, federation.Dir(k.dir), federation.RoleFile("root", 1))
	if err != nil {
		return cli.Usagef("--dir: %v: expected what dcann zone publish has written", err)
	}
	k.memory, err = federation.NewFollower(federation.Config{Root: root, Dir: federation.Dir(copied), Now: k.Now})
	return err
}

// due takes up what was published, and reports whether it is time to sign.
func (k *keeper) due(ctx context.Context) bool {
	if k.memory.RefreshFrom(ctx, federation.Dir(k.dir)) != nil || *k.failure.Load() != nil {
		return true
	}
	return k.memory.Zone().Timestamp().Expires.Sub(k.Now()) <= federation.TimestampValidity-keepEvery
}

func (k *keeper) sign(ctx context.Context, key jws.Signer, log *slog.Logger) error {
	err := board.Keep(ctx, federation.Dir(k.dir), k.memory, key, k.Now())
	switch before := k.failure.Swap(&err); {
	case err == nil:
		log.Info("signed", "valid_until", k.memory.Zone().Timestamp().Expires)
		for _, warning := range k.memory.Zone().Warnings(k.Now()) {
			log.Warn("root zone", "what", warning)
		}
	case !k.once && (before == nil || *before == nil):
		log.Error("the zone cannot be signed", "error", err)
	}
	return err
}

// ready returns what /readyz says: a warning or "", and why the keeper is not ready.
func (k *keeper) ready() (string, error) {
	if *k.failure.Load() != nil {
		return "", errors.New("the zone cannot be signed: the keeper's log says why")
	}
	return strings.Join(k.memory.Zone().Warnings(k.Now()), ", but "), nil
}

func (k *keeper) handler(s *service.Service) http.Handler {
	mux, metrics := http.NewServeMux(), prometheus.NewRegistry()
	metrics.MustRegister(zonewatch.Metrics(k.memory))
	process.Monitor(metrics, k.Session, s, k.ready)
	mux.Handle("GET "+wire.PathMetrics, promhttp.HandlerFor(metrics, promhttp.HandlerOpts{}))
	process.Probes(mux, k.ready)
	mux.HandleFunc("GET "+wire.PathZone+"{file}", func(w http.ResponseWriter, r *http.Request) {
		switch f, err := federation.Dir(k.dir).Open(r.Context(), r.PathValue("file")); {
		case errors.Is(err, fs.ErrNotExist):
			http.NotFound(w, r)
		case err != nil:
			http.Error(w, "the file cannot be read", http.StatusInternalServerError)
		default:
			defer f.Close()
			w.Header().Set("Content-Type", wire.TypeJSON)
			w.Header().Set("Cache-Control", "no-store")
			_, _ = io.Copy(w, f) // a follower notices a file that is cut short
		}
	})
	return mux
}

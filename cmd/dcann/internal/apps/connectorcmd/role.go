package connectorcmd

import (
	"context"
	"errors"
	"net/http"
	"os"
	"path/filepath"

	"golang.org/x/sync/errgroup"

	"github.com/dcann/dcann/apps/connector"
	"github.com/dcann/dcann/apps/connector/login"
	"github.com/dcann/dcann/apps/orgserver"
	"github.com/dcann/dcann/apps/storage"
	"github.com/dcann/dcann/cmd/dcann/internal/apps/orgrole"
	"github.com/dcann/dcann/cmd/dcann/internal/settings"
	"github.com/dcann/dcann/internal/adminrpc"
	"github.com/dcann/dcann/internal/backups/lastbackup"
	"github.com/dcann/dcann/internal/errtag"
	"github.com/dcann/dcann/internal/httpservice"
	"github.com/dcann/dcann/internal/readiness"
	"github.com/dcann/dcann/internal/server"
)

const rowsFile = "connector.db"

func (r *role) Open(ctx context.Context, env *orgrole.ServerEnv) (_ *orgserver.AppHooks, err error) {
	settings.SetDefaultLogger(login.NewRateLimitedLogger(env.Log)) // zitadel/oidc logs each rejection to the default logger

	config := connector.Config{Settings: r.settings, Signer: env.Signer, Resolver: env.Resolver, Trust: env.Registries.Trust,
		Nodes: env.Registries.Options.Transport, Log: env.Log, CheckFirstStart: env.CheckNoPreviousRun,
		Clients: env.Clients}
	config.Vaults, err = env.Session.Network().PublicOnlyTransport()
	if r.private {
		config.Vaults, err = env.Session.Network().Transport()
	}
	if err != nil {
		return nil, err
	}
	if config.Hooks, err = env.Session.Network().Transport(); err != nil {
		return nil, err
	}

	if config.Rows, err = openRows(ctx, r.store, env.Service.Data); err != nil {
		return nil, err
	}
	config.ReadResolver = env.NewOutageTolerantResolver(connector.MaxProofAgeDuringOutage)
	defer func() {
		if err != nil {
			config.ReadResolver.Close()
			err = errors.Join(err, config.Rows.Close())
		}
	}()

	c, err := connector.Open(ctx, config)
	if err != nil {
		return nil, err
	}
	listener, err := httpservice.ListenTCP(r.api)
	if err != nil {
		c.Close()
		return nil, httpservice.ClassifyOpenError("api "+r.api, err)
	}

	env.Metrics.MustRegister(metrics(c))
	lastBackup := env.RegisterLastBackupMetric()
	check := r.newRollbackCheck(ctx, env, config.Rows, lastBackup)
	admin := http.NewServeMux()
	admin.Handle("POST "+pathBackup, serveBackup(config, check))
	admin.Handle("POST "+pathBackup+lastbackup.RollbackCheckPath, adminrpc.JSONHandler(check.serveCompare))
	admin.Handle("POST "+pathBackupName, adminrpc.JSONHandler(check.serveName))
	admin.Handle("POST "+pathBackupDone, serveBackupDone(lastBackup, check))
	admin.Handle("POST "+pathRotateKeys, serveRotateKeys(c.Login))
	api := env.Drain.Handler(httpservice.NoStoreByDefault(countRequests(env.Metrics, check.guard(c.API))))
	return &orgserver.AppHooks{Public: check.guard(c.Public), Admin: admin,
		Checks: func() readiness.CheckList {
			return append(c.ReadinessChecks(), readiness.Fail.NewCheck("rollback", check.err()))
		},
		Describe: func(ready *server.Addresses) {
			ready.Issuer = config.URL
			ready.API = "http://" + listener.Addr().String()
		},
		Run: func(ctx context.Context) error {
			all, ctx := errgroup.WithContext(ctx)
			all.Go(func() error {
				check.runUntilHeld(ctx, c.Run)
				return nil
			})
			all.Go(func() error {
				return httpservice.ServeUntilCancelled(ctx, httpservice.NewHTTPServer(api, env.Log), listener, env.Service.Grace, env.Log)
			})
			return all.Wait()
		},
		Close: func() error {
			c.Close()
			check.runs.Close()
			config.ReadResolver.Close()
			return config.Rows.Close()
		}}, nil
}

// openRows opens the store. The caller must hold the lock on the data directory.
func openRows(ctx context.Context, store, data string) (storage.Rows, error) {
	path := filepath.Join(data, rowsFile)
	// Refuse --store if a local database exists, because the connector would no longer see the customers in that database.
	if _, err := os.Stat(path); err == nil && store != "" {
		return nil, errtag.Usagef("--store is set, but the local database %s exists. To migrate its customers, "+
			"run the connector without --store, make a backup, move the database file away, and restore with --store. "+
			"To start with no customers, just move the file away", path)
	}
	return orgrole.OpenRowStore(ctx, store, path)
}
